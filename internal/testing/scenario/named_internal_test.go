package scenario

import (
	"slices"
	"testing"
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
			idle := func(p Paths) bool { return len(d.Cluster.pathsBetween(p)) == 0 || p.Loss == 0 && p.Delay == 0 }

			if len(f.Paths)+len(f.NoDevice)+len(f.Processes)+len(f.PoorDevice) == 0 || slices.ContainsFunc(f.Paths, idle) {
				t.Errorf("%s: %q does nothing", d.Name, f.Name)
			}
		}
	}
}
