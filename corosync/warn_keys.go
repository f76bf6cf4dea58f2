package corosync

import (
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// unknownKeys finds keys and sections that Corosync stores but never reads, usually because of a typing error. Typed keys that are
// written with a dotted name outside their section are among them: Corosync stores them as strings.
func (v *validator) unknownKeys(written []writtenKey) {
	seen := map[string]bool{}
	var counts [Refusal + 1]int
	for _, w := range written {
		if counts[Serious] > maxWarnings {
			return
		}
		before := len(v.problems)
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

		// Many notes must not hide a serious mistake after them.
		if len(v.problems) > before {
			last := len(v.problems) - 1
			weight := v.problems[last].Weight
			counts[weight]++
			if counts[weight] > maxWarnings+1 {
				v.problems = v.problems[:last]
			}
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
	} else if w.section == "qb" {
		reason, hint = "a section of Corosync 2: Corosync 3 reads system.qb_ipc_type instead", "remove it"
	} else if outer, name := splitPath(w.section); outer != "" && slices.Contains([]string{"totem", "nodelist", "node", "quorum", "logging"}, name) {
		hint = "is a closing brace missing above? This section is inside of " + outer + "{}"
	} else if near := nearest(w.section, slices.Sorted(maps.Keys(sectionKeys))); near != "" {
		hint = "did you mean " + near + "?"
	}

	p := v.addAt(w.line, w.section, reason, hint)
	meant := hint != "" || meansSetting(w.section+"_"+w.key)
	if meant && hint != "remove it" && hint != "did you mean logging?" {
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
		editable = editable && near != "key" // A wrong guess would replace the cluster's secret.
		if _, taken := v.Values[right]; !taken && editable && !strings.Contains(v.Values[path].Text, " ") {
			cure = path + "= " + right + "=" + v.Values[path].Text
		}
	} else if other := sectionOf(w.key); other != "" {
		hint = "did you mean to write it in " + other + "{}?"
	} else if !meansSetting(w.key) {
		weight = Note
	}

	if onlyLogging(w.section) && (sectionOf(w.key) == "" || onlyLogging(sectionOf(w.key))) {
		weight = Note
	}
	p := v.addAt(w.line, path, reason, hint)
	p.Weight, p.Cure = weight, cure
}

// onlyLogging reports whether the keys of a section decide only what is logged.
func onlyLogging(section string) bool {
	return section == "logging" || strings.HasPrefix(section, "logging.")
}

// settingWords are the words in the names of keys that decide about timers, links, encryption or quorum.
var settingWords = strings.Fields(`token timeout interval consensus retransmit retransmits heartbeat ping pong delay knet link ring
	addr address port mtu priority transport crypto cipher auth secauth quorum vote votes node nodeid tie qdevice`)

// meansSetting reports whether an unknown name sounds like such a key. Its author then relies on a setting that does not
// exist. Other names are data of other programs, which read them from cmap.
func meansSetting(name string) bool {
	words := strings.FieldsFunc(strings.ToLower(name), func(c rune) bool { return c < 'a' || c > 'z' })
	return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(settingWords, word) })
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
	s = strings.ToLower(s)
	for _, w := range words {
		// One typing error changes the length by at most one, and the set of letters by at most two.
		if max(len(s)-len(w), len(w)-len(s)) >= least || bits.OnesCount64(letters(s)^letters(w)) > 2*(least-1) {
			continue
		}
		if d := input.TypingErrors(s, w); d < least && 2*d < len(w) {
			best, least = w, d
		}
	}
	return best
}

// letters returns the set of the bytes in a word. Some share a bit.
func letters(word string) (set uint64) {
	for i := range len(word) {
		set |= 1 << (word[i] % 64)
	}
	return set
}
