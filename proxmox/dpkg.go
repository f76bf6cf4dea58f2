package proxmox

import (
	"io/fs"
	"slices"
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

// UpstreamVersion returns the version of the software in that of its package: "10.0.2" for "1:10.0.2-4".
func UpstreamVersion(version string) string {
	version = version[strings.IndexByte(version, ':')+1:]
	if end := strings.IndexFunc(version, func(r rune) bool { return !strings.ContainsRune("0123456789.", r) }); end >= 0 {
		return version[:end]
	}

	return version
}

// Installation is a version of some software, and since when it was the installed one.
type Installation struct {
	Version string `json:"version"`
	Since   int64  `json:"since"` // in seconds since 1970
}

// ParseInstallations returns the upstream versions of a package that the log of dpkg shows, the oldest first. It returns nil
// unless they end with the installed one. The times of the log are those of a zone.
func ParseInstallations(log, name, installed string, zone *time.Location) []Installation {
	var all []Installation
	last := installed

	for line := range strings.Lines(log) {
		if len(all) > 0 && !strings.Contains(line, name) {
			continue
		}

		// 2026-10-02 09:15:00 upgrade pve-qemu-kvm:amd64 9.2.0-5 10.0.2-4
		words := strings.Fields(line)
		at, err := time.ParseInLocation(time.DateTime, strings.Join(words[:min(len(words), 2)], " "), zone)
		if err != nil {
			continue
		}
		if len(all) == 0 {
			all = append(all, Installation{Version: UpstreamVersion(installed), Since: at.Unix()})
		}

		if len(words) == 6 && slices.Contains([]string{"install", "upgrade"}, words[2]) && strings.HasPrefix(words[3], name+":") {
			all[len(all)-1].Version = strings.Clone(UpstreamVersion(words[4]))
			last = words[5]
			all = append(all, Installation{Version: UpstreamVersion(installed), Since: at.Unix()})
		}
	}

	if installed == "" || last != installed {
		return nil
	}

	return all
}
