package message

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestAllClearBesideQueue checks that an all-clear does not call a queue over that is still full.
func TestAllClearBesideQueue(t *testing.T) {
	for wait, want := range map[time.Duration]string{
		0:           "Cause: the line was full.\nThe incident will be closed",
		time.Second: "Remaining fault: the line is full.\nStop or limit the traffic that saturates ",
	} {
		n := alertstest.Firing()
		n.Reason = alerts.Update

		i := &n.Incident
		i.Alarm.Summary = []format.Text{format.TextOf("the membership is complete again")}
		i.Place.Link, i.Queue.Wait = incident.AllLinks, format.Seconds(wait)
		i.Fault = incident.Fault{Text: format.TextOf("the line is full"), Past: format.TextOf("the line was full")}
		i.Instruction, i.Advice = incident.Instruction{Action: incident.ActionLimitTraffic, Queue: incident.Queue{HadLoad: true}}, format.TextOf("stop the traffic that saturates it")

		m := New(n, false)
		if text := m.Text(); !strings.Contains(text, want) {
			t.Errorf("with a wait of %v the all-clear lacks %q:\n%s", wait, want, text)
		}
		if strings.HasPrefix(m.Subject, "[recovering]") != (wait == 0) {
			t.Errorf("with a wait of %v the subject is %q", wait, m.Subject)
		}
	}
}

// TestVotesBesideFence checks that a message about a fence does not reassure with votes of which none is missing.
func TestVotesBesideFence(t *testing.T) {
	for total, want := range map[int]bool{5: false, 3: true} {
		n := alertstest.Firing()
		n.Incident.Kind, n.Report.Outcome = incident.KindHALink, nil
		n.Report.Quorum = checker.Quorum{Known: true, Quorate: true, Total: total, Expected: 5, Needed: 3}

		if text := New(n, false).Text(); strings.Contains(text, " votes are present") != want {
			t.Errorf("with %d of 5 votes the message is:\n%s", total, text)
		}
	}
}

// TestFaultOutlivesAlarm checks that a message says "the split is over" only after a split.
func TestFaultOutlivesAlarm(t *testing.T) {
	for divided, want := range map[bool]string{
		true:  "The split is over, but the line loses packets",
		false: "The cluster did not split, but the line loses packets",
	} {
		n := alertstest.Firing()
		n.Reason, n.Reunited = alerts.Update, true
		n.Incident.Alarm.Divided = divided
		n.Incident.Fault.Text = format.TextOf("the line loses packets")

		if subject := New(n, false).Subject; !strings.HasSuffix(subject, want) {
			t.Errorf("the subject is %q, want %q", subject, want)
		}
	}
}
