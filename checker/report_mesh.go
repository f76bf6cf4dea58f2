package checker

import (
	"cmp"
	"slices"
	"time"
)

// meshEvery is how often the rows of the mesh are rebuilt during an incident: peers send their bulletins twice a
// second. In calm times it is half as often.
const meshEvery = 500 * time.Millisecond

// meshState has the paths in the peers' bulletins as rows. They are for display, so consecutive Reports share them.
type meshState struct {
	at      time.Time
	rows    []MeshRow
	trouble bool // The last Step had an open incident.
}

// next returns the state of this Step.
func (m meshState) next(f *facts, trouble bool) meshState {
	every := 2 * meshEvery
	if m.trouble {
		every = meshEvery
	}
	m.trouble = trouble

	switch {
	case len(f.views) == 0:
		m.rows = nil
	case m.rows == nil || f.now.Sub(m.at) >= every:
		m.at = f.now
		m.rows = buildMesh(f)
	}
	return m
}

func buildMesh(f *facts) []MeshRow {
	count := 0
	for _, v := range f.views {
		count += len(v.Paths)
	}

	rows := make([]MeshRow, 0, count)
	for _, v := range viewsByNode(f.in.Views) { // The facts leave some flaps out.
		from := f.ref(v.Node)
		for k := range v.Paths {
			p := &v.Paths[k]
			rows = append(rows, MeshRow{
				From:      from,
				To:        f.ref(p.Node),
				Link:      p.Link,
				At:        v.At,
				State:     PathState(p.State),
				KnetDown:  p.KnetDown,
				Gap:       Seconds(p.Gap),
				WorstGap:  Seconds(p.WorstGap),
				RTT:       Seconds(p.RTT),
				LossRatio: p.LossRatio,
			})
		}
	}

	slices.SortFunc(rows, func(a, b MeshRow) int {
		return cmp.Or(cmp.Compare(a.From.ID, b.From.ID), cmp.Compare(a.To.ID, b.To.ID), cmp.Compare(a.Link, b.Link))
	})
	return rows
}
