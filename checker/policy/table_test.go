package policy_test

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

const tableIntroduction = `# The numbers of the policy

[Incidents](../../docs/incidents.md) explains the rules that use these numbers. Each was measured, is derived from Corosync's timers, or was chosen.
Three can be set: ` + "`alerts.cut_after` lowers LatestCut, `failing_loss_percent` replaces FailingLoss, and `unusual_delay`" + ` replaces UnusualDelay.
Not listed are the allowances, of 2 to 30 s, for bulletins and messages that are still on their way.

<!-- Made from checker/policy/numbers.go by: go test ./checker/policy -run TestTableOfNumbers -update -->

| name | value | what it decides | reason |
|---|---|---|---|
`

// numberComment divides the comment of a number into its name, what it decides, and its reason.
var numberComment = regexp.MustCompile(`^(\w+) (?:is )?(.+)\. ((?:Measured|Derived|Chosen)\b.*)\.$`)

// TestTableOfNumbers checks that each number has a reason, and that DESIGN.md lists them all.
func TestTableOfNumbers(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "numbers.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}

	var page strings.Builder
	page.WriteString(tableIntroduction)

	for _, decl := range file.Decls {
		group, ok := decl.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}

		title, note, _ := strings.Cut(commentInOneLine(group.Doc), ".")
		fmt.Fprintf(&page, "| **%s** | |%s | |\n", title, note)

		for _, spec := range group.Specs {
			page.WriteString(rowOfNumber(t, spec.(*ast.ValueSpec)))
		}
	}

	golden.Check(t, "DESIGN.md", page.String())
}

func commentInOneLine(c *ast.CommentGroup) string { return strings.Join(strings.Fields(c.Text()), " ") }

func rowOfNumber(t *testing.T, spec *ast.ValueSpec) string {
	name := spec.Names[0].Name

	parts := numberComment.FindStringSubmatch(commentInOneLine(spec.Doc))
	if parts == nil || parts[1] != name {
		t.Fatalf("the comment of %s must begin with that name, and end with its reason: Measured, Derived or Chosen", name)
	}

	decides, reason := parts[2], parts[3]

	return fmt.Sprintf("| %s | %s | %s | %s |\n", name, valueOfNumber(t, spec), decides, strings.ToLower(reason[:1])+reason[1:])
}

// valueOfNumber returns the value of a constant with its unit.
func valueOfNumber(t *testing.T, spec *ast.ValueSpec) string {
	source := types.ExprString(spec.Values[0])

	switch kind := fmt.Sprint(spec.Type); {
	case kind == "Packets":
		return fmt.Sprintf("%.3g %% of packets", 100*evaluateNumber(t, source))
	case kind == "RoundTrips":
		return fmt.Sprintf("%.3g %% of round trips", 100*evaluateNumber(t, source))
	case strings.Contains(source, "time."):
		inNanoseconds := strings.NewReplacer("time.Millisecond", "1e6", "time.Second", "1e9", "time.Minute", "60e9", "time.Hour", "3600e9")

		return durationInWords(time.Duration(evaluateNumber(t, inNanoseconds.Replace(source))))
	case strings.Contains(source, "/"):
		return fmt.Sprintf("%.3g / %.3g", fractionOf(t, source)...)
	}

	return fmt.Sprint(evaluateNumber(t, source))
}

func fractionOf(t *testing.T, source string) []any {
	above, below, _ := strings.Cut(source, "/")

	return []any{evaluateNumber(t, above), evaluateNumber(t, below)}
}

func evaluateNumber(t *testing.T, expression string) float64 {
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, expression)
	if err != nil {
		t.Fatal(err)
	}

	value, _ := constant.Float64Val(result.Value)

	return value
}

func durationInWords(d time.Duration) string {
	switch {
	case d%time.Hour == 0:
		return fmt.Sprint(d.Hours(), " h")
	case d%time.Minute == 0:
		return fmt.Sprint(d.Minutes(), " min")
	}

	return fmt.Sprint(d.Seconds(), " s")
}
