package postmortem

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A cable or a link often loses a few packets long before it fails. That opens no incident, so only the history has it.

const (
	// The timeline looks back this far for packet loss, and stops at a pause of lossPause.
	lossLookBack = 24 * time.Hour
	lossPause    = time.Hour

	// lossStep is the shortest step that the history keeps for 30 days.
	lossStep = 5 * time.Minute
)

// earlyLoss returns the first packet loss on each link that the outage concerns, unless an incident began with it.
func (m *maker) earlyLoss() (all []Event) {
	type loss struct {
		history.Lossy
		peer checker.NodeRef
	}

	own, first := m.Report.Node, map[int]loss{}
	for k := range m.Report.Paths {
		p := &m.Report.Paths[k]
		path := incident.PathOf(own.ID, p.Peer.ID, p.Link)

		// Loss on the other link to the same node matters too: that link was the backup.
		if !slices.ContainsFunc(m.faults(), func(i *checker.Incident) bool { return i.Place.Separates(path.A, path.B) }) {
			continue
		}
		if l := m.firstLoss(p); l.Lost > 0 && (first[p.Link].Lost == 0 || l.From.Before(first[p.Link].From)) {
			first[p.Link] = loss{l, p.Peer}
		}
	}

	for _, link := range slices.Sorted(maps.Keys(first)) {
		l := first[link]
		path := incident.PathOf(own.ID, l.peer.ID, link)
		opened := func(i *checker.Incident) bool { return i.Place.Concerns(path) && i.Since.Before(l.From.Add(together)) }

		if !slices.ContainsFunc(m.faults(), opened) {
			const text = "Link %d between %s and %s began to lose packets, at first %s."
			all = append(all, Event{At: l.From, What: fmt.Sprintf(text, link, own.Name, l.peer.Name, format.Percent(l.Ratio()))})
		}
	}

	return all
}

// firstLoss returns the first of the lossy periods of a path that lead up to the outage. It is zero if there is none.
func (m *maker) firstLoss(p *checker.Path) (first history.Lossy) {
	begin := m.impact.From

	// Without a readable history, the timeline begins with the first incident.
	points, _ := m.Points(history.Series{Peer: p.Peer.ID, Link: p.Link}, begin.Add(-lossLookBack).Truncate(lossStep), begin, lossStep)

	reached := begin
	for _, x := range slices.Backward(points) {
		if reached.Sub(x.At) > lossPause+lossStep {
			break
		}
		if x.Lossy.Lost > 0 && x.Lossy.From.Before(begin) {
			first, reached = x.Lossy, x.At
		}
	}

	return first
}
