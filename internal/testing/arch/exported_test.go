package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	releasedNames = "testdata/exported.txt"       // what the last release exports
	addedNames    = "testdata/exported_added.txt" // what may be exported besides, with reasons
)

// TestNoNewExportedNames: the packages outside internal export only what the last release did, and what a list allows.
// Whatever they export has to be kept for ever. With RECORD_EXPORTED=1, it records the names for a release.
func TestNoNewExportedNames(t *testing.T) {
	today := exportedNames(t)
	if os.Getenv("RECORD_EXPORTED") != "" {
		recordNames(t, today)
	}

	known := map[string]bool{}
	for _, line := range listLines(t, releasedNames) {
		fields := strings.Fields(line)
		for _, name := range fields[1:] {
			known[fields[0]+"."+name] = true
		}
	}

	for _, line := range listLines(t, addedNames) {
		name, reason, _ := strings.Cut(line, " ")
		dir, inner, _ := strings.Cut(name, ".")

		switch {
		case strings.TrimSpace(reason) == "":
			t.Errorf("%s: %s needs a reason", addedNames, name)
		case known[name], !slices.Contains(today[dir], inner):
			t.Errorf("%s: %s is not a new name: remove its line", addedNames, name)
		}
		known[name] = true
	}

	for _, dir := range slices.Sorted(maps.Keys(today)) {
		for _, name := range today[dir] {
			if !known[dir+"."+name] {
				t.Errorf("%s.%s is a new exported name: move it to internal, or add it to %s", dir, name, addedNames)
			}
		}
	}
}

// exportedNames returns the sorted names of each package that other modules can import, for all systems.
func exportedNames(t *testing.T) map[string][]string {
	t.Helper()

	names := map[string][]string{}
	err := filepath.WalkDir(root, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || dir == root {
			return err
		}
		if name := entry.Name(); name == "internal" || name == "testdata" || strings.HasPrefix(name, ".") {
			return filepath.SkipDir
		}

		var files []*ast.File
		for _, name := range productFiles(t, dir) {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			if file.Name.Name != "main" {
				files = append(files, file)
			}
		}

		if found := exportsOf(files); len(found) > 0 {
			names[strings.TrimPrefix(filepath.ToSlash(dir), root+"/")] = found
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return names
}

// exportsOf returns the exported names of a package, with fields and methods as Type.Name.
func exportsOf(files []*ast.File) []string {
	var names []string
	types := map[string]ast.Expr{}
	methods := map[string][]string{} // by the name of the type

	for _, file := range files {
		for _, decl := range file.Decls {
			switch decl := decl.(type) {
			case *ast.FuncDecl:
				if decl.Recv == nil {
					names = append(names, decl.Name.Name)
				} else {
					owner := baseName(decl.Recv.List[0].Type)
					methods[owner] = append(methods[owner], decl.Name.Name)
				}

			case *ast.GenDecl:
				for _, spec := range decl.Specs {
					switch spec := spec.(type) {
					case *ast.TypeSpec:
						names = append(names, spec.Name.Name)
						types[spec.Name.Name] = spec.Type
					case *ast.ValueSpec:
						for _, name := range spec.Names {
							names = append(names, name.Name)
						}
					}
				}
			}
		}
	}

	// membersOf returns the fields and methods of a type, and those that it takes from unexported types of the package.
	var membersOf func(typeName string) []string
	membersOf = func(typeName string) []string {
		members := slices.Clone(methods[typeName])
		for _, name := range fieldsOf(types[typeName]) {
			if inner, embedded := strings.CutPrefix(name, embeddedMark); embedded && !ast.IsExported(inner) && inner != typeName {
				members = append(members, membersOf(inner)...)
			} else {
				members = append(members, inner)
			}
		}
		return members
	}

	for typeName := range types {
		for _, member := range membersOf(typeName) {
			names = append(names, typeName+"."+member)
		}
	}

	hidden := func(name string) bool {
		return slices.ContainsFunc(strings.Split(name, "."), func(part string) bool { return !ast.IsExported(part) })
	}
	names = slices.DeleteFunc(names, hidden)
	slices.Sort(names)

	return slices.Compact(names)
}

// embeddedMark is before the names of embedded types in the result of fieldsOf.
const embeddedMark = "+"

// fieldsOf returns the fields of a struct, also those of nested ones, or the methods of an interface.
func fieldsOf(typ ast.Expr) (names []string) {
	var list []*ast.Field
	switch typ := typ.(type) {
	case *ast.StructType:
		list = typ.Fields.List
	case *ast.InterfaceType:
		list = typ.Methods.List
	case *ast.ArrayType:
		return fieldsOf(typ.Elt)
	case *ast.StarExpr:
		return fieldsOf(typ.X)
	}

	for _, field := range list {
		if len(field.Names) == 0 {
			names = append(names, embeddedMark+baseName(field.Type))
		}
		for _, name := range field.Names {
			names = append(names, name.Name)
			for _, inner := range fieldsOf(field.Type) {
				names = append(names, name.Name+"."+strings.TrimPrefix(inner, embeddedMark))
			}
		}
	}

	return names
}

// baseName returns T for T, *T, p.T and T[A, B].
func baseName(typ ast.Expr) string {
	switch typ := typ.(type) {
	case *ast.Ident:
		return typ.Name
	case *ast.SelectorExpr:
		return typ.Sel.Name
	case *ast.StarExpr:
		return baseName(typ.X)
	case *ast.IndexExpr:
		return baseName(typ.X)
	case *ast.IndexListExpr:
		return baseName(typ.X)
	}

	return ""
}

// recordNames writes releasedNames, and empties addedNames.
func recordNames(t *testing.T, names map[string][]string) {
	t.Helper()

	text := "# The exported names of the last release, after their package. TestNoNewExportedNames writes this file."
	for _, dir := range slices.Sorted(maps.Keys(names)) {
		for chunk := range slices.Chunk(names[dir], 8) {
			text += "\n" + dir + " " + strings.Join(chunk, " ")
		}
	}

	const header = "# Exported names that the last release lacks. A line is: package.Name or package.Type.Member, and the reason.\n" +
		"# The usual reason is a field that JSON needs. Other new code belongs into internal.\n"

	for file, content := range map[string]string{releasedNames: text + "\n", addedNames: header} {
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// listLines returns the lines of a file, without empty lines and comments.
func listLines(t *testing.T, name string) []string {
	t.Helper()

	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	skipped := func(line string) bool { return strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") }

	return slices.DeleteFunc(strings.Split(string(text), "\n"), skipped)
}

// TestPlantedExports: each kind of exported name is found, and no other.
func TestPlantedExports(t *testing.T) {
	const source = `package p
		const C, c = 1, 2
		var V int
		func F() { type Local struct{ X int } }
		type S[T any] struct { A, b int; Nested []struct{ N int }; io.Reader; *inner }
		func (*S[T]) M() {}
		func (S[T]) m() {}
		type I interface { Do() }
		type inner struct{ Promoted int }
		func (inner) Also() {}
		type hidden struct{ X int }
		func (hidden) String() {}`

	file, err := parser.ParseFile(token.NewFileSet(), "p.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}

	const want = "C F I I.Do S S.A S.Also S.M S.Nested S.Nested.N S.Promoted S.Reader V"
	if got := strings.Join(exportsOf([]*ast.File{file}), " "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
