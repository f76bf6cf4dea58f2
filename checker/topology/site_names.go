package topology

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// siteName returns a name for a detected site that is one word, given the names of its nodes and of all others.
//
// People often name nodes after their place, so it prefers a part that only these names have, such as fra of pve-fra-1, or
// n of n1. Otherwise it lists the nodes: pve1-3, pve1+pve4.
func siteName(inside, outside []string) string {
	for _, part := range nameParts(inside[0]) {
		has := func(name string) bool { return slices.Contains(nameParts(name), part) }
		lacks := func(name string) bool { return !has(name) }

		if !slices.ContainsFunc(inside, lacks) && !slices.ContainsFunc(outside, has) {
			return part
		}
	}

	const maxListed = 3

	if last, ok := lastOfSeries(inside); ok && len(inside) > 1 {
		return inside[0] + "-" + last
	}
	if len(inside) <= maxListed {
		return strings.Join(inside, "+")
	}

	return fmt.Sprintf("%s+%d", inside[0], len(inside)-1)
}

const digits = "0123456789"

// nameParts returns the words of a name, each without its final digits and then with them. An address has none.
func nameParts(name string) (parts []string) {
	if strings.Contains(name, ":") {
		return nil
	}

	separates := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }
	for word := range strings.FieldsFuncSeq(name, separates) {
		if stem := strings.TrimRight(word, digits); stem != "" {
			parts = append(parts, stem, word)
		}
	}

	return parts
}

// lastOfSeries returns the final digits of the last name, if the names differ only in a number that counts up by one.
func lastOfSeries(names []string) (last string, ok bool) {
	stem := strings.TrimRight(names[0], digits)
	first, _ := strconv.Atoi(names[0][len(stem):])

	for i, name := range names {
		last, ok = strings.CutPrefix(name, stem)
		if n, err := strconv.Atoi(last); !ok || err != nil || n != first+i {
			return "", false
		}
	}

	return last, true
}

// nameSites names the detected sites. at has the index of each node's site.
func nameSites(nodes []Node, at []int, sites []Site) {
	for k := range sites {
		var inside, outside []string
		for _, id := range sites[k].Nodes {
			if i := slices.IndexFunc(nodes, func(n Node) bool { return n.ID == id }); i >= 0 {
				inside = append(inside, nodes[i].Name)
			}
		}
		for i, n := range nodes {
			if at[i] != k {
				outside = append(outside, n.Name)
			}
		}

		if sites[k].Found && len(inside) > 0 {
			sites[k].Name = siteName(inside, outside)
		}

		// Sites with the same name would count as one.
		for slices.ContainsFunc(sites[:k], func(s Site) bool { return s.Name == sites[k].Name }) {
			sites[k].Name += "+"
		}
	}
}
