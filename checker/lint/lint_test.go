package lint

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

// conf describes a corosync.conf: nodes n1, n2, ..., each link in its own network, and additional keys for the sections.
type conf struct {
	nodes   int
	links   int
	network string // format of the addresses, with verbs for link and node; "": 10.0.LINK.NODE
	totem   string
	quorum  string
	votes   map[int]int // by node; the others have 1
	first   int         // number of the first link
}

func (c conf) parse(t *testing.T) *corosync.Config {
	t.Helper()
	file := conftext.Conf{
		Totem: "cluster_name: c;config_version: 1;secauth: on;" + c.totem, Quorum: c.quorum,
		Nodes: conftext.Numbered(c.nodes), Votes: c.votes, Links: max(c.links, 1), FirstLink: c.first,
	}
	if c.network != "" {
		file.Address = conftext.Addresses(c.network)
	}

	parsed, err := corosync.Parse("corosync.conf", strings.NewReader(file.String()))
	if err != nil {
		t.Fatalf("%v\n%s", err, file)
	}
	return parsed
}

// sites puts the first n nodes into site a and the others into site b.
func sites(n, nodes int) map[string]string {
	out := map[string]string{}
	for i := 1; i <= nodes; i++ {
		out[fmt.Sprintf("n%d", i)] = "a"
		if i > n {
			out[fmt.Sprintf("n%d", i)] = "b"
		}
	}
	return out
}

func runtimeWith(timeout time.Duration) corosync.Status {
	return corosync.Status{Runtime: corosync.Runtime{
		Known: true, Timeouts: totem.Timeouts{Token: 3650 * time.Millisecond},
		Links: map[int]totem.LinkTimeouts{0: {PingTimeout: timeout}},
	}}
}

func port(name string) nic.Port { return nic.Port{Name: name, MTU: 1500, Speed: 1000, Driver: "igb"} }

// example is the input of a test of a rule.
type example struct {
	conf conf
	in   Input
}

// examples returns two clusters for each rule: a bad one that the rule reports, and a similar good one that it does not.
func examples() map[string]struct {
	bad, good example
	title     string // substring of the bad one's title
} {
	type pair = struct {
		bad, good example
		title     string
	}
	bonded := func(b nic.Bond) Input {
		return Input{Interfaces: []nic.Interface{{Link: 0, Name: b.Name, Bonds: []nic.Bond{b}, Ports: []nic.Port{port("eno1"), port("eno2")}}}}
	}
	iface := func(link int, name string, ports ...nic.Port) nic.Interface {
		return nic.Interface{Link: link, Name: name, MTU: 1500, Ports: ports}
	}
	three := conf{nodes: 3, links: 2}
	return map[string]pair{
		"single-link":        {bad: example{conf{nodes: 3}, Input{}}, good: example{three, Input{}}, title: "link 0 is the only link"},
		"links-one-network":  {bad: example{conf{nodes: 3, links: 2, network: "10.0.0.1%d%d"}, Input{}}, good: example{three, Input{}}, title: "10.0.0.0/24"},
		"no-link-0":          {bad: example{conf{nodes: 3, first: 1}, Input{}}, good: example{conf{nodes: 3}, Input{}}, title: "stays at 3.00 s for 3 nodes"},
		"link-mode-rr":       {bad: example{conf{nodes: 3, links: 2, totem: "link_mode: rr"}, Input{}}, good: example{conf{nodes: 3, links: 2, totem: "link_mode: passive"}, Input{}}, title: "alternate"},
		"probe-port":         {bad: example{conf{nodes: 3, links: 8}, Input{}}, good: example{conf{nodes: 3, links: 7}, Input{}}, title: "probe link 7 on port 5420"},
		"ring-overlay":       {bad: example{conf{nodes: 3, network: "100.7%d.%d.1"}, Input{}}, good: example{conf{nodes: 3, network: "100.6%d.%d.1"}, Input{}}, title: "link 0 probably runs through a VPN"},
		"ring-host-name":     {bad: example{conf{nodes: 3, network: "ring%d-n%d.example"}, Input{}}, good: example{three, Input{}}, title: "3 ring addresses"},
		"fence-budget":       {bad: example{conf{nodes: 32}, Input{Proxmox: true}}, good: example{conf{nodes: 32, totem: "token_coefficient: 125"}, Input{Proxmox: true}}, title: "51.5 s; with Proxmox VE's HA, which allows 50 s"},
		"token-coefficient":  {bad: example{conf{nodes: 9}, Input{Proxmox: true}}, good: example{conf{nodes: 9, totem: "token_coefficient: 125"}, Input{Proxmox: true}}, title: "9 nodes"},
		"token-short":        {bad: example{conf{nodes: 3, totem: "token: 1000;token_coefficient: 0"}, Input{}}, good: example{three, Input{}}, title: "1.00 s"},
		"failover-late":      {bad: example{conf{nodes: 3, links: 2, totem: "interface {;linknumber: 0;knet_ping_timeout: 3000;knet_ping_interval: 1000;}"}, Input{}}, good: example{three, Input{}}, title: "failover from link 0"},
		"withdrawn-settings": {bad: example{conf{nodes: 3, totem: "interface {;linknumber: 0;knet_ping_interval: 200;}"}, Input{Proxmox: true}}, good: example{three, Input{Proxmox: true}}, title: "one lossy link can get nodes fenced"},
		"netmtu-small":       {bad: example{conf{nodes: 3, totem: "netmtu: 1400"}, Input{Proxmox: true}}, good: example{conf{nodes: 3, totem: "netmtu: 9000"}, Input{Proxmox: true}}, title: "with netmtu 1400"},
		"knet-timers-stale":  {bad: example{conf{nodes: 3}, Input{Status: runtimeWith(5325 * time.Millisecond)}}, good: example{conf{nodes: 3}, Input{Status: runtimeWith(1825 * time.Millisecond)}}, title: "knet waits 5.33 s"},
		"proxmox-version":    {bad: example{three, Input{ClusterPackage: "9.1.9"}}, good: example{three, Input{ClusterPackage: "9.1.10"}}, title: "can hang"},
		"corosync-version":   {bad: example{three, Input{Status: corosync.Status{Software: "3.1.5"}}}, good: example{three, Input{Status: corosync.Status{Software: "3.1.11"}}}, title: "issue 660"},
		"even-split":         {bad: example{conf{nodes: 4}, Input{}}, good: example{conf{nodes: 4, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{}}, title: "two halves of 2"},
		"site-decides":       {bad: example{conf{nodes: 5}, Input{Sites: sites(3, 5)}}, good: example{conf{nodes: 4, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{Sites: sites(2, 4)}}, title: "if site a fails, only 2 of"},
		"two-nodes":          {bad: example{conf{nodes: 2}, Input{}}, good: example{conf{nodes: 2, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{}}, title: "no third vote"},
		"two-node-cut":       {bad: example{conf{nodes: 2, quorum: "two_node: 1"}, Input{Proxmox: true}}, good: example{conf{nodes: 2, quorum: "two_node: 1"}, Input{}}, title: "both nodes will keep quorum"},
		"start-apart":        {bad: example{conf{nodes: 2, quorum: "two_node: 1;wait_for_all: 0"}, Input{}}, good: example{conf{nodes: 2, quorum: "two_node: 1"}, Input{}}, title: "n1 and n2 each become quorate when they start alone: two_node without"},
		"route-elsewhere": {
			bad:  example{three, Input{Interfaces: []nic.Interface{on(0, "vmbr0", "10.0.0.1/24")}, Routes: []Route{{0, 2, route.Route{Interface: "tailscale0", Tunnel: "tuntap"}}, {0, 3, route.Route{Interface: "vmbr0"}}}}},
			good: example{three, Input{Interfaces: []nic.Interface{on(0, "dummy0", "10.0.0.1/32")}, Routes: []Route{{0, 2, route.Route{Interface: "eno1"}}}}}, title: "packets to n2 on link 0 leave through tailscale0 (tunnel: tuntap), not through vmbr0",
		},
		"qdevice-odd":           {bad: example{conf{nodes: 3, quorum: qdevice("10.9.9.9", "lms", 0)}, Input{}}, good: example{conf{nodes: 4, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{}}, title: "2 votes in a cluster of 3 nodes: if it fails, the cluster can lose no nodes"},
		"qdevice-inside":        {bad: example{conf{nodes: 4, quorum: qdevice("10.0.0.2", "ffsplit", 1)}, Input{}}, good: example{conf{nodes: 4, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{}}, title: "is node n2"},
		"votes-uneven":          {bad: example{conf{nodes: 3, votes: map[int]int{1: 2}}, Input{}}, good: example{three, Input{}}, title: "between 1 and 2"},
		"links-one-port":        {bad: example{three, Input{Interfaces: []nic.Interface{iface(0, "vmbr0.10", port("eno1")), iface(1, "vmbr0.20", port("eno1"))}}}, good: example{three, Input{Interfaces: []nic.Interface{iface(0, "vmbr0", port("eno1")), iface(1, "vmbr1", port("eno2"))}}}, title: "use eno1"},
		"bond-mode":             {bad: example{three, bonded(nic.Bond{Name: "bond0", Mode: "balance-rr"})}, good: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad"})}, title: "balance-rr"},
		"bond-lacp-slow":        {bad: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad", SlowLACP: true})}, good: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad"})}, title: "slow LACP"},
		"bond-active-backup":    {bad: example{three, bonded(nic.Bond{Name: "bond0", Mode: "active-backup"})}, good: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad"})}, title: "bond0"},
		"shared-with-guests":    {bad: example{conf{nodes: 3}, Input{Interfaces: []nic.Interface{{Link: 0, Name: "vmbr0", Guests: true}}}}, good: example{conf{nodes: 3}, Input{Interfaces: []nic.Interface{{Link: 0, Name: "vmbr0"}}}}, title: "bridge vmbr0 with guests"},
		"shared-with-migration": {bad: example{three, migrating("10.0.0.0/24")}, good: example{three, migrating("10.9.0.0/24")}, title: "link 0, 10.0.0.0/24"},
		"networks-overlap": {
			bad:  example{three, Input{Interfaces: []nic.Interface{on(0, "vmbr0", "10.0.0.1/24"), on(1, "vmbr1", "10.0.0.129/16")}}},
			good: example{three, Input{Interfaces: []nic.Interface{on(0, "vmbr0", "10.0.0.1/24"), on(1, "vmbr1", "10.0.1.1/24")}}}, title: "10.0.0.0/24 of link 0 on vmbr0 and 10.0.0.0/16 of link 1 on vmbr1",
		},
		"link-routed": {
			bad:  example{three, routed("10.0.0.1/24", "10.9.0.2", "10.0.0.3")},
			good: example{three, routed("10.0.0.1/24", "10.0.0.2", "10.0.0.3")}, title: "reaches n2 through a router: vmbr0 has 10.0.0.0/24",
		},
		"address-leased": {
			bad:  example{three, Input{Interfaces: []nic.Interface{{Link: 1, Name: "eno1", Address: netip.MustParseAddr("10.0.1.1"), Leased: true}}}},
			good: example{three, Input{Interfaces: []nic.Interface{iface(1, "eno1")}}}, title: "address 10.0.1.1 of link 1 on eno1",
		},
		"bond-alone":     {bad: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad", Alone: true, Ports: 2})}, good: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad", Ports: 2})}, title: "it uses one of its 2 ports"},
		"bond-port-down": {bad: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad", Ports: 2, Down: []string{"eno2"}})}, good: example{three, bonded(nic.Bond{Name: "bond0", Mode: "802.3ad", Ports: 2})}, title: "lost eno2: 1 of 2 ports"},
		"mtu-differs":    {bad: example{three, knet(8885, 1397)}, good: example{three, knet(8885, 8885)}, title: "knet's MTU to n3 is only 1397 bytes, but 8885 bytes to other nodes"},
		"mtu-path":       {bad: example{three, onMTU(9000, knet(1397, 1397))}, good: example{three, onMTU(1500, knet(1397, 1397))}, title: "knet's MTU to n2 and n3 is 1397 bytes, but eno1 has an MTU of 9000"},
		"qdevice-near": {
			bad:  example{conf{nodes: 4, network: "10.%d.%d.1", quorum: qdevice("10.0.2.9", "ffsplit", 1)}, Input{Sites: sites(2, 4)}},
			good: example{conf{nodes: 4, network: "10.%d.%d.1", quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{Sites: sites(2, 4)}}, title: "network of site a",
		},
		"qdevice-sync": {
			bad:  example{conf{nodes: 16, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{Proxmox: true}},
			good: example{conf{nodes: 16, quorum: qdevice("10.9.9.9", "ffsplit", 1), totem: "token_coefficient: 125"}, Input{Proxmox: true}}, title: "56.6 s, including 30.0 s",
		},
		"qdevice-master-wins": {
			bad:  example{conf{nodes: 4, quorum: strings.Replace(qdevice("10.9.9.9", "ffsplit", 1), "model", "master_wins: 1;model", 1)}, Input{}},
			good: example{conf{nodes: 4, quorum: qdevice("10.9.9.9", "ffsplit", 1)}, Input{}}, title: "master_wins is 1",
		},
		"mtu-port":    {bad: example{three, Input{Interfaces: []nic.Interface{{Link: 0, Name: "vmbr0", MTU: 9000, Ports: []nic.Port{port("eno1")}}}}}, good: example{three, Input{Interfaces: []nic.Interface{iface(0, "vmbr0", port("eno1"))}}}, title: "MTU of 9000"},
		"port-slow":   {bad: example{three, Input{Interfaces: []nic.Interface{iface(0, "eno1", nic.Port{Name: "eno1", Speed: 100})}}}, good: example{three, Input{Interfaces: []nic.Interface{iface(0, "eno1", port("eno1"))}}}, title: "100 Mbit/s"},
		"nic-driver":  {bad: example{three, Input{Interfaces: []nic.Interface{iface(0, "eno1", nic.Port{Name: "eno1", Driver: "e1000e"})}}}, good: example{three, Input{Interfaces: []nic.Interface{iface(0, "eno1", port("eno1"))}}}, title: "e1000e"},
		"link-tunnel": {bad: example{three, Input{Interfaces: []nic.Interface{{Link: 0, Name: "wg0", Tunnel: "wireguard"}}}}, good: example{three, Input{Interfaces: []nic.Interface{iface(0, "eno1", port("eno1"))}}}, title: "wg0, wireguard"},
		"key-exposed": {
			bad: example{three, Input{Key: KeyFile{Name: "/k", Mode: 0o444}}}, good: example{three, Input{Key: KeyFile{Name: "/k", Mode: 0o400}}}, title: "mode is 0444",
		},
		"clock-unsynchronized": {bad: example{three, Input{Unsynced: true}}, good: example{three, Input{}}, title: "not synchronized"},
	}
}

// on returns an interface with an address and its network.
func on(link int, name, address string) nic.Interface {
	p := netip.MustParsePrefix(address)
	return nic.Interface{Link: link, Name: name, Address: p.Addr(), Network: p.Masked(), MTU: 1500}
}

// routed returns the input of node 1 with the given address, and the addresses of the other nodes on link 0.
func routed(own string, others ...string) Input {
	in := Input{Local: 1, Interfaces: []nic.Interface{on(0, "vmbr0", own)}}
	for i, a := range others {
		in.Addresses = append(in.Addresses, corosync.Address{Node: uint32(i + 2), Addr: netip.MustParseAddr(a)})
	}
	return in
}

// knet returns the input of node 1, where knet found the given MTUs to nodes 2, 3, ... on link 0.
func knet(mtu ...int) Input {
	in := Input{Local: 1}
	for i, n := range mtu {
		in.Status.Links = append(in.Status.Links, corosync.LinkStatus{Node: uint32(i + 2), Connected: true, MTU: n})
	}
	return in
}

// onMTU adds an interface for link 0 with an MTU.
func onMTU(mtu int, in Input) Input {
	in.Interfaces = []nic.Interface{{Link: 0, Name: "eno1", Address: netip.MustParseAddr("10.0.0.1"), MTU: mtu}}
	return in
}

// migrating returns the input of a node with two links whose guests migrate over a network.
func migrating(network string) Input {
	return Input{Local: 1, Migration: netip.MustParsePrefix(network), Addresses: []corosync.Address{
		{Node: 1, Link: 0, Addr: netip.MustParseAddr("10.0.0.1")}, {Node: 1, Link: 1, Addr: netip.MustParseAddr("10.1.0.1")},
		{Node: 2, Link: 0, Addr: netip.MustParseAddr("10.0.0.2")},
	}}
}

// qdevice returns the section quorum.device as pvecm writes it. It omits votes if they are 0.
func qdevice(host, algorithm string, votes int) string {
	v := ""
	if votes > 0 {
		v = fmt.Sprintf("votes: %d;", votes)
	}
	return fmt.Sprintf("device {;model: net;%snet {;host: %s;algorithm: %s;};}", v, host, algorithm)
}

func TestEveryRule(t *testing.T) {
	all := examples()
	for _, r := range Rules() {
		t.Run(r.Code, func(t *testing.T) {
			x, ok := all[r.Code]
			if !ok {
				t.Fatal("no example")
			}
			bad := of(r.Code, x.bad.check(t))
			if len(bad) == 0 {
				t.Fatal("nothing is found in the bad example")
			}
			if !strings.Contains(bad[0].Title.String(), x.title) {
				t.Errorf("title %q does not contain %q", bad[0].Title, x.title)
			}
			if good := of(r.Code, x.good.check(t)); len(good) > 0 {
				t.Errorf("found in the good example: %q", good[0].Title)
			}
			if r.Why == "" || r.Fix == "" || bad[0].Subject == "" {
				t.Error("why, fix or subject is missing")
			}
		})
	}
	if len(all) != len(Rules()) {
		t.Errorf("%d examples for %d rules", len(all), len(Rules()))
	}
}

func (x example) check(t *testing.T) []finding.Finding {
	in := x.in
	in.Config = x.conf.parse(t)
	return Check(in)
}

func of(code string, all []finding.Finding) []finding.Finding {
	return slices.DeleteFunc(slices.Clone(all), func(f finding.Finding) bool { return f.Code != code })
}

func TestDocumented(t *testing.T) {
	golden.Check(t, "../../docs/lint.md", page())
}

// page returns the text of docs/lint.md.
func page() string {
	var b strings.Builder
	b.WriteString(head)
	for _, r := range Rules() {
		fmt.Fprintf(&b, "\n## %s\n\n%s.\n\n**Why:** %s\n\n**Fix:** %s.\n", r.Code, upper(r.Finds), r.Why, upper(r.Fix))
	}
	b.WriteString(blind)
	return b.String()
}

// head is the beginning of the page.
const head = `# Lint

` + "`lint`" + ` checks whether Corosync 3 starts with a file, which mistakes Corosync ignores, and which settings are risky. It proposes corrections as a diff, and runs on any machine.

    quorumwatch lint new.conf && mv new.conf /etc/pve/corosync.conf

Without an argument it checks this machine's corosync.conf, and ` + "`-`" + ` is standard input. With one file from each node it also shows their differences. On a node it also checks the interfaces and routes of the links.

` + "`--json`" + ` prints ` + "`schema`" + `, ` + "`answer`" + `, ` + "`files`" + ` and ` + "`differences`" + `. Each file has ` + "`name`" + `, ` + "`answer`" + `, ` + "`text`" + `, [` + "`findings`" + `](report-schema.md#finding), ` + "`cure`" + `, the proposed correction, and [` + "`absent`" + `](whatif.md#json).
A serious finding has the severity ` + "`warning`" + `, or ` + "`critical`" + ` if Corosync does not start, and sets [the exit status](commands.md#exit-statuses).

Mistakes in the file have the code [config-warning](findings.md#config-warning). ` + "`lint`" + ` shows the 200 worst.

| mistake | serious if |
|---|---|
| an unknown key or section | it looks like a misspelled, misplaced or invented setting of timers, links, encryption or quorum |
| a key that is set twice | the values differ, and Corosync 3 uses the key for more than logging |
| a key of an older Corosync | never |

The proposed FIX corrects a line only if its intended meaning is certain: it moves a comment to a line of its own, removes quotes, and corrects the spelling of a key or a value.
It leaves a line that it cannot interpret for you to correct by hand. It removes a key only if the default solves the problem, as with a token timeout that is too long. If it switches encryption on, a CAUTION (` + "`cure.caution`" + `) says what a running cluster needs first.

A default build of Corosync 3.2 refuses udp, udpu and a file that switches encryption off, and it encrypts by default. Proxmox VE's build behaves like 3.1. The answer names that difference, and does not count it as serious.

If a file is written for Corosync 2, the answer says so. If Corosync 3 refuses that file, there is no correction, because it would stop the running cluster.
The advice takes Proxmox VE's HA into account on a node of Proxmox VE, or if the file has the keys that Proxmox VE writes.

The following sections describe each rule. The agent reports the same weak points with the same codes.
"Token timeout" always means the [effective token timeout](guide/quorum.md#the-token).
`

// blind lists weak points that a node cannot detect.
const blind = `
# Limits

A node cannot detect every weak point. Check these manually, once and after changes:

- **Switches.** Two network cards may be connected to the same switch, or two switches to the same power supply. Unplug one cable at a time, and check both links.
- **The other end of a bond.** The node cannot see the switch's LACP rate, its hashing, or a port that is up but passes no traffic. The only sign is
  [path-loss](findings.md#path-loss) to some nodes and not to others.
- **Failover.** A bond, a router or a provider's connection may need longer to fail over than the token timeout. Test it with HA disarmed, and check the longest gap.
- **Boot order.** Corosync may start before the network is ready. Restart a node, and check that it joins by itself.
- **Monitoring.** A monitoring system, mail server or DNS server that runs as a guest of this cluster fails together with it.
- **The server of the QDevice.** Check where it runs, and which path each site uses to reach it.
- **Other nodes.** Each agent checks only its own interfaces, so check the report of every node. The agents do compare their corosync.conf and timers:
  [config-version](findings.md#config-version), [token-differs](findings.md#token-differs).
- **Energy-saving Ethernet, flow control and offloads** of network cards: ethtool shows them.
`

func upper(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func TestSeriousFirst(t *testing.T) {
	found := example{conf{nodes: 2, links: 1, totem: "token: 1000"}, Input{}}.check(t)
	if len(found) < 2 || !found[0].Serious() || found[len(found)-1].Serious() {
		t.Errorf("%+v", found)
	}
}

func TestNothingKnown(t *testing.T) {
	if found := Check(Input{}); found != nil {
		t.Errorf("%v", found)
	}
}

func TestOlder(t *testing.T) {
	for _, tt := range []struct {
		a, b string
		want bool
	}{
		{"3.1.7", "3.1.10", true}, {"3.1.10", "3.1.10", false}, {"3.1.10-pve2", "3.1.10", false}, {"3.0", "3.1.0", true},
		{"4.0.1", "3.1.10", false}, {"unknown", "3.1.10", false}, {"3.1", "3.1.6", true},
	} {
		if got := older(tt.a, tt.b); got != tt.want {
			t.Errorf("older(%q, %q) = %v", tt.a, tt.b, got)
		}
	}
}
