package lint

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// remedy is one way out that the advice of a rule names.
type remedy struct {
	// words are the part of the advice that apply follows.
	words string
	apply func(*example)

	// promise reports whether the changed file has what the advice is good for. It is nil for a change of the host,
	// where the rule's own condition is all that can be known.
	promise func(*corosync.Config) bool

	// start replaces the bad example of the rule, if it has nodes.
	start example
}

func setTotem(keys string) func(*example)  { return func(x *example) { x.conf.totem = keys } }
func setQuorum(keys string) func(*example) { return func(x *example) { x.conf.quorum = keys } }
func setNodes(n int) func(*example)        { return func(x *example) { x.conf.nodes = n } }

func onInterface(change func(*nic.Interface)) func(*example) {
	return func(x *example) { change(&x.in.Interfaces[len(x.in.Interfaces)-1]) }
}

func onBond(change func(*nic.Bond)) func(*example) {
	return onInterface(func(i *nic.Interface) { change(&i.Bonds[0]) })
}

// oneLinkEach gives each of two ports a link.
func oneLinkEach(x *example) {
	x.in.Interfaces = []nic.Interface{
		{Link: 0, Name: "eno1", MTU: 1500, Ports: []nic.Port{port("eno1")}},
		{Link: 1, Name: "eno2", MTU: 1500, Ports: []nic.Port{port("eno2")}},
	}
}

// keepsQuorum reports whether some part keeps quorum in a split.
func keepsQuorum(parts ...[]uint32) func(*corosync.Config) bool {
	return func(c *corosync.Config) bool {
		q, _, err := c.Quorum.Effective()
		for _, outcome := range q.Split(votequorum.History{}, parts) {
			if outcome.Quorate {
				return err == nil
			}
		}
		return false
	}
}

func noneAlone(c *corosync.Config) bool {
	q, _, err := c.Quorum.Effective()
	return err == nil && len(q.Alone()) == 0
}

func freezesAtMost(limit time.Duration) func(*corosync.Config) bool {
	return func(c *corosync.Config) bool { return c.Timeouts().Freeze(c.Quorum.Device != nil) <= limit }
}

func tokenAtLeast(limit time.Duration) func(*corosync.Config) bool {
	return func(c *corosync.Config) bool { return c.Timeouts().Token >= limit && c.Timeouts().Consensus > limit }
}

func failsOverInTime(c *corosync.Config) bool {
	t := c.Timeouts()
	return c.Links[0].Params.Timeouts(t.Token).EffectiveTimeout()+t.TokenRetransmit < t.Token
}

func waitsWithinBudget(c *corosync.Config) bool {
	return c.Timeouts().Membership()+c.Quorum.Device.SyncTimeout <= proxmox.SafeFreeze
}

func fileRemedies() map[string][]remedy {
	device := qdevice("10.9.9.9", "ffsplit", 1)
	ownNetworks := func(x *example) { x.conf.network = "" }
	pings := "interface {;linknumber: 0;knet_ping_interval: 1000;knet_ping_timeout: "
	slowPair := example{conf: conf{nodes: 2, links: 2, totem: "token: 30000;consensus: 36000", quorum: "two_node: 1"}}

	return map[string][]remedy{
		"single-link":       {{words: "add a second link", apply: func(x *example) { x.conf.links = 2 }}},
		"links-one-network": {{words: "its own network", apply: ownNetworks}},
		"no-link-0":         {{words: "from 0", apply: func(x *example) { x.conf.first = 0 }, promise: tokenAtLeast(3650 * time.Millisecond)}},
		"link-mode-rr":      {{words: "link_mode to passive", apply: setTotem("link_mode: passive")}},
		"ring-overlay":      {{words: "outside the VPN", apply: ownNetworks}},
		"ring-host-name":    {{words: "IP addresses", apply: ownNetworks}},
		"probe-port":        {{words: "set probe.port", apply: func(x *example) { x.in.ProbePort = 7412 }}},

		"fence-budget": {
			{words: "writes 125", apply: setTotem("token_coefficient: 125"), promise: freezesAtMost(proxmox.MaxFreeze)},
			{words: "remove consensus", start: slowPair, apply: setTotem("token: 3000"), promise: freezesAtMost(10 * time.Second)},
		},
		"token-coefficient": {{words: "token_coefficient: 125", apply: setTotem("token_coefficient: 125"), promise: freezesAtMost(12 * time.Second)}},
		"token-short":       {{words: "remove token and consensus", apply: setTotem("token_coefficient: 0"), promise: tokenAtLeast(3 * time.Second)}},
		"failover-late": {
			{words: "a longer token", apply: setTotem("token: 10000;" + pings + "3000;}"), promise: failsOverInTime},
			{words: "less than half of the token timeout", apply: setTotem(pings + "1800;}"), promise: failsOverInTime},
		},

		"withdrawn-settings": {{words: "return to the default settings", apply: setTotem("")}},
		"netmtu-small":       {{words: "use knet_mtu instead", apply: setTotem("knet_mtu: 1300")}},

		"even-split": {
			{words: "remove a node", apply: setNodes(3), promise: keepsQuorum([]uint32{1, 2}, []uint32{3})},
			{words: "add a QDevice", apply: setQuorum(device), promise: keepsQuorum([]uint32{1, 2}, []uint32{3, 4})},
			{words: "another node", apply: setNodes(5), promise: keepsQuorum([]uint32{1, 2}, []uint32{3, 4, 5})},
		},
		"site-decides": {
			{words: "no site has half", apply: func(x *example) { x.in.Sites["n3"] = "c" }, promise: keepsQuorum([]uint32{3, 4, 5})},
			{
				words: "a QDevice at a third site", start: example{conf{nodes: 4}, Input{Sites: sites(2, 4)}},
				apply: setQuorum(device), promise: keepsQuorum([]uint32{3, 4}),
			},
		},
		"start-apart": {
			{words: "`wait_for_all: 0`", apply: setQuorum("two_node: 1"), promise: noneAlone},
			{words: "or two_node", apply: setQuorum("wait_for_all: 0"), promise: noneAlone},
			{words: "remove expected_votes", start: example{conf: conf{nodes: 3, quorum: "expected_votes: 1"}}, apply: setQuorum(""), promise: noneAlone},
		},
		"two-node-cut": {
			{words: "remove two_node, and add a QDevice", apply: setQuorum(device), promise: keepsQuorum([]uint32{2})},
		},
		"two-nodes": {
			{words: "add a QDevice", apply: setQuorum(device), promise: keepsQuorum([]uint32{2})},
			{words: "two_node: 1", apply: setQuorum("two_node: 1"), promise: keepsQuorum([]uint32{2})},
		},
		"votes-uneven": {
			{words: "one vote", apply: func(x *example) { x.conf.votes = nil }, promise: keepsQuorum([]uint32{2, 3})},
			{
				words: "then needs a QDevice", start: example{conf: conf{nodes: 2, votes: map[int]int{1: 2}}},
				apply: func(x *example) { x.conf.votes, x.conf.quorum = nil, device }, promise: keepsQuorum([]uint32{2}),
			},
		},
		"qdevice-odd": {
			{words: "remove the device", apply: setQuorum(""), promise: keepsQuorum([]uint32{1, 2})},
			{words: "add a node", apply: func(x *example) { x.conf.nodes, x.conf.quorum = 4, device }, promise: keepsQuorum([]uint32{1, 2, 3})},
		},
		"qdevice-inside":      {{words: "outside the cluster", apply: setQuorum(device)}},
		"qdevice-near":        {{words: "a third location", apply: setQuorum(device)}},
		"qdevice-master-wins": {{words: "remove the key", apply: setQuorum(device)}},
		"qdevice-sync": {
			{words: "10000 ms", apply: setQuorum(strings.Replace(device, "model", "sync_timeout: 10000;model", 1)), promise: waitsWithinBudget},
			{words: "shorten the token", apply: setTotem("token_coefficient: 125"), promise: waitsWithinBudget},
		},
	}
}

func hostRemedies() map[string][]remedy {
	lacp := onBond(func(b *nic.Bond) { b.Mode, b.SlowLACP = "802.3ad", false })

	return map[string][]remedy{
		"knet-timers-stale": {{words: "reload again", apply: func(x *example) { x.in.Status = runtimeWith(1825 * time.Millisecond) }}},
		"proxmox-version":   {{words: "update Proxmox VE", apply: func(x *example) { x.in.ClusterPackage = "9.1.17" }}},
		"corosync-version":  {{words: "update corosync", apply: func(x *example) { x.in.Status.Software = "3.1.10" }}},

		"networks-overlap": {{words: "its own network", apply: onInterface(func(i *nic.Interface) { *i = on(1, i.Name, "10.0.1.1/24") })}},
		"route-elsewhere":  {{words: "restore the route", apply: func(x *example) { x.in.Routes[0].Route = x.in.Routes[1].Route }}},
		"link-routed":      {{words: "one network", apply: func(x *example) { x.in.Addresses[0].Addr = netip.MustParseAddr("10.0.0.2") }}},
		"address-leased":   {{words: "statically", apply: onInterface(func(i *nic.Interface) { i.Leased = false })}},
		"link-tunnel":      {{words: "without a tunnel", apply: oneLinkEach}},
		"mtu-differs":      {{words: "the same MTU", apply: func(x *example) { x.in = knet(8885, 8885) }}},
		"mtu-port": {
			{words: "give the port", apply: onInterface(func(i *nic.Interface) { i.Ports[0].MTU = i.MTU })},
			{words: "reduce the MTU", apply: onInterface(func(i *nic.Interface) { i.MTU = i.Ports[0].MTU })},
		},
		"mtu-path": {
			{words: "that of the path", apply: onInterface(func(i *nic.Interface) { i.MTU = 1500 })},
			{words: "set knet_mtu", apply: setTotem("knet_mtu: 1397")},
		},

		"bond-mode":          {{words: "separate Corosync links", apply: oneLinkEach}, {words: "802.3ad with bond-lacp-rate fast", apply: lacp}},
		"bond-lacp-slow":     {{words: "bond-lacp-rate fast", apply: lacp}},
		"bond-active-backup": {{words: "its own Corosync link", apply: oneLinkEach}},
		"bond-port-down":     {{words: "cable", apply: onBond(func(b *nic.Bond) { b.Down = nil })}},
		"bond-alone": {
			{words: "set up LACP", apply: onBond(func(b *nic.Bond) { b.Alone = false })},
			{words: "its own Corosync link", apply: oneLinkEach},
		},
		"links-one-port": {{words: "its own port", apply: oneLinkEach}},
		"port-slow":      {{words: "replace the cable", apply: onInterface(func(i *nic.Interface) { i.Ports[0].Speed = 1000 })}},
		"nic-driver":     {{words: "a card with another driver", apply: onInterface(func(i *nic.Interface) { i.Ports[0].Driver = "igb" })}},

		"shared-with-guests": {{words: "its own port", apply: func(x *example) {
			x.conf.links = 2
			x.in.Interfaces = []nic.Interface{{Link: 0, Name: "eno2"}, {Link: 1, Name: "vmbr0", Guests: true}}
		}}},
		"shared-with-migration": {{words: "another network", apply: func(x *example) { x.in.Migration = netip.MustParsePrefix("10.9.0.0/24") }}},
		"clock-unsynchronized":  {{words: "install chrony", apply: func(x *example) { x.in.Unsynced = false }}},
		"key-exposed":           {{words: "chmod 0400", apply: func(x *example) { x.in.Key.Mode, x.in.Key.Owner = 0o400, 0 }}},
	}
}

// TestEveryFix follows the advice of each rule: the finding goes, the promise holds, and nothing as bad appears.
func TestEveryFix(t *testing.T) {
	remedies := fileRemedies()
	maps.Copy(remedies, hostRemedies())

	for _, rule := range Rules() {
		if len(remedies[rule.Code]) == 0 {
			t.Errorf("%s: no test follows its advice", rule.Code)
		}
		for _, r := range remedies[rule.Code] {
			t.Run(rule.Code+"/"+r.words, func(t *testing.T) {
				x := r.start
				if x.conf.nodes == 0 {
					x = examples()[rule.Code].bad
				}
				before := x.withMistakes(t)
				found := of(rule.Code, before)
				if len(found) == 0 || !strings.Contains(found[0].Advice, r.words) {
					t.Fatalf("no finding with this advice: %+v", found)
				}

				r.apply(&x)
				for _, f := range x.withMistakes(t) {
					same := func(o finding.Finding) bool { return o.Code == f.Code && o.Subject == f.Subject }
					switch {
					case same(found[0]):
						t.Errorf("it remains: %s", f.Title)
					case !slices.ContainsFunc(before, same) && asBad(f, found[0]):
						t.Errorf("%s appears: %s", f.Code, f.Title)
					}
				}
				if r.promise != nil && !r.promise(x.conf.parse(t)) {
					t.Error("the promise does not hold")
				}
			})
		}
	}
}

func (x example) withMistakes(t *testing.T) []finding.Finding {
	return append(x.check(t), Mistakes(x.conf.parse(t).Warnings, x.in.Proxmox)...)
}

// asBad reports whether a new finding is serious, and no smaller evil than the old one.
func asBad(appeared, old finding.Finding) bool {
	return appeared.Serious() && (!old.Serious() || ThreatOf(appeared.Code) >= ThreatOf(old.Code))
}
