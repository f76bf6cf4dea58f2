package arch

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestArchitecture checks that the files, folders and tests that the pages for developers name exist.
func TestArchitecture(t *testing.T) {
	tests := testNames(t)

	for _, name := range []string{"ARCHITECTURE.md", "CONTRIBUTING.md"} {
		page, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}

		for _, m := range regexp.MustCompile("`([a-z]+/[\\w/.*]+)`").FindAllSubmatch(page, -1) {
			found, _ := filepath.Glob(filepath.Join(root, string(m[1])))
			if len(found) == 0 && !strings.HasPrefix(string(m[1]), "testdata/") {
				t.Errorf("%s names %s, which does not exist", name, m[1])
			}
		}
		for _, m := range regexp.MustCompile("`(Test\\w+)`").FindAllSubmatch(page, -1) {
			if !tests[string(m[1])] {
				t.Errorf("%s names %s, but there is no such test", name, m[1])
			}
		}
	}
}

// testNames returns the names of all tests of the module.
func testNames(t *testing.T) map[string]bool {
	declaration := regexp.MustCompile(`\nfunc (Test\w+)\(`)

	names := map[string]bool{}
	for _, p := range goList(t, "./...") {
		for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			src, err := os.ReadFile(filepath.Join(p.Dir, file))
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range declaration.FindAllSubmatch(src, -1) {
				names[string(m[1])] = true
			}
		}
	}
	return names
}
