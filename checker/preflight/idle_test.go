package preflight

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
)

// TestIdle checks when molly-guard lets a node stop without a question, as in the last step of the shutdown of the whole cluster.
func TestIdle(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*checker.Report)
		ceph   *Ceph
		want   bool
	}{
		"nothing runs":       {func(*checker.Report) {}, nil, true},
		"a guest runs":       {func(r *checker.Report) { r.HA.Nodes[1].Guests = 1 }, nil, false},
		"a node is armed":    {func(r *checker.Report) { r.HA.Nodes[1].Armed = checker.Yes }, nil, false},
		"a node is unknown":  {func(r *checker.Report) { r.HA.Nodes[1].Armed = checker.Unknown }, nil, false},
		"Ceph forbids it":    {func(*checker.Report) {}, &Ceph{OK: checker.No}, false},
		"another one is off": {func(r *checker.Report) { r.HA.Nodes[1].Guests, r.Cluster.Nodes[1].Member = 2, checker.No }, nil, true},
	} {
		r := checkertest.Report(now, checkertest.Healthy, 3, 2)
		for k := range r.HA.Nodes {
			r.HA.Nodes[k].Armed, r.HA.Nodes[k].Guests = checker.No, 0
		}
		test.change(r)

		s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
		if err != nil {
			t.Fatal(err)
		}
		s.Ceph = test.ceph

		if a, err := s.Ask(Question{Nodes: []string{r.Node.Name}}); err != nil || a.Idle != test.want {
			t.Errorf("%s: %+v, %v", name, a, err)
		}
	}
}
