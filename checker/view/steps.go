package view

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Step is one step of the chain from silence to reset.
type Step struct{ Title, When, Text string }

// steps returns what would happen if packets stopped. During a cut, its Timeline has that.
func steps(r *checker.Report) []Step {
	if r.Timeouts.Token == 0 || r.Outcome != nil {
		return nil
	}

	quorum := "On nodes with too few votes, /etc/pve becomes read-only."
	if r.Quorum.Known {
		quorum = fmt.Sprintf("With fewer than %d of %d votes, /etc/pve becomes read-only. Guests keep running.", r.Quorum.Needed, r.Quorum.Expected)
	}

	resets := Step{Title: "Nodes are fenced", When: fmt.Sprintf("after %d to %d s", proxmox.ResetEarliest/time.Second, proxmox.ResetLatest/time.Second)}
	switch nodes := armed(r); {
	case !NoWatchdog(r) && (r.HA == nil || !r.HA.Known):
		resets.When, resets.Text = "unknown", "The state of Proxmox VE's HA is unknown."
	case len(nodes) == 0:
		resets.When, resets.Text = "never", "HA is not active on any node."
	default:
		resets.Text = fmt.Sprintf("Without quorum, %s: HA is active there.", checker.Statement{Who: checker.SubjectOf(nodes), Verb: checker.IsFenced, Coming: true})
	}

	token, membership := "after "+format.Time(r.Timeouts.Token.Duration()), "after "+format.Time(r.Timeouts.Membership.Duration())

	return []Step{
		{"The token is lost", token, "All nodes wait while the ring forms again."},
		{"Membership changes", membership, "The cluster continues without the unreachable nodes."},
		{"Quorum is decided", membership, quorum},
		resets,
	}
}
