package slowfault

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// This file applies the cure of a line, and judges what the agents say about it.

// The agents must confirm a cure within this time.
const confirmWithin = 3 * time.Minute

var (
	helped   = regexp.MustCompile(`^\[over\].*the new setting works|the new setting has helped`)
	nextStep = regexp.MustCompile(`(?m)^Next: .*`)
)

// followCure edits corosync.conf as an instruction says.
func (r *Result) followCure(w World, cluster whatif.Cluster, set []string, truthFor time.Duration) {
	r.Cure = set

	cured, err := cluster.With(whatif.Changes{Set: set})
	if err != nil {
		r.violate(RuleCure, "%v", err)
		return
	}

	if r.Cured = r.Line.Truth(cured.Cluster, truthFor); 10*r.Cured.PerHour > r.Truth.PerHour {
		r.violate(RuleCure, "%v leaves %.2g of %.2g token losses an hour", set, r.Cured.PerHour, r.Truth.PerHour)
	}

	sent := w.Messages()
	namesIt := func(m scenario.Message) bool {
		return !slices.ContainsFunc(set, func(edit string) bool { return !names(m.Text, edit) })
	}
	updateDue := len(sent) > 0 && w.Now().Sub(sent[len(sent)-1].At) > policy.UpdateEvery+policy.Apart
	if updateDue && !slices.ContainsFunc(sent, namesIt) {
		r.violate(RuleUnnamed, "%v is not in %q", set, sent[0].Text)
	}

	r.beforeCure, r.curedAt = len(sent), w.Now()
	w.Reload(string(cured.Text))

	if len(sent) > 0 && !awaitThanks(w, len(sent)) {
		r.violate(RuleThanks, "after %v the state is: %s", confirmWithin, w.Report(1).Standing.Reason)
	}
}

// awaitThanks reports whether the agents say in time that the cure has helped. A line that still costs a token a week keeps
// its alert, and then only the state may say so.
func awaitThanks(w World, before int) bool {
	thanks := func(m scenario.Message) bool { return helped.MatchString(m.Text) }

	for end := w.Now().Add(confirmWithin); w.Now().Before(end); w.Sleep(time.Second) {
		if slices.ContainsFunc(w.Messages()[before:], thanks) {
			return true
		}
	}
	return helped.MatchString(w.Report(1).Standing.Headline.String())
}

// checkAfterCure judges the messages since the cure.
func (r *Result) checkAfterCure(all []scenario.Message) {
	for k := r.beforeCure; k < len(all); k++ {
		subject, _, _ := strings.Cut(all[k].Text, "\n")
		r.AfterCure = append(r.AfterCure, fmt.Sprintf("%v after the cure: %s", all[k].At.Sub(r.curedAt).Round(time.Second), subject))

		if k == 0 || !mayFollowCure(all[k-1], all[k]) {
			r.violate(RuleTooMany, "after the cure: %s", all[k].Text)
		}
	}
}

// mayFollowCure reports whether docs/incidents.md lets a message follow another once the line is cured. An update needs news.
func mayFollowCure(last, next scenario.Message) bool {
	switch {
	case last.Resolved:
		return false
	case next.Resolved:
		return helped.MatchString(next.Text)
	case next.Clear: // The all-clear of an alarm waits while the line is urgent, so the cure may release it.
		return last.Critical && !last.Clear
	}

	waited := next.At.Sub(last.At) >= policy.UpdateEvery-time.Second // The receiver has taken the times.
	raised, lowered := next.Critical && !last.Critical, last.Critical && !next.Critical
	otherStep := nextStep.FindString(next.Text) != nextStep.FindString(last.Text)
	hasNews := lowered || otherStep || helped.MatchString(next.Text)

	return waited && hasNews && !raised
}

// names reports whether a text asks for an edit such as "totem.token=5000".
func names(text, edit string) bool {
	key, value, _ := strings.Cut(edit, "=")
	name := key[strings.LastIndex(key, ".")+1:]
	if value == "" {
		return strings.Contains(text, "remove `"+name+"`")
	}
	return strings.Contains(text, "set `"+name+": "+value+"`")
}
