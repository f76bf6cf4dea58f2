package rehearse

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// watch compares reports under load with those of the idle cluster. It watches the paths of all nodes, since any of
// them may cross the line that the load fills.
type watch struct {
	plan migrate.Plan

	idle        map[pathKey]*idlePath
	idleMargin  float64
	tokenLosses uint64

	highestRise time.Duration // in the present step
}

type pathKey struct {
	from, to uint32
	link     int
}

func keyOf(p checker.MeshRow) pathKey { return pathKey{from: p.From.ID, to: p.To.ID, link: p.Link} }

// idlePath is a path that was up before the load.
type idlePath struct {
	rtt  time.Duration // the longest smoothed round trip
	loss float64       // the ratio of lost probes to allow for

	slowSince time.Time // since when it has been noticeably slower; zero: it is not
}

const (
	// oldestBulletin is the age from which a node's paths are no longer watched. Bulletins come twice a second.
	oldestBulletin = 3 * time.Second

	// lasting is how long a small rise of the round trip must last, so that a busy processor is not taken for a queue.
	lasting = 1500 * time.Millisecond

	// A burst overflows a short queue now and then at any rate, so two lost probes in ten seconds are no sign yet. At
	// the usual interval each is 0.5 % of a path's probes. Among many paths, the share of all probes counts.
	strayLoss  = 0.0125
	strayShare = 0.001
)

func newWatch(plan migrate.Plan) *watch {
	return &watch{plan: plan, idle: map[pathKey]*idlePath{}, idleMargin: 1}
}

// learn takes in a report of the idle cluster.
func (w *watch) learn(r *checker.Report) *ending {
	if r.Standing == nil || r.Standing.State != checker.Safe || !r.Margin.Known {
		return aborted("the cluster was no longer Safe before the first step")
	}

	w.idleMargin = min(w.idleMargin, r.Margin.Now)
	w.tokenLosses = r.Corosync.TokenLost
	usual := usualLoss(r)

	for _, p := range migrate.Paths(r) {
		works := p.State == checker.PathUp || p.State == checker.PathDegraded
		if !works || p.KnetDown || r.At.Sub(p.At) > oldestBulletin {
			continue
		}

		idle := w.idle[keyOf(p)]
		if idle == nil {
			idle = &idlePath{}
			w.idle[keyOf(p)] = idle
		}
		idle.rtt = max(idle.rtt, p.RTT.Duration())
		idle.loss = max(idle.loss, usual[p.Link])
	}

	return nil
}

// usualLoss returns the loss to allow for on each link that loses probes without a load too.
func usualLoss(r *checker.Report) map[int]float64 {
	const enough = 10 // lost probes in ten minutes

	usual := map[int]float64{}
	for i := range r.Paths {
		p := &r.Paths[i]
		for _, w := range p.Windows {
			if w.Length.Duration() == 10*time.Minute && w.Lost >= enough {
				usual[p.Link] = max(usual[p.Link], 2*w.LossRatio)
			}
		}
	}

	return usual
}

// longestRTT returns the longest round trip without the load.
func (w *watch) longestRTT() (longest time.Duration) {
	for _, idle := range w.idle {
		longest = max(longest, idle.rtt)
	}

	return longest
}

func (w *watch) beginStep() { w.highestRise = -time.Hour }

// judge adds a report to a step, and returns the sign in it, if there is one. While the way is kept full, a small rise
// of a round trip and a single lost probe are signs too.
func (w *watch) judge(r *checker.Report, s *migrate.Step, full bool) *ending {
	if r.Margin.Known {
		s.Margin = min(s.Margin, r.Margin.Now)
	}

	var first *ending
	seen := 0
	losses := map[int]linkLoss{}

	for _, p := range migrate.Paths(r) {
		idle := w.idle[keyOf(p)]
		if idle == nil {
			continue
		}
		seen++

		if rise := p.RTT.Duration() - idle.rtt; rise > w.highestRise {
			w.highestRise = rise
			s.RTT = p.RTT
		}
		s.LossRatio = max(s.LossRatio, p.LossRatio)
		losses[p.Link] = losses[p.Link].with(p.LossRatio - idle.loss)

		what := idle.sign(p, r, full)
		atEnd := p.From.ID == w.plan.Source.ID || p.From.ID == w.plan.Target.ID

		switch {
		case first != nil:
		case what != "":
			why := fmt.Sprintf("link %d %s between %s and %s", p.Link, what, p.From.Name, p.To.Name)
			first = &ending{end: migrate.EndSign, why: why, links: []int{p.Link}}
		case atEnd && r.At.Sub(p.At) > oldestBulletin:
			first = aborted("the agent of %s stopped answering", p.From.Name)
		}
	}

	if stop := w.silentAgent(r, seen); stop != nil {
		return stop
	}
	if first != nil {
		return first
	}

	for _, l := range r.Cluster.Links {
		if loss := losses[l.Number]; loss.sum > max(strayLoss, strayShare*float64(loss.paths)) {
			return &ending{end: migrate.EndSign, why: fmt.Sprintf("link %d lost probes on several paths", l.Number), links: []int{l.Number}}
		}
	}

	return w.judgeRing(r)
}

// linkLoss adds up the loss ratios of a link's paths, beyond their usual ones.
type linkLoss struct {
	sum   float64
	paths int
}

func (l linkLoss) with(excess float64) linkLoss {
	return linkLoss{sum: l.sum + excess, paths: l.paths + 1}
}

// silentAgent ends the rehearsal if paths that were watched are no longer measured. seen counts those in the report.
func (w *watch) silentAgent(r *checker.Report, seen int) *ending {
	for _, n := range r.Cluster.Nodes {
		atEnd := n.ID == w.plan.Source.ID || n.ID == w.plan.Target.ID
		if atEnd && (n.Agent == checker.AgentStopped || n.Agent == checker.AgentSilent) {
			return aborted("the agent of %s stopped answering", n.Name)
		}
	}
	if seen == 0 || seen < len(w.idle) {
		return aborted("the agents no longer measure all paths")
	}

	return nil
}

// sign returns what is wrong with a path, such as "lost probes"; "" if nothing is.
func (idle *idlePath) sign(p checker.MeshRow, r *checker.Report, full bool) string {
	token := r.Timeouts.Token.Duration()
	rise := p.RTT.Duration() - idle.rtt

	switch {
	case !full || rise <= migrate.Noticeable:
		idle.slowSince = time.Time{}
	case idle.slowSince.IsZero():
		idle.slowSince = r.At
	}
	queued := !idle.slowSince.IsZero() && r.At.Sub(idle.slowSince) >= lasting

	switch {
	case p.KnetDown || p.State == checker.PathDown:
		return "went down"
	case p.LossRatio > idle.loss+strayLoss, full && p.LossRatio > 0 && idle.loss == 0:
		return "lost probes"
	case p.Gap.Duration() > token/8:
		return "dropped all probes for " + format.Time(p.Gap.Duration())
	case rise > min(migrate.Harmful, token/30), queued:
		return "became " + format.Time(rise) + " slower"
	}

	return ""
}

// lostToken returns the sign that Corosync has lost its token since the load began, or nil.
func (w *watch) lostToken(r *checker.Report) *ending {
	if r.Corosync.TokenLost <= w.tokenLosses {
		return nil
	}

	return &ending{end: migrate.EndSign, why: "Corosync had a token timeout", late: true}
}

// judgeRing returns the sign in the state of the ring, if there is one. All of these come late.
func (w *watch) judgeRing(r *checker.Report) *ending {
	if lost := w.lostToken(r); lost != nil {
		return lost
	}

	var why string

	switch {
	case r.Standing == nil || !r.Margin.Known:
		return aborted("the agent no longer knows the margin")
	case r.Standing.State != checker.Safe:
		why = "the cluster was no longer Safe: " + r.Standing.Reason.String()
	case r.Margin.Now < migrate.MarginFloor(w.idleMargin):
		why = "the token margin fell to " + format.Margin(r.Margin.Now)
	default:
		return nil
	}

	return &ending{end: migrate.EndSign, why: why, late: true}
}
