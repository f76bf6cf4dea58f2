package host

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/landlock-lsm/go-landlock/landlock"
	landlocksys "github.com/landlock-lsm/go-landlock/landlock/syscall"
)

// ErrNoLandlock means that the kernel is too old for Confine, or does not enable Landlock. Those of Proxmox VE do not.
var ErrNoLandlock = errors.New("the kernel does not enable Landlock")

// readOnly are the top-level directories in which the agent has nothing to write.
var readOnly = []string{"etc", "run"}

// Confine takes from this process and its children the right to write below /etc and /run, except in its own directories.
// root is "/". It returns ErrNoLandlock if the kernel cannot do that.
//
// systemd makes only those file systems read-only that are mounted when the agent starts, and pmxcfs mounts /etc/pve
// later, and again at each of its restarts. Landlock goes by the path, whatever is mounted there.
func Confine(root string, own ...string) error {
	const firstWithTruncate = 3 // Linux 6.2
	if version, err := landlocksys.LandlockGetABIVersion(); err != nil || version < firstWithTruncate {
		return ErrNoLandlock
	}

	entries, err := os.ReadDir(root)
	if err != nil {
		return err
	}

	var writable []string
	for _, e := range entries {
		if e.IsDir() && !slices.Contains(readOnly, e.Name()) {
			writable = append(writable, filepath.Join(root, e.Name()))
		}
	}
	for _, dir := range own {
		if dir != "" && os.MkdirAll(dir, 0o750) == nil { // the agent reports a state_dir that cannot be made
			writable = append(writable, dir)
		}
	}

	if err := landlock.V3.RestrictPaths(landlock.RODirs("/"), landlock.RWDirs(writable...).WithRefer()); err != nil {
		return fmt.Errorf("restricting writes with Landlock: %w", err)
	}
	return nil
}
