package top

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Print writes the whole first page once, as text.
func Print(w io.Writer, r *checker.Report, columns int) error {
	x := screen{columns: columns, printed: true}
	v := view.New(r)
	x.head(r, &v, 0)
	x.overview(r, &v, all)

	return x.print(w)
}

// briefLines is the height that PrintBrief aims at. It never shortens the headline or its step.
const briefLines = 15

// PrintBrief writes the headline with its step, what else is wrong, and the map. Hosts without Corosync have only their paths
// to show, so it writes all of them.
func PrintBrief(w io.Writer, r *checker.Report, columns int) error {
	if !r.Clustered() {
		return Print(w, r, columns)
	}

	v := view.New(r)
	p := firstPage{report: r, view: &v, places: view.NewMap(r), cut: view.NewTimeline(r)}

	var x screen
	for _, e := range []extent{
		{troubles: 3, lines: 3, fineSites: true, fineLines: true},
		{troubles: 3, lines: 3, fineSites: true},
		{troubles: 2, lines: 2},
		{troubles: 1, lines: 1},
	} {
		x = screen{columns: columns, printed: true}
		if x.brief(&p, e); len(x.body) <= briefLines {
			break
		}
	}

	return x.print(w)
}

func (x *screen) brief(p *firstPage, e extent) {
	r, v := p.report, p.view
	x.head(r, v, 0)

	others := otherTroubles(r, v)
	for k := range others[:min(len(others), e.troubles)] {
		x.trouble(r.At, &others[k], k == 0 && len(v.Headline.Todo().Steps) == 0, e)
	}
	if more := len(others) - e.troubles; more > 0 {
		x.add("", "    and %d more", more)
	}

	x.drawMap(p.places, e)
	if p.cut != nil {
		x.timeline(p.cut, e)
	}

	x.add("", "")
	if list := v.Improvements; list != nil {
		x.add("", "To improve: %s (quorumwatch check)", list.Counts)
	}
	x.add("", "More: quorumwatch status --all")
}

// otherTroubles returns those that the headline is not about. Under Safe, they explain an exit status other than 0.
func otherTroubles(r *checker.Report, v *view.View) []view.Trouble {
	s := r.Standing
	if s == nil || s.State == checker.Safe {
		return v.Troubles
	}

	return slices.DeleteFunc(slices.Clone(v.Troubles), func(t view.Trouble) bool {
		isForecast := s.Diagnosis == checker.DiagnosisForecast && strings.HasPrefix(t.Key, checker.CodeLossForecast+":")

		return t.Key == s.Incident || isForecast
	})
}

func (x *screen) print(w io.Writer) error {
	for _, l := range x.body {
		if !l.verbatim {
			l.text = format.Clip(l.text, x.columns)
		}
		if _, err := fmt.Fprintln(w, strings.TrimRight(l.text, " ")); err != nil {
			return err
		}
	}

	return nil
}
