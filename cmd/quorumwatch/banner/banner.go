// Package banner keeps the answer of 'quorumwatch status --line' in a file. A login may wait only 0.2 s for it, and on a
// busy node that is too short to fetch and decode a report.
package banner

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// File is where the agent of a node keeps its line. It is in memory, so a slow disk delays neither side.
const File = "/run/quorumwatch/banner.json"

// Keep looks at the newest report this often, and writes an unchanged line that often to show that it is current.
const (
	lookEvery  = 500 * time.Millisecond
	renewEvery = 2 * time.Second
)

// Line is what status --line prints, and its exit status.
type Line struct {
	Text   string // It is empty if there is nothing to say.
	Status whatif.Answer
}

// Of returns the line for a report. The time must come from the clock of its agent.
func Of(r *checker.Report, agentNow time.Time) (l Line, err error) {
	if h := view.CurrentHeadline(r, agentNow); h.State != checker.Safe {
		l.Text = h.Line()
	}

	l.Status, err = text.Status(io.Discard, r, agentNow, false)
	return l, err
}

// stored is the content of the file.
type stored struct {
	At     time.Time `json:"at"` // of the report
	Text   string    `json:"text"`
	Status int       `json:"status"`
}

// Read returns the line in a file, if its report still describes the present.
func Read(file string, now time.Time) (l Line, ok bool) {
	var s stored
	text, err := host.ReadOwn(file)
	if err != nil || json.Unmarshal(text, &s) != nil {
		return Line{}, false
	}

	old := checker.Age(now.Sub(s.At))
	return Line{Text: s.Text, Status: whatif.Answer(s.Status)}, old.Current()
}

// Keep writes the line of the newest report to a file until ctx ends, and then removes the file. latest returns nil while
// there is nothing to write. Errors are ignored: without a current file, status --line asks the agent.
func Keep(ctx context.Context, file string, latest func() *checker.Report) {
	ticker := time.NewTicker(lookEvery)
	defer ticker.Stop()

	var written *checker.Report
	for {
		select {
		case <-ticker.C:
			if r := latest(); r != nil && due(written, r) {
				_ = write(file, r)
				written = r
			}
		case <-ctx.Done():
			if latest() != nil {
				_ = os.Remove(file)
			}
			return
		}
	}
}

// due reports whether a report has to replace the one that was written, which may be nil. It makes no text, because it
// runs all the time.
func due(written, r *checker.Report) bool {
	if written == nil || r.At.Sub(written.At).Abs() >= renewEvery || r.Severity != written.Severity {
		return true
	}

	was, is := written.Standing, r.Standing
	if was == nil || is == nil {
		return was != is
	}

	mayCountDown := is.State == checker.NotSafe
	return mayCountDown || is.State != was.State || is.Diagnosis != was.Diagnosis
}

// write replaces the file. It needs no sync, because it does not outlast a reboot.
func write(file string, r *checker.Report) error {
	if len(r.Cluster.Nodes) == 0 || !r.Clustered() { // The answer depends on whether the host should be in a cluster.
		return os.Remove(file)
	}

	line, err := Of(r, time.Now())
	if err != nil {
		return err
	}

	text, err := json.Marshal(stored{At: r.At, Text: line.Text, Status: int(line.Status)})
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o750); err != nil {
		return err
	}
	if err := os.WriteFile(file+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
