package whatif

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func TestAcceptance(t *testing.T) {
	accepted := []Acceptance{{Point: LimitLinks, Level: 5, Until: "2030-06-30", Reason: "ordered"}}
	lastSecond := time.Date(2030, time.June, 30, 23, 59, 59, 0, time.UTC)

	for name, c := range map[string]struct {
		point        Todo
		now          time.Time
		counts, text string
	}{
		"on its last day": {Todo{Name: LimitLinks, Level: 5}, lastSecond, "nothing left to change, 1 accepted", "accepted until 2030-06-30 (ordered)"},
		"in another zone": {
			Todo{Name: LimitLinks, Level: 5}, lastSecond.In(time.FixedZone("", 3600)), "nothing left to change, 1 accepted", "accepted until 2030-06-30 (ordered)",
		},
		"better": {Todo{Name: LimitLinks, Level: 1}, lastSecond, "nothing left to change, 1 accepted", "accepted until 2030-06-30 (ordered)"},
		"expired": {
			Todo{Name: LimitLinks, Level: 5}, lastSecond.Add(time.Second), "1 thing to change", "the acceptance (ordered) expired after 2030-06-30",
		},
		"worse":         {Todo{Name: LimitLinks, Level: 6}, lastSecond, "1 thing to change", "this was accepted at level 5 (ordered), but has worsened to level 6"},
		"a fault":       {Todo{Name: LimitLinks}, lastSecond, "1 thing to change", ""},
		"another point": {Todo{Name: TodoSites, Level: 1, Question: true}, lastSecond, "nothing to change, 1 question", ""},
	} {
		before := &Improvements{Open: []Todo{c.point}}
		list := before.With(accepted, c.now)

		if got := slices.Concat(list.Open, list.Accepted); len(got) != 1 || list.Counts() != c.counts || got[0].AcceptanceText() != c.text {
			t.Errorf("%s: %s: %+v", name, list.Counts(), got)
		}
		if again := before.With(list.Acceptances(), c.now); !again.samePoints(list) || before.Open[0].Acceptance != nil {
			t.Errorf("%s: the list does not carry its acceptances, or With has changed its input: %+v", name, again)
		}
	}
}

// TestCountsOfUnknownList: only a current list says that there is nothing to change.
func TestCountsOfUnknownList(t *testing.T) {
	for want, list := range map[string]*Improvements{
		"not computed yet":                 nil,
		"being updated":                    {Outdated: true, Accepted: []Todo{{}}},
		"1 thing to change; being updated": {Outdated: true, Open: []Todo{{}}},
		"nothing to change":                {},
	} {
		if got := list.Counts(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestAcceptEverything accepts each point as it is, and then lets the cluster get worse.
func TestAcceptEverything(t *testing.T) {
	slowBond := finding.Finding{Code: lint.CodeBondLACPSlow, Subject: "link0", Severity: incident.Warning, Title: format.TextOf("slow"), Advice: "fast"}
	reserve := finding.Finding{Code: "low-reserve", Title: format.TextOf("no room"), Advice: "buy", Evidence: format.Values{"stranded": 1}}

	input := func(rtt time.Duration) Measured {
		in := measuredWorld{here: 2, away: 1, links: 1, totem: coefficient, ha: "armed", rtt: rtt}.input(t, 1)
		in.Findings, in.Advisories = []finding.Finding{slowBond}, []finding.Finding{reserve}
		in.Jobs = []JobLimit{{Load: proxmox.Backup, Jobs: []string{"nightly"}, Step: "limit it"}}
		return in
	}

	in := input(7 * time.Millisecond)
	before, _ := todoOf(t, in)
	for _, p := range before.Check.Todo {
		in.Acceptances = append(in.Acceptances, Acceptance{Point: p.Name, Level: p.Level, Until: "2999-01-01", Reason: "known"})
	}

	r, open := todoOf(t, in)
	if open != "" || len(r.Check.Accepted) != 6 || r.Answer != before.Answer || strings.Contains(strings.Join(r.Next, " "), "make the changes") {
		t.Errorf("%s instead of %s; open: %s; accepted: %+v; next: %q", r.Answer, before.Answer, open, r.Check.Accepted, r.Next)
	}

	worse := input(14 * time.Millisecond)
	worse.Acceptances, worse.Listed = in.Acceptances, r.Check.Improvements()
	slowBond.Subject, slowBond.Advice = "link1", "faster"
	worse.Findings = append(worse.Findings, slowBond)
	worse.Advisories[0].Evidence = format.Values{"stranded": 2}
	worse.Advisories = append(worse.Advisories, finding.Finding{Code: "firewall", Severity: incident.Warning, Title: format.TextOf("dropped"), Advice: "open"})
	worse.Acceptances = append(worse.Acceptances, Acceptance{Point: "firewall", Level: 99, Until: "2999-01-01"})
	worse.Jobs[0].Limit = 900 // It has saturated a link.

	// The agent's list is the old one, and must not hide any of this.
	if r, open = todoOf(t, worse); open != "backup, bond-lacp-slow, bond-lacp-slow, low-reserve, firewall, tail RTT" || len(r.Check.Accepted) != 2 {
		t.Errorf("open: %s; accepted: %+v", open, r.Check.Accepted)
	}
}
