package arch

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A program of a release prints links to the main branch for as long as it is installed.

// codeHeading matches the section of a finding, a rule of lint or a cause. Programs append such a code to the URL of
// its page, so the whole link is nowhere in their sources.
var codeHeading = regexp.MustCompile(`(?m)^## ([a-z0-9-]+)$`)

// TestReleasedLinks checks that each page and section that the last release's programs name is still there.
func TestReleasedLinks(t *testing.T) {
	list, err := os.ReadFile("../compat/testdata/releases.txt")
	if err != nil {
		t.Fatal(err)
	}

	fields := strings.Fields(string(list))
	commit := fields[len(fields)-1]

	links := linksOfRelease(t, commit)
	if !slices.Contains(links, "docs/findings.md#path-loss") || !slices.Contains(links, "docs/proxmox.md") {
		t.Errorf("the search has missed links: %q", links)
	}

	for _, link := range links {
		if reason := whyDead(os.DirFS(root), "", link); reason != "" {
			t.Errorf("the last release links to %s: %s", link, reason)
		}
	}
}

// linksOfRelease returns the places in the manual that the programs, units and examples of a commit name.
func linksOfRelease(t *testing.T, commit string) []string {
	if _, err := git("cat-file", "-e", commit+"^{commit}"); err != nil {
		const reason = "needs git's history: git fetch --unshallow"
		if os.Getenv("CI") == "true" {
			t.Fatal(reason)
		}
		t.Skip(reason)
	}

	lines, err := git("grep", "-hI", `\.md`, commit, "--", ".", ":!*.md", ":!*_test.go", ":!*testdata/*", ":!Makefile")
	if err != nil {
		t.Fatal(err)
	}

	var links []string
	for line := range strings.Lines(lines) {
		if !strings.HasPrefix(strings.TrimSpace(line), "//") {
			links = append(links, references("", line)...)
		}
	}

	for _, page := range []string{"docs/findings.md", "docs/lint.md", "docs/runbooks.md"} {
		if !slices.Contains(links, page) {
			continue
		}

		text, err := git("show", commit+":"+page)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range codeHeading.FindAllStringSubmatch(text, -1) {
			links = append(links, page+"#"+match[1])
		}
	}

	slices.Sort(links)
	return slices.Compact(links)
}

// git runs git in the working tree. CI runs as root in a clone of another user, which git refuses unless the folder is
// declared safe.
func git(args ...string) (string, error) {
	dir, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}

	out, err := exec.Command("git", append([]string{"-c", "safe.directory=" + dir, "-C", dir}, args...)...).Output()
	return string(out), err
}
