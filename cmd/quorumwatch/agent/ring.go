package agent

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// ring is the part of the judge that only a Corosync cluster has: the margin, the forecasts and the checks of its
// configuration.
type ring struct {
	margin       liveMargin
	forecasts    *forecasts
	expectations *expectations
	lossAnalyzer *lossAnalyzer
	writes       *writeWatch
	tolerance    *tolerance // may be nil
	weak         weakPoints
	firewall     firewall
	onProxmox    bool
	cabling      *checker.Cabling // of a simulated node
	log          zerolog.Logger
}

// newRing returns a ring without forecasts. past returns the history of an earlier run, once.
func newRing(c Config, guard *portGuard, past func() []history.Point) *ring {
	return &ring{
		margin:       liveMargin{past: past},
		expectations: newExpectations(),
		weak:         weakPoints{proxmox: c.Proxmox != nil, probePort: c.Probe.Port},
		firewall:     firewall{guard: guard, port: c.Probe.Port},
		onProxmox:    c.OnProxmox,
		cabling:      c.Cabling,
		log:          c.Log,
	}
}

// complete adds the ring's results to the input of a step.
func (r *ring) complete(in *checker.Input, m *merged, facts *machineFacts, routes *routeTable) {
	r.margin.follow(in.Status)
	r.weak.check(in.Now, m, in.Proxmox, facts, routes)

	in.Margin = r.margin.margin
	in.Expected = r.expectations.Latest(in.Now)
	in.LossAnalysis = r.lossAnalyzer.forJudge(in.Now, m.plan)
	in.Forecast = r.forecasts.forJudge(in.LossAnalysis)
	in.Writes = r.writes.newest.Load()
	in.Tolerance = r.tolerance.of(m)
	in.Lint = r.weak.found
	in.Ports = r.weak.ports
	in.OnProxmox, in.FollowsProxmox = r.onProxmox, r.weak.proxmox
	in.Cabling = r.cabling
	if facts != nil {
		in.Cabling = facts.cabling
	}
	in.Firewall = r.firewall.rulesFor(m.plan)
}

// follow starts the work whose results go into a later step. The recorder is nil until there is a plan.
func (r *ring) follow(
	now time.Time, m *merged, status corosync.Status, rep *checker.Report, recorder *record.Recorder, in *inbox,
) {
	r.firewall.log(&r.log, rep)
	if recorder == nil {
		return
	}

	faults := faultsOf(rep)
	for i := range faults {
		if x := &faults[i]; x.Cause.IsLossOrDelay() && !faint(now, x) {
			paths := affectedPaths(x, m.cluster.Links)
			r.expectations.ask(now, x, recorder.Attended(paths, now), r.margin.Model(), recorder, rep.Periods)
		}
	}
	r.lossAnalyzer.agreed.follow(rep, in.views)
	r.lossAnalyzer.follow(now, rep)
	r.writes.follow(now, rep)
	r.margin.step(now, m, status, rep, recorder, in)
}
