package arch

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const (
	module = "github.com/quorumwatch/quorumwatch"
	root   = "../../.."
)

// pkg holds the needed fields of the output of "go list -json".
type pkg struct {
	ImportPath   string
	Dir          string
	Name         string
	Standard     bool
	GoFiles      []string
	CgoFiles     []string
	TestGoFiles  []string
	XTestGoFiles []string
	Imports      []string
}

// name is the path inside the module.
func (p pkg) name() string { return strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, module), "/") }

func goList(t *testing.T, args ...string) []pkg {
	t.Helper()
	fields := "-json=ImportPath,Dir,Name,Standard,GoFiles,CgoFiles,TestGoFiles,XTestGoFiles,Imports"
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-e", fields}, args...)...)
	cmd.Dir = root
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.String())
	}
	var pkgs []pkg
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return pkgs
		} else if err != nil {
			t.Fatal(err)
		}
		pkgs = append(pkgs, p)
	}
}

// matches reports whether one of the patterns of the tables matches a package.
func matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		parent, children := strings.CutSuffix(p, "/*")
		top, tree := strings.CutSuffix(p, "/...")

		return p == name || children && path.Dir(name) == parent || tree && strings.HasPrefix(name+"/", top+"/")
	})
}

// layerOf returns the top folder of a package, and the position of its layer, or -1.
func layerOf(name string) (folder string, layer int) {
	folder, _, _ = strings.Cut(name, "/")

	return folder, slices.IndexFunc(layers(), func(l []string) bool { return slices.Contains(l, folder) })
}

// mayImport reports whether one package of this module may import another.
func mayImport(from, to string) bool {
	if matches(testSupport(), from) || matches(testSupport(), to) {
		return matches(testSupport(), from)
	}

	fromFolder, fromLayer := layerOf(from)
	toFolder, toLayer := layerOf(to)

	for pattern, forbidden := range never() {
		if matches([]string{pattern}, from) && matches(forbidden, to) {
			return false
		}
	}
	for pattern, allowed := range only() {
		if matches([]string{pattern}, from) && !matches(allowed, to) && toFolder != "internal" {
			return false
		}
	}

	return toFolder == fromFolder || toLayer > fromLayer
}

// directions returns the forbidden imports inside the module.
func directions(pkgs []pkg) (faults []string) {
	for _, p := range pkgs {
		if _, layer := layerOf(p.name()); layer < 0 {
			faults = append(faults, p.name()+": in no layer; see table_test.go")
			continue
		}

		for _, i := range p.Imports {
			if to, inside := strings.CutPrefix(i, module+"/"); inside && !mayImport(p.name(), to) {
				faults = append(faults, fmt.Sprintf("%s imports %s; see table_test.go", p.name(), to))
			}
		}
	}
	return faults
}

// forbiddenLibraries returns the forbidden imports from outside the module.
func forbiddenLibraries(pkgs []pkg) (faults []string) {
	table := allowedLibraries()
	for _, p := range pkgs {
		for _, i := range p.Imports {
			library, guarded := libraryOf(table, i)
			thirdParty := strings.Contains(strings.Split(i, "/")[0], ".") && !strings.HasPrefix(i, module)
			switch {
			case guarded && !matches(table[library], p.name()):
				faults = append(faults, fmt.Sprintf("%s imports %s; only %q may", p.name(), i, table[library]))
			case !guarded && thirdParty:
				faults = append(faults, fmt.Sprintf("%s imports %s, which is not in allowedLibraries: add an entry", p.name(), i))
			}
		}
	}
	return faults
}

func libraryOf(table map[string][]string, imported string) (string, bool) {
	for d := range maps.Keys(table) {
		if imported == d || strings.HasPrefix(imported, d+"/") {
			return d, true
		}
	}
	return "", false
}

func TestDirections(t *testing.T) {
	for _, f := range directions(goList(t, "./...")) {
		t.Error(f)
	}
}

func TestAllowedLibraries(t *testing.T) {
	for _, f := range forbiddenLibraries(goList(t, "./...")) {
		t.Error(f)
	}
}

// TestPlanted: the checks above find planted faults.
func TestPlanted(t *testing.T) {
	plant := func(name string, imports ...string) []pkg {
		return []pkg{{ImportPath: module + "/" + name, Imports: imports}}
	}
	for want, pkgs := range map[string][]pkg{
		"probe imports corosync;":                               plant("probe", module+"/corosync"),
		"corosync/totem imports corosync;":                      plant("corosync/totem", module+"/corosync"),
		"checker imports cmd/quorumwatch/config;":               plant("checker", module+"/cmd/quorumwatch/config"),
		"alerts/pager imports alerts/webhook;":                  plant("alerts/pager", module+"/alerts/webhook"),
		"cmd/quorumwatch/agent imports corosync/lab;":           plant("cmd/quorumwatch/agent", module+"/corosync/lab"),
		"cmd/quorumwatch imports internal/testing/tier;":        plant("cmd/quorumwatch", module+"/internal/testing/tier"),
		"internal/format imports checker;":                      plant("internal/format", module+"/checker"),
		"checker/view/page imports checker/judge/facts;":        plant("checker/view/page", module+"/checker/judge/facts"),
		"probe/udp imports corosync/totem;":                     plant("probe/udp", module+"/corosync/totem"),
		"util: in no layer":                                     plant("util"),
		"checker imports github.com/rs/zerolog/log;":            plant("checker", "github.com/rs/zerolog/log"),
		"corosync imports os/exec;":                             plant("corosync", "os/exec"),
		"cmd/quorumwatch imports github.com/spf13/viper;":       plant("cmd/quorumwatch", "github.com/spf13/viper"),
		"corosync/totem imports example.org/x, which is not in": plant("corosync/totem", "example.org/x"),
	} {
		faults := slices.Concat(directions(pkgs), forbiddenLibraries(pkgs))
		if len(faults) != 1 || !strings.HasPrefix(faults[0], want) {
			t.Errorf("want one fault %q, got %q", want, faults)
		}
	}
	good := slices.Concat(
		plant("probe/udp", module+"/probe", "golang.org/x/sys/unix", "time"),
		plant("alerts/webhook", module+"/alerts", "github.com/rs/zerolog", "net/http"),
		plant("cmd/quorumwatch/agent", module+"/probe/udp", module+"/checker"),
	)
	if faults := slices.Concat(directions(good), forbiddenLibraries(good)); len(faults) > 0 {
		t.Errorf("good imports: %q", faults)
	}
}

// TestJudgementStandsAlone: all of the judgement needs only the standard library and this module.
func TestJudgementStandsAlone(t *testing.T) {
	for _, p := range goList(t, "-deps", "./checker/judge") {
		if !p.Standard && !strings.HasPrefix(p.ImportPath, module) {
			t.Errorf("checker depends on %s", p.ImportPath)
		}
	}
}

// TestNoReplace: go.mod has no replace or exclude directives, which have no effect for importers of this module.
func TestNoReplace(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "go", "mod", "edit", "-json")
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var mod struct{ Replace, Exclude []any }
	if err := json.Unmarshal(out, &mod); err != nil {
		t.Fatal(err)
	}
	if len(mod.Replace)+len(mod.Exclude) > 0 {
		t.Errorf("go.mod replaces or excludes: %v %v", mod.Replace, mod.Exclude)
	}
}
