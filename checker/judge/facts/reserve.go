package facts

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// ReserveSubject is the Subject of the finding about a low reserve. It stays the same when another failure becomes the worst.
const ReserveSubject = "guests"

// Reserves returns the failover capacity for each further failure, the weakest first. It is nil while those failures cannot be
// predicted.
func Reserves(f *Facts) []checker.Reserve {
	if f.Standing.Prospect == nil {
		return nil
	}

	return f.In.Reserves
}

// GuestsSurvive reports whether all guests are known to run again after each failure of a node or a site that leaves quorum,
// whichever nodes HA chooses.
func GuestsSurvive(f *Facts) bool { return f.Standing.guestsSurvive }

// guestsSurvive computes GuestsSurvive for some next failures.
func guestsSurvive(f *Facts, p *whatif.Prospect) bool {
	guestsUnknown := (f.In.OnProxmox || f.In.FollowsProxmox) && !f.In.Proxmox.Known(proxmox.PartGuests)
	if guestsUnknown || p.Unexamined != "" || p.NeedsUnplacedDevice() {
		return false
	}

	for i := range p.Next {
		next := &p.Next[i]
		k := slices.IndexFunc(f.In.Reserves, func(r checker.Reserve) bool { return r.Name == next.Name })

		switch {
		case !checker.LeavesQuorum(next), next.Now.Ceph.AtStake(): // The headline does not say that this may fail.
		case next.Now.Guests > next.Now.Managed: // Nothing restarts a guest outside of HA.
			return false
		case k < 0 && checker.NeedsReserve(next), k >= 0 && (f.In.Reserves[k].Holds != checker.Yes || f.In.Reserves[k].Tight):
			return false
		}
	}

	return true
}

// LowReserve returns the clause for a headline about a storage that fails too, about guests that fit nowhere, or about a
// storage whose place is unknown. It is empty without any. Somebody can acknowledge the first two.
func LowReserve(f *Facts) string {
	reserves := Reserves(f)

	_, accepted := f.In.Acknowledged.Reason(checker.CodeLowReserve+":"+ReserveSubject, incident.ExtentOf(checker.Info))
	for i := range reserves {
		switch r := &reserves[i]; {
		case accepted, !r.Hindered():
		case r.StorageLoss.Reason == placement.NoCeph: // The headline does not say that this may fail.
		case r.StorageLoss.Reason != "":
			return "storage " + r.StorageLoss.Name + " needs " + cmp.Or(r.StorageLoss.Node, r.Name)
		case r.Stranded > 0:
			return format.Count(r.Stranded, "guest") + " of " + r.Name + " cannot restart on another node"
		}
	}

	if i := slices.IndexFunc(reserves, func(r checker.Reserve) bool { return len(r.Unplaced) > 0 }); i >= 0 {
		return "it is unknown " + checker.WhereStoragesAre(reserves[i].Unplaced)
	}

	return ""
}
