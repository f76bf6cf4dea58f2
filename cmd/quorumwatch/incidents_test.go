package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

func TestWriteIncidents(t *testing.T) {
	at := time.Date(2026, 3, 1, 2, 10, 0, 0, time.Local)
	r := &checker.Report{
		At: at.Add(time.Minute),
		Incidents: []checker.Incident{{
			Key: "3,4", Title: format.TextOf("the network to site b is down\x1b[2J"), Severity: checker.Critical, Since: at, Muted: "silence until 04:00: maintenance",
			Advice:   format.TextOf("repair the line"),
			Timeline: []incident.Event{{At: at, What: "first sign"}, {At: at.Add(1200 * time.Millisecond), What: "critical"}},
		}},
		Past: []checker.Incident{{Key: "2", Title: format.TextOf("a2 stood still"), Worst: checker.Warning, Since: at.Add(-time.Hour), Ended: at.Add(-58 * time.Minute)}},
	}
	var b bytes.Buffer
	incidentWriter{w: &b, timelines: true}.list(archive.Incidents{Open: r.Incidents, Past: r.Past}, r.At)
	want := `2026-03-01 02:10:00  incident 3,4  critical for 60.0 s
  the network to site b is down�[2J
  next: repair the line
  notifications muted: silence until 04:00: maintenance
    02:10:00.0  first sign
    02:10:01.2  critical

2026-03-01 01:10:00  incident 2  over, was warning, lasted 2 min 0 s
  a2 stood still

`
	if b.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", b.String(), want)
	}

	b.Reset()
	incidentWriter{w: &b}.list(archive.Incidents{Open: r.Incidents, Past: r.Past}, r.At)
	if list := b.String(); strings.Contains(list, "first sign") || !strings.Contains(list, "next: repair the line") {
		t.Errorf("without timelines:\n%s", list)
	}
}

// TestWriteLastingFault: a fault that has outlasted its alert says so, and its later events have their dates.
func TestWriteLastingFault(t *testing.T) {
	at := time.Date(2026, 3, 1, 2, 10, 0, 0, time.Local)
	later := at.Add(25 * time.Hour)

	r := &checker.Report{Lasting: []checker.Incident{{
		Key: "3", Worst: checker.Warning, Since: at, Ended: later, Period: incident.Period{To: later, Lasts: true},
		Timeline: []incident.Event{{At: at, What: "first sign"}, {At: later, What: "the alert has ended"}},
	}}}

	var list archive.Incidents
	list.Open, list.Past = r.Record()

	var b bytes.Buffer
	incidentWriter{w: &b, timelines: true}.list(list, later)
	for _, want := range []string{"incident 3  not repaired for 25 h", "was warning", "    02:10:00.0  first", "    2026-03-02 03:10:00.0  the alert"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing:\n%s", want, &b)
		}
	}
}
