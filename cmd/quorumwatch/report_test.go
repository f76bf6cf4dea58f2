package main

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// TestReportRules lets an incident end and a path lose packets, and checks when a report is due.
func TestReportRules(t *testing.T) {
	start := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	minute := checker.Seconds(time.Minute)
	for _, test := range []struct {
		rules config.Reports
		want  string // minutes with a report
	}{
		{config.Reports{}, ""},
		{config.Reports{Incidents: true}, "10 75"},
		{config.Reports{Loss: true}, "5 65"},
		{config.Reports{Incidents: true, Loss: true}, "5 65"},
	} {
		m := reportRules{rules: test.rules}
		var got []string
		for i := range 90 {
			r := &checker.Report{At: start.Add(time.Duration(i) * time.Minute), Paths: []checker.Path{{Windows: []checker.Window{{Length: minute, Covered: minute}}}}}
			for _, ended := range []int{-60, 10, 20, 75} { // the first before the agent started, the third within the quiet hour
				if i >= ended {
					r.Past = append(r.Past, checker.Incident{Ended: start.Add(time.Duration(ended)*time.Minute - time.Second)})
				}
			}
			if i >= 5 {
				r.Paths[0].Windows[0].LossRatio = 0.11
			}
			if m.due(r) != "" {
				got = append(got, r.At.Format("15:04"))
			}
		}
		want := ""
		for text := range strings.FieldsSeq(test.want) {
			d, err := time.ParseDuration(text + "m")
			if err != nil {
				t.Fatal(err)
			}
			want += " " + start.Add(d).Format("15:04")
		}
		if strings.Join(got, " ") != strings.TrimSpace(want) {
			t.Errorf("%+v: %v, want%s", test.rules, got, want)
		}
	}
}
