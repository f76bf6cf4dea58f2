package rules

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// ruleFence reports the countdown to the reset of each node whose watchdog is not renewed. These findings are no symptoms:
// package incident gets the countdowns themselves.
func ruleFence(f *facts.Facts) []checker.Finding {
	if f.HA == nil {
		return nil
	}

	var all []checker.Finding
	for _, n := range f.HA.Nodes {
		if n.Counting != checker.Yes {
			continue
		}

		found := checker.Finding{
			Code:     checker.CodeFence,
			Severity: checker.Critical,
			Subject:  n.Name,
			Title:    format.TextOf(n.Countdown()),
			Advice:   checker.InstructionWords(WithQdevice(f, n.Remedy(checker.NodeRef{Name: n.Name}))).String(),
			Evidence: format.Values{"reason": n.Reason, "cause": string(n.Cause), "basis": n.Basis, "guests": n.Guests},
		}
		if n.Guests > 0 {
			found.Details = append(found.Details, checker.GuestsGoDown(n.Guests))
		}
		if n.Certain {
			addDetail(&found, "this can no longer be prevented")
		}
		if id := f.NodeID(n.Name); id != 0 {
			found.Path = PathOfNode(id)
		}
		if n.Reset != nil {
			found.Evidence["reset_in"] = *n.Reset
		}
		if n.NoReturn != nil {
			found.Evidence["no_return_in"] = *n.NoReturn
		}
		all = append(all, found)
	}
	return all
}

// ruleProxmox reports errors in reading Proxmox VE.
func ruleProxmox(f *facts.Facts) []checker.Finding {
	pve := &f.In.Proxmox

	var all []checker.Finding
	for _, fault := range pve.Faults {
		// The recommended API token cannot list guests. That is no error while /etc/pve provides them.
		expected := fault.Kind == proxmox.Narrowed && fault.Part == proxmox.PartGuests && pve.Known(fault.Part)
		if expected || fault.Harmless() || fault.Kind == proxmox.NotProxmox {
			continue
		}

		serious := fault.Part != proxmox.PartAccess && !pve.Known(fault.Part) // No other source has that part.
		switch fault.Kind {
		case proxmox.Hanging, proxmox.PmxcfsDown, proxmox.Detached, proxmox.Certificate,
			proxmox.TokenRefused, proxmox.TokenExpired, proxmox.TooStrong, proxmox.TokenExposed:
			serious = true
		}

		all = append(all, checker.Finding{
			Code:     checker.CodeProxmox,
			Severity: finding.Grade(serious),
			Subject:  string(fault.Source) + " " + fault.Where,
			Title:    format.TextOf(fault.Error()),
			Advice:   fault.Hint,
			Evidence: format.Values{"kind": string(fault.Kind), "part": fault.Part},
		})
	}
	return all
}

// WithQdevice starts corosync-qdevice with Corosync. Its unit stops with that of Corosync, but does not start with it.
func WithQdevice(f *facts.Facts, in incident.Instruction) incident.Instruction {
	if in.Action == incident.ActionStartCorosync && f.Voting.Device != nil {
		in.Then = checker.Systemctl("start", "corosync-qdevice")
	}

	return in
}
