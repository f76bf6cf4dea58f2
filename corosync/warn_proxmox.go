package corosync

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// proxmoxWarnings returns the differences between Corosync and Proxmox VE's own parser (pve-cluster, PVE/Corosync.pm
// parse_conf and verify_conf) for a file that Corosync accepts. pvecm and the API then use other values than the
// daemon, or do not work. sections are the interface{} sections by number.
func proxmoxWarnings(c *Config, raw string, sections map[string]int) []Problem {
	v := &validator{Config: c}
	seen, reason := proxmoxRead(raw)
	if reason != "" {
		v.addAt(0, "", "Proxmox VE's tools cannot read this file: "+reason, "pvecm and the cluster API fail until it is corrected")
		return v.problems
	}
	for _, key := range []string{"totem.cluster_name", "totem.config_version", "totem.ip_version", "totem.token_coefficient", "totem.link_mode", "totem.secauth"} {
		ours, written := c.Values[key]
		theirs := seen[key]
		if n, ok := number(theirs, ours.Type); ok && ours.Type != typeString {
			theirs = n
		}
		if written && theirs != ours.Text {
			v.add(key, fmt.Sprintf("Corosync reads %s, Proxmox VE's tools read %s", excerpt(ours.Text), excerpt(theirs)),
				"use a single word, without a comment after it")
		}
	}
	v.proxmoxLinks(sections)
	return v.problems
}

// proxmoxRead is a tokenizer like parse_conf: comments end at the end of the line, blanks separate tokens, and line
// breaks have no meaning. It returns the keys of sections that are not lists.
func proxmoxRead(raw string) (seen map[string]string, reason string) {
	var tokens []string
	for line := range strings.Lines(raw) {
		line, _, _ = strings.Cut(line, "#")
		tokens = append(tokens, strings.Fields(line)...)
	}
	seen = map[string]string{}
	path, lists := []string{}, []string{"node", "interface"}
	opened := map[string]bool{}
	for i := 0; i < len(tokens); i++ {
		token := tokens[i]
		switch {
		case i+1 < len(tokens) && tokens[i+1] == "{":
			i++
			path = append(path, token)
			full := strings.Join(path, ".")
			if opened[full] && !slices.Contains(lists, token) && !slices.ContainsFunc(path, func(p string) bool { return slices.Contains(lists, p) }) {
				return nil, fmt.Sprintf("section %s appears twice", token)
			}
			opened[full] = true
		case token == "}":
			if len(path) == 0 {
				return nil, "unexpected '}'"
			}
			path = path[:len(path)-1]
		case !strings.HasSuffix(token, ":"):
			return nil, fmt.Sprintf("%s is not followed by ':' "+
				"(a value with spaces, a key without a space after the colon, or a section without one before its brace)", excerpt(token))
		case i+1 == len(tokens):
			return nil, "no value for " + excerpt(token)
		default:
			i++
			seen[join(strings.Join(path, "."), strings.TrimSuffix(token, ":"))] = tokens[i]
		}
	}
	return seen, ""
}

// proxmoxLinks warns if only some links have an interface{} section: pvecm then requires one for every link of every
// node, and no other.
func (v *validator) proxmoxLinks(sections map[string]int) {
	if len(sections) == 0 {
		return
	}
	for _, l := range v.Links {
		if _, ok := sections[strconv.Itoa(l.Number)]; !ok {
			v.add("",
				fmt.Sprintf("link %d has no interface{} section with its linknumber, while there are others: Proxmox VE's tools refuse to change such a cluster", l.Number),
				fmt.Sprintf("add interface{} with `linknumber: %d` to totem{}", l.Number))
		}
	}
	for number, line := range sections {
		n, err := strconv.Atoi(number)
		if _, ok := v.Link(n); err == nil && !ok {
			v.addAt(line, "totem.interface",
				fmt.Sprintf("interface{} for link %d, where no node has a ring%d_addr: Proxmox VE's tools refuse to change such a cluster", n, n),
				"remove the section or add the addresses")
		}
	}
}
