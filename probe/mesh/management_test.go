package mesh

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/counters"
)

func TestForManagementNamesNoGuest(t *testing.T) {
	const guest = "payroll"

	whole := PeerStatus{
		Node: 2, Sequence: 7, Corosync: true, Quorate: true, UsesManagement: true,
		Paths:        []Path{{Node: 1, State: Down, Gap: time.Second}},
		Watchdog:     Watchdog{Known: true, Counting: 1, Timed: true, Deadline: 40 * time.Second},
		Queues:       []Queue{{Port: "eno1", Task: "backup of " + guest}},
		Counters:     []counters.Counter{{Name: guest}},
		Silence:      Silence{Stamp: 1, Left: time.Hour, Reason: "moving " + guest},
		Acknowledged: []Ack{{Key: "ha/error", Stamp: 1, Reason: guest + " is retired"}},
		Inventory:    Inventory{Digest: 1, Count: 1, Pieces: []Piece{{Data: []byte(guest)}}},
	}
	before := Encode(nil, whole)

	// The encoding cuts texts into units, so the names are looked for in the decoded value.
	got, err := Decode(Encode(nil, whole.ForManagement()))
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprintf("%+v", got); strings.Contains(text, guest) || got.Inventory.Digest != 0 {
		t.Errorf("a guest is named: %s", text)
	}
	if !got.Quorate || !got.UsesManagement || got.Watchdog != whole.Watchdog || len(got.Paths) != 1 || got.Paths[0].State != Down {
		t.Errorf("the status is incomplete: %+v", got)
	}

	if !bytes.Equal(Encode(nil, whole), before) {
		t.Error("the bulletin for Corosync's links has changed")
	}
}
