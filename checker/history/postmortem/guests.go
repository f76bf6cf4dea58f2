package postmortem

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Guest is one downtime of a guest.
type Guest struct {
	outage.Downtime

	// Length words how long it was down, and Now where it runs at present.
	Length string `json:"length"`
	Now    string `json:"now"`
}

// Title names the guest, as far as the reader may know it.
func (g Guest) Title() string {
	byID := "guest " + strconv.Itoa(g.ID)

	switch {
	case g.ID == 0:
		return cmp.Or(g.Name, outage.Unnamed)
	case g.Name == "", g.Name == outage.Unnamed, g.Name == byID:
		return byID
	}

	return fmt.Sprintf("%s (%d)", g.Name, g.ID)
}

func (m *maker) guests() []Guest {
	all := []Guest{}
	for _, d := range outage.DowntimesOf(m.down) {
		all = append(all, Guest{Downtime: d, Length: m.length(d), Now: m.whereNow(d)})
	}
	slices.SortStableFunc(all, func(a, b Guest) int { return cmp.Compare(a.ID, b.ID) })

	return all
}

// length words how long a guest was down.
func (m *maker) length(d outage.Downtime) string {
	length := format.Whole(max(endOf(d, m.entry, m.Report.At).Sub(d.From), 0))

	switch {
	case d.BackOn == "" && isFollowed(m.entry):
		return length + " so far"
	case d.BackOn == "":
		return length + " or more"
	case d.Back.IsZero():
		return "unknown"
	case d.Earliest:
		return "up to " + length
	}

	return length
}

// whereNow words where a guest runs at present. An old outage may name an id that another guest has got since.
func (m *maker) whereNow(d outage.Downtime) string {
	k := slices.IndexFunc(m.Guests, func(g proxmox.Guest) bool {
		if d.ID == 0 {
			return d.Name != "" && g.Name == d.Name
		}
		return g.ID == d.ID && (g.Name == d.Name || g.Name == "" || d.Name == "" || d.Name == outage.Unnamed)
	})

	// A node without quorum has only an old copy of /etc/pve.
	switch current := k >= 0 && m.Report.Quorum.Quorate; {
	case current && m.Guests[k].Running == checker.No:
		return "stopped on " + m.Guests[k].Node
	case d.BackOn == "" && isFollowed(m.entry) && m.Report.Quorum.Quorate:
		// The last report of its node may still call it running.
		return "down"
	case current && m.Guests[k].Running == checker.Yes:
		return "running on " + m.Guests[k].Node
	case d.BackOn != "":
		return "last seen on " + d.BackOn
	}

	return "unknown"
}

// guestNotes says what the list of guests leaves out.
func (m *maker) guestNotes() (notes []string) {
	var unlisted, unwatched []string
	for _, r := range m.down {
		if r.GuestsUnknown && !slices.Contains(unlisted, r.Name) {
			unlisted = append(unlisted, r.Name)
		}
	}
	for _, n := range m.entry.Result.Stopped {
		ran := n.ID == m.Report.Node.ID || slices.Contains(m.entry.Result.Running, n)
		if !ran && !slices.ContainsFunc(m.entry.Resets, func(r outage.Reset) bool { return r.Node == n.ID }) {
			unwatched = append(unwatched, n.Name)
		}
	}

	switch {
	case len(unlisted) > 0:
		notes = append(notes, fmt.Sprintf("%s could not see all guests that ran on %s.", m.Report.Node.Name, format.Nodes(unlisted)))
	case m.impact.Guests == 0:
		notes = append(notes, "No guest is known to have gone down.")
	}
	if len(unwatched) > 0 {
		const text = "%s had no HA countdown on record, so %s guests were not tracked. Guests keep running on a node that only loses quorum, " +
			"but not on one that loses power."
		notes = append(notes, fmt.Sprintf(text, format.Nodes(unwatched), format.Plural(len(unwatched), "its", "their")))
	}
	if m.impact.Guests > 0 {
		notes = append(notes, "A downtime ends when the guest is started. Its operating system and its services need more time.")
	}

	return notes
}
