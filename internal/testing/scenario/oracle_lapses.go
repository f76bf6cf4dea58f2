package scenario

import (
	"regexp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// agentLag is how long an agent may be missed after it has come back.
const agentLag = 10 * time.Second

// run is a time in which an agent had a new report at each look.
type run struct {
	since  time.Time
	report time.Time // of the newest
}

// followAgents notes which agents run.
func (o *oracle) followAgents() {
	for node, r := range o.reports {
		last, known := o.runs[node]
		switch {
		case r == nil:
			delete(o.runs, node)
		case !known, r.At.Equal(last.report), r.At.Sub(last.report) > agentLag:
			o.runs[node] = run{o.world.Now(), r.At}
		default:
			o.runs[node] = run{last.since, r.At}
		}
	}
}

// checkLapses checks that no fault of the network is taken for an agent that is away. No scenario leaves HA disarmed
// or an agent away for an hour, so neither may become an incident.
func (o *oracle) checkLapses(r *checker.Report) {
	forgotten := func(i checker.Incident) bool {
		return i.Kind == incident.KindAgentAway || i.Kind == incident.KindHADisarmed
	}
	if k := slices.IndexFunc(r.Incidents, forgotten); k >= 0 {
		o.violate(ruleLapse, "%s has the incident %q", r.Node.Name, r.Incidents[k].Title)
	}

	for _, text := range r.Standing.Lapses {
		for node, run := range o.runs {
			missed := regexp.MustCompile(`agents? on .*\b` + o.name(node) + `\b`)
			if o.since(run.since) > agentLag && missed.MatchString(text.String()) {
				o.violate(ruleLapse, "%s says %q, but that agent has run for %v", r.Node.Name, text, o.since(run.since))
			}
		}
	}
}
