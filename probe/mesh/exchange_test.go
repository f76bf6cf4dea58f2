package mesh

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"
)

// station is an agent in a test of the Exchange.
type station struct {
	Exchange
	status   PeerStatus
	document []byte
}

func stationOf(node uint32, peers, links, size int) *station {
	s := &station{status: sample(peers, links, 100), document: make([]byte, size)}
	s.status.Node = node
	for i := range s.status.Paths {
		s.status.Paths[i].State, s.status.Paths[i].KnetDown = Up, false
	}
	_, _ = rand.NewChaCha8([32]byte{byte(node), byte(size)}).Read(s.document) // It never fails.

	return s
}

// talk lets two stations send every second bulletin, as agents do, until both have the other's document. It returns the
// time that took.
func talk(t *testing.T, a, b *station, now *time.Time, loss float64) time.Duration {
	t.Helper()
	random, start := rand.New(rand.NewPCG(1, 2)), *now

	send := func(from, to *station) {
		from.status.Sequence += 2
		v := from.status
		from.Share(*now, from.document, &v)

		data := Encode(nil, v)
		got, err := Decode(data)
		if paths, oldErr := (version4{data}).paths(); err != nil || oldErr != nil || len(paths) != len(got.Paths) || len(data) > MaxSize {
			t.Fatalf("%d bytes; %v; an older reader finds %d of %d paths: %v", len(data), err, len(paths), len(got.Paths), oldErr)
		}
		if random.Float64() >= loss {
			to.Take(*now, to.status.Node, &got)
		}
	}

	for !bytes.Equal(a.Documents()[2].Data, b.document) || !bytes.Equal(b.Documents()[1].Data, a.document) {
		if *now = now.Add(500 * time.Millisecond); now.Sub(start) > time.Hour {
			t.Fatal("the documents do not arrive")
		}
		send(a, b)
		send(b, a)
	}

	return now.Sub(start)
}

func TestExchange(t *testing.T) {
	for _, test := range []struct {
		name               string
		peers, links, size int
		loss               float64
		within             time.Duration
	}{
		{"three nodes", 2, 2, 1500, 0, 5 * time.Second},
		{"a lossy line", 2, 2, 1500, 0.3, 10 * time.Second},
		{"the largest document", 2, 2, MaxDocument, 0, 5 * time.Minute},
		{"32 nodes with two links", 31, 2, 1500, 0, 30 * time.Second},
		{"paths that fill every bulletin", 31, 4, 1500, 0, 4 * time.Minute},
	} {
		now := time.Unix(1e9, 0)
		a, b := stationOf(1, test.peers, test.links, test.size), stationOf(2, test.peers, test.links, test.size-1)

		took := talk(t, a, b, &now, test.loss)
		if t.Logf("%s: %s", test.name, took); took > test.within {
			t.Errorf("%s: it took %s", test.name, took)
		}

		a.document = []byte("changed")
		if took := talk(t, a, b, &now, test.loss); took > time.Minute || b.Changes != 2 {
			t.Errorf("%s: a change took %s, and %d documents arrived", test.name, took, b.Changes)
		}

		v := a.status
		if a.Share(now.Add(askedFor), a.document, &v); len(v.Inventory.Pieces)+len(v.Inventory.Wants) > 0 {
			t.Errorf("%s: with nothing to tell, a bulletin has %+v", test.name, v.Inventory)
		}
	}
}

// TestChangingDocument: a document that changes faster than it travels still arrives in one of its versions.
func TestChangingDocument(t *testing.T) {
	now := time.Unix(1e9, 0)
	a, b := stationOf(1, 2, 2, 8000), stationOf(2, 2, 2, 10)

	for round := range 200 {
		now = now.Add(500 * time.Millisecond)
		a.document = append([]byte{byte(round)}, a.document[1:]...)

		for _, pair := range [][2]*station{{a, b}, {b, a}} {
			from, to := pair[0], pair[1]
			v := PeerStatus{Node: from.status.Node, Sequence: uint32(round)}
			from.Share(now, from.document, &v)
			got, _ := Decode(Encode(nil, v))
			to.Take(now, to.status.Node, &got)
		}
	}

	if got := b.Documents()[1].Data; len(got) != 8000 || !bytes.Equal(got[1:], a.document[1:]) {
		t.Errorf("%d bytes have arrived", len(got))
	}
}

// TestInventoryTakesNothingFromFaults: with or without it, a bulletin has the same additions and the same troubled paths.
func TestInventoryTakesNothingFromFaults(t *testing.T) {
	var e Exchange
	e.replace(time.Time{}, make([]byte, 4000))

	essence := func(v PeerStatus) PeerStatus {
		got, err := Decode(Encode(nil, v))
		if err != nil {
			t.Fatal(err)
		}

		paths := got.Paths
		got.Paths, got.Partial, got.Inventory = nil, false, Inventory{}
		for _, p := range paths {
			if p.troubled(got.DeliveryWindow) {
				got.Paths = append(got.Paths, p)
			}
		}

		return got
	}

	for seed := range uint64(300) {
		v := troubled(seed, 1+int(seed%40))
		v.Sequence, v.Cabling, v.Incidents = uint32(seed/3), cabled(), []Incident{{Side: []uint32{1, 2}}}
		want := essence(v)

		if v.Inventory = e.own; !reflect.DeepEqual(essence(v), want) {
			t.Fatalf("seed %d: got %+v, want %+v", seed, essence(v), want)
		}
	}
}

// FuzzExchange checks that a document is only taken if it has the announced digest.
func FuzzExchange(f *testing.F) {
	var e Exchange
	e.replace(time.Time{}, make([]byte, 200))
	f.Add(Encode(nil, PeerStatus{Node: 2, Inventory: e.own}), Encode(nil, PeerStatus{Node: 2, Inventory: Inventory{Digest: 5, Wants: []uint32{1}}}))

	f.Fuzz(func(t *testing.T, first, second []byte) {
		var e Exchange
		now := time.Unix(1e9, 0)

		for _, data := range [][]byte{first, second} {
			v, _ := Decode(data)
			before := e.Changes
			if e.Take(now, 1, &v); e.Changes > before && digestOf(e.Documents()[v.Node].Data) != v.Inventory.Digest {
				t.Errorf("took %+v", e.Documents())
			}
			e.Share(now, []byte("own"), &PeerStatus{})
		}
	})
}
