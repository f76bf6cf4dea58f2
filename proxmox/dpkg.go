package proxmox

import (
	"io/fs"
	"strings"
	"time"
)

// This file reads the versions of installed Debian packages.

// statusFile lists the installed packages, below the root directory.
const statusFile = "var/lib/dpkg/status"

// InstalledPackage follows the version of a package.
type InstalledPackage struct {
	Name string

	changed time.Time // statusFile had this time when it was read.
	version string
}

// Version returns the version on the machine with a root directory, or "" if it is unknown.
func (p *InstalledPackage) Version(root fs.FS) string {
	info, err := fs.Stat(root, statusFile)
	if err != nil || !p.changed.IsZero() && info.ModTime().Equal(p.changed) {
		return p.version
	}
	text, err := fs.ReadFile(root, statusFile)
	if err != nil {
		return p.version
	}

	p.changed = info.ModTime()
	p.version = ""

	inside := false
	for line := range strings.Lines(string(text)) {
		switch key, value, _ := strings.Cut(strings.TrimRight(line, "\n"), ": "); {
		case key == "Package":
			inside = value == p.Name
		case key == "Version" && inside:
			p.version = strings.Clone(value)
		}
	}
	return p.version
}
