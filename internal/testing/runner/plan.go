package main

import (
	"fmt"
	"maps"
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
	target   string

	// musts are the tests that it names. One that does not pass, because it was renamed or skips, is a failure.
	musts []testName

	// yields gives it and its compilers the lowest priority. The laboratory mostly waits, but it measures times.
	yields bool
}

// The packages that have a stage of their own.
const (
	agent   = module + "/cmd/quorumwatch/agent"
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

// longPlan is make long. One lane computes, while the other one mostly waits.
func longPlan(t tree, left remainder) plan {
	once := append(flags("-count=1 -timeout 20m"), left.selection())

	computes := lane{{name: "tests", flags: once, packages: t.where(left.has, not(usesLab), not(is(compat))), yields: true}}
	if t.hasCompiler {
		computes = append(computes, raceOfTasks())
	}

	return plan{computes, {
		{name: "real daemons", flags: slices.Concat(once, flags("-p 1 -parallel 6")), packages: t.where(left.has, usesLab)},
		{name: "compatibility", flags: once, packages: []string{compat}},
	}}
}

// nightParts are the parts of make nightly. Each has the machine to itself.
func nightParts(t tree) lane {
	long := flags("-count=1 -timeout 3h")
	alone := slices.Concat(long, flags("-p 1"))

	return lane{
		{name: "packages", flags: alone, packages: t.where(not(usesLab), not(is(agent, machine)))},
		{name: "agents", flags: long, packages: []string{agent}},
		{name: "daemons", flags: alone, packages: t.where(usesLab, not(is(courses, proof, machine)))},
		{name: "courses", flags: long, packages: []string{courses}},
		{name: "models", flags: long, packages: []string{proof}},
		{name: "machine", flags: long, packages: []string{machine}},
		raceOfAll(t),
		{name: "fuzz", env: []string{"NIGHTLY="}, target: "fuzz"},
	}
}

// nightPlan returns the parts that the arguments name, or all of them. Flags and packages select tests as in go test.
func nightPlan(t tree, args []string) (plan, error) {
	parts := nightParts(t)
	if len(args) == 0 {
		return plan{parts}, nil
	}
	if slices.ContainsFunc(args, isPackage) {
		return plan{{stageOf(slices.Concat(flags("-p 1 -count=1 -timeout 16h"), args))}}, nil
	}

	var names []string
	for _, part := range parts {
		names = append(names, part.name)
	}

	var chosen lane
	for _, name := range args {
		k := slices.Index(names, name)
		if k < 0 {
			return nil, fmt.Errorf("the night has no part %q: name a package such as ./probe/..., or one of %s", name, strings.Join(names, ", "))
		}
		chosen = append(chosen, parts[k])
	}
	return plan{chosen}, nil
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

// raceOfAll is make race: the quick tests in random order. It leaves out the pure packages, which have no goroutines.
func raceOfAll(t tree) stage {
	s := raceStage(t.where(not(isPure)))
	s.flags = append(s.flags, flags("-p 1 -shuffle=on")...)
	return s
}

// raceOfTasks is the gate's share of the race detector.
func raceOfTasks() stage {
	s := raceStage(nil)
	s.yields = true

	var patterns []string
	for _, folder := range slices.Sorted(maps.Keys(raced)) {
		s.packages = append(s.packages, module+"/"+folder)
		for _, name := range strings.Fields(raced[folder]) {
			s.musts = append(s.musts, testName{module + "/" + folder, name})
			patterns = append(patterns, "^"+name+"$")
		}
	}

	s.flags = append(s.flags, "-run="+strings.Join(patterns, "|"))
	return s
}

func raceStage(packages []string) stage {
	// In synctest bubbles Go 1.26's race detector crashes where a timer fires on two threads at once (golang/go#78156).
	race := flags("-race -cpu 1 -short -count=1 -timeout 30m")

	// The model would take 50 times as long. It is pure, so it is left as it is; so are password hashes.
	for _, model := range strings.Fields("corosync/totem checker/incident checker/risk/model checker/risk/margin checker/risk/forecast checker/whatif") {
		race = append(race, "-gcflags="+module+"/"+model+"=-race=false")
	}
	race = append(race, "-gcflags=golang.org/x/crypto/...=-race=false")

	// The Makefile turns cgo off, but the race detector needs it.
	return stage{name: "race", env: []string{"CGO_ENABLED=1", "NIGHTLY="}, flags: race, packages: packages}
}

func flags(line string) []string { return strings.Fields(line) }
