package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// WeakPoint is something that causes avoidable damage. The failure of a site or node always costs its own nodes, a cut costs
// the smaller side, and each of them costs a new membership.
type WeakPoint struct {
	Limit string `json:"limit"` // the limit concerned, such as LimitVotes
	Name  string `json:"name"`  // what fails, or what is wrong
	Text  string `json:"text"`

	harm   float64 // of two weak points of the same name the greater one is worse
	cases  int     // number of failures that it stands for
	layout bool    // it concerns nodes, sites and links, not timers

	conditional bool // Text begins with the failure, so it needs no Name before it.

	failures []string // the names of the failures that Name stands for, if it groups some
}

// longFreeze is the name of the weak point that a failure stops the cluster for longer than HA should wait.
const longFreeze = "long freeze"

// tokenLoss is the name of the weak point that the network costs the token, or nearly does.
const tokenLoss = "token loss"

// slowRing is the name of the weak point that the token does not get around the ring in time.
const slowRing = "slow ring"

// linkDeathName returns the name of the weak point that the failure of a link costs the token.
func linkDeathName(link int) string { return fmt.Sprintf("link %d dies", link) }

// failingLink is the name of the weak point that quorum depends on a link that loses or delays packets.
const failingLink = "failing link"

func hasWeak(all []WeakPoint, name string) bool {
	return slices.ContainsFunc(all, func(w WeakPoint) bool { return w.Name == name })
}

// TimerRisk returns the weak point of the timers that a failure runs into although nodes keep quorum, or nil.
// It reports whether these nodes may be fenced.
func (s *Setting) TimerRisk(f *Failure) (weak *WeakPoint, fences bool) {
	if len(f.Keep) == 0 {
		return nil, false
	}

	for i := range s.Weak {
		switch w := &s.Weak[i]; {
		case w.Name == slowRing:
			return w, true
		case w.Name == longFreeze && f.Impact >= Freeze:
			return w, s.Timers.Freeze.Duration() > proxmox.SafeFreeze
		case w.Name == lint.CodeDeviceSync && f.Impact >= Freeze: // It takes a QDevice that is slow to answer.
			return w, false
		case f.Impact == Failover && s.LinkDeath != nil && w.Name == linkDeathName(s.LinkDeath.Link):
			return w, false
		}
	}

	return nil, false
}

// weakOf returns the weak points that concern the layout, or the others.
func weakOf(all []WeakPoint, layout bool) []WeakPoint {
	return slices.DeleteFunc(slices.Clone(all), func(w WeakPoint) bool { return w.layout != layout })
}

// What counts as late.
const (
	safety    = 2   // the token timeout should be this many times the longest measured stall, because an hour does not show the worst one
	lateShare = 0.8 // a token delayed by this share of its timeout was nearly lost
)

// weakPoints returns the weak points of a setting, as far as its figures are filled in.
func (j *judge) weakPoints(s *Setting) []WeakPoint {
	out := []WeakPoint{}
	add := func(limit, name string, harm float64, format string, args ...any) {
		out = append(out, WeakPoint{Limit: limit, Name: name, harm: harm, Text: fmt.Sprintf(format, args...)})
	}
	for _, f := range j.Findings { // links that are not independent on this node
		if lint.ThreatOf(f.Code) == lint.DependentLinks {
			out = append(out, WeakPoint{Limit: LimitLinks, Name: f.Code, Text: f.Title.String() + ": " + f.Advice, cases: 1, layout: true})
		}
	}
	failures, before := s.Failures, 0                  // before: number of weak points that are not failures
	if s.cluster != nil && (j.Failures || j.Propose) { // candidates for timers have no cluster
		out = append(out, j.mistakes(s.cluster)...)
	}
	if s.Layout != nil {
		before = len(out)
		if s.Layout.Stopped != "" {
			out = append(out, WeakPoint{Limit: LimitVotes, Name: "present quorum", Text: "the cluster has no quorum now: " + s.Layout.Stopped,
				harm: float64(SplitBrain) + 1, cases: len(failures), layout: true})
			failures = nil
		}
		// If votequorum may take longer to answer than SBD's watchdog allows, SBD treats every node as one without quorum (sbd-cluster.c,
		// quorum_is_suspect_qdevice_timing).
		if d, watchdog := s.cluster.Quorum.Device, s.cluster.Watchdog; watchdog > 0 && d != nil && d.SyncTimeout.Truncate(time.Second) > watchdog {
			out = append(out, WeakPoint{Limit: LimitFence, Name: "SBD", harm: float64(Stopped), cases: 1, layout: true,
				Text: fmt.Sprintf("SBD does not trust a QDevice with a sync_timeout of %s, "+
					"longer than its watchdog's %s: SBD will treat every node as having no quorum", format.Round(d.SyncTimeout), format.Round(watchdog))})
		}
	}
	for _, same := range Alike(failures) {
		f := same[0]
		w := WeakPoint{Limit: LimitVotes, Name: NameOf(same, s.Failures), Text: ifFails(same, s.Failures), harm: float64(f.Impact), cases: len(same), layout: true}
		w.conditional = true
		for _, x := range same {
			w.failures = append(w.failures, x.Name)
		}
		switch {
		case f.Doubt == DoubtFailing && f.Impact < Stopped:
			if !hasWeak(out, failingLink) {
				text := "quorum depends on a link that loses or delays packets, now or after one more failure"
				out = append(out, WeakPoint{Limit: LimitLinks, Name: failingLink, Text: text, cases: 1, layout: true})
			}
		case f.Doubt == DoubtDeviceSite:
			out = append(out, w)
		case f.Kind == NodeCutOff && len(out) > before: // already covered by the failure of the node
		case (f.Kind == NodeDown || f.Kind == NodeCutOff) && len(s.Layout.Nodes) == 1: // it costs only itself
		case f.Kind == ColdStart && f.Impact == Stopped: // that is the purpose of wait_for_all
		case f.Kind == LinkDown, f.Kind == PathOnLink, f.Kind == SharedDown:
			if w.Limit = LimitLinks; f.Impact >= Freeze { // another link would help
				out = append(out, w)
			}
		case f.Impact >= Stopped, f.Impact == Unstable && len(s.Layout.Links) == 1: // with several links over different routes that takes more than one failure
			out = append(out, w)
		}
	}
	out = append(out, cephWeakPoints(failures)...)
	token, freeze := s.Timers.Token.Duration(), s.Timers.Freeze.Duration()
	if freeze > proxmox.MaxFreeze && j.fenced() {
		why := fmt.Sprintf("which is more than the recommended %s; above %s, healthy nodes may be fenced", format.Round(proxmox.MaxFreeze), format.Round(proxmox.SafeFreeze))
		if freeze > proxmox.SafeFreeze {
			why = "so even the nodes that keep quorum may be fenced"
		}
		add(LimitFence, longFreeze, freeze.Seconds(), "a failure would stall the cluster for %s, %s", format.Time(freeze), why)
	}
	if !s.Timers.circulates() {
		add(LimitDelay, slowRing, 0, "one token rotation takes %s, and the token timeout is %s, so the membership will not be stable",
			format.Time(s.Timers.Round.Duration()), format.Time(token))
	}
	if d := s.LinkDeath; d != nil && d.Weak() {
		add(LimitLinks, linkDeathName(d.Link), float64(d.Lost),
			"failover from link %d is too slow: the token timed out in %d of %d simulated link failures", d.Link, d.Lost, d.Trials)
	}
	if j.tolerates(s) {
		return out
	}
	late := time.Duration(0)
	if s.Ring != nil {
		late = s.Ring.WorstGap.Duration()
	}
	switch {
	case s.Ring != nil && s.Ring.Lost > 0:
		add(LimitLoss, tokenLoss, 1+s.Ring.Losses.PerHour,
			"on the recorded network, the token timed out in %d of %d simulation runs, or %s", s.Ring.Lost, s.Ring.Runs, j.record.describe(s.Ring.Losses))
	case s.Expected != nil && !s.Expected.Rare && s.Expected.PerHour*24 >= 1:
		text := "token timeouts are expected " + s.Expected.String()
		if j.record == nil {
			text += ". If packets are lost during migrations, backups or heavy guest traffic, move that traffic off Corosync's network, or limit its bandwidth"
		}
		add(LimitLoss, tokenLoss, 1+s.Expected.PerHour, "%s", text)
	case late >= time.Duration(lateShare*float64(token)):
		add(LimitLoss, tokenLoss, late.Seconds()/token.Seconds(),
			"on the recorded network, the simulated token was delayed by up to %s, and the token timeout is %s", format.Time(late), format.Time(token))
	}
	if j.record != nil && j.Propose {
		if stall := j.record.Stall; stall.Length*safety >= s.Timers.Token {
			add(LimitLoss, "stall", 0, "no packet from %s reached %s for %s; the token timeout of %s should be more than twice as long",
				stall.From, stall.To, format.Time(stall.Length.Duration()), format.Time(token))
		}
	}
	return out
}

// mistakes returns the serious findings of lint about a cluster's file, so that an answer is never good if lint's answer is not.
func (j *judge) mistakes(c *Cluster) (out []WeakPoint) {
	add := func(name, text string, cases int) {
		out = append(out, WeakPoint{Limit: LimitConfig, Name: name, Text: text, cases: cases, layout: true})
	}
	for _, p := range c.Conf.Warnings {
		if p.Weight >= corosync.Serious && !p.Proxmox {
			add(cmp.Or(p.Key, fmt.Sprint("line ", p.Line)), p.Reason, 1)
		}
	}
	for _, f := range lint.Check(lint.Input{Config: c.Conf, Proxmox: j.fenced()}) {
		switch threat := lint.ThreatOf(f.Code); {
		case !f.Serious():
		case threat == lint.SplitBrain, threat == lint.QuorumLoss, f.Code == lint.CodeFenceBudget && j.fenced():
			// weakPoints has these in more detail.
		case f.Subject == "quorum.device" && !j.Failures:
		case !hasWeak(out, f.Code): // once for all links
			add(f.Code, f.Title.String()+"; "+f.Advice, 0) // a proposal may accept it to survive a failure
		}
	}
	return out
}

// fenced reports whether Proxmox VE's HA resets nodes.
func (j *judge) fenced() bool { return (j.Armed == nil || len(j.Armed) > 0) && j.Cluster.Watchdog == 0 }

// Effect is what a change does to the weak points, by their names.
type Effect struct {
	Cures  []string `json:"cures"`           // it removes these
	Eases  []string `json:"eases,omitempty"` // these remain, but no longer cause a split brain
	Leaves []string `json:"leaves"`          // these remain, eased or not, or are new
}

// weakWords has words for the names of weak points that programs know, and that people do not understand.
var weakWords = map[string]string{
	lint.CodeWithdrawn:    "the withdrawn settings",
	lint.CodeDeviceOdd:    "a QDevice with an odd number of nodes",
	lint.CodeDeviceSync:   "a long wait for the QDevice",
	lint.CodeFenceBudget:  "a long stall after a failure",
	"stall":               "a long gap in the traffic",
	lint.CodeTokenShort:   "a short token timeout",
	lint.CodeFailoverLate: "slow link failover",
	tooBadForHA:           "a link that is too unreliable for HA",
	longFreeze:            "a long stall after a failure",
	slowRing:              "slow token rotation",
	tokenLoss:             "token timeouts",
	"present quorum":      "no quorum",
}

// weakTitle returns the name of a weak point as people read it.
func weakTitle(name string) string {
	if link, isLinkDeath := strings.CutSuffix(name, " dies"); isLinkDeath {
		return "slow failover from " + link
	}

	return cmp.Or(weakWords[name], name)
}

// WeakTitles lists the names of some weak points as people read them.
func WeakTitles(names []string) string {
	titles := make([]string, len(names))
	for i, name := range names {
		titles[i] = weakTitle(name)
	}

	return strings.Join(titles, ", ")
}

// Sentence returns the text of a weak point, after its name unless the text says what it is about.
func (w WeakPoint) Sentence() string {
	if w.conditional || weakTitle(w.Name) != w.Name {
		return w.Text
	}

	return w.Name + ": " + w.Text
}

// Words returns the effect in words.
func (e Effect) Words() string {
	var parts []string
	add := func(verb string, names []string) {
		if len(names) > 0 {
			parts = append(parts, verb+" "+WeakTitles(names))
		}
	}
	add("this fixes:", e.Cures)
	add("this prevents a split brain after the failure of:", e.Eases)
	if len(parts) == 0 {
		parts = append(parts, "this helps in part")
	}
	add("weak points afterwards:", slices.DeleteFunc(slices.Clone(e.Leaves), func(name string) bool { return slices.Contains(e.Eases, name) }))
	return strings.Join(parts, "; ")
}

// gains ranks changes by the weak points that they improve. One that is eased counts half.
func (e Effect) gains() int { return 2*len(e.Cures) + len(e.Eases) }

// add adds the weak points that a change removes to Cures, and those that exist afterwards to Leaves.
func (e *Effect) add(before, after []WeakPoint) {
	e.Cures, e.Leaves = append([]string{}, e.Cures...), append([]string{}, e.Leaves...) // lists in JSON, not null
	for _, w := range before {
		if !hasWeak(after, w.Name) && !slices.Contains(e.Cures, w.Name) {
			e.Cures = append(e.Cures, w.Name)
		}
	}
	for _, w := range after {
		if !slices.Contains(e.Cures, w.Name) && !slices.Contains(e.Leaves, w.Name) {
			e.Leaves = append(e.Leaves, w.Name)
		}
	}
}

// compare returns the effect of a change. It is empty if the change makes anything worse. A new weak point is acceptable if it means less
// harm in fewer cases than those that are improved: stopping is better than a split brain.
func compare(before, after []WeakPoint) Effect {
	e, worst, cases := Effect{Cures: []string{}, Leaves: []string{}}, 0.0, 0
	for _, old := range before {
		i := slices.IndexFunc(after, func(w WeakPoint) bool { return w.Name == old.Name && w.harm <= old.harm })
		switch {
		case i < 0:
			e.Cures = append(e.Cures, old.Name)
		case old.layout && old.harm == float64(SplitBrain) && after[i].harm < old.harm:
			e.Eases = append(e.Eases, old.Name)
		default:
			continue
		}
		worst, cases = max(worst, old.harm), cases+old.cases
	}
	for _, w := range after {
		e.Leaves = append(e.Leaves, w.Name)
		if slices.ContainsFunc(before, func(old WeakPoint) bool { return old.Name == w.Name && old.harm >= w.harm }) {
			continue
		}
		if cases -= w.cases; !w.layout || w.harm >= worst || cases <= 0 {
			return Effect{}
		}
	}
	return e
}
