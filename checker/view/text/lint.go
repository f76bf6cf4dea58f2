package text

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// Lint writes the result for corosync.conf files as text: for each file its problems, the worst first, and a diff that fixes them.
func Lint(w io.Writer, l *whatif.Linted, columns int) error {
	s := &Writer{Columns: columns}
	for i, f := range l.Files {
		if i > 0 {
			s.Line("")
		}
		s.Wrap(strings.ToUpper(f.Answer.String()), labels, f.Name+": "+f.Text)
		if len(f.Absent) > 0 {
			s.Wrap("FIRST", labels, corosync.EditFirstStep(f.Absent))
		}
		for _, text := range f.Unknown {
			s.Wrap("unknown", labels, text)
		}
		for _, serious := range []bool{true, false} {
			for _, x := range f.Findings {
				if x.Serious() != serious {
					continue
				}
				label := "note"
				if x.Line > 0 {
					label = fmt.Sprint("line ", x.Line)
				} else if serious {
					label = "serious"
				}
				s.Wrap(label, labels, x.Sentence())
			}
			if serious && f.Cure != nil && len(f.Absent) == 0 {
				s.Line("")
				s.Wrap("FIX", labels, f.Cure.Text)
				if len(f.Cure.Leaves) > 0 {
					s.Wrap("", labels, "this fix is not complete; correct the following by hand: "+strings.Join(f.Cure.Leaves, ", "))
				}
				s.diff(f.Cure.Diff)
				if f.Cure.Caution != "" {
					s.Wrap("CAUTION", labels, f.Cure.Caution)
				}
				if f.Answer != whatif.Bad {
					s.Wrap("", labels, corosync.EditRule+"; for the steps, see "+manual.Page("guide/network.md#apply-them"))
				}
				s.Line("")
			}
		}
	}
	var differences []string
	for _, d := range l.Differences {
		var values []string
		for i, v := range d.Values {
			values = append(values, cmp.Or(v, "not set")+" in "+l.Files[i].Name)
		}
		differences = append(differences, d.Key+": "+strings.Join(values, ", "))
	}
	s.list("differ", differences)
	s.Wrap("question", labels, lintQuestion)
	_, err := s.WriteTo(w)
	return err
}

// diff writes a unified diff.
func (s *Writer) diff(text string) {
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "diff ") {
			s.Line("  %s", strings.TrimRight(line, "\r\n"))
		}
	}
}
