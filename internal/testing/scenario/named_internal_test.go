package scenario

import (
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// TestNamedDrills finds the slips in a case that would otherwise show only at night, or never: a fault that does nothing
// passes every rule.
func TestNamedDrills(t *testing.T) {
	names := map[string]bool{}

	for _, d := range slices.Concat(KnownDrills(), ConductDrills(), ActionDrills(), MendedDrills()) {
		if d.Name == "" || names[d.Name] {
			t.Errorf("%v needs a name of its own, and has %q", d, d.Name)
		}
		names[d.Name] = true

		if len(d.Steps) == 0 || !slices.Contains([]Conduct{Obeys, Hurries, Disobeys, Forces}, d.Conduct) {
			t.Errorf("%s: no step, or the unknown conduct %q", d.Name, d.Conduct)
		}

		for _, s := range d.Steps {
			f := s.Fault
			idle := func(p fault.Fault) bool {
				return len(d.Cluster.pathsBetween(placeOf(p))) == 0 || p.What == fault.Loses && p.Loss == 0 && p.Wait == 0
			}

			if len(f.Parts) == 0 || slices.ContainsFunc(f.OnPaths(), idle) {
				t.Errorf("%s: %q does nothing", d.Name, f.Name)
			}
		}
	}
}
