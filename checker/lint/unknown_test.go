package lint

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// hostInputs is what lint reads on a node and may fail to find, with the words for that.
var hostInputs = []struct {
	lose  func(*Input)
	names string
}{
	{func(in *Input) { in.Interfaces = nil }, "interface of link 0 and link 1 was not found"},
	{func(in *Input) { in.Interfaces = in.Interfaces[:1] }, "interface of link 1 was not found"},
	{func(in *Input) { in.Interfaces[1].Ports, in.Interfaces[1].Bonds = nil, nil }, "port of link 1 is unknown"},
	{func(in *Input) { in.Routes = nil }, "routes of link 0 and link 1"},
	{func(in *Input) { in.Routes = in.Routes[1:] }, "routes of link 0"},
	{func(in *Input) { in.Key = KeyFile{} }, "key"},
}

// someHost returns the first of three nodes with two links, and some weak points.
func someHost(t *testing.T, seed uint64) Input {
	random := rand.New(rand.NewPCG(seed, 0))
	oneOf := func(names ...string) string { return names[random.IntN(len(names))] }

	in := Input{Config: conf{nodes: 3, links: 2}.parse(t), Local: 1, Key: KeyFile{Name: "authkey", Mode: []uint32{0o400, 0o666}[random.IntN(2)]}}
	for link := range 2 {
		i := on(link, fmt.Sprint("vlan", link), fmt.Sprintf("10.0.%d.1/24", link))
		i.Ports = []nic.Port{port(oneOf("eno1", "eno2"))}
		i.Bonds = []nic.Bond{{Name: fmt.Sprint("bond", link), Mode: oneOf("802.3ad", "balance-rr")}}
		in.Interfaces = append(in.Interfaces, i)

		for _, node := range []uint32{2, 3} {
			in.Routes = append(in.Routes, Route{Link: link, Node: node, Interface: oneOf(i.Name, i.Name, "wg0")})
		}
	}

	return in
}

// TestWithoutInput takes each input away from generated hosts. What is missing is named, and causes no serious finding.
func TestWithoutInput(t *testing.T) {
	first := tier.Seed(t, 49)

	for seed := first; seed < first+uint64(tier.Pick(t, 20, 100, 1000)); seed++ {
		whole := someHost(t, seed)
		if unknown := Unknown(whole); unknown != nil {
			t.Errorf("seed %d: nothing is missing, but %q", seed, unknown)
		}
		found := Check(whole)

		for _, input := range hostInputs {
			in := someHost(t, seed)
			input.lose(&in)

			if unknown := strings.Join(Unknown(in), "; "); !strings.Contains(unknown, input.names) {
				t.Errorf("seed %d: got %q, want %q", seed, unknown, input.names)
			}
			for _, f := range Check(in) {
				if f.Serious() && !slices.ContainsFunc(found, func(g finding.Finding) bool { return g.Code == f.Code }) {
					t.Errorf("seed %d: only if %s: %v", seed, input.names, f.Title)
				}
			}
		}
	}
}
