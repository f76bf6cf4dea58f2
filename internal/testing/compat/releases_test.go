package compat

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

const (
	module       = "github.com/quorumwatch/quorumwatch"
	root         = "../../.."
	releasesFile = "testdata/releases.txt"
)

// scratch is a folder for the programs that several tests share.
var scratch string

func TestMain(m *testing.M) {
	var err error
	if scratch, err = os.MkdirTemp("", "releases"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(scratch)

	// The long tests mostly wait for agents, so more of them can run at once than there are processors. The command
	// line is parsed later, and can change this.
	_ = flag.Set("test.parallel", "10")

	m.Run()
}

// release is a line of releasesFile.
type release struct {
	name   string
	commit string
}

// file returns the name of a file that was recorded for the release.
func (r release) file(name string) string { return filepath.Join("testdata", r.name, name) }

// releases returns all releases, oldest first.
func releases(t *testing.T) []release {
	t.Helper()
	dependOnSources(t)

	var found []release
	for _, line := range readLines(t, releasesFile) {
		name, commit, ok := strings.Cut(line, " ")
		if !ok {
			t.Fatalf("%s: %q is not a name and a commit", releasesFile, line)
		}
		found = append(found, release{name, commit})
	}
	return found
}

func lastRelease(t *testing.T) release {
	t.Helper()

	all := releases(t)
	return all[len(all)-1]
}

// dependOnSources reads every folder of the working tree. The go command does not see what other programs read for a
// test, so without this it would repeat a cached result after the sources have changed.
func dependOnSources(t *testing.T) {
	t.Helper()

	err := filepath.WalkDir(root, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == ".git" {
			return filepath.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// extracting guards the folders that sources makes.
var extracting sync.Mutex

// sources returns a folder with the tree of the release. It is the same one in every run, because Go's build cache
// keeps the results for each folder apart.
func (r release) sources(t *testing.T) string {
	t.Helper()

	if err := git("cat-file", "-e", r.commit+"^{commit}").Run(); err != nil {
		unavailable(t, "needs git's history, with release "+r.name+": git fetch --unshallow")
	}

	extracting.Lock()
	defer extracting.Unlock()

	cache, err := os.UserCacheDir()
	if err != nil {
		cache = scratch
	}

	dir := filepath.Join(cache, "quorumwatch-releases", r.commit)
	if _, err := os.Stat(dir); err == nil {
		return dir
	}

	// The folder gets its name last, so that an interrupted run leaves no part of a tree there.
	unfinished := fmt.Sprint(dir, ".", os.Getpid())
	if err := os.MkdirAll(unfinished, 0o755); err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(unfinished)

	tar := exec.Command("tar", "-x", "-C", unfinished)
	tar.Stdin = bytes.NewReader(output(t, git("archive", r.commit)))
	output(t, tar)

	if err := os.Rename(unfinished, dir); err != nil && !errors.Is(err, fs.ErrExist) {
		t.Fatal(err)
	}
	return dir
}

// git returns a git command for the working tree. CI runs as root in a clone of another user, which git refuses unless
// the folder is declared safe.
func git(args ...string) *exec.Cmd {
	dir, _ := filepath.Abs(root)
	return exec.Command("git", append([]string{"-c", "safe.directory=" + dir, "-C", dir}, args...)...)
}

// unavailable skips a test for which this machine lacks something. In CI that is a failure.
func unavailable(t *testing.T, reason string) {
	t.Helper()

	if os.Getenv("CI") == "true" {
		t.Fatal(reason)
	}
	t.Skip(reason)
}

// output runs a command that must succeed, and returns its standard output.
func output(t *testing.T, cmd *exec.Cmd) []byte {
	t.Helper()

	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, &stderr)
	}
	return out
}

// readLines returns the lines of a file, without empty lines and comments.
func readLines(t *testing.T, name string) []string {
	t.Helper()

	var lines []string
	for line := range strings.Lines(string(readFile(t, name))) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()

	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func writeFile(t *testing.T, name, content string) {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}
