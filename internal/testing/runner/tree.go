package main

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

const (
	module   = "github.com/quorumwatch/quorumwatch"
	pureList = "internal/testing/arch/testdata/pure.txt"
)

// tree is what the plans need to know about the module and the machine.
type tree struct {
	packages    []pkg
	hasCompiler bool // for C, which the race detector needs
}

// pkg is a package of the module.
type pkg struct {
	path    string
	imports []string // also those of its tests
	pure    bool
}

// readTree reads the module whose root is the current folder.
func readTree() (tree, error) {
	pure, err := os.ReadFile(pureList)
	if err != nil {
		return tree{}, err
	}

	const format = `{{.ImportPath}} {{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	list := exec.Command("go", "list", "-f", format, "./...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return tree{}, fmt.Errorf("go list: %w", err)
	}

	_, err = exec.LookPath("gcc")
	t := tree{hasCompiler: err == nil}
	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		isPure := slices.Contains(strings.Fields(string(pure)), strings.TrimPrefix(words[0], module+"/"))
		t.packages = append(t.packages, pkg{path: words[0], imports: words[1:], pure: isPure})
	}
	return t, nil
}

// where returns the packages that have all the properties. The slowest one comes first, so that it does not end alone.
func (t tree) where(properties ...func(pkg) bool) (paths []string) {
	for _, p := range t.packages {
		if !slices.ContainsFunc(properties, func(has func(pkg) bool) bool { return !has(p) }) {
			paths = append(paths, p.path)
		}
	}

	if k := slices.Index(paths, agent); k > 0 {
		paths[0], paths[k] = paths[k], paths[0]
	}
	return paths
}

func usesLab(p pkg) bool {
	inLab := func(path string) bool { return strings.HasPrefix(path, module+"/corosync/lab") }

	return inLab(p.path) || slices.ContainsFunc(p.imports, inLab)
}

func isPure(p pkg) bool { return p.pure }

func is(paths ...string) func(pkg) bool {
	return func(p pkg) bool { return slices.Contains(paths, p.path) }
}

func not(has func(pkg) bool) func(pkg) bool {
	return func(p pkg) bool { return !has(p) }
}
