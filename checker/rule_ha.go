package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// disarmedLong is how long HA may be disarmed before that is a warning, because it may have been forgotten.
const disarmedLong = time.Hour

// ruleFence reports the countdown to the reset of nodes without quorum.
func ruleFence(j *judge) {
	if j.ha == nil {
		return
	}
	for _, n := range j.ha.Nodes {
		if n.Counting != Yes {
			continue
		}
		d := Finding{Code: CodeFence, Severity: Critical, Subject: n.Name, Title: fenceTitle(n)}
		for _, m := range j.in.Cluster.Nodes {
			if m.Name == n.Name {
				d.Path = own(m.ID)
				if m.ID == j.local.ID && j.in.Status.Daemon == corosync.DaemonStopped {
					d.Cause = incident.Corosync // even if it was stopped cleanly: it has to run while HA is armed
				}
			}
		}
		d.Evidence = units.Values{"reason": n.Reason, "basis": n.Basis, "guests": n.Guests}
		if n.Reset != nil {
			d.Evidence["reset_in"] = *n.Reset
		}
		if n.NoReturn != nil {
			d.Evidence["no_return_in"] = *n.NoReturn
		}
		j.add(d)
	}
}

func fenceTitle(n HANode) units.Text {
	var guests units.Text
	if n.Guests > 0 {
		guests = units.Textf(", with %s", units.Count(n.Guests, "guest"))
	}
	switch {
	case n.Reset == nil:
		return units.Textf("%s has no quorum and its watchdog is armed: it resets within about a minute%s", n.Name, guests)
	case n.Reset.Latest <= 0:
		return units.Textf("%s should have reset by now%s", n.Name, guests)
	case n.NoReturn != nil && n.NoReturn.Latest <= 0:
		return units.Textf("%s resets in %s, which can no longer be prevented%s", n.Name, *n.Reset, guests)
	case n.NoReturn != nil:
		return units.Textf("%s resets in %s unless it has quorum again within %s%s", n.Name, *n.Reset, units.Whole(max(0, n.NoReturn.Earliest.Duration())), guests)
	}
	return units.Textf("%s resets in %s%s", n.Name, *n.Reset, guests)
}

// ruleDisarmed reports disarmed HA.
func ruleDisarmed(j *judge) {
	if j.ha == nil || j.ha.State != string(proxmox.HADisarmed) && j.ha.State != string(proxmox.HADisarming) {
		return
	}
	long, state := j.ago(j.ha.Since), units.Textf("is %s", j.ha.State)
	if long >= disarmedLong {
		state = units.Textf("has been %s for %s", j.ha.State, long.Truncate(time.Minute))
	}
	j.add(Finding{
		Code: CodeDisarmed, Severity: finding.Grade(long >= disarmedLong), Subject: "HA",
		Title: units.Textf("HA %s: no node is fenced, no service recovered", state),
	})
}

// ruleProxmox reports errors in reading Proxmox VE.
func ruleProxmox(j *judge) {
	for _, f := range j.in.Proxmox.Faults {
		if f.Harmless() || f.Kind == proxmox.NotProxmox {
			continue
		}
		serious := f.Part != proxmox.PartAccess && !j.in.Proxmox.Known(f.Part) // no other source has that part
		switch f.Kind {
		case proxmox.Hanging, proxmox.PmxcfsDown, proxmox.Detached, proxmox.Certificate,
			proxmox.TokenRefused, proxmox.TokenExpired, proxmox.TooStrong, proxmox.TokenExposed:
			serious = true
		}
		j.add(Finding{
			Code: CodeProxmox, Severity: finding.Grade(serious), Subject: string(f.Source) + " " + f.Where, Title: units.TextOf(f.Error()), Advice: f.Hint,
			Evidence: units.Values{"kind": string(f.Kind), "part": f.Part},
		})
	}
}
