package message

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestAllClearBesideDeadLink checks that an all-clear does not call a link repaired that is still down.
func TestAllClearBesideDeadLink(t *testing.T) {
	for action, want := range map[incident.Action]string{incident.ActionRepair: "Remaining fault: link 1 is down", incident.ActionFindCause: "Cause: link 1 was down"} {
		n := alertstest.Firing()
		n.Reason = alerts.Update

		i := &n.Incident
		i.Alarm.Summary = []format.Text{format.TextOf("the cluster did not split")}
		i.Place.Link, i.Instruction = 1, incident.Instruction{Action: action}
		i.Fault = incident.Fault{Text: format.TextOf("link 1 is down"), Past: format.TextOf("link 1 was down")}

		if text := New(n, false).Text(); !strings.Contains(text, want) {
			t.Errorf("the all-clear lacks %q:\n%s", want, text)
		}
	}
}
