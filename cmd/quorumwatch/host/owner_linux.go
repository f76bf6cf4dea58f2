package host

import (
	"io/fs"
	"syscall"
)

// fileOwner returns the user that owns a file.
func fileOwner(info fs.FileInfo) uint32 {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return s.Uid
	}
	return 0
}
