package rules

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleConfig reports problems of corosync.conf and the findings of package lint.
func ruleConfig(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	if f.In.ConfigErr != "" && !f.Standalone {
		all = append(all, configErrorFinding(f))
	}

	for _, w := range f.In.Warnings {
		where := cmp.Or(w.Key, "line "+strconv.Itoa(w.Line))

		// Without Corosync, every such warning is about a host that cannot be probed, which leaves that host unmonitored.
		serious := w.Weight >= corosync.Serious || !f.Clustered

		advice := w.Hint
		if w.Line > 0 || w.Cure != "" {
			// The fix is an edit of corosync.conf, which is safe only while all nodes are members.
			advice = corosync.EditAdvice(absentNames(f), cmp.Or(advice, checker.LookupEntry(checker.CodeConfigWarning).Advice))
		}

		all = append(all, checker.Finding{
			Code:     checker.CodeConfigWarning,
			Severity: finding.Grade(serious),
			Subject:  where,
			Line:     w.Line,
			Title:    format.Textf("%s: %s", where, w.Reason),
			Advice:   advice,
			Evidence: format.Values{"file": w.File, "line": w.Line},
		})
	}

	return append(all, withPortIncident(f, f.In.Lint)...)
}

// absentNames returns the peers that must be members again before corosync.conf is changed.
func absentNames(f *facts.Facts) (names []string) {
	for _, p := range f.Peers {
		if !p.InRing() {
			names = append(names, p.Node.Name)
		}
	}

	return names
}

func configErrorFinding(f *facts.Facts) checker.Finding {
	found := checker.Finding{
		Code:     checker.CodeConfigError,
		Severity: checker.Warning,
		Subject:  "corosync.conf",
		Title:    format.Textf("corosync.conf cannot be used, so the last valid file stays in effect: %s", f.In.ConfigErr),
	}

	if len(f.Nodes) == 0 {
		found.Title = format.Textf(
			"corosync.conf cannot be used, and no valid file was read before, so nothing is monitored: %s", f.In.ConfigErr)
		found.Advice = "correct the file; `corosync -t` checks it. The agent reads it again when it changes"
	}
	return found
}

// ruleDisagreements reports differences between the sources of the topology.
func ruleDisagreements(f *facts.Facts) []checker.Finding {
	return slices.DeleteFunc(slices.Clone(f.In.Disagreements), func(d checker.Finding) bool { return saidByLint(&d, f.In.Lint) })
}

// saidByLint reports whether a difference concerns knet timers that package lint already reports as stale for that link.
func saidByLint(difference *checker.Finding, weakPoints []checker.Finding) bool {
	if difference.Code != topology.RuntimeDrift {
		return false
	}

	return slices.ContainsFunc(weakPoints, func(weak checker.Finding) bool {
		timers := ".interface." + strings.TrimPrefix(weak.Subject, "link") + ".knet_ping_"
		ofLink := strings.HasSuffix(difference.Subject, timers+"interval") ||
			strings.HasSuffix(difference.Subject, timers+"timeout")

		return weak.Code == lint.CodeTimersStale && ofLink
	})
}

// ruleStandalone reports that there is no cluster to watch.
func ruleStandalone(f *facts.Facts) []checker.Finding {
	if !f.Standalone {
		return nil
	}

	return []checker.Finding{{
		Code:     checker.CodeNoCluster,
		Severity: checker.Info,
		Subject:  "cluster",
		Title:    format.Textf("this node is not in a cluster: there is no corosync.conf"),
	}}
}

// withPortIncident assigns this node's lint findings about faulty ports to the port incident, so that they are not shown twice.
func withPortIncident(f *facts.Facts, weak []checker.Finding) []checker.Finding {
	if f.In.Cabling == nil || len(f.In.Cabling.Faults) == 0 {
		return weak
	}

	weak = slices.Clone(weak)
	for k := range weak {
		w := &weak[k]
		names := func(p checker.PortFault) bool {
			ofBond := w.Code == lint.CodeBondPortDown && w.Subject == p.Bond && p.Working > 0

			return ofBond || (w.Code == lint.CodePortSlow && w.Subject == p.Port)
		}
		if slices.ContainsFunc(f.In.Cabling.Faults, names) {
			w.Incident = incident.KindPort.Traits().Key
		}
	}

	return weak
}
