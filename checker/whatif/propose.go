package whatif

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// Proposal is a change that removes weak points. It was examined like any other change.
type Proposal struct {
	Text   string `json:"text"`
	Change string `json:"change"` // as flags of the command line
	Effect
	Diff   string        `json:"diff,omitempty"`
	Steps  []manual.Step `json:"steps,omitempty"` // how to apply it, in order
	Before []byte        `json:"-"`               // corosync.conf as it is, and changed; nil if the change is more than that
	After  []byte        `json:"-"`

	// Request describes the change for those who have to approve it. Only a proposal with Steps for corosync.conf has one.
	Request *Request `json:"request,omitempty"`

	// Caution is what to know before a running cluster gets the change.
	Caution string `json:"caution,omitempty"`

	changes Changes
}

// Following returns the proposal as changes that include those of the question that it answers.
func (p Proposal) Following(asked Changes) Changes { return asked.and(p.changes) }

// candidate is a change to try. text describes what the edits alone do not show.
type candidate struct {
	Changes
	text  string
	whole bool // its edits must not be separated
}

func (c candidate) and(d candidate) candidate {
	return candidate{c.Changes.and(d.Changes), strings.Trim(c.text+"; "+d.text, "; "), c.whole || d.whole}
}

// shiftsVotes reports whether a change adds or moves votes. Two such changes are alternatives.
func (c candidate) shiftsVotes() bool { return c.Device != "" || len(c.Add)+len(c.Move) > 0 }

func set(text string, edits ...string) candidate {
	return candidate{Set: edits, text: text}
}

// String returns the change in words.
func (c candidate) String() string {
	var parts, removed []string
	if c.text != "" {
		parts = append(parts, c.text)
	}
	for _, edit := range c.Set {
		key, value, _ := strings.Cut(edit, "=")
		switch name := key[strings.LastIndex(key, ".")+1:]; {
		case value == "":
			removed = append(removed, name)
		case c.text == "":
			parts = append(parts, "set "+name+" to "+value)
		}
	}
	if len(removed) > 0 {
		removed = slices.Compact(slices.Sorted(slices.Values(removed)))
		parts = append(parts, "remove the "+format.Plural(len(removed), "setting ", "settings ")+format.List(removed))
	}
	return strings.Join(parts, "; ")
}

// search tries each change alone, then the helpful ones combined. It leaves out edits that a change does not need.
func search(candidates []candidate, before []WeakPoint, try func(candidate) ([]WeakPoint, error)) (out []Proposal) {
	helps := func(x candidate) (p Proposal) {
		if after, err := try(x); err == nil { // otherwise the change is not possible
			p = Proposal{Text: x.String(), Change: x.Changes.String(), changes: x.Changes,
				Effect: compare(before, after)}
		}
		return p
	}
	var together candidate
	complete, most := false, 0
	add := func(x candidate, least int) bool { // least: the gains that it must have
		p := helps(x)
		for i := 0; i < len(x.Set) && p.gains() > 0 && !x.whole; {
			less := x
			less.Set = slices.Delete(slices.Clone(x.Set), i, i+1)
			if followsToken(x.Set[i], less.Set) {
				i++
			} else if q := helps(less); q.gains() >= p.gains() && len(q.Leaves) <= len(p.Leaves) {
				if x.Set[i] == defaultToken {
					i = 0 // What followed the token may not be needed either.
				}
				x, p = less, q
			} else {
				i++
			}
		}
		partIsEnough := func(o Proposal) bool {
			return strings.Contains(p.Change+" ", o.Change+" ") && o.gains() >= p.gains() && len(o.Leaves) <= len(p.Leaves)
		}
		if p.gains() < least || slices.ContainsFunc(out, partIsEnough) {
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
		most = max(most, out[len(out)-1].gains())
		if !together.shiftsVotes() || !x.shiftsVotes() {
			together = together.and(x)
		}
	}
	if !complete && len(out) > 1 {
		add(together, most+1)
	}
	return out
}

// defaultToken is the edit that gives the token its default.
const defaultToken = "totem.token="

// followsToken reports whether an edit has to stay with the others. A consensus that was written for the old token keeps
// most of the freeze, or is too short for the new one.
func followsToken(edit string, others []string) bool {
	return edit == "totem.consensus=" && slices.Contains(others, defaultToken)
}

// appended returns the last change with the flags of a proposal after its own.
func (j *judge) appended(proposal Changes) Changes {
	if len(j.Changes) == 0 {
		return proposal
	}
	return j.Changes[len(j.Changes)-1].and(proposal)
}

// with returns the cluster that results from a proposal.
func (j *judge) with(proposal Changes) (Cluster, error) { return j.Cluster.With(j.appended(proposal)) }

// proposeLayout tries other nodes, links, quorum devices and options, judged by single failures.
func (j *judge) proposeLayout(r *Report, now *Setting) error {
	candidates := now.cluster.layouts(now.cluster.balances(j.movedNodes(now.cluster))...)
	if now.Layout != nil && now.Layout.Stopped != "" { // without quorum nothing can be added
		candidates = slices.DeleteFunc(candidates, func(x candidate) bool { return x.shiftsVotes() || x.Links > 0 })
	}
	if j.KeepsNodes {
		candidates = slices.DeleteFunc(candidates, func(x candidate) bool { return len(x.Move) > 0 })
	}
	r.Proposals = search(candidates, weakOf(now.Weak, true), func(x candidate) ([]WeakPoint, error) {
		if err := j.checkpoint(); err != nil {
			return nil, err
		}
		changed, err := j.with(x.Changes)
		if err == nil {
			err = j.checkWay(x.Changes)
		}
		if err != nil {
			return nil, err
		}
		s := Setting{Timers: now.Timers}
		s.Timers.Freeze = format.Seconds(changed.Freeze())
		err = s.failAll(&changed, j.armedIn(&changed), false)
		weak := j.weakPoints(&s)
		if hasWeak(weak, lint.CodeDeviceOdd) && !hasWeak(now.Weak, lint.CodeDeviceOdd) {
			return nil, errors.New("the next advice would be to undo it")
		}
		if hasWeak(weak, longFreeze) && !hasWeak(now.Weak, longFreeze) { // nodes and devices add to it
			weak = append(weak, WeakPoint{Name: longFreeze, layout: true})
		}
		return weakOf(weak, true), err
	})

	return j.checkpoint() // The search takes its error for a change that is not possible.
}

// addSideEffects adds to each proposal its effect on the token. A second link is a gain, for
// example, even if the timers are too short for a failover.
func (j *judge) addSideEffects(proposals []Proposal, now *Setting) error {
	for i := range proposals {
		p := &proposals[i]
		changed, err := j.with(p.changes)
		if err != nil {
			return err
		}
		s := Setting{cluster: &changed}
		if err := j.runRing(&s); err != nil {
			return err
		}
		p.add(weakOf(now.Weak, false), weakOf(j.weakPoints(&s), false))
	}
	return nil
}

// corrections returns edits that may correct a file: the cures of its problems, and the removal of keys that have a default.
// They remove none of the keys in keep, and no key with a problem that only its author can correct.
func corrections(c *corosync.Config, problems []corosync.Problem, keep ...string) (out []candidate) {
	for _, p := range problems {
		if p.Cure == "" && p.Weight >= corosync.Serious {
			keep = append(keep, p.Key)
		}
	}
	loses := func(edit string) bool {
		key, value, _ := strings.Cut(edit, "=")
		return value == "" && slices.Contains(keep, key)
	}
	add := func(edits ...string) {
		if !slices.ContainsFunc(edits, loses) && !slices.ContainsFunc(out, func(x candidate) bool { return slices.Equal(x.Set, edits) }) {
			x := set("", edits...)
			x.whole = true
			out = append(out, x)
		}
	}
	for _, p := range problems {
		if p.Corosync2 {
			return nil // An edit for Corosync 3 would stop the cluster that runs with this file.
		} else if p.Cure != "" {
			add(strings.Fields(p.Cure)...)
		}
	}

	// Each candidate is tried by itself, so many become one.
	const maxAlone = 12
	if len(out) > maxAlone {
		all := candidate{whole: true}
		for _, x := range out {
			all.Set = append(all.Set, x.Set...)
		}
		out = []candidate{all}
	}

	if edits := c.Withdrawn().Edits(); len(edits) > 0 {
		add(edits...)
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
	if timers.Set = slices.DeleteFunc(timers.Set, loses); len(timers.Set) > 0 {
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

// layouts returns changes that may help against failures, the smallest first. It puts balances before the other changes of votes.
func (c *Cluster) layouts(balances ...candidate) []candidate {
	out := corrections(c.Conf, c.Conf.Warnings)
	down := c.named(c.Down)
	for _, name := range down {
		out = append(out, candidate{Remove: []string{name}, text: "remove " + name + " from the cluster, if it will not return"})
	}
	if len(down) > 1 {
		out = append(out, candidate{Remove: down, text: "remove " + format.List(down) + " from the cluster, if they will not return"})
	}
	if d := c.Quorum.Device; d != nil && c.Watchdog > 0 {
		out = append(out, set("reduce the QDevice's sync_timeout to the watchdog timeout of SBD", fmt.Sprintf("quorum.device.sync_timeout=%d", c.Watchdog.Milliseconds())))
	}
	out = append(out, balances...)
	if c.Quorum.Device == nil {
		device := c.newDevice()
		if len(c.Nodes)%2 != 0 && len(c.sites()) > 1 { // pvecm sets up a device only for an even number of nodes
			smallest, _ := c.extremeSites(c.siteSizes())
			out = append(out, newNodes(1, smallest).and(device))
		}
		out = append(out, device)
	}
	if c.Quorum.Device != nil && c.deviceInside() {
		out = append(out, deviceApart)
	}
	if len(c.Links) == 1 {
		second := candidate{Links: 2, text: "add a second link over other switches and another route, free of guests and migrations"}
		if c.Conf.Transport != "knet" {
			second.Set = []string{"totem.transport="}
		}
		out = append(out, second)
	}
	for _, s := range c.Shared {
		out = append(out, candidate{Links: len(c.Links) + 1, text: "add another link that does not use " + s.Name})
	}
	return out
}
