package judge_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestKinds(t *testing.T) {
	runbooks, err := os.ReadFile("../../docs/runbooks.md")
	if err != nil {
		t.Fatal(err)
	}

	var sections []string
	for _, heading := range regexp.MustCompile(`(?m)^## (.*)$`).FindAllStringSubmatch(string(runbooks), -1) {
		sections = append(sections, strings.ReplaceAll(strings.ToLower(heading[1]), " ", "-"))
	}

	for _, kind := range incident.Kinds() {
		if !slices.Contains(sections, kind.Runbook) {
			t.Errorf("%s: no runbook %q", kind.Kind, kind.Runbook)
		}
		if !slices.ContainsFunc(checker.Catalogue(), func(e checker.Entry) bool { return e.Code == kind.Finding }) {
			t.Errorf("%s: no finding %q", kind.Kind, kind.Finding)
		}
		if i := (checker.Incident{Key: kind.Key, Cause: kind.Cause}); i.Traits() != kind {
			t.Errorf("%s: its incident has the kind %s", kind.Kind, i.Traits().Kind)
		}
	}

	for cause := incident.Unknown; cause <= incident.NoSpareVote; cause++ {
		got := (&checker.Incident{Cause: cause}).Traits()
		if string(got.Kind) != cause.String() || got.Condition != cause.Condition() {
			t.Errorf("the cause %s has the traits %+v", cause, got)
		}
	}
}

func TestKindOfStoredIncidents(t *testing.T) {
	for stored, want := range map[string]incident.Kind{
		`"key": "4,5", "cause": "cut"`:                            "cut",
		`"key": "3/host", "cause": "watchdog"`:                    "watchdog",
		`"key": "votes", "cause": "no-spare-vote"`:                incident.KindNoSpareVote,
		`"key": "votes/forced", "cause": "no-spare-vote"`:         incident.KindForcedQuorum,
		`"key": "ha/lrm", "cause": "watchdog", "ha_fault": "lrm"`: incident.KindHALRM,
	} {
		var i checker.Incident
		if err := json.Unmarshal([]byte(`{"timeline": [{}], "evidence": {}, `+stored+`}`), &i); err != nil {
			t.Fatal(err)
		}

		if got := (incident.Conditions{Past: []checker.Incident{i}}).Sanitize().Past[0].Kind; got != want {
			t.Errorf("%s: kind %q, want %q", stored, got, want)
		}
	}
}

// forceAlone switches all other nodes off, and lets this one expect one vote.
func forceAlone(s *scene, pass func(time.Duration), clean bool) {
	const others = "a2 a3 b1 b2"

	if clean {
		for name := range strings.FieldsSeq(others) {
			n := s.node(name)
			n.left, n.leaving, n.noCorosync = true, true, true
		}
		pass(2 * time.Second)
	}
	s.cut(others)
	pass(20 * time.Second)

	s.edit = func(in *checker.Input) {
		if q := &in.Status.Quorum; q.Total == 1 {
			q.Expected, q.Quorum, q.Quorate = 1, 1, true
		}
	}
}

func TestForcedQuorumIsRepeatedAndNothingAdvisesAgainstIt(t *testing.T) {
	tier.Long(t)

	startsNode := regexp.MustCompile(`(?i)start (the missing|it again|them|it with|Corosync)|bring .* back|remove it from the cluster`)

	for name, clean := range map[string]bool{"after a cut": false, "after a shutdown": true} {
		t.Run(name, func(t *testing.T) {
			got := repeatedMessagesOf(t, time.Minute, func(s *scene, pass func(time.Duration)) {
				forceAlone(s, pass, clean)
				pass(150 * time.Second)
			})

			got = slices.DeleteFunc(got, func(n alerts.Notification) bool { return n.Status == alerts.Resolved || !n.Incident.Forced() })
			if len(got) != 3 {
				t.Errorf("%d messages in 150 s, want one and two repetitions", len(got))
			}

			for _, n := range got {
				body := webhook.NewBody(n, true)
				if clean && (body.Kind != incident.KindForcedQuorum || body.Code != "expected-votes" || body.Cause != incident.NoSpareVote) {
					t.Errorf("kind %s, cause %s, code %s", body.Kind, body.Cause, body.Code)
				}

				text, err := json.Marshal([]any{body, n.Report})
				if err != nil {
					t.Fatal(err)
				}
				for field := range strings.SplitSeq(string(text), `":`) {
					if startsNode.MatchString(field) {
						t.Errorf("a field says %s", field)
					}
				}
			}
		})
	}
}
