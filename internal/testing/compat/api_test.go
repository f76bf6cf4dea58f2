package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestGoAPI: a program that imports the packages of a release still compiles, and constants keep their values.
func TestGoAPI(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	releases := releasesToBuild(t, "api")
	today := exportedAPI(t, root)

	for _, r := range releases {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()

			for _, change := range incompatible(exportedAPI(t, r.sources(t)), today) {
				t.Error(change)
			}
		})
	}
}

// exportedAPI returns the packages of the module in a folder that other modules can import.
func exportedAPI(t *testing.T, dir string) *apidiff.Module {
	t.Helper()

	// The packages are listed first, so that the commands, which take longest, are not compiled.
	var importable []string
	for _, p := range load(t, dir, packages.NeedName|packages.NeedFiles, "./...") {
		internal := slices.Contains(strings.Split(p.PkgPath, "/"), "internal")
		if !internal && p.Name != "main" && len(p.GoFiles) > 0 {
			importable = append(importable, p.PkgPath)
		}
	}

	api := &apidiff.Module{Path: module}
	for _, p := range load(t, dir, packages.NeedName|packages.NeedTypes, importable...) {
		api.Packages = append(api.Packages, p.Types)
	}
	return api
}

func load(t *testing.T, dir string, mode packages.LoadMode, patterns ...string) []*packages.Package {
	t.Helper()

	config := &packages.Config{Context: t.Context(), Dir: dir, Mode: mode}
	loaded, err := packages.Load(config, patterns...)
	if err != nil {
		t.Fatal(err)
	}
	if len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		t.Fatalf("cannot load the packages in %s", dir)
	}
	return loaded
}

// incompatible returns the changes that can break a program.
func incompatible(before, after *apidiff.Module) []string {
	var changes []string
	for _, change := range apidiff.ModuleChanges(before, after).Changes {
		if !change.Compatible {
			changes = append(changes, change.Message)
		}
	}

	slices.Sort(changes)
	return changes
}

// TestPlantedAPI: the comparison finds each kind of break, and accepts additions and changes of internal packages.
func TestPlantedAPI(t *testing.T) {
	t.Parallel()

	plant := func(sources map[string]string) *apidiff.Module {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, "go.mod"), "module "+module+"\n\ngo 1.26\n")
		for name, source := range sources {
			writeFile(t, filepath.Join(dir, name, "p.go"), "package p\n"+source)
		}
		return exportedAPI(t, dir)
	}

	before := plant(map[string]string{
		"gone":       "",
		"a/internal": "func F() {}",
		"a": `const Limit = 1
			type Key struct{ Name string }
			type Grows struct{ Name string }
			type Source interface{ Read() }
			func Open(string) {}
			func Close() {}`,
	})
	after := plant(map[string]string{
		"added":      "",
		"a/internal": "",
		"a": `const Limit = 2
			type Key struct{ Name string; Tags []string }
			type Grows struct{ Name, Site string }
			type Source interface{ Read(); Write() }
			func Open(string, ...int) {}
			func Added() {}`,
	})

	got := incompatible(before, after)
	want := []string{"Close: removed", "Key: old is comparable", "Limit: value changed", "Open: changed", "Source.Write: added", "gone: removed"}
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
