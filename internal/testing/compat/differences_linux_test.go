package compat

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// proseKeys are the keys of texts for people, which may change. A single word under such a key is compared.
var proseKeys = strings.Fields(`advice answer assumed cure detail error faults headline healthy leaves meaning missing next notes reason
	reasons refused repair state step steps text title travel unknown what where why worst_gap_where`)

// namingKeys tell the elements of a list apart, so that a further element does not move the others.
var namingKeys = strings.Fields("key code subject topic name id change node peer at link")

// differences returns what a script would miss of a value in a later one, as "place: old -> new". Both values come from
// JSON. Further keys, and further objects in a list, are no difference.
func differences(place string, old, today any) []string {
	if isProse(place, old) {
		return nil
	}

	var found []string
	switch old := old.(type) {
	case map[string]any:
		if today, ok := today.(map[string]any); ok {
			for _, key := range slices.Sorted(maps.Keys(old)) {
				found = append(found, differences(strings.TrimPrefix(place+"."+key, "."), old[key], today[key])...)
			}
			return found
		}
	case []any:
		if today, ok := today.([]any); ok && slices.ContainsFunc(slices.Concat(old, today), isObject) {
			return listDifferences(place, old, today)
		}
	}

	if before, after := show(old), show(today); before != after {
		found = append(found, fmt.Sprintf("%s: %s -> %s", place, before, after))
	}
	return found
}

// listDifferences compares each object of a list with the first remaining one of the later list that has its name.
func listDifferences(place string, old, today []any) (found []string) {
	left := slices.Clone(today)

	for i, element := range old {
		object, _ := element.(map[string]any)
		keys := slices.DeleteFunc(slices.Clone(namingKeys), func(key string) bool { return object[key] == nil })
		name := nameOf(element, keys)

		var partner any
		if k := slices.IndexFunc(left, func(other any) bool { return nameOf(other, keys) == name }); k >= 0 {
			partner = left[k]
			left = slices.Delete(left, k, k+1)
		}

		if name == "" {
			name = fmt.Sprint(i)
		}
		found = append(found, differences(place+"["+name+"]", element, partner)...)
	}
	return found
}

// nameOf returns the values of some keys of an object. Of a reference to a node it takes the name.
func nameOf(element any, keys []string) string {
	object, _ := element.(map[string]any)

	var values []string
	for _, key := range keys {
		value := object[key]
		if reference, ok := value.(map[string]any); ok {
			value = reference["name"]
		}
		values = append(values, fmt.Sprint(value))
	}
	return strings.Join(values, ",")
}

func isObject(value any) bool {
	_, ok := value.(map[string]any)
	return ok
}

// isProse reports whether a value is a text for people, or a list of them.
func isProse(place string, value any) bool {
	switch value := value.(type) {
	case string:
		isCommand := place == "next" // Scripts run what preflight proposes.
		key := place[strings.LastIndex(place, ".")+1:]
		return !isCommand && slices.Contains(proseKeys, key) && strings.Contains(value, " ")
	case []any:
		return slices.ContainsFunc(value, func(element any) bool { return isProse("."+place, element) })
	}
	return false
}

// show returns a value on one line.
func show(value any) string {
	switch value := value.(type) {
	case nil:
		return "absent"
	case map[string]any:
		return "an object"
	case []any:
		var elements []string
		for _, element := range value {
			elements = append(elements, show(element))
		}
		return "[" + strings.Join(elements, " ") + "]"
	case string:
		return fmt.Sprintf("%q", value)
	}
	return fmt.Sprint(value)
}

// aboutCorrections begins the file corrected.txt of a release.
const aboutCorrections = `# Wrong results of this release that have been corrected since. Any other difference is a broken promise.
# A line is: case | place: old -> new | why the old result was wrong. A * in the first two parts stands for any text.`

// reasonMissing stands for the reason in a proposed line of corrected.txt.
const reasonMissing = "WHY THE OLD RESULT WAS WRONG"

// objections returns what is wrong, given differences as "case | place: old -> new", and the lines of corrected.txt.
func objections(found, corrections []string) []string {
	var all []string
	unexplained := slices.Clone(found)

	for _, line := range corrections {
		parts := strings.SplitN(line, " | ", 3)
		if len(parts) < 3 || parts[2] == reasonMissing || strings.HasPrefix(parts[0], "*") || strings.HasPrefix(parts[1], "*") {
			all = append(all, "this line needs the beginning of a case, that of a place, and a reason:\n"+line)
			continue
		}

		quoted := regexp.QuoteMeta(parts[0] + " | " + parts[1])
		pattern := regexp.MustCompile("^" + strings.ReplaceAll(quoted, `\*`, ".*") + "$")
		if !slices.ContainsFunc(found, pattern.MatchString) {
			all = append(all, "this line matches no difference, so remove it:\n"+line)
		}
		unexplained = slices.DeleteFunc(unexplained, pattern.MatchString)
	}

	if len(unexplained) > 0 {
		end := " | " + reasonMissing + "\n"
		all = append(all, "scripts see these differences. Undo each, or add its line if it corrects a wrong result:\n"+
			strings.Join(unexplained, end)+end)
	}
	return all
}

// TestPlantedDifferences: the comparison finds changed and lost values, and accepts additions and other texts.
func TestPlantedDifferences(t *testing.T) {
	old := `{"exit": 0, "answer": "good", "text": "all is well", "reasons": ["a b"], "next": "run this", "lose": ["a1"],
		"gone": false, "checks": [{"topic": "ceph", "mark": "ok"}, {"topic": "ha", "mark": "ok"}], "steps": [{"n": 1}]}`
	today := `{"exit": 1, "answer": "bad", "text": "fine", "reasons": [], "next": "run that", "lose": ["a1", "a2"],
		"added": 1, "checks": [{"topic": "new"}, {"topic": "ha", "mark": "no", "added": 1}], "steps": [{"n": "1"}]}`

	got := differences("", decode[any](t, old), decode[any](t, today))
	want := []string{
		`answer: "good" -> "bad"`,
		`checks[ceph]: an object -> absent`,
		`checks[ha].mark: "ok" -> "no"`,
		`exit: 0 -> 1`,
		`gone: false -> absent`,
		`lose: ["a1"] -> ["a1" "a2"]`,
		`next: "run this" -> "run that"`,
		`steps[0].n: 1 -> "1"`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

// TestCorrections: only a line with a reason excuses a difference, and only while there is one.
func TestCorrections(t *testing.T) {
	found := []string{"lint a.conf | exit: 0 -> 1"}

	for line, want := range map[string][]string{
		"lint a.conf | exit: 0 -> 1 | it is weak":       nil,
		"lint * | exit: * | it is weak":                 nil,
		"lint a.conf | exit: 0 -> 2 | it is weak":       {"remove it", found[0]},
		"lint a.conf | * | it is weak":                  {"needs", found[0]},
		"lint a.conf | exit: 0 -> 1":                    {"needs", found[0]},
		"lint a.conf | exit: 0 -> 1 | " + reasonMissing: {"needs", found[0]},
	} {
		if got := objections(found, []string{line}); !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
