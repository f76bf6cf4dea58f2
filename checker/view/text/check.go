package text

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// todo writes what check has found to change.
func (a *answerWriter) todo() {
	if a.Check == nil {
		return
	}

	for k, t := range a.Check.Todo {
		a.Wrap(todoLabel(k, t), labels, todoText(t))
		if t.Step != "" {
			a.Wrap("", labels, t.Step)
		}
		if t.Command != "" {
			a.Line("%s", indented(t.Command))
		}
	}

	for _, t := range a.Check.Accepted {
		a.Wrap("accepted", labels, todoText(t))
	}

	acceptable := slices.DeleteFunc(slices.Clone(a.Check.Todo), whatif.Todo.IsFault)
	if a.Check.Acceptable && len(acceptable) > 0 {
		a.Wrap("accept", labels, whatif.HowToAccept+":")
		for _, t := range acceptable {
			a.Line("%s", indented(t.AcceptLine()))
		}
	}
}

// check writes the measurements and the limits that they were checked against.
func (a *answerWriter) check() {
	if a.Check == nil {
		return
	}

	serious, others := a.findings()
	a.Wrap("margin", labels, a.margin())
	a.list("findings", serious)

	a.Line("")
	for _, l := range a.Check.Limits {
		a.Wrap(labelOf(l.Status), labels, l.Title()+": "+l.Text)
		if l.Cure != "" {
			a.Wrap("", labels, "fix: "+l.Cure)
		}
	}

	a.pathTable()
	a.list("notes", append(others, a.Limited...))
	a.list("routes", a.Check.Routes)
	a.list("load", a.Check.Load)
}

// margin describes the worst gap.
func (a *answerWriter) margin() string {
	v := a.Check
	token := a.Last().Timers.Token

	if v.Where == "" {
		return "unknown; the token timeout is " + format.Time(token.Duration())
	}

	return fmt.Sprintf("%s of the token timeout (%s) was left after the longest gap: %s, %s",
		format.Margin(1-float64(v.Gap)/float64(token)), format.Time(token.Duration()), format.Time(v.Gap.Duration()), v.Where)
}

// findings returns the findings of lint in words.
func (a *answerWriter) findings() (serious, others []string) {
	for _, f := range a.Check.Findings {
		if text := f.Subject + ": " + f.Title.String(); f.Serious() {
			serious = append(serious, text)
		} else {
			others = append(others, text)
		}
	}

	return serious, others
}

// pathTable writes the figures of each path.
func (a *answerWriter) pathTable() {
	v := a.Check
	rows := [][]string{{"path", "size", "lost", "out", "back", "in a row", "longest gap", "latency", "99.9 %", "max"}}
	for _, p := range v.Paths {
		name := fmt.Sprintf("%s link %d", p.Peer, p.Link)
		for _, size := range []struct {
			bytes string
			*whatif.Probes
		}{{"small", &p.Probes}, {fmt.Sprint(p.FullBytes), p.Full}} {
			if size.Probes == nil {
				continue
			}
			x := size.Probes
			row := []string{name, size.bytes, fmt.Sprintf("%d of %d (%s)", x.Lost(), x.Sent, format.Percent(x.Loss())),
				fmt.Sprint(x.LostThere), fmt.Sprint(x.LostBack), fmt.Sprint(x.Burst),
				format.Time(x.Gap.Duration()), format.Time(x.P50.Duration()), format.Time(x.P999.Duration()), format.Time(x.Max.Duration())}
			if x.P50 == 0 {
				row = append(row[:3], "", "", "", "", "", "", "")
			}
			rows, name = append(rows, row), ""
		}
	}
	a.Line("")
	a.Table(rows)
	for _, p := range v.Paths {
		if p.Note != "" {
			a.Wrap("note", labels, fmt.Sprintf("%s link %d: %s", p.Peer, p.Link, p.Note))
		}
	}
}
