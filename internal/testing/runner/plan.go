package main

import (
	"slices"
	"strings"
)

// plan is the work of a make target. Its lanes run side by side.
type plan []lane

// lane is a list of runs, each of which waits for the one before it.
type lane []run

// run is one go test.
type run struct {
	flags    []string
	packages []string

	// yields gives it and its compilers the lowest priority. The laboratory mostly waits, but it measures times.
	yields bool
}

// racedAtNight lists the packages whose own tests take too long with the race detector, so that only make race has them.
// The agent's tests also run the prober, the alerts and the history.
var racedAtNight = []string{module + "/alerts", module + "/checker/history", module + "/cmd/quorumwatch", module + "/probe"}

// without returns the lane without some packages.
func (l lane) without(packages []string) lane {
	rest := slices.Clone(l)
	for k := range rest {
		rest[k].packages = slices.DeleteFunc(slices.Clone(rest[k].packages), func(p string) bool { return slices.Contains(packages, p) })
	}
	return rest
}

// plans returns the plan of each make target.
func plans(t tree) map[string]plan {
	var (
		// Only one package that deals with a real Corosync can run at a time.
		lab  = t.where(usesLab)
		unit = t.where(not(usesLab))

		// A package without tiers has the same tests in every target. With the same flags, go test has its result in the cache.
		quick    = flags("-short -timeout 20m")
		tiered   = t.where(usesTiers, not(usesLab))
		untiered = t.where(not(usesTiers), not(usesLab))

		racePlain, raceBubbles, raceLab = raceLanes(t)
	)

	return map[string]plan{
		"test": {
			{{flags: quick, packages: unit}},
			{{flags: flags("-short -p 1 -count=1 -timeout 20m"), packages: lab}},
		},
		"test-all": {
			append(lane{
				{flags: quick, packages: untiered},
				{flags: flags("-timeout 45m"), packages: tiered, yields: true},
			}, racePlain.without(racedAtNight)...),

			// The laboratory ends first, so its lane takes over the slowest run with the race detector.
			slices.Concat(lane{
				{flags: flags("-p 1 -parallel 6 -count=1 -timeout 20m"), packages: lab},
			}, raceLab, raceBubbles.without(racedAtNight)),
		},
		"race": {slices.Concat(racePlain, raceBubbles), raceLab},
		"shuffled": {{
			{flags: flags("-short -shuffle=on -timeout 20m"), packages: unit},
			{flags: flags("-short -shuffle=on -p 1 -timeout 20m"), packages: lab},
		}},
	}
}

// raceLanes returns the quick tests with the race detector: without synctest bubbles, with them, and in the laboratory.
// It leaves out the pure packages, which an architecture test keeps free of goroutines.
func raceLanes(t tree) (plain, inBubbles, lab lane) {
	if !t.hasCompiler {
		return nil, nil, nil
	}

	race := flags("-race -short -timeout 20m")

	// The model would take 50 times as long. It is pure, so it is left as it is; so are password hashes.
	for _, model := range strings.Fields("corosync/totem checker/incident checker/model checker/margin checker/forecast checker/whatif") {
		race = append(race, "-gcflags="+module+"/"+model+"=-race=false")
	}
	race = append(race, "-gcflags=golang.org/x/crypto/...=-race=false")

	// In synctest bubbles Go 1.26's race detector crashes where a timer fires on two threads at once (golang/go#78156).
	oneThread := slices.Concat(race, flags("-cpu 1"))

	// The slowest package begins first, so that it does not end alone.
	bubbles := append([]string{module + "/internal/agent"}, t.where(not(isPure), not(usesLab), usesBubbles)...)

	plain = lane{
		{flags: race, packages: t.where(not(isPure), not(usesLab), not(usesBubbles)), yields: true},
	}
	inBubbles = lane{
		{flags: oneThread, packages: bubbles, yields: true},
	}
	lab = lane{
		{flags: slices.Concat(oneThread, flags("-p 1 -count=1")), packages: t.where(not(isPure), usesLab)},
	}
	return plain, inBubbles, lab
}

func flags(line string) []string { return strings.Fields(line) }
