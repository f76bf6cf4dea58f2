package checker_test

import (
	"encoding/json"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
)

// TestMigration reads a report in the form of release 0.3. It gains the missing fields, loses no text, and keeps its secrets.
func TestMigration(t *testing.T) {
	const stored = `{
		"standing": {"state": "safe", "reason": "any one node may fail"},
		"past": [{
			"title": "n3 was down; Corosync lost the token once", "cause": "cut", "muted": "silence until 11:00: acme moves",
			"timeline": [{"what": "2 guests went down: mail, db"}, {"what": "packets to n3: another route"}]
		}]
	}`

	text := []byte(stored)
	for range 2 { // What was migrated is stored and read again.
		var r checker.Report
		err := json.Unmarshal(text, &r)
		if err != nil {
			t.Fatal(err)
		}

		i := r.Past[0]
		public := checker.WithoutGuestNames(i).Timeline
		for _, field := range [][2]string{
			{r.Standing.Headline.String(), "any one node may fail"},
			{string(r.Standing.Diagnosis), "safe"},
			{i.Fault.Text.String(), "n3 was down; Corosync lost the token once"},
			{string(i.Kind), "cut"},
			{i.MutedBy, "silence until 11:00"},
			{i.Timeline[0].What, "2 guests went down: mail, db"},
			{public[0].What, "2 guests went down"},
			{public[1].What, "packets to n3: another route"},
		} {
			if field[0] != field[1] {
				t.Errorf("got %q, want %q", field[0], field[1])
			}
		}

		if text, err = json.Marshal(r); err != nil {
			t.Fatal(err)
		}
	}
}
