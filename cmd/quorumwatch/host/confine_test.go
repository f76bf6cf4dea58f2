package host_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// TestConfine checks in a process of its own that a confined agent reads /etc/pve, and writes only elsewhere.
func TestConfine(t *testing.T) {
	const rootVariable, unsupported = "CONFINED_ROOT", "no Landlock: "

	if root := os.Getenv(rootVariable); root != "" {
		if err := host.Confine(root, filepath.Join(root, "run/state")); errors.Is(err, host.ErrNoLandlock) {
			fmt.Println(unsupported + err.Error())
			return
		} else if err != nil {
			t.Fatal(err)
		}
		checkConfined(t, root)
		return
	}

	root := t.TempDir()
	for _, dir := range []string{"etc/pve/priv", "run", "dev/shm"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(root, "etc/pve/.members"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestConfine$")
	child.Env = append(os.Environ(), rootVariable+"="+root)
	out, err := child.CombinedOutput()

	switch {
	case strings.Contains(string(out), unsupported):
		t.Skipf("%s", out)
	case !strings.HasPrefix(string(out), "PASS"): // with -cover the child then fails to write its counters
		t.Errorf("%v\n%s", err, out)
	}
}

func checkConfined(t *testing.T, root string) {
	for name, allowed := range map[string]bool{
		"etc/pve/.members": false, "etc/pve/priv/new": false, "run/new": false, "run/state/new": true, "dev/shm/new": true,
	} {
		err := os.WriteFile(filepath.Join(root, name), nil, 0o600)
		if allowed && err != nil || !allowed && !errors.Is(err, fs.ErrPermission) {
			t.Errorf("writing %s: %v", name, err)
		}
	}

	if _, err := os.ReadFile(filepath.Join(root, "etc/pve/.members")); err != nil {
		t.Error(err)
	}
}
