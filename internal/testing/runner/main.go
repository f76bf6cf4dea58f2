// Command runner runs the tests of a make target, as plan.go lists them, or else go test with its arguments:
//
//	runner test-all
//	runner -short ./probe/...
//
// It prints the output of failed tests and a line for each package. Its last line counts the tests and subtests that
// passed, failed and were skipped, with the reasons for skipping.
//
// A test that depends on the real clock, and failed while the machine stalled, runs once more at the end: see
// tier.RealTime. That is a warning, and the last line names the test. No other test is repeated.
package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
)

func main() {
	p, err := planFor(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}

	total := runAll(p, os.Stdout)

	fmt.Println(total)
	if total.failed > 0 {
		os.Exit(1)
	}
}

// planFor returns the plan that the command line names, or one run with its flags and packages.
func planFor(args []string) (plan, error) {
	if len(args) != 1 || isPackage(args[0]) {
		var r run
		for _, arg := range args {
			if isPackage(arg) {
				r.packages = append(r.packages, arg)
			} else {
				r.flags = append(r.flags, arg)
			}
		}
		return plan{{r}}, nil
	}

	t, err := readTree()
	if err != nil {
		return nil, err
	}
	p, found := plans(t)[args[0]]
	if !found {
		return nil, fmt.Errorf("there is no plan %q: see plan.go", args[0])
	}
	if !t.hasCompiler {
		fmt.Println("SKIPPED: the race detector needs gcc")
	}
	return p, nil
}

func isPackage(arg string) bool {
	return strings.HasPrefix(arg, "./") || strings.HasPrefix(arg, module)
}

// runAll runs a plan, and then the disturbed tests, one at a time.
func runAll(p plan, out io.Writer) tally {
	var (
		mu      sync.Mutex
		total   tally
		repeats []run
		all     sync.WaitGroup
	)
	for _, lane := range p {
		all.Go(func() {
			for _, r := range lane {
				result := goTest(r, out)

				mu.Lock()
				total.add(result)
				for _, test := range result.disturbed {
					repeats = append(repeats, r.only(test))
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()

	for k, r := range repeats {
		fmt.Fprintln(out, repeatWarning(total.disturbed[k], os.Getenv("GITHUB_ACTIONS") == "true"))

		again := goTest(r, out)
		if again.failed > 0 || len(again.disturbed) > 0 || again.passed == 0 { // a test that now skips itself has not passed
			total.failed++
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

// only returns the run of one test with the same flags.
func (r run) only(test testName) run {
	r.flags = slices.Concat(r.flags, []string{"-count=1", "-run=^" + test.name + "$"})
	r.packages = []string{test.pkg}
	return r
}

// goTest is one go test. It leaves go vet to make lint.
func goTest(r run, out io.Writer) tally {
	command := slices.Concat(flags("go test -json -vet=off"), r.flags, r.packages)
	if r.yields {
		command = append(flags("nice -n 19"), command...)
	}

	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stderr = os.Stderr
	if slices.Contains(r.flags, "-race") { // The Makefile turns cgo off, but the race detector needs it.
		cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
	}

	var result tally
	events, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		result = readEvents(events, out)
		err = cmd.Wait()
	}

	if err != nil && result.failed == 0 && len(result.disturbed) == 0 {
		fmt.Fprintln(out, "go test:", err)
		result.failed = 1
	}
	return result
}
