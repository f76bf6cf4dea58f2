package host

import (
	"os"
	"path/filepath"
	"syscall"
)

// SpaceOf returns the space of the file system that has a folder.
func SpaceOf(dir string) (Space, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return Space{}, err
	}

	const zfs = 0x2fc12fc1 // ZFS_SUPER_MAGIC
	block := uint64(s.Frsize)

	return Space{Size: s.Blocks * block, Free: s.Bavail * block, ForRoot: s.Bfree * block, Pooled: s.Type == zfs}, nil
}

// Touch blocks while the file system of disk is frozen, and with flush also while its device hangs. It needs a writable
// folder on that file system, and does nothing if dir is on another.
func Touch(disk, dir string, flush bool) {
	var a, b syscall.Stat_t
	if syscall.Stat(disk, &a) != nil || syscall.Stat(dir, &b) != nil || a.Dev != b.Dev {
		return
	}

	name := filepath.Join(dir, ".touch")
	if flush {
		if file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_SYNC, 0o600); err == nil {
			_, _ = file.WriteString("\n") // An error is an answer, too.
			_ = file.Close()
		}
	}

	// The kernel waits for the right to write before it looks for the file, so this writes nothing if there is none.
	_ = syscall.Unlink(name)
}
