package corosync

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// warnings returns settings that Corosync accepts, silently or with a log message, although an operator would not
// expect their effect.
func warnings(c *Config, written []writtenKey) []Problem {
	v := &validator{Config: c}
	v.unknownKeys(written)
	v.transportWarnings()
	v.cryptoWarnings()
	v.timers()
	v.linkTimers()
	v.nodelist()
	v.sameAddress()
	v.quorum()
	return v.problems
}

// warnOddValue warns of values that probably contain a mistake. Numbers followed by other characters are errors anyway.
func (p *parser) warnOddValue(path, value string) {
	switch {
	case strings.HasPrefix(value, "#"), strings.Contains(value, " #"), strings.Contains(value, "\t#"):
		p.warn(path, "the comment is part of the value "+excerpt(value)+": Corosync does not support comments after a value",
			"put the comment on a line of its own")
	case strings.HasSuffix(value, "}"):
		p.warn(path, "the brace is part of the value "+excerpt(value), "put the closing brace on a line of its own")
	case len(value) > 1 && strings.ContainsRune(`"'`, rune(value[0])) && value[len(value)-1] == value[0]:
		p.warn(path, "the quotes are part of the value "+excerpt(value), "write the value without quotes")
	}
}

func (v *validator) transportWarnings() {
	if v.Transport != "knet" {
		v.add("totem.transport", v.Transport+" is deprecated: one link, no encryption, and "+refusedBy32,
			"use `transport: knet`; that needs Corosync stopped on all nodes at once, with HA disarmed").Builds = refusedBy32
	}
	for _, key := range []string{"totem.block_unlisted_ips", "totem.cancel_token_hold_on_retransmit"} {
		if s, ok := v.Values.str(key); ok && s != "yes" && s != "no" {
			v.add(key, excerpt(s)+" is neither yes nor no: Corosync uses the default", "use yes or no")
		}
	}
	if _, ok := v.Values["totem.nodeid"]; ok {
		v.add("totem.nodeid", "deprecated and ignored: the nodelist's nodeid is used", "remove the line")
	}
	_, ring0 := v.Values.str("nodelist.node.0.ring0_addr")
	for _, l := range v.Links {
		prefix := fmt.Sprintf("totem.interface.%d.", l.Number)
		if l.Transport == "sctp" {
			v.add(prefix+"knet_transport", "sctp is deprecated, and Corosync 3.1.8 and later do not start without SCTP in the kernel and in libknet", "use udp")
		}
		if _, ok := v.Values.str(prefix + "bindnetaddr"); ok && (ring0 || l.Number > 0) {
			v.add(prefix+"bindnetaddr", "ignored: the nodelist's addresses are used", "remove the line")
		}
		if _, ok := v.Values.str(prefix + "member.0"); ok {
			v.add(prefix+"member.0", "member sections are deprecated, and ignored if there is a nodelist", "remove them")
		}
		if s, _ := v.Values.str(prefix + "broadcast"); s == "yes" && v.Transport != "udp" {
			v.add(prefix+"broadcast", fmt.Sprintf("%s does not broadcast, but the default ports of the links from this one on become %d + 2 x link", v.Transport, DefaultPort),
				"remove the line")
		}
	}
}

func (v *validator) cryptoWarnings() {
	if s, ok := v.Values.str("totem.secauth"); ok && s != "on" && s != "off" {
		v.add("totem.secauth", excerpt(s)+" is not on: Corosync treats it as off", "use `secauth: on`").Weight = Serious
	}
	cipher, hash := cryptoOf(v.Values)
	if cipher == "none" && hash != "none" {
		v.addUnencrypted("totem.crypto_hash", "traffic is authenticated but not encrypted", "add `crypto_cipher: aes256`")
	}
	if !slices.Contains(classicCiphers, cipher) {
		const newer = "only Corosync 3.2 and later, with a libknet that lists this cipher, start with this file"
		v.add("totem.crypto_cipher", newer, "run `corosync -t` with it on every node, or use aes256").Builds = newer
	}
	if s, _ := v.Values.str("totem.crypto_model"); s == "gcrypt" {
		v.add("totem.crypto_model", "few builds of libknet support gcrypt: Corosync rejects the file on the others", "use openssl or nss")
	}
	if !v.Crypto {
		key := "totem.secauth"
		if _, ok := v.Values[key]; !ok {
			key = "totem.crypto_cipher"
		}
		v.addUnencrypted(key, "the cluster's traffic is neither encrypted nor authenticated", "set `secauth: on` and distribute "+v.KeyFile)
	}
}

// classicCiphers are those that Corosync accepts before 3.2. Since then it asks libknet for its list (exec/util.c).
var classicCiphers = []string{"none", "aes256", "aes192", "aes128"}

// Corosync 3.2 runs without encryption, and so with udp or udpu, only if it was built with --enable-unencrypted.
// The package of Proxmox VE is built that way.
const (
	refusedBy32   = "a default build of Corosync 3.2 does not start with this file, although the build of Proxmox VE does"
	encryptedBy32 = "a default build of Corosync 3.2 switches encryption on, unlike the build of Proxmox VE, " +
		"and then does not reach nodes without it"
)

// addUnencrypted adds a warning about a file without encryption, and says what Corosync 3.2 does with that file
// (totem_get_crypto in exec/totemconfig.c).
func (v *validator) addUnencrypted(key, reason, hint string) {
	_, hasSecauth := v.Values["totem.secauth"]
	switchedOff := hasSecauth || v.Values["totem.crypto_cipher"].Text == "none" || v.Values["totem.crypto_hash"].Text == "none"

	switch {
	case v.Transport != "knet": // The warning about the transport says it.
		v.add(key, reason, hint)
	case switchedOff:
		v.add(key, reason+"; "+refusedBy32, hint).Builds = refusedBy32
	default:
		v.add(key, reason+"; "+encryptedBy32, hint)
	}
}

// timers warns of timers that Corosync accepts although its manual forbids them.
func (v *validator) timers() {
	t := v.Timeouts()
	if v.Totem.Consensus != 0 && t.Consensus < t.LeastConsensus() {
		v.add("totem.consensus", fmt.Sprintf("%v is less than 1.2 x the token of %v, the minimum in corosync.conf(5)", t.Consensus, t.Token),
			"remove the line: the default is 1.2 x token").removable().Weight = Serious
	}
	if t.HeartbeatFailuresAllowed > 0 {
		if least := time.Duration(t.HeartbeatFailuresAllowed)*t.TokenRetransmit + t.MaxNetworkDelay; least >= t.Token {
			v.add("totem.heartbeat_failures_allowed", fmt.Sprintf("the heartbeat of %v is not below the token of %v: Corosync disables it", least, t.Token),
				"remove the line")
		}
	}
}

// linkTimers warns of values that knet rejects when the daemon starts. `corosync -t` does not check them.
func (v *validator) linkTimers() {
	if v.Transport != "knet" {
		return
	}
	token := v.Timeouts().Token
	for _, l := range v.Links {
		if t := l.Params.Timeouts(token); t.EffectiveInterval > t.PingTimeout {
			key := fmt.Sprintf("totem.interface.%d.knet_ping_interval", l.Number)
			if _, written := v.Values[key]; written {
				v.add(key,
					fmt.Sprintf("knet pings every %v and waits %v for an answer: the link goes down again and again", t.EffectiveInterval, t.PingTimeout),
					"remove the line: the default is a quarter of the token").removable().Weight = Serious
			}
		}
		for _, limit := range l.Params.Check(token) {
			key, reason := fmt.Sprintf("totem.interface.%d.%s", l.Number, limit.Key), limit.Reason
			if _, ok := v.Lines[key]; !ok {
				key, reason = "totem.token", fmt.Sprintf("%s of link %d: %s", limit.Key, l.Number, reason)
			}
			v.add(key, reason, "use a larger value; the default is a share of the token").removable().Weight = Refusal
		}
	}
}

// nodelist warns of nodes that Corosync ignores or confuses.
func (v *validator) nodelist() {
	if nodelistIgnored(v.Values) {
		v.add(v.anyKey("nodelist.node."), "Corosync ignores the whole nodelist, because its first node has neither name nor ring0_addr, and does not start",
			"give every node a name").Weight = Refusal
	}
	links := slices.Sorted(maps.Keys(v.Nodes[0].Addrs))
	for i, n := range v.Nodes {
		key := v.anyKey(n.key(""))
		switch {
		case len(n.Addrs) == 0:
			v.add(key, fmt.Sprintf("node %s has no address: it counts for quorum but cannot join", nodeName(n)),
				"add its ring0_addr, or remove the node").Weight = Serious
		case n.Name == "":
			v.add(key, fmt.Sprintf("node %s has no name", nodeName(n)), "add `name: ` with the node's host name")
		}
		if slices.ContainsFunc(v.Nodes[:i], func(o Node) bool { return n.ID != 0 && o.ID == n.ID }) {
			v.add(n.key("nodeid"),
				fmt.Sprintf("nodeid %d appears twice: Corosync does not detect this in a list of more than ten nodes, but 3.1.8 and later do not start", n.ID),
				"give every node a unique number").Weight = Refusal
		}
		if j := slices.IndexFunc(v.Nodes[:i], func(o Node) bool { return n.Name != "" && o.Name == n.Name }); j >= 0 {
			v.add(n.key("name"),
				fmt.Sprintf("nodes %d and %d have the same name, %s: both machines identify themselves as the first", v.Nodes[j].ID, n.ID, n.Name),
				"use each node's own host name").Weight = Serious
		}
		// Corosync only compares the number of nodes on each link.
		if have := slices.Sorted(maps.Keys(n.Addrs)); len(v.Links) > 1 && len(have) > 0 && !slices.Equal(have, links) {
			v.add(key,
				fmt.Sprintf("node %s has the links %v, node %s has %v: two nodes use only the links that both have", nodeName(n), have, nodeName(v.Nodes[0]), links),
				"give every node an address on every link").Weight = Serious
		}
	}
}

// sameAddress warns of an address that two nodes, or two links of a node, share. It compares host names as written;
// Resolve compares their addresses.
func (v *validator) sameAddress() {
	first := map[string]string{}
	for _, n := range v.Nodes {
		for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
			addr := n.Addrs[link]
			if a, ok := literalOf(addr, v.IPVersion); ok {
				addr = a.String()
			}
			who := fmt.Sprintf("node %s, link %d", nodeName(n), link)
			if other, taken := first[addr]; taken {
				v.add(n.addrKey(link), fmt.Sprintf("%s is also the address of %s", addr, other),
					"give every node a separate address on every link").Weight = Serious
				continue
			}
			first[addr] = who
		}
	}
}

// quorum warns of contradictory options, with which votequorum does not start or ignores one of them (exec/votequorum.c
// votequorum_readconfig).
func (v *validator) quorum() {
	q := v.Quorum
	if q.Provider != "corosync_votequorum" {
		reason, hint, weight := "no quorum provider: after a split every partition continues to run", "add `provider: corosync_votequorum` to quorum{}", Serious
		if q.Provider != "" {
			reason, hint, weight = excerpt(q.Provider)+" is not a quorum provider: Corosync does not start", "use corosync_votequorum", Refusal
		}
		p := v.add("quorum.provider", reason, hint)
		p.Weight, p.Cure = weight, "quorum.provider=corosync_votequorum"
		return
	}
	effective, notes, err := q.Effective()
	for _, note := range notes {
		if option, _, ok := strings.Cut(note, " is ignored: "); ok {
			v.add("quorum."+option, note, "remove the option or the one that it conflicts with").removable().Weight = Serious
		} else { // "the quorum device never votes: ..."
			v.addAt(v.Lines["quorum.device.model"], "quorum.device", note, "correct the settings, or remove the device").Weight = Serious
		}
	}
	if err != nil {
		key := map[error]string{
			votequorum.ErrTwoNodeDevice: "quorum.two_node", votequorum.ErrTieBreakerLMS: "quorum.auto_tie_breaker",
			votequorum.ErrDeviceLMS: "quorum.last_man_standing", votequorum.ErrDeviceTieBreaker: "quorum.auto_tie_breaker",
			votequorum.ErrDeviceDownscale: "quorum.allow_downscale", votequorum.ErrDeviceVotesUnknown: "quorum.device.model",
			votequorum.ErrDeviceVotesHigh: "quorum.device.votes",
		}[err]
		p := v.add(cmp.Or(key, "quorum.provider"), err.Error()+": Corosync does not start", "remove one of the two, or add what is missing")
		p.Weight = Refusal
		if key != "" && key != "quorum.device.model" {
			p.removable()
		}
	}
	if effective.TwoNode && len(v.Nodes) > 2 {
		v.add("quorum.two_node", fmt.Sprintf("there are %d nodes: with two_node every partition of one or two of them is quorate", len(v.Nodes)),
			"remove the line").removable().Weight = Serious
	}
	if _, written := v.Values.str("quorum.auto_tie_breaker_node"); written && !q.AutoTieBreaker {
		v.add("quorum.auto_tie_breaker_node", "no effect without `auto_tie_breaker: 1`", "remove the line or set auto_tie_breaker")
	}
	if q.LastManStanding && !q.WaitForAll {
		p := v.add("quorum.last_man_standing", "without wait_for_all a node that starts alone can become quorate separately from the others",
			"add `wait_for_all: 1`")
		p.Weight, p.Cure = Serious, "quorum.wait_for_all=1"
	}
	votes := 0
	for _, n := range v.Nodes {
		votes += n.Votes
	}
	if n, ok := v.Values.u32("quorum.expected_votes"); ok && q.Device == nil && n != 0 && int(n) != votes {
		reason := fmt.Sprintf("%d, but the nodelist has %d votes: expected_votes wins", n, votes)
		if q.WaitForAll && int(n) < votes {
			reason += fmt.Sprintf(", and wait_for_all waits for %d only", n)
		}
		v.add("quorum.expected_votes", reason, "remove the line").removable().Weight = Serious
	}
	for _, key := range []string{"two_node", "wait_for_all", "auto_tie_breaker", "last_man_standing", "allow_downscale", "expected_votes_tracking"} {
		if n, ok := v.Values.unsigned("quorum."+key, typeU8); ok && n > 1 {
			v.add("quorum."+key, fmt.Sprintf("%d is treated as 1", n), "use 0 or 1")
		}
	}
	if q.Device == nil {
		return
	}
	if votes, written := v.Values.u32("quorum.device.votes"); written && votes == 0 {
		v.add("quorum.device.votes", "a QDevice without a vote changes nothing", "use 1 vote, or remove the device").removable().Weight = Serious
	}
	if q.Device.Model == "net" && q.Device.Host == "" {
		v.add("quorum.device.model", "no net.host: corosync-qdevice does not start",
			"add net{} with `host: ` and the address of the qnetd server").Weight = Serious
	}
}
