package scenario

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// TestActionsWithoutDrill checks that ARCHITECTURE.md lists exactly the actions that ask for something and have no drill.
func TestActionsWithoutDrill(t *testing.T) {
	page, err := os.ReadFile("../../../ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}

	var listed []incident.Action
	line := regexp.MustCompile(`(?m)^No drill carries out these actions:.*`).Find(page)
	for _, m := range regexp.MustCompile("`([a-z-]+)`").FindAllSubmatch(line, -1) {
		listed = append(listed, incident.Action(m[1]))
	}

	drills := ActionDrills()
	want := slices.DeleteFunc(declaredActions(t), func(a incident.Action) bool {
		return slices.Contains(asksNothing, a) || slices.ContainsFunc(drills, func(d Drill) bool { return d.CarriesOut == a })
	})

	for _, a := range want {
		if !slices.Contains(listed, a) {
			t.Errorf("no drill carries out %q: add one to ActionDrills, or name it in ARCHITECTURE.md", a)
		}
	}
	for _, a := range listed {
		if !slices.Contains(want, a) {
			t.Errorf("ARCHITECTURE.md names %q, which has a drill, asks for nothing or does not exist", a)
		}
	}
}

// declaredActions returns the constants of type incident.Action.
func declaredActions(t *testing.T) (actions []incident.Action) {
	t.Helper()

	files, _ := filepath.Glob("../../../checker/incident/*.go") // The pattern is valid.
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}

		for node := range ast.Preorder(file) {
			if word, ok := actionIn(node); ok {
				actions = append(actions, incident.Action(word))
			}
		}
	}

	if !slices.Contains(actions, incident.ActionRepair) {
		t.Fatalf("the actions were not found: %v", actions)
	}
	return actions
}

// actionIn returns the word of a declaration such as `ActionRepair Action = "repair"`.
func actionIn(node ast.Node) (string, bool) {
	spec, ok := node.(*ast.ValueSpec)
	if !ok || len(spec.Values) != 1 {
		return "", false
	}

	kind, named := spec.Type.(*ast.Ident)
	value, literal := spec.Values[0].(*ast.BasicLit)
	if !named || !literal || kind.Name != "Action" {
		return "", false
	}

	word, err := strconv.Unquote(value.Value)
	return word, err == nil
}
