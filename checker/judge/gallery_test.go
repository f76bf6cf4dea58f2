package judge_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestGallery shows each situation as `status` and as its message, in testdata/gallery. Read what changes there as somebody
// who has just woken up.
func TestGallery(t *testing.T) {
	for k, x := range slices.Concat(unsafeSituations(), riskySituations(), hardwareSituations(), unknownSituations(), improvingSituations()) {
		s := newScene(t, 3*time.Second, 2, stretched...)
		s.stride(12 * time.Second)
		x.play(s)

		var status strings.Builder
		if err := top.PrintBrief(&status, &s.last, 100); err != nil {
			t.Fatal(err)
		}
		_, shown, _ := strings.Cut(status.String(), "\n") // The first line has the local time.

		text := "$ quorumwatch status\n" + shown
		if n, found := notificationOf(&s.last); found {
			text += shownMessage(t, n)
		}
		golden.Check(t, fmt.Sprintf("testdata/gallery/%02d-%s.txt", k+1, x.diagnosis), text)
	}
}

// TestGalleryOfACut shows all messages of one cut, to its end.
func TestGalleryOfACut(t *testing.T) {
	var text string
	for _, n := range messagesOf(t, func(s *scene, pass func(time.Duration)) {
		withHA(s, proxmox.HAArmed, "a1 b1")
		pass(12 * time.Second)
		s.cutSite()
		pass(20 * time.Second)
		s.healSite()
		pass(100 * time.Second)
	}) {
		n.At = n.At.UTC()
		text += shownMessage(t, n)
	}

	golden.Check(t, "testdata/gallery/00-a-cut.txt", text)
}

// notificationOf returns the first message about the incident of the headline, whenever that is due.
func notificationOf(r *checker.Report) (n alerts.Notification, found bool) {
	i := incident.Open(r.Incidents).WithKey(r.Standing.Incident)
	if i == nil || r.Standing.State == checker.Recovering || !incident.AsksForWork(r.Standing.Instruction) {
		return n, false
	}

	n = alerts.Notification{Severity: max(i.Severity, checker.Warning), Since: cmp.Or(i.Since, r.At), At: r.At, Incident: *i, Report: r}
	if r.Outage.Open() {
		n.Phase, n.Outage = r.Outage.Phase, r.Outage
	}

	return n, true
}

// shownMessage returns a message without its links. It fails if that is too long for a phone.
func shownMessage(t *testing.T, n alerts.Notification) string {
	t.Helper()

	m := message.New(n, true)
	if words := len(strings.Fields(m.Body(""))); len(m.Subject) > 120 || words > 75 {
		t.Errorf("a subject of %d characters, and %d words:\n%s\n%s", len(m.Subject), words, m.Subject, m.Body(""))
	}

	return "\n" + m.Subject + "\n" + m.Body("")
}
