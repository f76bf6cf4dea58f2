package redact

import (
	"net/netip"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// settingValue matches numbers, and the words that Corosync has as values.
var settingValue = lazyregexp.New(`^(\d{1,8}( \d{1,8})*|on|off|yes|no|none|sync|required|passive|active|rr|knet|udpu?|sctp|` +
	`net|ffsplit|lms|lowest|highest|corosync_votequorum|aes\d{3}|sha\d{1,3}|md5|ipv[46](-[46])?|nss|openssl|` +
	`trace|hires|debug|info|notice|warning|err|daemon|local\d|/var/log/corosync/corosync\.log|/etc/corosync/authkey)$`)

// PublicSetting reports whether a setting of corosync.conf may be published. The key is without its section.
func PublicSetting(key, value string) bool {
	return key != "key" && kindOfSetting(key) == "" && isPlain(key) && settingValue.MatchString(value)
}

// kindOfSetting returns the kind of name that a key of corosync.conf has as its value, or "".
func kindOfSetting(key string) Kind {
	switch {
	case key == "cluster_name":
		return Cluster
	case key == "name":
		return Node
	case key == "host", strings.HasSuffix(key, "addr"):
		return Server
	}
	return ""
}

// setting divides a line of corosync.conf. It drops a comment.
func setting(line string) (indent, key, value string, found bool) {
	line, _, _ = strings.Cut(line, "#")
	text := strings.TrimLeft(line, " \t")
	key, value, found = strings.Cut(text, ":")
	return line[:len(line)-len(text)], strings.TrimSpace(key), strings.TrimSpace(value), found
}

// LearnConf learns the names and addresses in a corosync.conf.
func (r *Redactor) LearnConf(conf string) {
	for line := range strings.Lines(conf) {
		_, key, value, _ := setting(line)
		if a, err := netip.ParseAddr(value); err == nil {
			r.Address(a)
		} else if kind := kindOfSetting(key); kind != "" {
			r.Name(kind, value)
		}
	}
}

// Conf returns what may be published of a corosync.conf. A comment loses its text. Each line keeps its number, because
// findings refer to it.
func (r *Redactor) Conf(conf string) string {
	var out strings.Builder
	for line := range strings.Lines(conf) {
		indent, key, value, isSetting := setting(line)
		text := r.Fixed(key)

		switch {
		case !isSetting:
		case value == "" || PublicSetting(key, value):
			text += ": " + value
		case kindOfSetting(key) != "":
			text += ": " + r.Name(kindOfSetting(key), value)
		default:
			text += ": " + r.hide(unknownWord, value)
		}

		if strings.Contains(line, "#") {
			text = strings.TrimSpace(text + " #")
		}
		out.WriteString(indent + text + "\n")
	}
	return out.String()
}
