//go:build !linux

package measure

import "os"

// lock does nothing: only on Linux is a second writer detected.
func lock(*os.File) error { return nil }
