package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	module   = "github.com/quorumwatch/quorumwatch"
	pureList = "internal/testing/arch/testdata/pure.txt"
)

// tree is what the plans need to know about the module.
type tree struct {
	packages []pkg
}

// pkg is a package of the module.
type pkg struct {
	path    string
	imports []string // also those of its tests
	pure    bool
	seeded  []string // These tests ask for new seeds.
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

	var t tree
	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		folder := strings.TrimPrefix(words[0], module+"/")

		seeded, err := seededTests(folder)
		if err != nil {
			return tree{}, err
		}
		t.packages = append(t.packages, pkg{words[0], words[1:], slices.Contains(strings.Fields(string(pure)), folder), seeded})
	}
	return t, nil
}

var seededTest = regexp.MustCompile(`(?m)^func (Test\w+)\(.*\n(?:(?:\t.*)?\n)*?\t.*tier\.NewSe(?:ed|ries)\(`)

// seededTests returns the tests in a folder that call tier.NewSeed or tier.NewSeries themselves.
func seededTests(folder string) (names []string, err error) {
	files, _ := filepath.Glob(filepath.Join(folder, "*_test.go")) // The pattern is valid.

	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if !bytes.Contains(source, []byte("tier.NewSe")) {
			continue
		}
		for _, m := range seededTest.FindAllSubmatch(source, -1) {
			names = append(names, string(m[1]))
		}
	}
	return names, nil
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
