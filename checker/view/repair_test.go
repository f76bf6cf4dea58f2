package view_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

func TestOrderOfRepair(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	on := func(link int) incident.Place { return incident.Place{Side: []uint32{4, 5}, Link: link} }

	all := map[string]checker.Incident{
		"dead":    {Cause: incident.Cut, Place: on(0), Severity: checker.Warning, LastEvidence: now},
		"died":    {Cause: incident.Loss, Place: on(0), Severity: checker.Warning, LastEvidence: now, Silent: true},
		"lossy":   {Cause: incident.Loss, Place: on(1), Severity: checker.Critical, LastEvidence: now},
		"stall":   {Cause: incident.Stall, Place: on(incident.AllLinks), Severity: checker.Critical, LastEvidence: now},
		"ended":   {Cause: incident.Cut, Place: on(2), Severity: checker.Critical, LastEvidence: now.Add(-time.Minute)},
		"divides": {Cause: incident.Loss, Place: on(1), Severity: checker.Critical, LastEvidence: now, Split: now},
	}

	for given, want := range map[string]string{
		"lossy dead":         "dead lossy",
		"lossy died":         "died lossy",
		"dead stall":         "stall dead",
		"ended dead":         "dead ended",
		"stall dead divides": "divides dead stall",
	} {
		r := checkertest.Report(now, checkertest.Split, 5, 2)
		r.Incidents = nil
		for key := range strings.FieldsSeq(given) {
			i := all[key]
			i.Key = key
			r.Incidents = append(r.Incidents, i)
		}

		var got []string
		for _, trouble := range view.New(r).Troubles {
			got = append(got, trouble.Key)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", given, got, want)
		}
	}
}
