package arch

import (
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// homes are the packages that define the constants of Corosync, libknet and Proxmox VE. All other packages use those.
func homes() []string {
	return []string{"corosync", "corosync/totem", "corosync/votequorum", "proxmox"}
}

// fact is a number with a name: a constant, or a variable or field that is set to one.
type fact struct {
	name  string
	value string // with its type; times in nanoseconds
	cited bool   // a constant whose comment names the source file or the symbol that it comes from
	fixed bool   // an exported constant, or one of a group that is cited
	at    token.Position
}

var (
	vague   = regexp.MustCompile(`corosync|default|knet|least|maximum|max|minimum|min|most|proxmox|timeout|time`)
	foreign = regexp.MustCompile(`\b(exec|libknet)/\w+\.[ch]\b|\b(KNET|VOTEQUORUM|CLIENT_WATCHDOG)_[A-Z]|\b(watchdog-mux|memdb)\.c\b|\.pm\b`)
)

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
		id, named := name.(*ast.Ident)
		v := info.Types[value]
		if !named || v.Value == nil || v.Value.Kind() != constant.Int && v.Value.Kind() != constant.Float {
			return
		}
		_, plain := v.Type.(*types.Basic)
		if n := v.Value.ExactString(); n != "0" && n != "1" && (plain || v.Type.String() == "time.Duration") {
			out = append(out, fact{id.Name, fmt.Sprint(n, plain), cited, fixed, set.Position(id.Pos())})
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
			case *ast.KeyValueExpr:
				add(n.Key, n.Value, false, false)
			}
			return true
		})
	}
	return out
}

// copies returns the facts that belong to a home: their comment names a source file of Corosync, libknet or Proxmox VE, or they have the subject and the
// value of a constant that a home defines.
func copies(own []fact, known map[string][]fact) (faults []string) {
	for _, f := range own {
		if f.cited {
			faults = append(faults, fmt.Sprintf("%s: %s is a constant of Corosync or Proxmox VE: define it in one of %q", f.at, f.name, homes()))
			continue
		}
		for home, constants := range known {
			for _, k := range constants {
				if k.fixed && k.value == f.value && f.subject() != "" && f.subject() == k.subject() {
					faults = append(faults, fmt.Sprintf("%s: %s is a copy of %s in %s", f.at, f.name, k.name, home))
				}
			}
		}
	}
	return faults
}

// TestOneHome: a constant of Corosync, libknet or Proxmox VE is defined once. The laboratory, which compares these with the real programs, and packages
// that may not import a home have their own. The test finds named values, not numbers inside of expressions or texts.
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
	for name, own := range all {
		may, _ := entry(allowed(), name)
		known := map[string][]fact{}
		for _, home := range homes() {
			if matches(may, home) {
				known[home] = all[home]
			}
		}
		if len(known) == 0 || slices.Contains(homes(), name) || strings.HasPrefix(name, "corosync/lab") || name == "cmd/quorumlab" {
			continue
		}
		for _, fault := range copies(own, known) {
			t.Error(fault)
		}
	}
}

// TestPlantedCopy: the check above finds copies, and nothing else.
func TestPlantedCopy(t *testing.T) {
	read := func(src string) []fact {
		return facts(t, map[string][]byte{"p.go": []byte("package p\nimport (\"time\"; \"other\")\n" + src)})
	}
	known := map[string][]fact{"proxmox": read("const (\nLRMRound = 10 * time.Second\nmaxPause = time.Minute\nMaxLinks = 8\n)\n// exec/x.c\nconst (\ndefaultToken = 3000\n)")}
	for src, want := range map[string]int{
		"const lrmRound = 10 * time.Second":                         1,
		"func f() { lrmRound := 10000 * time.Millisecond }":         1,
		"var x = y{LRMRound: 10 * time.Second}":                     1,
		"const corosyncLinks = 8":                                   1,
		"const token = 3000":                                        1,
		"// backOff is of libknet/links.h.\nconst backOff = 9":      1,
		"const (\nprecision = 2048 // KNET_PING_PRECISION\n)":       1,
		"const lrmRound = other.LRMRound":                           0,
		"const lrmRound = 11 * time.Second":                         0,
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
