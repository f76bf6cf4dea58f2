package arch

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// stages are the beginnings of the names of the files in each stage of package checker. All other files belong to the
// first, except step.go, which calls one stage after the other.
var stages = [][]string{
	{"read"},
	{"rule"},
	{"signs", "incident_", "target", "instruction_", "condition"},
	{"report_", "standing_"},
}

// words are files that only make and word values. Any stage may call them.
var words = []string{"target.go", "instruction_text.go"}

func stageOf(file string) int {
	name := filepath.Base(file)
	if name == "step.go" {
		return len(stages)
	}

	begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }

	return max(0, slices.IndexFunc(stages, func(prefixes []string) bool { return slices.ContainsFunc(prefixes, begins) }))
}

// TestStages: no stage of package checker calls a later one.
func TestStages(t *testing.T) {
	set := token.NewFileSet()

	var files []*ast.File
	for _, name := range productFiles(t, filepath.Join(root, "checker")) {
		files = append(files, parseSource(t, set, name, nil))
	}

	for _, call := range callsAhead(set, files) {
		t.Error(call)
	}
}

func TestStagesNoticeACall(t *testing.T) {
	set := token.NewFileSet()
	files := []*ast.File{
		parseSource(t, set, "read_a.go", "package checker; func early(x later) { x.late(); first() }; func first() {}"),
		parseSource(t, set, "rule_a.go", "package checker; type later int; func (later) late() { first() }"),
	}

	if got := callsAhead(set, files); len(got) != 1 || !strings.Contains(got[0], "late") {
		t.Errorf("%q, want the call of late", got)
	}
}

func parseSource(t *testing.T, set *token.FileSet, name string, source any) *ast.File {
	t.Helper()

	file, err := parser.ParseFile(set, name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	return file
}

// callsAhead returns the uses of functions and methods that a later stage declares.
func callsAhead(set *token.FileSet, files []*ast.File) (calls []string) {
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Importer: onlyTime{}, Error: func(error) {}} // The package's own names need no imports.
	checked, _ := config.Check("checker", set, files, info)

	for name, object := range info.Uses {
		if _, isFunc := object.(*types.Func); !isFunc || object.Pkg() != checked {
			continue
		}

		use, home := set.Position(name.Pos()), filepath.Base(set.Position(object.Pos()).Filename)
		if stageOf(home) > stageOf(use.Filename) && !slices.Contains(words, home) {
			calls = append(calls, fmt.Sprintf("%s:%d calls %s of %s", filepath.Base(use.Filename), use.Line, name.Name, home))
		}
	}
	slices.Sort(calls)

	return calls
}
