package whatif

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// proposeTimers proposes the agents' cure, if there is one that helps on the record. Otherwise it tries other timers, the smallest change first. It proposes the
// first one that leaves no weak point, or else the one that loses the token least often, if that is less than half as often as now.
func (j *judge) proposeTimers(r *Report, now *Setting) error {
	c, before := now.cluster, weakOf(now.Weak, false)
	if len(before) == 0 {
		return nil
	}
	if c.Conf.Version == math.MaxUint64 {
		return refuse("without a higher config_version, Corosync cannot tell a node with the old file; to see what would help, pass a copy with a lower one to --config",
			"there is a weak point, but totem.config_version cannot be raised: no change can be written")
	}
	if j.Cure != nil && len(j.Changes) == 0 && hasWeak(before, tokenLoss) && !j.rulesOutCure(c) {
		if cure := j.Cure(); cure == Unfinished {
			r.noteLimit(searchShortened)
		} else if cure != nil {
			if proposed, err := j.proposeWithFigures(r, now, cure); proposed || err != nil {
				return err
			}
		}
	}

	var best *Proposal
	losses := now.losses()
	for _, x := range c.timers(j.record) {
		s := Setting{Name: x.String(), Weak: []WeakPoint{}}
		changed, err := c.With(x.Changes)
		if err != nil {
			s.Refused = err.Error()
		} else if bytes.Equal(changed.Text, c.Text) {
			continue
		} else if err := j.try(&s, &changed, now); err != nil {
			return err
		}
		effect := compare(before, s.Weak)
		cured := len(effect.Cures) > 0 && len(effect.Leaves) == 0
		// A longer token that only makes the losses rarer also makes each of them longer.
		better := cured || s.losses()*2 < losses && changed.Timeouts.Token <= c.Timeouts.Token
		if s.Refused == "" && better {
			s.Refused = s.worseThan(now)
		}
		r.Tried = append(r.Tried, s)
		if s.Refused == "" && better {
			losses = s.losses()
			effect.add(j.mistakes(c), slices.Concat(s.Weak, j.mistakes(&changed)))
			effect.add(nil, weakOf(now.Weak, true)) // other timers do not change the layout
			best = &Proposal{Text: x.String(), Change: x.Changes.String(), Effect: effect, Before: c.Text, After: changed.Text, changes: x.Changes}
			j.addRequest(best, &changed, x.Changes)
			if cured {
				break
			}
		}
	}
	if best == nil {
		return nil
	}
	if j.record != nil && len(j.Changes) > 0 { // the diff must apply to the real file, so it includes Input.Changes
		changed, err := j.with(best.changes)
		if err != nil {
			return err
		}
		j.addRequest(best, &changed, j.appended(best.changes))
		if best.Before, best.After = j.Cluster.Text, changed.Text; bytes.Equal(best.Before, best.After) {
			best.Before, best.After, best.Request = nil, nil, nil
			best.Steps = []manual.Step{manual.Do("leave corosync.conf as it is: the proposal only undoes --set")}
		}
	}
	covered := func(p Proposal) bool {
		return len(p.Eases) == 0 && !slices.ContainsFunc(p.Cures, func(name string) bool { return !slices.Contains(best.Cures, name) })
	}
	r.Proposals = append(slices.DeleteFunc(r.Proposals, covered), *best)
	return nil
}

// rulesOutCure reports whether any result of Cure would be refused. With one link, and unless the freeze is too long, timers has
// only longer tokens.
func (j *judge) rulesOutCure(c *Cluster) bool {
	return j.record.forbidsLongerToken() && len(c.Links) == 1 && c.Freeze() <= proxmox.MaxFreeze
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
		hidden := w.Name == lint.CodeDeviceSync && hasWeak(now.Weak, longFreeze) // lint reports only the longer freeze
		if !hasWeak(now.Weak, w.Name) && !hidden {
			s.Refused = w.Text
			return nil
		}
	}
	worse := func() bool { return s.losses() > 0 && (s.losses()*2 > now.losses() || s.cutShort() || now.cutShort()) }
	if j.record != nil {
		for _, most := range []time.Duration{10 * time.Minute, 80 * time.Minute} {
			if s.Ring, err = j.record.replay(&c.Cluster, 8, most); err != nil || worse() {
				s.Weak = j.weakPoints(s)
				return err
			}
		}
	}
	if s.LinkDeath, err = linkDies(c.Cluster, network, max(1, j.Runs/DefaultRuns), j.checkpoint); err != nil {
		return err
	}
	if s.Refused = s.worseFailover(now); s.Refused != "" {
		return nil
	}
	if j.expect(s, c.Cluster, network); worse() {
		s.Refused = "on similar networks, the token would time out " + s.Expected.String()
	}
	if s.Weak = j.weakPoints(s); j.record != nil && len(s.Weak) == 0 { // confirm it with as many runs as the current settings get
		s.Ring, err = j.replay(c)
		s.Weak = j.weakPoints(s)
	}
	return err
}

// forbidsLongerToken reports whether a link of a record, which may be nil, loses packets. A longer token helps against late
// packets and short outages. On a lossy link it makes each stall longer, and so brings a fence closer.
func (r *record) forbidsLongerToken() bool {
	return r != nil && !r.onlyGaps && slices.ContainsFunc(r.Links, func(l Loss) bool { return l.Loss >= highLoss })
}

// timers returns other settings of Corosync's timers, the cheapest first. A longer token delays every new membership.
//
// None of them makes knet keep a lossy link up. Such timers help at moderate packet loss, but at higher loss they let one
// bad link stall all nodes, where the defaults would have dropped that link (docs/figures.md).
func (c *Cluster) timers(r *record) (out []candidate) {
	written, token, defaultToken := c.Conf.Totem, c.Timeouts.Token, totem.Params{}.Timeouts().Token
	ms := func(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
	tokenOf := func(base time.Duration) candidate { // configured timers that would contradict it are reset to their defaults
		x := set("set token to "+ms(base)+" ms", "totem.token="+ms(base))
		if base == defaultToken {
			x = set("", "totem.token=")
		}
		if written.Consensus != 0 {
			x.Set = append(x.Set, "totem.consensus=")
		}
		// Timers that are faster than the default ones fit the new token.
		derived := totem.Params{Token: base}.Timeouts()
		if written.Hold > derived.Hold {
			x.Set = append(x.Set, "totem.hold=")
		}
		if written.TokenRetransmit > derived.TokenRetransmit {
			x.Set = append(x.Set, "totem.token_retransmit=")
		}
		if slices.ContainsFunc(c.Links, func(l model.Link) bool { return l.Params.PingInterval > 0 }) {
			x.Set = append(x.Set, "totem.interface.*.knet_ping_interval=")
		}
		if slices.ContainsFunc(c.Links, func(l model.Link) bool { return l.Params.PingTimeout > 0 }) {
			x.Set = append(x.Set, "totem.interface.*.knet_ping_timeout=")
		}
		return x
	}
	base := cmp.Or(written.Token, defaultToken)
	if c.Freeze() > proxmox.MaxFreeze {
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
		return out
	}
	if r != nil && len(c.Links) > 1 {
		best := slices.MinFunc(r.Links, func(a, b Loss) int { return cmp.Compare(a.Loss, b.Loss) })
		used := c.Preferred()
		if i := slices.IndexFunc(r.Links, func(l Loss) bool { return l.Link == used.Number }); r.Links[i].Loss > 3*best.Loss+0.001 && used.Priority < totem.MaxLinkPriority {
			out = append(out, set(fmt.Sprintf("make link %d the preferred link", best.Link),
				fmt.Sprintf("totem.interface.%d.knet_link_priority=%d", best.Link, used.Priority+1)))
		}
	}
	if r.forbidsLongerToken() {
		return out
	}
	longer := []time.Duration{token * 3 / 2, token * 2, token * 3}
	if r != nil {
		longer = append(longer, safety*r.Stall.Length.Duration()+1)
	}
	slices.Sort(longer)
	last := base
	for _, want := range longer {
		const step = 500 * time.Millisecond
		b := max((want-(token-base)+step-1)/step*step, defaultToken) // a shorter one may be a weak point for lint
		if b > last {
			out, last = append(out, tokenOf(b)), b
		}
	}
	return out
}
