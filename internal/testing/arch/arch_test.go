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
	for _, p := range patterns {
		below, siblings := strings.CutSuffix(p, "/*")
		switch {
		case p == "*", p == name, siblings && path.Dir(name) == below:
			return true
		}
	}
	return false
}

// entry returns the table's entry for a package: its own, else that of its siblings.
func entry(table map[string][]string, name string) ([]string, bool) {
	if e, ok := table[name]; ok {
		return e, true
	}
	e, ok := table[path.Dir(name)+"/*"]
	return e, ok
}

// groupOf returns the group of a package below internal, or "" for a public package or a program.
func groupOf(name string) string {
	below, ok := strings.CutPrefix(name, "internal/")
	if !ok {
		return ""
	}
	group, _, _ := strings.Cut(below, "/")
	return group
}

// mayImport reports whether one package of this module may import another.
func mayImport(from, to string) bool {
	if matches(never()[from], to) {
		return false
	}

	if groupOf(from) == "base" && groupOf(to) == "" {
		return matches(belowBase(), to)
	}

	if group := groupOf(from); group != "" {
		if groupOf(to) == "" {
			return group == "testing" || !matches(testSupport(), to)
		}
		return groupOf(to) == group || slices.Contains(groups()[group], groupOf(to))
	}

	if from == "cmd/quorumwatch" {
		return groupOf(to) != "testing" && !matches(testSupport(), to)
	}
	may, _ := entry(allowed(), from)
	return groupOf(to) == "base" || groupOf(to) == "reports" || matches(may, to)
}

// directions returns the forbidden imports inside the module.
func directions(pkgs []pkg) (faults []string) {
	for _, p := range pkgs {
		_, listed := entry(allowed(), p.name())
		_, grouped := groups()[groupOf(p.name())]
		if !listed && !grouped {
			faults = append(faults, p.name()+": not in the table of allowed imports: add an entry to allowed or groups")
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
		"cmd/quorumwatch/host imports cmd/quorumwatch/agent;":   plant("cmd/quorumwatch/host", module+"/cmd/quorumwatch/agent"),
		"cmd/quorumwatch imports internal/testing/tier;":        plant("cmd/quorumwatch", module+"/internal/testing/tier"),
		"internal/format imports checker;":                      plant("internal/format", module+"/checker"),
		"internal/util: not in the table":                       plant("internal/util"),
		"util: not in the table":                                plant("util"),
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
	for _, p := range goList(t, "-deps", "./checker", "./checker/topology") {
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
