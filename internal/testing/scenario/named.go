package scenario

import (
	_ "embed"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// Named cases are data, so that no change of a generator alters them.
var (
	//go:embed testdata/conducts.yaml
	conductDrills string

	//go:embed testdata/mended.yaml
	mendedDrills string

	//go:embed testdata/ha.yaml
	knownHA string
)

// ConductDrills returns drills in which the administrator also does what is forbidden.
func ConductDrills() []Drill { return MustReadCases[Drill](conductDrills) }

// MendedDrills returns the drills in which a series has once found an agent wrong.
func MendedDrills() []Drill { return MustReadCases[Drill](mendedDrills) }

// KnownHA returns the named scenarios on a cluster with HA.
func KnownHA() []HAScenario { return MustReadCases[HAScenario](knownHA) }

// MustReadCases reads a list in YAML whose keys are the fields of T, in lower case. It panics on any other key.
func MustReadCases[T any](text string) (cases []T) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)

	if err := decoder.Decode(&cases); err != nil {
		panic("named cases: " + err.Error())
	}
	return cases
}

// HasLoss reports whether packets are lost at random in a drill.
func (d Drill) HasLoss() bool {
	return slices.ContainsFunc(d.Steps, func(s Step) bool { return s.Fault.lossy() })
}

// HasLoss reports the same of a scenario.
func (c Scenario) HasLoss() bool { return slices.ContainsFunc(c.Faults, Failure.lossy) }
