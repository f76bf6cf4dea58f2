package source

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// DiffChecks returns the text that compares two answers, and whether the later answer or one of its limits is worse.
func DiffChecks(earlier, later *SavedCheck, columns int) (diff *text.Writer, worse bool) {
	d := checkDiff{Columns: columns}
	d.row("answer", earlier.answer.String(), later.answer.String())
	d.row("measured", earlier.basis(), later.basis())
	d.row("timeout", format.Time(earlier.token.Duration()), format.Time(later.token.Duration()))
	d.row("max gap", earlier.headroom(), later.headroom())
	d.row("rotation", format.Time(earlier.round.Duration()), format.Time(later.round.Duration()))
	limitIsWorse := d.limits(earlier.Limits, later.Limits)
	d.paths(earlier.Paths, later.Paths)

	return &d.Writer, limitIsWorse || slices.Index(bestFirst, later.answer) > slices.Index(bestFirst, earlier.answer)
}

// bestFirst orders the answers.
var bestFirst = []whatif.Answer{whatif.Good, whatif.Change, whatif.Unknown, whatif.Bad}

// checkDiff is the text of a comparison.
type checkDiff struct{ text.Writer }

func (d *checkDiff) row(label, earlier, later string) {
	const labelWidth = 11

	value := earlier
	if later != earlier {
		value += " -> " + later
	}
	d.Wrap(label, labelWidth, format.Plain(value))
}

// limits adds the limits whose status has changed, and reports whether one is worse.
func (d *checkDiff) limits(earlier, later []whatif.Limit) (worse bool) {
	before := map[string]whatif.Status{}
	for _, l := range earlier {
		before[l.Name] = l.Status
	}

	for _, l := range later {
		was, known := before[l.Name]
		if !known {
			was = whatif.NotKnown
		}
		if was == l.Status {
			continue
		}

		d.row("limit", fmt.Sprintf("%s: %s", l.Title(), was), fmt.Sprintf("%s: %s", l.Status, l.Text))
		worse = worse || l.Status == whatif.Fail || l.Status == whatif.Warn && was == whatif.Pass
	}
	return worse
}

// paths adds the paths that are new, gone or different.
func (d *checkDiff) paths(earlier, later []whatif.Path) {
	find := func(all []whatif.Path, p whatif.Path) int {
		return slices.IndexFunc(all, func(q whatif.Path) bool { return q.Peer == p.Peer && q.Link == p.Link })
	}
	add := func(p whatif.Path, before, after string) {
		d.row("path", fmt.Sprintf("%s link %d: %s", p.Peer, p.Link, before), after)
	}

	for _, p := range later {
		switch i := find(earlier, p); {
		case i < 0:
			add(p, "not probed", pathFigures(p))
		case pathChanged(earlier[i], p):
			add(p, pathFigures(earlier[i]), pathFigures(p))
		}
	}

	for _, p := range earlier {
		if find(later, p) < 0 {
			add(p, pathFigures(p), "not probed")
		}
	}
}

func pathFigures(p whatif.Path) string {
	if p.Received == 0 {
		return "no answer"
	}

	loss := format.Percent(p.Loss()) + " lost"
	if p.Full != nil {
		loss += " (full size: " + format.Percent(p.Full.Loss()) + ")"
	}
	return fmt.Sprintf("%s, latency %s (99.9 %%: %s), longest gap %s",
		loss, format.Time(p.P50.Duration()), format.Time(p.P999.Duration()), format.Time(p.Gap.Duration()))
}

// pathChanged reports whether a time differs by more than a tenth and 0.2 ms, or a loss by more than 0.1 %.
func pathChanged(a, b whatif.Path) bool {
	timeDiffers := func(x, y format.Seconds) bool {
		return (x - y).Duration().Abs() > max(max(x, y).Duration()/10, 200*time.Microsecond)
	}
	lossDiffers := func(x, y *whatif.Probes) bool {
		return x != nil && y != nil && math.Abs(x.Loss()-y.Loss()) > 0.001
	}

	return (a.Received == 0) != (b.Received == 0) ||
		timeDiffers(a.P50, b.P50) || timeDiffers(a.P999, b.P999) || timeDiffers(a.Gap, b.Gap) ||
		lossDiffers(&a.Probes, &b.Probes) || lossDiffers(a.Full, b.Full)
}
