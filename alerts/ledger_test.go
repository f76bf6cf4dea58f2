package alerts

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// TestNameOf: of the keys that an incident has had, the one with the most severe open message continues.
func TestNameOf(t *testing.T) {
	warning, critical := Entry{Severity: checker.Warning}, Entry{Severity: checker.Critical}
	for _, tt := range []struct {
		name string
		sent map[string]Entry
		want string
	}{
		{"nothing was sent", nil, "3,4"},
		{"a former key is worse", map[string]Entry{"3,4": warning, "3": critical, "4": warning}, "3"},
		{"equally severe", map[string]Entry{"3,4": critical, "3": critical}, "3,4"},
		{"the worse one is over", map[string]Entry{"3": {Severity: checker.Critical, Over: true}, "4": warning}, "4"},
	} {
		l := ledger{Sent: tt.sent, open: map[string]bool{}}
		if got := l.nameOf(&checker.Alert{Keys: []string{"3,4", "3", "4"}}, nil); got != tt.want || len(l.open) != 3 {
			t.Errorf("%s: key %q, open %v; want %q, and all three open", tt.name, got, l.open, tt.want)
		}
	}
}

// TestKeysOfOpenIncidentsDiffer: an incident does not take a former key that another open incident has now.
func TestKeysOfOpenIncidentsDiffer(t *testing.T) {
	open := []checker.Alert{{Keys: []string{"5", "4"}}, {Keys: []string{"4"}}, {Keys: []string{"3", "4"}}}
	l := ledger{Sent: map[string]Entry{"4": {Severity: checker.Critical}}, open: map[string]bool{}}

	for k := range open {
		if got := l.nameOf(&open[k], open); got != open[k].Key() {
			t.Errorf("incident %s has the key %s in messages", open[k].Key(), got)
		}
	}
}

// TestEndOfEarlierIncidentIsNotRepeated: a node has lost the newest incident of a key with its boot, and still has an older one.
func TestEndOfEarlierIncidentIsNotRepeated(t *testing.T) {
	now := time.Date(2026, 12, 26, 7, 46, 53, 0, time.UTC)
	older := checker.Incident{Key: "device", Since: now.Add(-17 * time.Minute), Ended: now.Add(-12 * time.Minute)}
	r := &checker.Report{At: now, Past: []checker.Incident{older}}

	for _, since := range []time.Time{older.Since, now.Add(-time.Minute)} {
		if got, _ := ended(r, "device", Entry{Since: since}); !got.Since.Equal(since) {
			t.Errorf("the message about the incident of %v is closed with that of %v", since, got.Since)
		}
	}
}

// TestFaultOfHAKeepsItsKey: an alert that another node sent while an LRM was already stuck is not about that LRM.
func TestFaultOfHAKeepsItsKey(t *testing.T) {
	since := time.Date(2026, 12, 26, 12, 5, 14, 0, time.UTC)
	i := checker.Incident{Key: "ha/lrm", Since: since, Opened: since.Add(2 * time.Minute)}
	sent := map[string]Entry{"1": {Severity: checker.Critical, By: 1, At: since.Add(40 * time.Second)}}

	l := ledger{Sent: sent, node: 2, open: map[string]bool{}}
	open := listed(&checker.Report{Incidents: []checker.Incident{i}}).Alerts.Open
	if got := l.nameOf(&open[0], open); got != i.Key {
		t.Errorf("its messages have the key %s", got)
	}
}

// TestOnlyTheSenderEases: two nodes grade one incident differently, and do not send "worse" and "better" in turn.
func TestOnlyTheSenderEases(t *testing.T) {
	now := time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC)
	i := checker.Incident{Key: "device", Severity: checker.Warning, Worst: checker.Warning, Since: now.Add(-time.Hour)}

	for _, tt := range []struct {
		name   string
		sender checker.PeerView
		ago    time.Duration // of its message
		eases  bool
	}{
		{"it is open at the sender", peerWithNotice(now, true), time.Hour, false},
		{"it has ended at the sender", peerWithNotice(now, false), time.Hour, true},
		{"the sender is gone", peerWithNotice(now.Add(-time.Minute), true), time.Hour, true},
		{"the sender is not heard, and has just sent", peerWithNotice(now.Add(-time.Minute), true), 5 * time.Second, false},
	} {
		sent := Entry{Severity: checker.Critical, By: 1, At: now.Add(-tt.ago)}
		l := ledger{Sent: map[string]Entry{i.Key: sent}, id: 7, node: 3}
		s := Input{Report: listed(&checker.Report{At: now, Incidents: []checker.Incident{i}}), Peers: []checker.PeerView{tt.sender}}

		if m, due := l.compare(now, &s.Report.Alerts.Open[0], i.Key, s); (due && m.Reason == Eased) != tt.eases {
			t.Errorf("%s: reason %v, due: %v", tt.name, m.Reason, due)
		}
	}
}

// peerWithNotice returns the bulletin of node 1, which has sent a message about the quorum device.
func peerWithNotice(at time.Time, open bool) checker.PeerView {
	notice := mesh.Notice{Receiver: 7, Incident: "device", By: 1, Stands: open}

	return checker.PeerView{Node: 1, Notices: []mesh.Notice{notice}, At: at}
}
