package judge

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// meshEvery is how often the rows of the mesh are rebuilt during an incident: peers send their bulletins twice a second. Without an
// incident they are rebuilt half as often.
const meshEvery = 500 * time.Millisecond

// meshState has the paths in the peers' bulletins as rows. They are for display, so consecutive Reports share them.
type meshState struct {
	at      time.Time
	rows    []checker.MeshRow
	trouble bool // The last Step had an open incident.
}

// next returns the state of this Step.
func (m meshState) next(f *facts.Facts, trouble bool) meshState {
	every := 2 * meshEvery
	if m.trouble {
		every = meshEvery
	}
	m.trouble = trouble

	switch {
	case len(f.Views) == 0:
		m.rows = nil
	case m.rows == nil || f.Now.Sub(m.at) >= every:
		m.at = f.Now
		m.rows = buildMesh(f)
	}
	return m
}

func buildMesh(f *facts.Facts) []checker.MeshRow {
	count := 0
	for _, v := range f.Views {
		count += len(v.Paths)
	}

	rows := make([]checker.MeshRow, 0, count)
	// Show the bulletins as they were received. f.Views omits some link flaps.
	for _, v := range facts.ViewsByNode(f.In.Views) {
		from := f.Ref(v.Node)
		for k := range v.Paths {
			p := &v.Paths[k]
			rows = append(rows, checker.MeshRow{
				From:      from,
				To:        f.Ref(p.Node),
				Link:      p.Link,
				At:        v.At,
				State:     checker.PathState(p.State),
				KnetDown:  p.KnetDown,
				Gap:       checker.Seconds(p.Gap),
				WorstGap:  checker.Seconds(p.WorstGap),
				RTT:       checker.Seconds(p.RTT),
				LossRatio: p.LossRatio,
			})
		}
	}

	slices.SortFunc(rows, func(a, b checker.MeshRow) int {
		return cmp.Or(cmp.Compare(a.From.ID, b.From.ID), cmp.Compare(a.To.ID, b.To.ID), cmp.Compare(a.Link, b.Link))
	})
	return rows
}
