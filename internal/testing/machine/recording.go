// Package machine has the networks of a real kernel, as the product's own reader has seen them.
//
// TestMachine boots Debian in QEMU, installs the package, and builds each layout of testdata/layouts.sh. It asks preflight,
// pulls the cables, and notes which packets still pass and what becomes of Corosync's ring. With -update it stores what it has
// seen of the network. All other tests replay these recordings.
package machine

import (
	"embed"
	"encoding/json"
	"io/fs"
	"net/netip"
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
)

//go:embed testdata/*.jsonl
var recordings embed.FS

// Scene is a layout at one moment.
type Scene struct {
	// Event is empty for the sound layout. Otherwise it is the one thing that has happened to it, such as "pull eno1".
	Event string `json:"event"`

	// Broken has the links on which a peer has not answered.
	Broken []int `json:"broken"`

	// Noticed says that netdev.Watcher has reported a change after the event.
	Noticed bool `json:"noticed"`

	Network *netdev.Snapshot `json:"network"`
}

// Interfaces returns what carries the two links.
func (s Scene) Interfaces() []nic.Interface { return s.Network.Follow(Ends()) }

// Ends returns the machine's ends of the two links that each layout has.
func Ends() (ends []netdev.End) {
	for link := range 2 {
		node := func(n byte) netip.Addr { return netip.AddrFrom4([4]byte{10, 10, byte(link), n}) }
		ends = append(ends, netdev.End{Link: link, Addr: node(1), Peers: []netip.Addr{node(2), node(3)}})
	}

	return ends
}

// Recording has the scenes of a layout, the sound one first.
type Recording []Scene

// Recorded returns the recording of a layout.
func Recorded(t testing.TB, layout string) (r Recording) {
	t.Helper()

	file, err := recordings.Open("testdata/" + layout + ".jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	for decoder := json.NewDecoder(file); decoder.More(); {
		var s Scene
		if err := decoder.Decode(&s); err != nil {
			t.Fatalf("%s: %v", layout, err)
		}
		r = append(r, s)
	}

	return r
}

// Layouts returns the names of all recordings.
func Layouts() []string {
	names, _ := fs.Glob(recordings, "testdata/*.jsonl") // The pattern is valid.
	for k, name := range names {
		names[k] = name[len("testdata/") : len(name)-len(".jsonl")]
	}

	return names
}

// After returns the scene that follows an event.
func (r Recording) After(t testing.TB, event string) Scene {
	t.Helper()

	k := slices.IndexFunc(r, func(s Scene) bool { return s.Event == event })
	if k < 0 {
		t.Fatalf("the recording has no event %q", event)
	}

	return r[k]
}
