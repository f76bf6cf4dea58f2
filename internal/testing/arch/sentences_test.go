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

// sentenceFields are the fields and methods that hold the program's own English.
var sentenceFields = []string{
	"Title", "Headline", "Advice", "Detail", "Details", "Reason", "What", "Muted", "Text", "Past", "Effect", "Effects",
	"Fault", "Verb", "Words", "Instruction", "Countdown",
}

// dissectors are the functions of package strings that take a text apart, or search it.
var dissectors = []string{
	"Cut", "CutPrefix", "CutSuffix", "Split", "SplitN", "SplitSeq", "SplitAfter", "SplitAfterN", "Index", "LastIndex",
	"Contains", "HasPrefix", "HasSuffix", "TrimPrefix", "TrimSuffix", "Replace", "ReplaceAll",
}

// marks may be looked for, because they survive any rewording: the full stop, the end of the first word, and the
// backquote before a command.
var marks = []string{`"."`, `" "`, "\" `\""}

// agentSide has the packages that make or show a Report. The others read the texts
// of other programs into fields of the same names.
var agentSide = []string{
	"checker", "checker/judge/...", "checker/incident", "checker/view", "checker/view/share", "checker/view/page",
	"checker/view/metrics", "checker/history", "checker/history/evidence", "checker/history/month", "alerts/...",
	"cmd/quorumwatch", "cmd/quorumwatch/top", "cmd/quorumwatch/archive", "cmd/quorumwatch/feedback",
}

// TestNoSentenceIsTakenApart checks that nothing splits or searches a title or a similar text. A rewording would still
// compile there, and silently change what the code does. Only the migration of stored incidents may.
func TestNoSentenceIsTakenApart(t *testing.T) {
	const migration = "checker/incident/migrate.go"

	for _, p := range goList(t, "./...") {
		if !matches(agentSide, p.name()) {
			continue
		}

		for _, name := range productFiles(t, p.Dir) {
			if faults := dissections(t, name, nil); len(faults) > 0 && !strings.HasSuffix(name, migration) {
				t.Error(strings.Join(faults, "\n"))
			}
		}
	}

	// The search finds what it should in the one place where that is allowed.
	if len(dissections(t, filepath.Join(root, migration), nil)) == 0 {
		t.Error("found nothing in the migration")
	}
}

// dissections returns the places where a file takes a sentence apart, directly or through the variables of a function. If
// src is nil, it reads the file.
func dissections(t *testing.T, name string, src any) (faults []string) {
	t.Helper()

	set := token.NewFileSet()
	file, err := parser.ParseFile(set, name, src, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for _, declaration := range file.Decls {
		variables := sentenceVariables{"title": true, "headline": true, "advice": true, "clause": true}

		ast.Inspect(declaration, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				if v, ok := n.Lhs[0].(*ast.Ident); ok && variables.isSentence(n.Rhs[0]) {
					variables[v.Name] = true
				}
			case *ast.CallExpr:
				if dissects(n) && variables.isSentence(n.Args[0]) {
					faults = append(faults, fmt.Sprintf("%s: use a typed field instead of %s", set.Position(n.Pos()), types.ExprString(n)))
				}
			}
			return true
		})
	}

	return faults
}

// dissects reports whether a call takes its first argument apart at something other than a mark.
func dissects(call *ast.CallExpr) bool {
	function, ofStrings := strings.CutPrefix(types.ExprString(call.Fun), "strings.")

	return ofStrings && slices.Contains(dissectors, function) && !slices.Contains(marks, types.ExprString(call.Args[1]))
}

// sentenceVariables are the names of the variables that hold a sentence.
type sentenceVariables map[string]bool

// isSentence reports whether an expression is a sentence, or what String or package strings make of one.
func (v sentenceVariables) isSentence(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Ident:
		return v[x.Name]
	case *ast.SelectorExpr:
		return slices.Contains(sentenceFields, x.Sel.Name) || x.Sel.Name == "String" && v.isSentence(x.X)
	case *ast.BinaryExpr:
		return v.isSentence(x.X) || v.isSentence(x.Y)
	case *ast.CallExpr:
		if strings.HasPrefix(types.ExprString(x.Fun), "strings.") && len(x.Args) > 0 {
			return v.isSentence(x.Args[0])
		}
		return v.isSentence(x.Fun)
	}

	return false
}

// TestPlantedDissection checks that the test above finds planted faults, and leaves other texts alone.
func TestPlantedDissection(t *testing.T) {
	for body, want := range map[string]int{
		`what, _, _ := strings.Cut(i.Title.String(), "; ")`:                1,
		`_ = strings.Contains(e.What, " waited ")`:                         1,
		`_ = strings.HasPrefix(o.Verb(p), "should")`:                       1,
		`s := strings.ToLower(i.Advice.String()); _ = strings.Split(s, x)`: 1,
		`_ = strings.Split(title, "; ")`:                                   1,
		`_ = strings.TrimSuffix(a.Title, ".")`:                             0,
		`host, _, _ := strings.Cut(n.Name, ":")`:                           0,
	} {
		if got := dissections(t, "p.go", "package p\nfunc f() {"+body+"}"); len(got) != want {
			t.Errorf("%s: %q, want %d faults", body, got, want)
		}
	}
}
