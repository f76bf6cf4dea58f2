package mesh

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// newer returns a view with all fields added after version 4.
func newer() PeerStatus {
	v := sample(4, 2, 1)
	v.Incidents = []Incident{{Side: []uint32{3, 4}, Link: -1, Cause: 2, Age: 1024 * time.Millisecond, Critical: true, CausesTokenTimeouts: true}}
	v.Troubles = []Trouble{{Node: 3, Link: 1, Cause: 4}}
	v.Queues = []Queue{{Link: 1, Wait: 512 * time.Millisecond, Own: true, Port: "eno1", Task: "backup of guest 104 on a/b", TaskFor: 1024 * time.Millisecond, Rate: 12_000, Load: "backup"}}

	v.Counters = []counters.Counter{{Links: 2, Owner: "ens2f1np1 (bnxt_en)", Name: "rx_buf_errors", Value: 312}, {Links: counters.AllLinks, Name: "softnet dropped", Value: 1 << 40}}
	v.Receivers = []Receiver{{ID: 1 << 31}, {ID: 7, Failing: true}}
	v.Notices = []Notice{
		{Receiver: 7, Incident: "3,4", Severity: 3, Stands: true, By: 1, Stamp: 1_800_000_000, Ago: time.Second, Thread: "42", HandedOver: true},
		{Receiver: 1 << 31, Incident: "17-32@0", Over: true, Trying: true, By: 300, Stamp: 5, Ago: time.Hour},
	}
	v.Silence = Silence{Stamp: 1_800_000_000, Left: 2 * time.Hour, Reason: "new switch"}
	return v
}

func TestAdditionsRoundTrip(t *testing.T) {
	v := newer()
	got, err := Decode(Encode(nil, v))
	if err != nil {
		t.Fatal(err)
	}
	for i := range got.Notices {
		got.Notices[i].Ago = v.Notices[i].Ago // rounded
	}
	for _, pair := range [][2]any{{got.Receivers, v.Receivers}, {got.Notices, v.Notices}, {got.Silence, v.Silence}, {got.Troubles, v.Troubles}, {got.Queues, v.Queues}, {got.Counters, v.Counters}, {got.Incidents, v.Incidents}} {
		if !reflect.DeepEqual(pair[0], pair[1]) {
			t.Errorf("got  %+v\nwant %+v", pair[0], pair[1])
		}
	}
}

// TestNoticesInTurn checks that each view contains the newest of many notices, and each of the others after a few views.
func TestNoticesInTurn(t *testing.T) {
	v, seen := sample(4, 1, 1), map[string]int{}
	for i := range 30 {
		v.Notices = append(v.Notices, Notice{Incident: fmt.Sprint(i)})
	}
	for range 9 {
		v.Sequence++
		got, err := Decode(Encode(nil, v))
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range got.Notices {
			seen[n.Incident]++
		}
	}
	if len(seen) != 30 || seen["0"] != 9 {
		t.Errorf("after 9 views: %v", seen)
	}
}

// TestReadsVersion4 checks that a view written by the first release is decoded and encoded correctly.
func TestReadsVersion4(t *testing.T) {
	text, err := os.ReadFile("testdata/version4.hex")
	if err != nil {
		t.Fatal(err)
	}
	data, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	v, err := Decode(data)
	if err != nil || len(v.Paths) != 8 || v.Token != 3650*time.Millisecond || v.Paths[3].KnetTurn != 77 || v.Paths[4].RTT != 7*time.Microsecond || len(v.Paths[2].In.Runs) != 3 {
		t.Errorf("%v: %+v", err, v)
	}
	if again := Encode(nil, v); hex.EncodeToString(again) != strings.TrimSpace(string(text)) {
		t.Errorf("encoded again: %x\nbefore:        %s", again, text)
	}
}

// TestVersion4ReadsThis checks that the decoder of the first release accepts a view with additions, and finds all paths.
func TestVersion4ReadsThis(t *testing.T) {
	for _, v := range []PeerStatus{newer(), troubled(1, 3), troubled(2, 3), sample(31, 3, 1)} {
		got, err := version4{Encode(nil, v)}.paths()
		if err != nil || len(got) != len(v.Paths) {
			t.Errorf("%v: paths %v, want %d", err, got, len(v.Paths))
		}
	}
}

// TestNewerVersion checks that the known fields of a later version are decoded.
func TestNewerVersion(t *testing.T) {
	later := Encode(nil, newer())
	later[0] = version + 1
	if v, err := Decode(later); err != nil || len(v.Paths) != 8 || len(v.Notices) != 2 {
		t.Errorf("%v: %+v", err, v)
	}
	if _, err := Decode(later[:len(later)-1]); !errors.Is(err, ErrVersion) {
		t.Errorf("a later version with another layout: %v", err)
	}
}

// version4 decodes a view as the first release does: it rejects other versions, and accepts a peer without links.
type version4 struct{ data []byte }

func (d version4) paths() (out []string, err error) {
	defer func() {
		if recover() != nil {
			err = ErrTruncated
		}
	}()
	number := func() uint64 {
		x, n := binary.Uvarint(d.data)
		d.data = d.data[n:]
		return x
	}
	take := func(n int) []byte {
		taken := d.data[:n]
		d.data = d.data[n:]
		return taken
	}
	if take(2)[0] != 4 {
		return nil, ErrVersion
	}
	for range 10 { // node to PauseAgo
		number()
	}
	window := 0
	if number() > 0 { // deliveries
		number()
		window = int(take(6)[4])
	}
	for range number() { // flips
		number()
		take(5)
	}
	for len(d.data) > 0 {
		node := number()
		for range take(1)[0] {
			path := take(11)
			for more := path[0]>>6 == codeDetail; more; {
				head := take(1)[0]
				more = head&outBit != 0
				if head&bitmapBit != 0 {
					take((window + 7) / 8)
					continue
				}
				for n := 0; n < window; {
					run := take(1)[0]
					n += int(run&(longest-1)) + 1
					if Delivery(run>>runShift) == Late {
						take(1)
					}
				}
			}
			out = append(out, fmt.Sprintf("%d/%d", node, path[0]&7))
		}
	}
	return out, nil
}

// TestControlCharactersInReason checks that a tab or a line break in the reason of a silence does not make peers reject the whole view.
func TestControlCharactersInReason(t *testing.T) {
	v := newer()
	v.Silence.Reason = "new\tswitch\nin rack 2"
	got, err := Decode(Encode(nil, v))
	if want := "new switch in rack 2"; err != nil || got.Silence.Reason != want {
		t.Errorf("got %q, %v; want %q", got.Silence.Reason, err, want)
	}
}
