package mesh

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func TestRisesSurviveEncoding(t *testing.T) {
	const ms = time.Millisecond

	want := []Rise{
		{Link: 1, Nodes: []uint32{3, 700}, Unusual: true, Growing: true, Mean: 60 * ms, Spread: 130 * ms, Shortest: 9 * ms, UsualMean: 8 * ms, UsualSpread: ms, Age: 30 * time.Hour, GrownFor: time.Hour},
		{Nodes: []uint32{2}, Jitters: true, Lasting: true},
	}

	var got PeerStatus
	if err := got.readAdditions(recordsOf(want)); err != nil {
		t.Fatal(err)
	}

	rounded := cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() <= max(a, b)/1000 })
	if diff := cmp.Diff(want, got.Rises, rounded, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("rises (-want +got):\n%s", diff)
	}
}

func recordsOf(rises []Rise) (all []byte) {
	for _, r := range rises {
		content := r.encode()
		all = append(append(all, tagRise, byte(len(content))), content...)
	}
	return all
}
