package main

import (
	"fmt"
	"slices"
	"strings"
)

// plan is the work of a make target. Its lanes run side by side.
type plan []lane

// lane is a list of stages, each of which waits for the one before it.
type lane []stage

// stage is one go test, or one make target that counts as a test.
type stage struct {
	name     string
	env      []string
	flags    []string
	packages []string
	target   string // It may have variables.

	// informs says that it has new seeds, so that only a panic or a false statement about quorum counts as a failure.
	informs bool

	// yields gives it and its compilers the lowest priority. The laboratory mostly waits, but it measures times.
	yields bool
}

// The packages that have a stage of their own.
const (
	agent   = module + "/cmd/quorumwatch/agent"
	battery = module + "/internal/testing/battery"
	compat  = module + "/internal/testing/compat"
	courses = module + "/internal/testing/scenario"
	machine = module + "/internal/testing/machine"
	proof   = module + "/internal/testing/proof"
)

// testPlan is make test. Only one package can have the laboratory at a time.
func testPlan(t tree) plan {
	return plan{
		{{name: "tests", flags: flags("-short -timeout 20m"), packages: t.where(not(usesLab))}},
		{{name: "real daemons", flags: flags("-short -p 1 -count=1 -timeout 20m"), packages: t.where(usesLab)}},
	}
}

// longPlan is make long. One lane computes, while the other one mostly waits. Some packages of the first wait too, so it
// runs more of them at once than two cores would.
func longPlan(t tree, left remainder) plan {
	// of returns a stage for what is left in some packages.
	of := func(name, options string, properties ...func(pkg) bool) stage {
		packages := t.where(append(properties, left.has)...)
		return stage{name: name, flags: append(flags(options+" -timeout 20m"), left.selection(packages)), packages: packages}
	}

	computes := lane{of("tests", "-count=1 -p 3", not(isPure), not(usesLab), not(is(compat))), of("pure packages", "", isPure, not(usesLab))}
	return plan{yielding(computes), {of("real daemons", "-count=1 -p 1 -parallel 6", usesLab), of("compatibility", "-count=1", is(compat))}}
}

func yielding(stages lane) lane {
	for k := range stages {
		stages[k].yields = true
	}
	return stages
}

// nightPlan is make nightly. As in the gate, the laboratory has a lane of its own. So have the agents, whose tests leave a
// third of two cores idle. seed begins the new seeds of that night.
func nightPlan(t tree, seed int64) plan {
	once := flags("-count=1 -timeout 12h")
	alone := slices.Concat(once, flags("-p 1"))

	return plan{yielding(lane{
		{name: "agents", flags: once, packages: []string{agent}},
	}), yielding(lane{
		{name: "packages", flags: slices.Concat(once, flags("-p 3")), packages: t.where(not(isPure), not(usesLab), not(is(agent, compat, machine)))},
		{name: "pure", flags: flags("-timeout 12h"), packages: t.where(isPure, not(usesLab))},
		{name: "scorecard", target: "scorecard"},
		newSeeds(t, seed),
		{name: "seeds", target: fmt.Sprintf("scorecard SEED=%d CASES=15 KIND=faults FLAGS=-informs", seed)},
		raceOfAll(t),
		{name: "fuzz", env: []string{"NIGHTLY="}, target: "fuzz TURNS=3"},
	}), {
		{name: "daemons", flags: alone, packages: t.where(usesLab, not(is(battery, courses, proof, machine)))},
		{name: "courses", flags: alone, packages: []string{courses, proof}},
		{name: "compatibility", flags: once, packages: []string{compat}},
	}}
}

// fullPlan is make full. Each stage has the machine to itself, because the calibrations measure times.
func fullPlan(t tree, seed int64) plan {
	stages := slices.Concat(nightPlan(t, seed)...)
	for k := range stages {
		stages[k].yields, stages[k].target = false, strings.TrimSuffix(stages[k].target, " TURNS=3")
	}

	return plan{append(stages,
		stage{name: "battery", flags: flags("-count=1 -timeout 3h"), packages: []string{battery}},
		stage{name: "machine", flags: flags("-count=1 -timeout 3h"), packages: []string{machine}},
	)}
}

// newSeeds returns the stage that runs the simulated series again, from another seed.
func newSeeds(t tree, seed int64) stage {
	s := stage{name: "seeds", env: []string{fmt.Sprint("NEW_SEED=", seed)}, informs: true}

	var names []string
	for _, p := range t.packages {
		if len(p.seeded) > 0 && !usesLab(p) {
			s.packages, names = append(s.packages, p.path), append(names, p.seeded...)
		}
	}

	s.flags = append(flags("-count=1 -timeout 12h"), selection(names))
	return s
}

// only returns the stages of a plan that the arguments name, or all of them. Flags and packages select tests as in go test.
func (p plan) only(args []string) (plan, error) {
	if len(args) == 0 {
		return p, nil
	}
	if slices.ContainsFunc(args, isPackage) {
		return plan{{stageOf(slices.Concat(flags("-p 1 -count=1 -timeout 16h"), args))}}, nil
	}

	var names []string
	for _, s := range slices.Concat(p...) {
		names = append(names, s.name)
	}
	for _, name := range args {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("there is no part %q: name a package such as ./probe/..., or one of %s", name, strings.Join(slices.Compact(names), ", "))
		}
	}

	var chosen plan
	for _, stages := range p {
		chosen = append(chosen, slices.DeleteFunc(slices.Clone(stages), func(s stage) bool { return !slices.Contains(args, s.name) }))
	}
	return chosen, nil
}

// stageOf returns the go test with these flags and packages.
func stageOf(args []string) stage {
	s := stage{name: "tests"}
	for _, arg := range args {
		if isPackage(arg) {
			s.packages = append(s.packages, arg)
		} else {
			s.flags = append(s.flags, arg)
		}
	}
	return s
}

func isPackage(arg string) bool {
	return strings.HasPrefix(arg, "./") || strings.HasPrefix(arg, module)
}

// raceOfAll is make race: the quick tests in random order. It leaves out the pure packages, which have no goroutines, and
// those of the laboratory, which the other lane has.
func raceOfAll(t tree) stage {
	// In synctest bubbles Go's race detector crashes where a timer fires on two threads at once (golang/go#78156).
	race := flags("-race -cpu 1 -short -count=1 -timeout 30m -shuffle=on")

	// The model would take 50 times as long. It is pure, so it is left as it is; so are password hashes.
	for model := range strings.FieldsSeq("corosync/totem checker/incident checker/risk/model checker/risk/margin checker/risk/forecast checker/whatif") {
		race = append(race, "-gcflags="+module+"/"+model+"=-race=false")
	}
	race = append(race, "-gcflags=golang.org/x/crypto/...=-race=false")

	// The Makefile turns cgo off, but the race detector needs it. Those packages would also allocate small objects without
	// telling the detector, which then takes reused memory for a race.
	env := []string{"CGO_ENABLED=1", "GOEXPERIMENT=nosizespecializedmalloc", "NIGHTLY="}

	return stage{name: "race", env: env, flags: race, packages: t.where(not(isPure), not(usesLab))}
}

func flags(line string) []string { return strings.Fields(line) }
