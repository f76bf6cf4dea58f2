// Command runner runs the tests of a make target, as plan.go lists them, or else go test with its arguments:
//
//	runner test | long | race | nightly [PART...] | full [PART...]
//	runner -short ./probe/...
//
// It prints the output of failed tests, the time of each package and stage, the ten slowest tests, and the
// reasons for skipping. Its last line
// counts the tests and subtests that passed and failed. A stage that finds no test is a failure.
//
// A test that depends on the real clock, and failed while the machine stalled, runs once more at the end: see
// tier.RealTime. That is a warning, which names the test. No other test is repeated.
package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

func main() {
	total, err := runTarget(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}

	fmt.Println(total)
	if total.failed > 0 {
		os.Exit(1)
	}
}

// runTarget runs the plan that the command line names, or one stage with its flags and packages.
func runTarget(args []string) (tally, error) {
	t, err := readTree()
	if err != nil {
		return tally{}, err
	}

	switch {
	case len(args) > 0 && (args[0] == "nightly" || args[0] == "full"):
		whole := map[string]func(tree, int64) plan{"nightly": nightPlan, "full": fullPlan}[args[0]]
		p, err := whole(t, time.Now().Unix()).only(args[1:])
		return runAll(p, os.Stdout), err
	case slices.ContainsFunc(args, isPackage):
		return runAll(plan{{stageOf(args)}}, os.Stdout), nil
	case slices.Equal(args, []string{"test"}):
		return runQuick(t)
	case slices.Equal(args, []string{"long"}):
		return runLong(t)
	case slices.Equal(args, []string{"race"}):
		return runAll(plan{{raceOfAll(t)}}, os.Stdout), nil
	}
	return tally{}, fmt.Errorf("there is no plan %q: name test, long, race, nightly, full or a package", args)
}

// runQuick is make test.
func runQuick(t tree) (tally, error) {
	_ = os.Remove(remainderFile) // Mostly there is none.

	total := runAll(testPlan(t), os.Stdout)
	if total.failed > 0 {
		return total, nil
	}
	return total, remainderOf(total).save()
}

// runLong is make long. Its count includes the tests that make test has finished.
func runLong(t tree) (tally, error) {
	left, err := takeRemainder()
	if err != nil {
		return tally{}, err
	}

	total := runAll(longPlan(t, left), os.Stdout)
	total.passed += left.Passed
	return total, nil
}

// runAll runs a plan, and then the disturbed tests, one at a time.
func runAll(p plan, out io.Writer) tally {
	var (
		mu      sync.Mutex
		total   tally
		repeats []stage
		all     sync.WaitGroup
	)
	for _, lane := range p {
		all.Go(func() {
			for _, s := range lane {
				if s.target == "" && len(s.packages) == 0 {
					continue
				}
				result := s.run(out)

				mu.Lock()
				total.add(result)
				for _, test := range result.disturbed {
					repeats = append(repeats, s.only(test))
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()

	for k, s := range repeats {
		fmt.Fprintln(out, repeatWarning(total.disturbed[k], os.Getenv("GITHUB_ACTIONS") == "true"))

		if again := s.run(out); again.failed > 0 || len(again.disturbed) > 0 {
			total.failed++
		} else {
			total.passed++
		}
	}
	return total
}

// repeatWarning announces the second run of a test. GitHub shows such a line in the summary of a run, also of a green one.
func repeatWarning(test testName, forGitHub bool) string {
	text := fmt.Sprintf("%s of %s failed while the machine stalled, and runs once more, alone", test.name, test.pkg)
	if forGitHub {
		return "::warning title=Repeated test::" + text
	}
	return "WARNING: " + text
}

// only returns the stage for one of its tests.
func (s stage) only(test testName) stage {
	s.flags = slices.Concat(s.flags, []string{"-count=1", "-run=^" + test.name + "$"})
	s.packages = []string{test.pkg}
	return s
}

// command returns the process of a stage. Its go test leaves go vet to make lint.
func (s stage) command() *exec.Cmd {
	words := slices.Concat(flags("go test -json -vet=off"), s.flags, s.packages)
	if s.target != "" {
		words = flags("make --no-print-directory " + s.target)
	}
	if s.yields {
		words = append(flags("nice -n 19"), words...)
	}

	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), s.env...)
	cmd.Stderr = os.Stderr
	return cmd
}

// run runs a stage, and counts its results.
func (s stage) run(out io.Writer) tally {
	began, cmd := time.Now(), s.command()

	var result tally
	events, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		result = readEvents(events, out, s.informs)
		err = cmd.Wait()
	}

	for k := range result.newCases {
		result.newCases[k] += " with " + strings.Join(s.env, " ")
	}

	if result.failed+len(result.disturbed)+len(result.newCases) == 0 {
		if err == nil && s.target != "" {
			result.passed++
		}
		if err = cmp.Or(err, result.checkComplete()); err != nil {
			fmt.Fprintf(out, "FAIL\t%s: %v\n", s.name, err)
			result.failed++
		}
	}

	if state := cmd.ProcessState; state != nil {
		took, cpu := time.Since(began).Round(time.Second), (state.UserTime() + state.SystemTime()).Round(time.Second)
		result.times = []string{fmt.Sprintf("%s took %v, and %v of CPU time", s.name, took, cpu)}
	}
	return result
}
