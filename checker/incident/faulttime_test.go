package incident

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func cutAt(key string, begin, length time.Duration) Incident {
	since := start.Add(begin)

	return Incident{Key: key, Cause: Cut, Since: since, LastEvidence: since.Add(length), RecoveryPeriod: format.Seconds(time.Minute)}
}

func TestRepairedWhileOpen(t *testing.T) {
	once := cutAt("3", 0, time.Minute)
	flapping := once
	flapping.Verdict.ActiveLevel = policy.Urgent

	for _, test := range []struct {
		name  string
		i     Incident
		quiet time.Duration
		want  bool
	}{
		{"lasts", once, 0, false},
		{"ended", once, 20 * time.Second, true},
		{"is expected back", flapping, time.Minute, false},
		{"stays away", once, time.Minute, true},
	} {
		if got := len(Repaired(test.i.LastEvidence.Add(test.quiet), []Incident{test.i}, nil)) == 1; got != test.want {
			t.Errorf("%s: repaired is %v", test.name, got)
		}
	}
}
