package format

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// This file words what many texts have in common: lists of names, margins, and the beginning of a sentence.

// MaxNames is the greatest number of names in a list.
const MaxNames = 4

// Nodes returns the names of a few nodes, or the number of many: "a1, a2 and b1", "7 nodes".
func Nodes(names []string) string {
	if len(names) > MaxNames {
		return Count(len(names), "node")
	}

	return List(names)
}

// Few lists the first few names, and counts the others: "a1, a2 and b1", "a1, a2, a3 and 4 more".
func Few(names []string) string {
	if len(names) <= MaxNames {
		return List(names)
	}

	named := names[:MaxNames-1]

	return AndMore(named, len(names)-len(named))
}

// AndMore lists some names, and the number of those that are left out, if any: "a1, a2", "a1, a2 and 4 more".
func AndMore(names []string, more int) string {
	list := strings.Join(names, ", ")
	if more <= 0 {
		return list
	}

	return fmt.Sprintf("%s and %d more", list, more)
}

// Element words the name of something that may fail. Programs know the QDevice by its released name.
func Element(name string) string { return strings.ReplaceAll(name, "quorum device", "QDevice") }

// Margin formats a margin in percent. It rounds down, so that it never reads 100 % after a gap. But it shows 0 % only if
// the margin is gone.
func Margin(margin float64) string {
	const roundingError = 1e-9

	if margin <= 0 {
		return "0 %"
	}

	return fmt.Sprintf("%.0f %%", max(math.Floor(100*margin+roundingError), 1))
}

// Capital begins a clause with a capital letter if its first word has only small letters. So it leaves a name such as
// pve1 as it is.
func Capital(clause string) string {
	word, _, _ := strings.Cut(clause, " ")
	if word == "" || strings.ContainsFunc(word, func(c rune) bool { return c < 'a' || c > 'z' }) {
		return clause
	}

	return strings.ToUpper(clause[:1]) + clause[1:]
}

// CapitalIf is Capital for a clause that begins with one of the given words. Any other word may be the name of a node,
// which keeps its spelling.
func CapitalIf(clause string, words ...string) string {
	if word, _, more := strings.Cut(clause, " "); more && slices.Contains(words, word) {
		return Capital(clause)
	}

	return clause
}

// DownLinks names the links that are down, as the object of "repair". Their numbers may be unknown, in any order, or repeated.
func DownLinks(numbers []int) string {
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers)))
	if len(numbers) == 0 {
		return "the link that is down"
	}
	return Links(numbers) + ", which " + Plural(len(numbers), "is", "are") + " down"
}

// Links names some links: "link 0", "links 0 and 2".
func Links(numbers []int) string {
	names := make([]string, len(numbers))
	for k, n := range numbers {
		names[k] = strconv.Itoa(n)
	}
	return Plural(len(numbers), "link ", "links ") + List(names)
}
