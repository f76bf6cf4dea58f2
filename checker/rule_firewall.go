package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// Firewall has the rules that let this cluster's probes through the firewall of Proxmox VE.
type Firewall struct {
	File string   // where they belong, in the section [RULES]
	In   []string // for probes that arrive
	Out  []string // for probes that leave
}

// ruleFirewall reports once for all paths that a firewall drops probes, with the rules that let them pass.
func ruleFirewall(f *facts) []Finding {
	var filtered, blocked int
	for _, path := range f.peerPaths {
		switch {
		case blockedHere(f, path):
			blocked++
		case path.obs.Flows.Filtered && !path.out && !path.hostStalled:
			filtered++
		}
	}
	if filtered+blocked == 0 {
		return nil
	}

	// Probes from the probe port pass a firewall that tracks connections, because each end takes them for replies.
	needed := f.in.Firewall.In
	found := Finding{
		Code:     CodeFirewall,
		Severity: Info,
		Subject:  "probes",
		Title: format.Textf("a firewall drops probes from other source ports on %d of %d paths: "+
			"faulty members of bonds are not found, and `mtu` and `check --own` get no answer", filtered, len(f.paths)),
		Evidence: format.Values{"paths": filtered + blocked},
	}
	if blocked > 0 {
		needed = slices.Concat(needed, f.in.Firewall.Out)
		found.Severity = Warning
		found.Title = format.Textf("the firewall of this node lets Corosync pass, but no probes: %d of %d paths are not monitored",
			blocked, len(f.paths))
	}

	if len(needed) > 0 {
		found.Advice = "on Proxmox VE, add to [RULES] in " + f.in.Firewall.File + ": `" + strings.Join(needed, "` and `") + "`"
		found.Evidence["rules"] = strings.Join(needed, "; ")
	}
	return []Finding{found}
}

// knetWithin is the time after the start of an agent in which it learns the state of knet's links.
const knetWithin = 3 * time.Second

// mayBeBlocked is blockedHere, and is also true while an agent that has just started waits for the state of knet.
func mayBeBlocked(f *facts, path *path) bool {
	waits := path.knet == KnetUnknown && f.ago(path.obs.Since) < knetWithin

	return blockedHere(f, path) || (waits && path.notPermitted())
}

// blockedHere reports whether this host's own firewall refuses the probes of a path on which Corosync's packets pass.
// The kernel gives the same error if the table of tracked connections is full.
func blockedHere(f *facts, path *path) bool {
	tableFull := func(c counters.Counter) bool { return strings.Contains(c.Name, "conntrack") }

	return path.notPermitted() && path.knet == KnetConnected && !slices.ContainsFunc(f.in.Counters, tableFull)
}

// notPermitted reports whether the kernel refuses to send the probes.
func (p *path) notPermitted() bool { return strings.Contains(p.obs.Err, "not permitted") }
