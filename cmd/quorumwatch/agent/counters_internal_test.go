package agent

import (
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// TestStates checks the states of ports and bonds that are reported beside counters.
func TestStates(t *testing.T) {
	var got []string
	for _, c := range states([]nic.Interface{
		{Link: 0, Name: "ens1", Ports: []nic.Port{{Name: "ens1", Speed: 1000}}, Bonds: []nic.Bond{{Name: "bond1"}}},
		{Link: 2, Name: "vmbr0", Ports: []nic.Port{{Name: "ens2", HalfDuplex: true, Speed: 100}}, Bonds: []nic.Bond{{Name: "bond0", Alone: true, Down: []string{"ens8", "ens9"}}}},
	}) {
		if c.Links != 1<<2 {
			t.Errorf("%+v belongs to another link", c)
		}
		got = append(got, c.Text(""))
	}
	if want := []string{"ens2 runs at half duplex", "ens2 runs at 100 Mbit/s", "bond0 has no LACP partner", "bond0 has ports down: ens8, ens9"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
