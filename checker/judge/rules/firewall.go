package rules

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// ruleFirewall reports once for all paths that a firewall drops probes, with the rules that let them pass.
func ruleFirewall(f *facts.Facts) []checker.Finding {
	var filtered, blocked int
	for _, path := range f.PeerPaths {
		switch {
		case blockedHere(f, path):
			blocked++
		case path.Obs.Flows.Filtered && !path.Out && !path.HostStalled:
			filtered++
		}
	}
	if filtered+blocked == 0 {
		return nil
	}

	// Probes from the probe port pass a firewall that tracks connections, because each end takes them for replies.
	needed := f.In.Firewall.In
	found := checker.Finding{
		Code:     checker.CodeFirewall,
		Severity: checker.Info,
		Subject:  "probes",
		Title: format.Textf("a firewall drops probes from other source ports on %d of %d paths: "+
			"faulty bond members cannot be detected, and `mtu` and `check --own` get no answer", filtered, len(f.Paths)),
		Evidence: format.Values{"paths": filtered + blocked},
	}
	if blocked > 0 {
		needed = slices.Concat(needed, f.In.Firewall.Out)
		found.Severity = checker.Warning
		found.Title = format.Textf("the firewall of this node allows Corosync's packets, but blocks the probes: %d of %d paths are not monitored",
			blocked, len(f.Paths))
	}

	return []checker.Finding{withRules(found, f.In.Firewall.File, needed)}
}

// withRules adds the firewall rules that end a finding, if they are known.
func withRules(found checker.Finding, file string, needed []string) checker.Finding {
	if len(needed) > 0 {
		found.Advice = "on Proxmox VE, add to [RULES] in " + file + ": `" + strings.Join(needed, "` and `") + "`"
		found.Evidence["rules"] = strings.Join(needed, "; ")
	}
	return found
}

// ruleManagementFirewall reports the nodes whose bulletins do not arrive over the management network, although those from
// Corosync's links say that they are sent. The finding has no cause, so it opens no incident.
func ruleManagementFirewall(f *facts.Facts) []checker.Finding {
	const blockedAfter = 30 * time.Second

	blocked := facts.PeersWith(f, func(f *facts.Facts, p *facts.Peer) bool {
		peer, sendsThere := f.In.ManagementPeers[p.Node.ID]
		began := slices.MaxFunc([]time.Time{peer.Since, peer.Heard, p.State.AgentRestarted, p.Recovered()}, time.Time.Compare)

		return sendsThere && f.Current(p.View) && p.View.UsesManagement && f.Ago(began) >= blockedAfter
	})
	if len(blocked) == 0 {
		return nil
	}

	found := checker.Finding{
		Code:     checker.CodeFirewall,
		Severity: checker.Info,
		Subject:  "management network",
		Title: format.Textf("the status of %s does not arrive over the management network, probably because of a firewall: "+
			"in a network partition, each side would alert separately and could not observe the other", checker.ListNodes(blocked)),
		Evidence: format.Values{"paths": len(blocked)},
	}
	rules := f.In.ManagementFirewall

	return []checker.Finding{withRules(found, rules.File, slices.Concat(rules.In, rules.Out))}
}

// knetWithin is the time after the start of an agent in which it learns the state of knet's links.
const knetWithin = 3 * time.Second

// mayBeBlocked is blockedHere, and is also true while an agent that has just started waits for the state of knet. Otherwise a firewall
// that blocks only probes would be reported as a failed link at every start.
func mayBeBlocked(f *facts.Facts, path *facts.Path) bool {
	waits := path.Knet == checker.KnetUnknown && f.Ago(path.Obs.Since) < knetWithin

	return blockedHere(f, path) || (waits && notPermitted(path))
}

// blockedHere reports whether this host's own firewall refuses the probes of a path on which Corosync's packets pass.
// The kernel gives the same error if the table of tracked connections is full.
func blockedHere(f *facts.Facts, path *facts.Path) bool {
	tableFull := func(c counters.Counter) bool { return strings.Contains(c.Name, "conntrack") }

	return notPermitted(path) && path.Knet == checker.KnetConnected && !slices.ContainsFunc(f.In.Counters, tableFull)
}

// notPermitted reports whether the kernel refuses to send the probes.
func notPermitted(p *facts.Path) bool { return strings.Contains(p.Obs.Err, "not permitted") }
