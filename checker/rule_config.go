package checker

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleConfig reports problems of corosync.conf and the findings of package lint.
func ruleConfig(f *facts) []Finding {
	var all []Finding
	if f.in.ConfigErr != "" && !f.standalone {
		all = append(all, configErrorFinding(f))
	}

	for _, w := range f.in.Warnings {
		where := cmp.Or(w.Key, "line "+strconv.Itoa(w.Line))

		// Without Corosync, the warning is about a host that cannot be probed.
		serious := w.Weight >= corosync.Serious || !f.clustered

		advice := w.Hint
		if w.Line > 0 || w.Cure != "" { // The mistake is in the file.
			advice = corosync.EditAdvice(absentNames(f), cmp.Or(advice, lookup(CodeConfigWarning).Advice))
		}

		all = append(all, Finding{
			Code:     CodeConfigWarning,
			Severity: finding.Grade(serious),
			Subject:  where,
			Line:     w.Line,
			Title:    format.Textf("%s: %s", where, w.Reason),
			Advice:   advice,
			Evidence: format.Values{"file": w.File, "line": w.Line},
		})
	}

	return append(all, withPortIncident(f, f.in.Lint)...)
}

// absentNames returns the peers that must be members again before corosync.conf is changed.
func absentNames(f *facts) (names []string) {
	for _, p := range f.peers {
		if !p.inRing() {
			names = append(names, p.node.Name)
		}
	}

	return names
}

func configErrorFinding(f *facts) Finding {
	found := Finding{
		Code:     CodeConfigError,
		Severity: Warning,
		Subject:  "corosync.conf",
		Title:    format.Textf("corosync.conf cannot be used, the last good one stays in force: %s", f.in.ConfigErr),
	}

	if len(f.nodes) == 0 {
		found.Title = format.Textf(
			"corosync.conf cannot be used, and no good one was read before, so nothing is monitored: %s", f.in.ConfigErr)
		found.Advice = "correct the file; `corosync -t` checks it. The agent reads it again when it changes"
	}
	return found
}

// ruleDisagreements reports differences between the sources of the topology.
func ruleDisagreements(f *facts) []Finding {
	return slices.DeleteFunc(slices.Clone(f.in.Disagreements), func(d Finding) bool { return saidByLint(&d, f.in.Lint) })
}

// saidByLint reports whether a difference is one of knet's timers on a link of which package lint says that already.
func saidByLint(difference *Finding, weakPoints []Finding) bool {
	if difference.Code != topology.RuntimeDrift {
		return false
	}

	return slices.ContainsFunc(weakPoints, func(weak Finding) bool {
		timers := ".interface." + strings.TrimPrefix(weak.Subject, "link") + ".knet_ping_"
		ofLink := strings.HasSuffix(difference.Subject, timers+"interval") ||
			strings.HasSuffix(difference.Subject, timers+"timeout")

		return weak.Code == lint.CodeTimersStale && ofLink
	})
}

// ruleStandalone reports that there is no cluster to watch.
func ruleStandalone(f *facts) []Finding {
	if !f.standalone {
		return nil
	}

	return []Finding{{
		Code:     CodeNoCluster,
		Severity: Info,
		Subject:  "cluster",
		Title:    format.Textf("this node is not in a cluster: there is no corosync.conf"),
	}}
}

// withPortIncident puts the weak points of this node under the incident about its ports, if that tells them.
func withPortIncident(f *facts, weak []Finding) []Finding {
	if f.in.Cabling == nil || len(f.in.Cabling.Faults) == 0 {
		return weak
	}

	weak = slices.Clone(weak)
	for k := range weak {
		w := &weak[k]
		names := func(p PortFault) bool {
			ofBond := w.Code == lint.CodeBondPortDown && w.Subject == p.Bond && p.Working > 0

			return ofBond || w.Code == lint.CodePortSlow && w.Subject == p.Port
		}
		if slices.ContainsFunc(f.in.Cabling.Faults, names) {
			w.Incident = incident.KindPort.Traits().Key
		}
	}

	return weak
}
