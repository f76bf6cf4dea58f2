package arch

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// homes are the packages that define the constants of Corosync, libknet and Proxmox VE. All other packages use those.
func homes() []string {
	return []string{"corosync", "corosync/totem", "corosync/votequorum", "proxmox"}
}

// fact is a number with a name: a constant, or a variable or field that is set to one. A string literal is a fact with only a text.
type fact struct {
	name  string
	text  string
	value float64 // times in milliseconds, as in corosync.conf
	timed bool    // a time.Duration
	cited bool    // a constant whose comment names the source file or the symbol that it comes from
	fixed bool    // an exported constant, or one of a group that is cited
	at    token.Position
}

var (
	vague   = regexp.MustCompile(`corosync|default|knet|least|maximum|max|minimum|min|most|proxmox|timeout|time`)
	word    = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]{2,}`)
	figure  = regexp.MustCompile(`(\d+(?:\.\d+)?)( ?(?:s|seconds)\b)?`)
	aboutHA = regexp.MustCompile(`(?i)\b(HA|LRM|fence|watchdog)\b`)
	foreign = regexp.MustCompile(`\b(exec|libknet)/\w+\.[ch]\b|\b(KNET|VOTEQUORUM|CLIENT_WATCHDOG)_[A-Z]|\b(watchdog-mux|memdb)\.c\b|\.pm\b`)
)

// excused matches the reports that are not faults.
var excused = regexp.MustCompile(strings.Join([]string{
	// Wire formats have their own limit, and may not import a home.
	`probe/(mesh|trace)/\S+ maxLinks = 8 `,
	// These only share a name or a figure with a constant.
	`(probe/socket|ctl/loop)\.go.* of BackOff `,
	`probe/\S+ DefaultPort = 5412 `,
	`quorumwatch/agent\.go\S+ maxProcessors `,
	`LACP frames every 30 s.* of MaxFreeze `,
	`for example to 10000 ms.* of deviceTimeout `,
	`scorecard/worsening_generate\.go.* of defaultToken `,
}, "|"))

func (f fact) String() string { return cmp.Or(f.text, fmt.Sprint(f.name, " = ", f.value)) }

// subject returns what the name is about: "watchdog" for WatchdogTimeout and for defaultWatchdog, "" for timeout.
func (f fact) subject() string { return vague.ReplaceAllString(strings.ToLower(f.name), "") }

// clock declares the constants of package time that facts use.
const clock = `package time
type Duration int64
const (Nanosecond Duration = 1; Microsecond = 1000 * Nanosecond; Millisecond = 1000 * Microsecond; Second = 1000 * Millisecond; Minute = 60 * Second; Hour = 60 * Minute)`

// onlyTime imports only the clock above. The value of a constant that needs another package stays unknown, so it is
// never a copy.
type onlyTime struct{}

func (onlyTime) Import(path string) (*types.Package, error) {
	if path != "time" {
		return nil, errors.New("not imported")
	}
	set := token.NewFileSet()
	f, err := parser.ParseFile(set, "time.go", clock, 0)
	if err != nil {
		return nil, err
	}
	return new(types.Config).Check("time", set, []*ast.File{f}, nil)
}

// facts returns the facts in the source files of a package, by file name.
func facts(t *testing.T, sources map[string][]byte) (out []fact) {
	t.Helper()
	set := token.NewFileSet()
	var files []*ast.File
	for name, src := range sources {
		f, err := parser.ParseFile(set, name, src, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	info := types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	check := types.Config{Importer: onlyTime{}, Error: func(error) {}}
	_, _ = check.Check("p", set, files, &info) // fails: most imports are missing

	add := func(name, value ast.Expr, cited, fixed bool) {
		if s, ok := name.(*ast.SelectorExpr); ok {
			name = s.Sel
		}
		id, named := name.(*ast.Ident)
		v := info.Types[value]
		if !named || v.Value == nil || v.Value.Kind() != constant.Int && v.Value.Kind() != constant.Float {
			return
		}
		_, plain := v.Type.(*types.Basic)
		if n, _ := constant.Float64Val(v.Value); n != 0 && n != 1 && (plain || v.Type.String() == "time.Duration") {
			if !plain {
				n /= 1e6
			}
			out = append(out, fact{name: id.Name, value: n, timed: !plain, cited: cited, fixed: fixed, at: set.Position(id.Pos())})
		}
	}
	for _, f := range files {
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GenDecl:
				for _, s := range n.Specs {
					s, ok := s.(*ast.ValueSpec)
					if !ok {
						break
					}
					comment := s.Doc.Text() + s.Comment.Text()
					if !n.Lparen.IsValid() {
						comment += n.Doc.Text()
					}
					cited := n.Tok == token.CONST && foreign.MatchString(comment)
					for i, v := range s.Values {
						add(s.Names[i], v, cited, cited || n.Tok == token.CONST && (s.Names[i].IsExported() || foreign.MatchString(n.Doc.Text())))
					}
				}
			case *ast.AssignStmt:
				for i, v := range n.Rhs {
					add(n.Lhs[i], v, false, false)
				}
			case *ast.BasicLit:
				if n.Kind == token.STRING {
					out = append(out, fact{text: n.Value, at: set.Position(n.Pos())})
				}
			case *ast.KeyValueExpr:
				add(n.Key, n.Value, false, false)
			}
			return true
		})
	}
	return out
}

// repeats reports whether f has the subject of the constant k. A single word such as "links" has many uses, so it also needs k's value,
// unless it is about HA or f has k's full name.
func (f fact) repeats(k fact) bool {
	if f.name == "" || f.subject() == "" || f.subject() != k.subject() {
		return false
	}
	words := slices.DeleteFunc(word.FindAllString(k.name, -1), func(w string) bool { return fact{name: w}.subject() == "" })
	return f.value == k.value || len(words) > 1 || aboutHA.MatchString(k.subject()) || strings.EqualFold(f.name, k.name)
}

// quotes reports whether the text of f has the value of the constant k, and is about the same thing. The port needs no context.
// Small numbers and examples of the form key=value do not count.
func (f fact) quotes(k fact, home string) bool {
	for _, m := range figure.FindAllStringSubmatch(f.text, -1) {
		n, _ := strconv.ParseFloat(m[1], 64)
		if m[2] != "" {
			n *= 1000
		}
		if n != k.value || n < 10 || strings.Contains(f.text, "="+m[0]) {
			continue
		}
		letters := fact{name: strings.Join(word.FindAllString(f.text, -1), "")}.subject()
		return k.name == "DefaultPort" || k.subject() != "" && strings.Contains(letters, k.subject()) || home == "proxmox" && k.timed && aboutHA.MatchString(f.text)
	}
	return false
}

// copies returns the facts that belong to a home: their comment names a source file of Corosync, libknet or Proxmox VE, or they repeat or quote
// a constant that a home defines.
func copies(own []fact, known map[string][]fact) (faults []string) {
	for _, f := range own {
		if f.cited {
			faults = append(faults, fmt.Sprintf("%s: %s is a constant of Corosync or Proxmox VE: define it in one of %q", f.at, f, homes()))
			continue
		}
		for home, constants := range known {
			for _, k := range constants {
				if k.fixed && (f.repeats(k) || f.quotes(k, home)) {
					faults = append(faults, fmt.Sprintf("%s: %s is a copy of %s = %v in %s", f.at, f, k.name, k.value, home))
					break
				}
			}
		}
	}
	return faults
}

// TestOneHome: a constant of Corosync, libknet or Proxmox VE is defined once. The laboratory, which compares these with the real programs, and test
// doubles have their own. The test finds named values and figures in strings, but not numbers inside expressions.
func TestOneHome(t *testing.T) {
	all := map[string][]fact{}
	for _, p := range goList(t, "./...") {
		sources := map[string][]byte{}
		for _, name := range productFiles(t, p.Dir) {
			src, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			sources[name] = src
		}
		all[p.name()] = facts(t, sources)
	}
	known := map[string][]fact{}
	for _, home := range homes() {
		known[home] = all[home]
	}
	for name, own := range all {
		if slices.Contains(homes(), name) || matches([]string{"corosync/lab/...", "cmd/quorumlab/...", "internal/testing/proof"}, name) || strings.HasSuffix(name, "test") || name == "internal/testing/browser" {
			continue
		}
		for _, fault := range copies(own, known) {
			if !excused.MatchString(filepath.ToSlash(fault)) {
				t.Error(fault)
			}
		}
	}
}

// TestPlantedCopy: the check above finds copies, and nothing else.
func TestPlantedCopy(t *testing.T) {
	read := func(src string) []fact {
		return facts(t, map[string][]byte{"p.go": []byte("package p\nimport (\"time\"; \"other\")\n" + src)})
	}
	known := map[string][]fact{"proxmox": read("const (\nLRMRound = 10 * time.Second\nmaxPause = time.Minute\nMaxLinks = 8\nWatchdogTimeout = time.Minute\nDefaultPort = 5405\n)\n// exec/x.c\nconst (\ndefaultToken = 3000\n)")}
	for src, want := range map[string]int{
		"const lrmRound = 10 * time.Second":                         1,
		"func f() { lrmRound := 10000 * time.Millisecond }":         1,
		"var x = y{LRMRound: 10 * time.Second}":                     1,
		"const corosyncLinks = 8":                                   1,
		"const token = 3000":                                        1,
		"// backOff is of libknet/links.h.\nconst backOff = 9":      1,
		"const (\nprecision = 2048 // KNET_PING_PRECISION\n)":       1,
		"const lrmRound = other.LRMRound":                           0,
		"const lrmRound = 11 * time.Second":                         1,
		"const watchdog = 61 * time.Second":                         1,
		"const defaultToken = 1000":                                 1,
		"const token = 3 * time.Second":                             1,
		"func f() { x.Watchdog = 60 * time.Second }":                1,
		`var s = "the watchdog expires after 60 s"`:                 1,
		`var s = "HA resets the node after 60 seconds"`:             1,
		`var s = "the default token is 3000 ms"`:                    1,
		`var s = "open UDP 5405"`:                                   1,
		`var s = "open UDP 54050"`:                                  0,
		`var s = "loss in the last 60 s"`:                           0,
		`var s = "such as totem.token=3000"`:                        0,
		"var x = y{Links: 2}":                                       0,
		"const round = 10 * time.Second":                            0,
		"const pause = time.Minute":                                 0,
		"const links = 8 * time.Nanosecond":                         0,
		"// f does what libknet/links.c does.\nfunc f() { x := 9 }": 0,
	} {
		if got := copies(read(src), known); len(got) != want {
			t.Errorf("%s: %q, want %d", src, got, want)
		}
	}
}
