//go:build linux

package proof

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// line prints a row of a Markdown table, head the first row.
func line(w io.Writer, cells ...string) {
	fmt.Fprintln(w, "| "+strings.Join(cells, " | ")+" |")
}

func head(w io.Writer, cells ...string) {
	line(w, cells...)
	fmt.Fprintln(w, "|"+strings.Repeat("---|", len(cells)))
}

// claims counts how often each claim was true.
type claims []claim

type claim struct {
	text   string
	of     int
	failed []string
}

// note counts a case of a claim. about describes the case.
func (p *claims) note(text string, ok bool, about string) {
	i := slices.IndexFunc(*p, func(q claim) bool { return q.text == text })
	if i < 0 {
		i, *p = len(*p), append(*p, claim{text: text})
	}
	q := &(*p)[i]
	q.of++
	if !ok {
		q.failed = append(q.failed, about)
	}
}

// judge fails the test if a claim was false in more than one of twenty cases.
func (p claims) judge(t *testing.T) {
	t.Helper()
	p.allow(t, func(cases int) int { return cases / 20 })
}

// judgeSample is judge for a few new runs. A claim may be false as often as chance explains, but not every time.
func (p claims) judgeSample(t *testing.T) {
	t.Helper()
	p.allow(t, mostWrong)
}

// mostWrong returns the number of runs that may be wrong, if one in twenty is.
func mostWrong(runs int) int { return min(runs-1, tier.MostMisses(runs, 0.05)) }

func (p claims) allow(t *testing.T, mostFalse func(cases int) int) {
	t.Helper()
	for _, q := range p {
		text := fmt.Sprintf("%d of %d: %s", q.of-len(q.failed), q.of, q.text)
		if len(q.failed) > 0 {
			text += "; not: " + strings.Join(q.failed, "; ")
		}
		if len(q.failed) > mostFalse(q.of) {
			t.Error(text)
		} else {
			t.Log(text)
		}
	}
}
