package archive_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

const day = 24 * time.Hour

// night returns two o'clock on a day of the month of twoBadLines.
func night(n int) time.Time { return tomorrow.Truncate(day).Add(time.Duration(n)*day + 2*time.Hour) }

// twoBadLines is a month of a1. The network to site b loses packets on three nights, and costs tokens in the worst one. The path
// to a2 is slow on one night, loses a little on another, and is cut once. The agent of a2 also stops twice for an update.
func twoBadLines(t *testing.T) *world {
	w := newWorld(t, t.TempDir(), night(20))

	w.points = func(s history.Series, at time.Time) (history.Point, bool) {
		const ms = checker.Seconds(time.Millisecond)
		during := func(n int) bool { return at.Truncate(time.Hour).Equal(night(n)) }

		p := history.Point{Token: 3000 * ms, Sent: 6000, WorstGap: 100 * ms, Least: 2 * ms, Median: 3 * ms, P99: 5 * ms}
		switch ring, near := s.Peer == 0, s.Peer == 2; {
		case ring && at.Equal(night(25)), ring && at.Equal(night(25).Add(20*time.Minute)):
			p.TokenLosses = 1
		case ring:
		case !near && during(25):
			p.Lost = 288
		case !near && (during(11) || during(18)):
			p.Lost = 120
		case near && during(14):
			p.Lost = 36
		case near && during(8):
			p.Median, p.P99 = 90*ms, 400*ms
		case near && at.Equal(night(20)):
			p.Lost, p.WorstGap = 500, 25_000*ms
		case near && (at.Equal(night(5).Add(-time.Hour)) || at.Equal(night(5).Add(-30*time.Minute))):
			p.Lost, p.WorstGap = 4000, 200_000*ms
		}
		return p, true
	}

	i := w.begin("2")
	i.Place, i.WorstGap = incident.Place{Side: []uint32{2}}, checker.Seconds(25*time.Second)
	i.Fault.Past = i.Fault.Text
	w.pass(25 * time.Second)
	w.end()
	w.pass(15 * time.Second)

	w.stop()
	w.now = night(28).Add(12 * time.Hour)
	w.start()
	return w
}

// TestWorstLine: the month names the worst line and its hour, tells a downtime from loss, and draws all lines to one scale.
func TestWorstLine(t *testing.T) {
	page := twoBadLines(t).get(http.StatusOK, "month")
	date := func(n int) string { return night(n).Format("2 January") }

	wantIn(t, page,
		"The worst link is link 0 to site b: it lost up to 2.4 % of its packets on "+date(25)+" between 02:00 and 03:00.",
		"<h3>Link 0 to a2 (a1 to a2)</h3><p>It lost up to 0.30 % of its packets on "+date(14)+" between 02:00 and 03:00",
		"Packet loss: up to 2.4 %", "Packet loss: up to 0.30 %, and 100 % for 25 s",
		"was down for 25 s on "+date(20)+" at 02:00",
		"had a latency of 400 ms on "+date(8)+" between 02:00 and 03:00",
	)

	var heights []string
	for _, bar := range regexp.MustCompile(`100h1v-([\d.]+)h`).FindAllStringSubmatch(page, -1) {
		heights = append(heights, bar[1])
	}
	if got, want := strings.Join(heights, " "), "41.7 41.7 100.0 12.5"; got != want {
		t.Errorf("the bars of the losses have the heights %s, want %s", got, want)
	}
}

// TestLastWeek: check learns of lost tokens and of incidents for a week, or until corosync.conf changes.
func TestLastWeek(t *testing.T) {
	w := twoBadLines(t)
	lastWeek := func() string {
		m := ask[month.Month](w, "month")
		return m.LastWeek()
	}
	moveTo := func(at time.Time) {
		w.stop()
		w.now = at
		w.start()
	}

	want := "The token timed out 2 times in the last 7 days, on " + night(25).Format("2 January") + " between 02:00 and 03:00"
	if got := lastWeek(); got != want {
		t.Errorf("%q, want %q", got, want)
	}

	moveTo(night(22))
	wantIn(t, lastWeek(), "the network had 1 incident in the last 7 days, most recently on "+night(20).Format("2 January at 15:04"))

	moveTo(night(33))
	if got := lastWeek(); got != "" {
		t.Errorf("after a quiet week: %q", got)
	}

	moveTo(night(26))
	for _, token := range []string{"3000", "5000"} {
		w.setup = month.Setup{Settings: map[string]string{"totem.token": token}}
		w.pass(5 * time.Second)
	}
	if got := lastWeek(); got != "" {
		t.Errorf("after a change of corosync.conf: %q", got)
	}
}
