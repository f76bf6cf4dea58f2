package incident

import (
	"slices"
	"testing"
	"time"
)

// TestAbsorb checks that an incident that becomes a part of another one leaves its severity, its costs and its keys there.
func TestAbsorb(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	whole := Incident{Key: "3,4", Severity: Warning, Worst: Warning, Since: at, LastEvidence: at, Timeline: []Event{{At: at, What: "first sign"}, {At: at, What: "warning"}}}
	part := Incident{
		Key: "4", Former: []string{"3,4", "4@0"}, Severity: Critical, Worst: Critical, Since: at.Add(-time.Minute), LastEvidence: at.Add(time.Second), Paged: at.Add(time.Second),
		Lost: []uint32{4}, NoQuorum: true, TokenLosses: 2,
		Timeline: []Event{{At: at.Add(-time.Minute), What: "first sign"}, {At: at, What: "warning"}, {At: at, What: "critical"}, {At: at, What: "the ring lost b2"}},
	}
	for range 100 { // again and again
		whole.absorb(part)
	}
	if whole.Severity != Critical || whole.Worst != Critical || !whole.Paged.Equal(part.Paged) || !whole.LastEvidence.Equal(part.LastEvidence) || !whole.Since.Equal(part.Since) {
		t.Errorf("severity or times: %+v", whole)
	}
	if !whole.NoQuorum || whole.TokenLosses != 200 || !slices.Equal(whole.Lost, []uint32{4}) {
		t.Errorf("costs: %+v", whole)
	}
	if !slices.Equal(whole.Former, []string{"4@0", "4"}) {
		t.Errorf("former keys %v", whole.Former)
	}
	if n := len(whole.Timeline); n > maxEvents || whole.Timeline[0] != part.Timeline[0] {
		t.Errorf("%d lines, first %v", n, whole.Timeline[0])
	}
}

// TestAbsorbCritical checks that the timeline says "critical" once, however many parts were critical.
func TestAbsorbCritical(t *testing.T) {
	whole := Incident{Severity: Warning, Timeline: []Event{{What: "first sign"}, {What: "warning"}}}
	part := Incident{Severity: Critical, Timeline: []Event{{What: "first sign"}, {What: "warning"}, {What: "critical"}}}
	whole.absorb(part)
	whole.absorb(part)
	if !slices.Equal(whole.Timeline, part.Timeline) {
		t.Errorf("timeline %v, want %v", whole.Timeline, part.Timeline)
	}
}
