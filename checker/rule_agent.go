package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// helloTime is how long a path is probed before it is reported that no answer ever came.
const helloTime = 10 * time.Second

// ruleAgent reports peers whose agent does not answer although the node is up. Their state is unknown, not cut.
func ruleAgent(j *judge) {
	for _, p := range j.peers {
		d := Finding{Code: CodeAgentSilent, Severity: Info, Subject: p.node.Name, Since: p.since}
		switch p.verdict {
		case stoppedAgent:
			d.Code, d.Title = CodeAgentStopped, units.Textf("the agent on %s was stopped, and has been silent for %s", p.node.Name, p.gap)
		case silentAgent:
			d.Title = units.Textf("%s has not answered probes for %s, but its node is up: knet is connected", p.node.Name, p.gap)
			if p.refused() {
				d.Title = units.Textf("%s has not answered probes for %s, but its host reports that only the agent is gone (port closed)", p.node.Name, p.gap)
				d.Severity = finding.Grade(p.knet != KnetConnected)
				if p.knet != KnetConnected && j.clustered() {
					d.Title.Addf("; knet cannot confirm it")
				}
			}
		case neverHeard:
			d.Since = time.Time{}
			for _, l := range p.paths {
				if l.obs.Err == "" {
					d.Since = later(d.Since, l.obs.Since)
				}
			}
			if d.Since.IsZero() || j.ago(d.Since) < helloTime {
				continue
			}
			d.Title = units.Textf("no agent has ever answered on %s: its paths are unknown", p.node.Name)
			if !j.clustered() {
				d.Severity, d.Title = Warning, units.Textf("%s has never answered", p.node.Name)
				d.Advice = "run 'quorumwatch mesh' or 'quorumwatch reflect' there with the same key, and let UDP port " + probePort + " pass in both directions"
			}
		case reachable:
			j.linksSilent(p)
			continue
		default:
			continue
		}
		d.Evidence = units.Values{"knet": p.knet, "member": p.member}
		if p.verdict == silentAgent {
			d.Evidence["silent_for"] = p.gap
		}
		j.add(d)
	}
}

// linksSilent reports single links on which probes are lost although knet's heartbeats pass.
func (j *judge) linksSilent(p *peer) {
	for _, l := range p.paths {
		switch {
		case l.obs.Err != "":
		case l.out && l.excused != notExcused:
			j.add(Finding{
				Code: CodeAgentSilent, Severity: Info, Subject: subject(p, l), Since: l.since,
				Title:    units.Textf("probes to %s on link %d are not answered, but knet's are", p.node.Name, l.obs.Link),
				Evidence: units.Values{"knet": l.knet, "silent_for": l.gap},
			})
		case !l.heard && l.knet == KnetConnected && j.ago(l.obs.Since) >= helloTime:
			j.add(Finding{
				Code: CodeAgentSilent, Severity: Info, Subject: subject(p, l), Since: l.obs.Since,
				Title:    units.Textf("probes to %s on link %d were never answered, but knet's are", p.node.Name, l.obs.Link),
				Evidence: units.Values{"knet": l.knet},
			})
		}
	}
}
