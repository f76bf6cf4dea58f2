package corosync

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// unknownKeys finds keys and sections that Corosync stores but never reads, usually because of a typing error. Typed keys that are
// written with a dotted name outside their section are among them: Corosync stores them as strings.
func (v *validator) unknownKeys(written []writtenKey) {
	seen := map[string]bool{}
	for _, w := range written {
		if len(v.problems) > maxWarnings {
			return
		}
		path, dotted := join(w.section, w.key), strings.Contains(w.key, ".")
		w.section, w.key = splitPath(path)
		known, free := knownKeys(w.section)
		switch {
		case free || w.key == "" || isNumberedSection(w.section):
		case known == nil:
			if !seen[w.section] {
				seen[w.section] = true
				v.unknownSection(w)
			}
		case !slices.Contains(known, w.key):
			v.unknownKey(w, known)
		}
		if dotted && typeOf(path) != typeString {
			v.addAt(w.line, path, "a dotted key has no effect, because Corosync stores it as text", "write the key inside its section").Weight = Serious
		}
	}
}

// isNumberedSection reports whether a dotted name such as nodelist.node.1 is where Corosync stores nodes and links.
func isNumberedSection(section string) bool {
	list, number := splitPath(section)
	_, err := strconv.Atoi(number)
	return err == nil && (list == "nodelist.node" || list == "totem.interface")
}

func (v *validator) unknownSection(w writtenKey) {
	if w.section == "" {
		v.addAt(w.line, w.key, "a key outside of any section: Corosync ignores it", "move it into its section, for example totem{}")
		return
	}
	reason, hint := "unknown section: Corosync ignores it", ""
	if slices.Contains([]string{"service", "aisexec", "amf", "event"}, w.section) {
		reason, hint = "a section of Corosync 1: ignored since Corosync 2", "remove it"
	} else if outer, name := splitPath(w.section); outer != "" && slices.Contains([]string{"totem", "nodelist", "node", "quorum", "logging"}, name) {
		hint = "is a closing brace missing above? This section is inside of " + outer + "{}"
	} else if near := nearest(w.section, slices.Sorted(maps.Keys(sectionKeys))); near != "" {
		hint = "did you mean " + near + "?"
	}
	if p := v.addAt(w.line, w.section, reason, hint); hint != "remove it" {
		p.Weight = Serious
	}
}

func (v *validator) unknownKey(w writtenKey, known []string) {
	reason, hint, weight := "unknown key: Corosync ignores it", "", Serious
	cure, path := "", join(w.section, w.key)
	if why, old := obsolete(w.section, w.key); old {
		reason, hint, weight = why, "remove the line", Note
	} else if w.section == "nodelist.node" && strings.HasPrefix(w.key, "link") && strings.HasSuffix(w.key, "_addr") {
		reason = "only Proxmox's tools read linkN_addr: Corosync ignores this address"
		hint = "did you mean ring" + strings.TrimPrefix(w.key, "link") + "?"
	} else if near := nearest(w.key, known); near != "" {
		hint = "did you mean " + near + "?"
		right := join(w.section, near)
		editable := slices.Contains([]string{"totem", "quorum", "quorum.device", "quorum.device.net"}, w.section)
		if _, taken := v.Values[right]; !taken && editable && !strings.Contains(v.Values[path].Text, " ") {
			cure = path + "= " + right + "=" + v.Values[path].Text
		}
	} else if other := sectionOf(w.key); other != "" {
		hint = "did you mean to write it in " + other + "{}?"
	}
	p := v.addAt(w.line, path, reason, hint)
	p.Weight, p.Cure = weight, cure
}

// obsolete returns the reason why a key of an older Corosync has no effect, if it is one.
func obsolete(section, key string) (string, bool) {
	const since3 = "ignored since Corosync 3"
	switch {
	case section == "totem" && strings.HasPrefix(key, "rrp_"):
		return "redundant rings are gone: " + since3 + ", which has links instead", true
	case section == "totem" && key == "vsftype":
		return since3, true
	case section == "totem.interface" && key == "ringnumber":
		return since3 + ", which reads linknumber: this section belongs to link 0 unless it has a linknumber", true
	}
	return "", false
}

// sectionOf returns the section to which a key belongs.
func sectionOf(key string) string {
	for _, section := range []string{"totem", "totem.interface", "nodelist.node", "quorum", "quorum.device", "quorum.device.net", "system", "logging"} {
		if known, _ := knownKeys(section); slices.Contains(known, key) {
			return section
		}
	}
	return ""
}

// nearest returns the word that differs from s by at most two typing errors, and by fewer than half of its letters.
func nearest(s string, words []string) string {
	best, least := "", 3
	for _, w := range words {
		if d := distance(strings.ToLower(s), w); d < least && 2*d < len(w) {
			best, least = w, d
		}
	}
	return best
}

// distance returns the number of letters to insert, delete, replace or swap to change a into b (optimal string
// alignment).
func distance(a, b string) int {
	if len(a) > 64 {
		return len(a)
	}
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			differ := 1
			if a[i-1] == b[j-1] {
				differ = 0
			}
			rows[i][j] = min(rows[i-1][j]+1, rows[i][j-1]+1, rows[i-1][j-1]+differ)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
