package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestLedgerOnlyCompares: package alerts reads no part of a Report from which it could judge the danger.
func TestLedgerOnlyCompares(t *testing.T) {
	judged := strings.Fields("Quorum Corosync HA Outcome Standing Incidents Findings Resets Lost NoQuorum Verdict Instruction")

	files, err := filepath.Glob("../../../alerts/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no sources: %v", err)
	}

	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}

		for node := range ast.Preorder(file) {
			if s, ok := node.(*ast.SelectorExpr); ok && slices.Contains(judged, s.Sel.Name) {
				t.Errorf("%s reads %s; let package alerting decide that", positions.Position(s.Pos()), s.Sel.Name)
			}
		}
	}
}
