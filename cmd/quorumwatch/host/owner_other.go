//go:build !linux

package host

import "io/fs"

// fileOwner returns root: only on Linux is there a Corosync whose key could be checked.
func fileOwner(fs.FileInfo) uint32 { return 0 }
