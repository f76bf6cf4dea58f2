package whatif

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Proposal is a change that removes weak points. It was examined like any other change.
type Proposal struct {
	Text   string   `json:"text"`
	Change string   `json:"change"` // as flags of the command line
	Cures  []string `json:"cures"`  // names of the weak points that it removes
	Leaves []string `json:"leaves"` // names of the weak points that remain
	Diff   string   `json:"diff,omitempty"`
	Steps  []string `json:"steps,omitempty"` // how to apply it, in order
	Before []byte   `json:"-"`               // corosync.conf as it is, and changed; nil if the change is more than that
	After  []byte   `json:"-"`

	changes Changes
}

// candidate is a change to try. text describes what the edits alone do not show.
type candidate struct {
	Changes
	text  string
	whole bool // its edits must not be separated
}

func (c candidate) and(d candidate) candidate {
	return candidate{c.Changes.and(d.Changes), strings.Trim(c.text+", "+d.text, ", "), c.whole || d.whole}
}

func set(text string, edits ...string) candidate {
	return candidate{Changes: Changes{Set: edits}, text: text}
}

// String returns the change in words.
func (c candidate) String() string {
	parts, defaults, without := []string{}, []string{}, []string{}
	if c.text != "" {
		parts = append(parts, c.text)
	}
	for _, edit := range c.Set {
		key, value, _ := strings.Cut(edit, "=")
		switch name := key[strings.LastIndex(key, ".")+1:]; {
		case value == "" && strings.HasPrefix(key, "totem."):
			defaults = append(defaults, name)
		case value == "":
			without = append(without, name)
		case c.text == "":
			parts = append(parts, name+": "+value)
		}
	}
	if len(defaults) > 0 {
		slices.Sort(defaults)
		parts = append(parts, "default "+strings.Join(slices.Compact(defaults), ", "))
	}
	if len(without) > 0 {
		parts = append(parts, "without "+strings.Join(without, ", "))
	}
	return strings.Join(parts, ", ")
}

// search tries each change alone, then the helpful ones combined. It leaves out edits that a change does not need.
func search(candidates []candidate, before []Weak, try func(candidate) ([]Weak, error)) (out []Proposal) {
	helps := func(x candidate) (p Proposal) {
		if after, err := try(x); err == nil { // otherwise the change is not possible
			p = Proposal{Text: x.String(), Change: x.Changes.String(), changes: x.Changes}
			p.Cures, p.Leaves = compare(before, after)
		}
		return p
	}
	var together candidate
	complete, most := false, 0
	add := func(x candidate, least int) bool { // least: number of weak points that it must remove
		p := helps(x)
		for i := 0; i < len(x.Set) && len(p.Cures) > 0 && !x.whole; {
			less := x
			less.Set = slices.Delete(slices.Clone(x.Set), i, i+1)
			if q := helps(less); len(q.Cures) >= len(p.Cures) && len(q.Leaves) <= len(p.Leaves) {
				x, p = less, q
			} else {
				i++
			}
		}
		if len(p.Cures) < least || slices.ContainsFunc(out, func(o Proposal) bool { return o.Change == p.Change }) {
			return false
		}
		out, complete = append(out, p), complete || len(p.Leaves) == 0
		return true
	}
	for _, x := range candidates {
		least := 1
		if len(x.Remove) > 1 { // removing one is a smaller change
			least = most + 1
		}
		if !add(x, least) {
			continue
		}
		most = max(most, len(out[len(out)-1].Cures))
		if together.Device == "" || x.Device == "" {
			together = together.and(x)
		}
	}
	if !complete && len(out) > 1 {
		add(together, most+1)
	}
	return out
}

// proposeLayout tries other nodes, links, quorum devices and options, judged by single failures.
func (j *judge) proposeLayout(r *Report, now *Setting) {
	candidates := now.cluster.layouts()
	if now.Layout != nil && now.Layout.Stopped != "" { // without quorum nothing can be added
		candidates = slices.DeleteFunc(candidates, func(x candidate) bool { return x.Device != "" || x.Links > 0 || len(x.Add) > 0 })
	}
	r.Proposals = search(candidates, weakOf(now.Weak, true), func(x candidate) ([]Weak, error) {
		changed, err := now.cluster.With(x.Changes)
		if err != nil {
			return nil, err
		}
		s := Setting{Timers: now.Timers}
		s.Timers.Freeze = units.Seconds(changed.Freeze())
		err = s.failAll(&changed, j.Armed, false)
		weak := j.weakPoints(&s)
		if hasWeak(weak, longFreeze) && !hasWeak(now.Weak, longFreeze) { // nodes and devices add to it
			weak = append(weak, Weak{Name: longFreeze, layout: true})
		}
		return weakOf(weak, true), err
	})
}

// corrections returns edits that may correct a file: the cures of its problems, and the removal of keys that have a default.
func corrections(c *corosync.Config, problems []corosync.Problem) (out []candidate) {
	add := func(edits ...string) {
		if !slices.ContainsFunc(out, func(x candidate) bool { return slices.Equal(x.Set, edits) }) {
			x := set("", edits...)
			x.whole = true
			out = append(out, x)
		}
	}
	for _, p := range problems {
		if _, written := c.Values[p.Key]; p.Cure != "" {
			add(strings.Fields(p.Cure)...)
		} else if written && p.Weight >= corosync.Serious && !strings.HasPrefix(p.Key, "nodelist.") {
			add(p.Key + "=")
		}
	}
	for _, option := range quorumOptions(c) {
		add(option)
	}
	if c.LinkMode == "rr" {
		add("totem.link_mode=")
	}
	if d := c.Quorum.Device; d != nil && d.SyncTimeout > corosync.DefaultSyncTimeout {
		add("quorum.device.sync_timeout=")
	}
	timers := set("")
	for _, key := range slices.Sorted(maps.Keys(c.Values)) {
		if name := key[strings.LastIndex(key, ".")+1:]; strings.HasPrefix(key, "totem.") && slices.Contains([]string{"token", "consensus", "hold", "token_retransmit",
			"token_retransmits_before_loss_const", "token_coefficient", "join", "knet_ping_interval", "knet_ping_timeout", "knet_pong_count"}, name) {
			timers.Set = append(timers.Set, key+"=")
		}
	}
	if len(timers.Set) > 0 {
		out = append(out, timers)
	}
	return out
}

// quorumOptions returns the edits that remove votequorum's options, one by one.
func quorumOptions(c *corosync.Config) (out []string) {
	for _, key := range slices.Sorted(maps.Keys(c.Values)) {
		if name, ok := strings.CutPrefix(key, "quorum."); ok && name != "provider" && !strings.Contains(name, ".") {
			out = append(out, key+"=")
		}
	}
	return out
}

// layouts returns changes that may help against failures, the smallest first.
func (c *Cluster) layouts() []candidate {
	out := corrections(c.Conf, c.Conf.Warnings)
	down := c.named(c.Down)
	for _, name := range down {
		out = append(out, candidate{Changes: Changes{Remove: []string{name}}, text: "without " + name + ", if it is gone for good"})
	}
	if len(down) > 1 {
		out = append(out, candidate{Changes: Changes{Remove: down}, text: "without " + strings.Join(down, " and ") + ", if they are gone for good"})
	}
	if d := c.Quorum.Device; d != nil && c.Watchdog > 0 {
		out = append(out, set("a sync_timeout that SBD trusts", fmt.Sprintf("quorum.device.sync_timeout=%d", c.Watchdog.Milliseconds())))
	}
	// votequorum refuses most options in combination with it
	device := candidate{Changes: Changes{Device: "HOST", Set: quorumOptions(c.Conf)}, text: "a quorum device at a separate place"}
	if c.Quorum.Device == nil {
		if sites := c.sites(); len(c.Nodes)%2 != 0 && len(sites) > 1 { // pvecm sets up a device only for an even number of nodes
			count := map[string]int{}
			for _, n := range c.Nodes {
				count[n.Site]++
			}
			site := slices.MinFunc(sites, func(a, b string) int { return count[a] - count[b] })
			out = append(out, candidate{Changes: Changes{Add: []string{"NODE:" + site}}, text: "one more node in site " + site}.and(device))
		}
		out = append(out, device)
	}
	if len(c.Links) == 1 {
		second := candidate{Changes: Changes{Links: 2}, text: "a second link, over other switches and another route, without migrations and guests on it"}
		if c.Conf.Transport != "knet" {
			second.Set = []string{"totem.transport="}
		}
		out = append(out, second)
	}
	for _, s := range c.Shared {
		out = append(out, candidate{Changes: Changes{Links: len(c.Links) + 1}, text: "one more link, which does not share " + s.Name})
	}
	return out
}

// proposeTimers tries other timers, the smallest change first. It proposes the first one that leaves no weak point, or else the one that
// loses the token least often, if that is less than half as often as now.
func (j *judge) proposeTimers(r *Report, now *Setting) error {
	c, before := now.cluster, weakOf(now.Weak, false)
	if len(before) == 0 {
		return nil
	}
	if c.Conf.Version == math.MaxUint64 {
		return refuse("Corosync and pmxcfs accept a new file only with a higher config_version; to see what would help, pass a copy with a lower one to --config",
			"there is a problem, but totem.config_version cannot be raised: no change can be written")
	}
	var best *Proposal
	losses := now.losses()
	for _, x := range c.timers(j.record) {
		s := Setting{Name: x.String(), Weak: []Weak{}}
		changed, err := c.With(x.Changes)
		if err != nil {
			s.Refused = err.Error()
		} else if bytes.Equal(changed.Text, c.Text) {
			continue
		} else if err := j.try(&s, &changed, now); err != nil {
			return err
		}
		r.Tried = append(r.Tried, s)
		if s.Refused != "" {
			continue
		}
		cures, leaves := compare(before, s.Weak)
		if cured := len(cures) > 0 && len(leaves) == 0; cured || s.losses()*2 < losses {
			losses = s.losses()
			remaining := j.mistakes(&changed)
			for _, w := range j.mistakes(c) {
				if !hasWeak(remaining, w.Name) {
					cures = append(cures, w.Name)
				}
			}
			for _, w := range remaining {
				leaves = append(leaves, w.Name)
			}
			best = &Proposal{Text: x.String(), Change: x.Changes.String(), Cures: cures, Leaves: leaves, Before: c.Text,
				After: changed.Text, Steps: steps(&changed)}
			if cured {
				break
			}
		}
	}
	if best != nil {
		if j.record != nil {
			best.Before = j.Cluster.Text // the diff must apply to the real file, so it includes Input.Changes
		}
		covered := func(p Proposal) bool {
			return !slices.ContainsFunc(p.Cures, func(name string) bool { return !slices.Contains(best.Cures, name) })
		}
		r.Proposals = append(slices.DeleteFunc(r.Proposals, covered), *best)
	}
	return nil
}

// losses returns how often the token is lost in an hour.
func (s *Setting) losses() (n float64) {
	if s.Ring != nil {
		n = s.Ring.Losses.PerHour
	}
	if s.Expected != nil && !s.Expected.Rare {
		n = max(n, s.Expected.PerHour)
	}
	return n
}

// try examines timers, the cheapest test first, until one fails.
func (j *judge) try(s *Setting, c *Cluster, now *Setting) error {
	network, err := j.network(c)
	if err != nil {
		return err
	}
	s.Timers = timersOf(c, network)
	if broken := j.weakPoints(s); len(broken) > 0 {
		s.Refused = broken[0].Text
		return nil
	}
	for _, w := range j.mistakes(c) {
		hidden := w.Name == "qdevice-sync" && hasWeak(now.Weak, longFreeze) // lint reports only the longer freeze
		if !hasWeak(now.Weak, w.Name) && !hidden {
			s.Refused = w.Text
			return nil
		}
	}
	worse := func() bool { return s.losses() > 0 && s.losses()*2 > now.losses() }
	if j.record != nil {
		for _, most := range []time.Duration{10 * time.Minute, 80 * time.Minute} {
			if s.Ring, err = j.record.replay(&c.Cluster, 8, most); err != nil || worse() {
				s.Weak = j.weakPoints(s)
				return err
			}
		}
	}
	if s.LinkDeath, err = linkDies(c.Cluster, network, max(1, j.Runs/defaultRuns)); err != nil {
		return err
	}
	was := cmp.Or(now.LinkDeath, &LinkDeath{}) // nil if the current token is too short to circulate
	if d := s.LinkDeath; d != nil && d.Lost > was.Lost {
		s.Refused = fmt.Sprintf("a failure of link %d would cause a token loss in %d of %d trials", d.Link, d.Lost, d.Trials)
		return nil
	} else if late := units.Seconds(lateShare * float64(s.Timers.Token)); d != nil && d.WorstGap >= late && was.WorstGap < late {
		s.Refused = fmt.Sprintf("a failure of link %d would delay the token by %s, and its timeout is %s",
			d.Link, units.Time(d.WorstGap.Duration()), units.Time(s.Timers.Token.Duration()))
		return nil
	}
	if s.Expected = j.expect(c, network); worse() {
		s.Refused = "on other networks like this one it would lose the token " + s.Expected.String()
	}
	if s.Weak = j.weakPoints(s); j.record != nil && len(s.Weak) == 0 { // confirm it with as many runs as the current settings get
		s.Ring, err = j.replay(c)
		s.Weak = j.weakPoints(s)
	}
	return err
}

// timers returns other settings of Corosync's timers, the cheapest first. A faster heartbeat of knet costs a few small packets, more
// retransmits cost nothing else, and a longer token delays every new membership.
func (c *Cluster) timers(r *record) (out []candidate) {
	written, token, defaultToken := c.Conf.Totem, c.Timeouts.Token, totem.Params{}.Timeouts().Token
	ms := func(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
	tokenOf := func(base time.Duration) candidate { // configured timers that would contradict it are reset to their defaults
		x := set("token "+ms(base)+" ms", "totem.token="+ms(base))
		if base == defaultToken {
			x = set("", "totem.token=")
		}
		for _, t := range []struct {
			key     string
			written time.Duration
		}{{"consensus", written.Consensus}, {"hold", written.Hold}, {"token_retransmit", written.TokenRetransmit}} {
			if t.written != 0 {
				x.Set = append(x.Set, "totem."+t.key+"=")
			}
		}
		if slices.ContainsFunc(c.Links, func(l model.Link) bool { return l.Params.PingInterval > 0 }) {
			x.Set = append(x.Set, "totem.interface.*.knet_ping_interval=")
		}
		if slices.ContainsFunc(c.Links, func(l model.Link) bool { return l.Params.PingTimeout > 0 }) {
			x.Set = append(x.Set, "totem.interface.*.knet_ping_timeout=")
		}
		return x
	}
	fast := set("knet pings every 200 ms", "totem.interface.*.knet_ping_interval="+ms(totem.HeartbeatTick))
	retransmits := set("10 token retransmits", "totem.token_retransmits_before_loss_const=10")
	base := cmp.Or(written.Token, defaultToken)
	if c.Freeze() > proxmox.MostFreeze {
		if written.Consensus > 0 {
			out = append(out, set("", "totem.consensus="))
		}
		coefficient := set("token_coefficient "+ms(proxmox.TokenCoefficient)+" ms, as in new Proxmox VE clusters",
			"totem.token_coefficient="+ms(proxmox.TokenCoefficient))
		if written.Coefficient() > proxmox.TokenCoefficient {
			out = append(out, coefficient)
		}
		for _, shorter := range []time.Duration{defaultToken, 10 * time.Second, 5 * time.Second} {
			if shorter < base {
				out = append(out, tokenOf(shorter))
			}
		}
		if base > defaultToken {
			out = append(out, tokenOf(defaultToken).and(coefficient))
		}
		for _, x := range out { // for a network that also loses packets
			out = append(out, x.and(fast), x.and(fast).and(retransmits))
		}
		return out
	}
	if r != nil && len(c.Links) > 1 {
		best := slices.MinFunc(r.Links, func(a, b Loss) int { return cmp.Compare(a.Loss, b.Loss) })
		used := c.Preferred()
		if i := slices.IndexFunc(r.Links, func(l Loss) bool { return l.Link == used.Number }); r.Links[i].Loss > 3*best.Loss+0.001 && used.Priority < 255 {
			out = append(out, set(fmt.Sprintf("link %d preferred", best.Link),
				fmt.Sprintf("totem.interface.%d.knet_link_priority=%d", best.Link, used.Priority+1)))
		}
	}
	pings := []candidate{fast}
	for _, timeout := range []time.Duration{token / 3, token, 2 * token} {
		timeout = max(timeout.Round(totem.HeartbeatTick), 3*totem.HeartbeatTick)
		pings = append(pings, fast.and(set("timeout "+ms(timeout)+" ms", "totem.interface.*.knet_ping_timeout="+ms(timeout))))
	}
	out = append(append(out, pings...), retransmits)
	for _, x := range pings {
		out = append(out, x.and(retransmits))
	}
	longer := []time.Duration{token * 3 / 2, token * 2, token * 3}
	if r != nil {
		longer = append(longer, safety*r.Stall.Length.Duration()+1)
	}
	slices.Sort(longer)
	for _, want := range longer {
		const step = 500 * time.Millisecond
		if b := (want - (token - base) + step - 1) / step * step; b > base {
			out = append(out, tokenOf(b), tokenOf(b).and(fast), tokenOf(b).and(fast).and(retransmits))
		}
	}
	return out
}

// steps returns how to apply changed timers on a Proxmox VE cluster.
func steps(c *Cluster) []string {
	var shown []string
	show := func(key string, d time.Duration) { shown = append(shown, fmt.Sprintf("%s %d", key, d.Milliseconds())) }
	show("token", c.Timeouts.Token)
	for _, l := range c.Links {
		show(fmt.Sprintf("interface.%d.knet_ping_interval", l.Number), l.Timeouts.PingInterval)
		show(fmt.Sprintf("interface.%d.knet_ping_timeout", l.Number), l.Timeouts.PingTimeout)
	}
	return []string{
		"check that all nodes are online and quorate: pvecm status",
		"disarm HA, so that no watchdog fires: ha-manager crm-command disarm-ha freeze (pve-ha-manager 5.1.3 and later; before: stop all HA resources), until ha-manager status shows it",
		"on one node, keep a copy of /etc/pve/corosync.conf elsewhere; to go back, its config_version must be raised above the new one",
		"cp /etc/pve/corosync.conf /etc/pve/corosync.conf.new, apply the diff above to the copy, and mv it into place: " +
			"all nodes reload it (without Proxmox VE: change the file on every node, then corosync-cfgtool -R)",
		"on every node, corosync-cmapctl runtime.config.totem must show " + strings.Join(shown,
			", ") + " (Corosync before 3.1.10-pve1 applies knet's timers only at the next reload: " +
			"corosync-cfgtool -R), and corosync-cfgtool -n all links connected",
		"arm HA again: ha-manager crm-command arm-ha",
		"after an hour, run quorumwatch advise on the new record",
	}
}
