package whatif

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file has the list that Check makes as a value that all views share, and the acceptance of its points.

// Improvements is what to change in a cluster, the most dangerous first. It is immutable.
type Improvements struct {
	At time.Time `json:"at"` // when it was computed

	// Outdated says that the cluster has changed since then, and that a new list will follow.
	Outdated bool `json:"outdated,omitempty"`

	Open     []Todo `json:"open"`
	Accepted []Todo `json:"accepted,omitempty"`
}

// Acceptance is the decision of a user to live with a point.
type Acceptance struct {
	Point  string `json:"point"`           // the Name of a Todo
	Level  int    `json:"level,omitempty"` // the highest Level that is accepted
	Reason string `json:"reason"`

	// Until is its last day in UTC, as 2006-01-02. It is empty for a finding that was acknowledged with quorumwatch silence.
	Until string `json:"until,omitempty"`
}

// Lapse says why an Acceptance no longer holds.
type Lapse string

// The lapses.
const (
	Expired  Lapse = "expired"
	Worsened Lapse = "worsened"
)

// AcceptableNames returns the names of the points that can be accepted, apart from the codes of findings.
func AcceptableNames() []string {
	return []string{
		LimitLinks, LimitVotes, LimitFence, LimitDelay, TodoSites,
		string(proxmox.Backup), string(proxmox.Replication),
	}
}

// With returns the list in which the points are accepted that an acceptance covers at an instant.
func (l *Improvements) With(acceptances []Acceptance, now time.Time) *Improvements {
	out := *l
	out.Open, out.Accepted = []Todo{}, slices.Clone(l.Accepted)

	for _, t := range l.Open {
		k := slices.IndexFunc(acceptances, func(a Acceptance) bool { return a.Point == t.Name })
		if k < 0 || t.IsFault() {
			out.Open = append(out.Open, t)
			continue
		}

		t.Acceptance = new(acceptances[k])
		switch {
		case t.Level > t.Acceptance.Level:
			t.Lapse = Worsened
		case now.UTC().Format(time.DateOnly) > t.Acceptance.Until:
			t.Lapse = Expired
		default:
			out.Accepted = append(out.Accepted, t)
			continue
		}
		out.Open = append(out.Open, t)
	}

	return &out
}

// Acceptances returns those that With has found for the points, also if they have lapsed.
func (l *Improvements) Acceptances() (all []Acceptance) {
	for _, t := range slices.Concat(l.Open, l.Accepted) {
		if t.Acceptance != nil && t.Acceptance.Until != "" {
			all = append(all, *t.Acceptance)
		}
	}

	return all
}

// samePoints reports whether two lists differ at most in the figures of their texts.
func (l *Improvements) samePoints(other *Improvements) bool {
	same := func(a, b Todo) bool {
		return a.Name == b.Name && a.Level == b.Level && a.Lapse == b.Lapse && a.Command == b.Command && slices.Equal(a.Findings, b.Findings)
	}

	return slices.EqualFunc(l.Open, other.Open, same) && slices.EqualFunc(l.Accepted, other.Accepted, same)
}

// Changes returns how many open points are not questions.
func (l *Improvements) Changes() int {
	return len(slices.DeleteFunc(slices.Clone(l.Open), func(t Todo) bool { return t.Question }))
}

// Counts says how many points the list has, such as "3 things to change, 1 question, 2 accepted". The list may be nil.
// One that is missing or outdated never says that there is nothing to change.
func (l *Improvements) Counts() string {
	switch {
	case l == nil:
		return "not computed yet"
	case l.Outdated && l.Changes() == 0:
		return "being updated"
	}

	counts := "nothing to change"
	if l.Changes() > 0 {
		counts = format.Count(l.Changes(), "thing") + " to change"
	} else if len(l.Accepted) > 0 {
		counts = "nothing left to change"
	}
	if questions := len(l.Open) - l.Changes(); questions > 0 {
		counts += ", " + format.Count(questions, "question")
	}
	if len(l.Accepted) > 0 {
		counts += fmt.Sprintf(", %d accepted", len(l.Accepted))
	}
	if l.Outdated {
		counts += "; being updated"
	}

	return counts
}

// IsFault reports whether the point is about a present or recent fault. No Acceptance covers such a point.
func (t Todo) IsFault() bool { return t.Level == 0 }

// AcceptanceText says in a clause why the point is accepted, or why it no longer is. It is empty if it never was.
func (t Todo) AcceptanceText() string {
	a := t.Acceptance
	if a == nil {
		return ""
	}

	reason := format.Plain(a.Reason)
	if reason != "" { // A redacted report has none.
		reason = " (" + reason + ")"
	}

	switch {
	case t.Lapse == Worsened:
		return fmt.Sprintf("this was accepted at level %d%s, but has worsened to level %d", a.Level, reason, t.Level)
	case t.Lapse == Expired:
		return "the acceptance" + reason + " expired after " + a.Until
	case a.Until == "":
		return "acknowledged until it ends or gets worse" + reason
	}

	return "accepted until " + a.Until + reason
}

// HowToAccept introduces the AcceptLine of some points.
const HowToAccept = "to accept a point, add its line below `accepted:` in /etc/pve/priv/quorumwatch.yaml " +
	"(without Proxmox VE: in /etc/quorumwatch/quorumwatch.yaml on every node)"

// AcceptLine returns the element of the setting "accepted" that covers the point, or "" for a fault.
func (t Todo) AcceptLine() string {
	if t.IsFault() {
		return ""
	}

	return fmt.Sprintf(`- {point: %s, level: %d, until: YYYY-MM-DD, reason: "TEXT"}`, t.Name, t.Level)
}
