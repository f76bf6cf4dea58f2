package config

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// tree is a YAML text in the form that viper merges, with the line of each key. Scalars stay text.
type tree struct {
	root  any            // map[string]any or []any; nil if the text is empty
	lines map[string]int // by path: "probe.interval", "sites[0].name"
}

// value returns the value of a key or section of a whole file, or nil.
func (t tree) value(path string) any {
	value := t.root
	for name := range strings.SplitSeq(path, ".") {
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	return value
}

// parseTree reads the YAML of a key's value, or of a whole file for the key "". Anything that does not match the table of keys is left out
// and reported as a Problem.
func parseTree(data []byte, name, key string, want reflect.Type) (tree, []error) {
	t, problems := readTree(data, name, key, want)
	if len(problems) == 0 {
		return t, nil
	}

	// A no-break space causes errors that name something else.
	if p := oddProblem(string(data), name); p != nil {
		return t, []error{p}
	}

	return t, problems
}

// readTree is parseTree without the search for no-break spaces.
func readTree(data []byte, name, key string, want reflect.Type) (tree, []error) {
	t := tree{lines: map[string]int{}}
	var doc, second yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	switch err := decoder.Decode(&doc); {
	case err == io.EOF:
		return t, nil // empty, or comments only
	case err != nil:
		return t, []error{yamlProblem(data, name, err)}
	}
	w := walker{name: name, key: key, lines: t.lines}
	t.root = w.walk(doc.Content[0], want, "")
	switch err := decoder.Decode(&second); {
	case err == io.EOF:
	case err != nil:
		w.problems = append(w.problems, yamlProblem(data, name, err))
	case second.Content[0].Tag != "!!null":
		w.report(second.Content[0], "", problem("keep everything in one document: remove the line ---", "a second YAML document begins here"))
	}
	return t, w.problems
}

// yamlLine matches yaml.v3's "yaml: line 3: reason".
var yamlLine = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)$`)

func yamlProblem(data []byte, name string, err error) *Problem {
	p := &Problem{Place: name, Reason: "not YAML: " + err.Error(), Hint: "'quorumwatch config example' prints a file to start from"}
	if m := yamlLine.FindStringSubmatch(err.Error()); m != nil {
		if m[1] != "" {
			p.Place += ":" + m[1]
		}
		p.Reason = "not YAML: " + m[2]
		if strings.HasPrefix(m[2], "unknown anchor") { // the text quotes the value, which may be a password
			p.Reason, p.Hint = "not YAML: a value begins with *", "put it in quotes"
		}
		if line, _ := strconv.Atoi(m[1]); indentedWithTab(data, max(line, 1)) {
			p.Reason, p.Hint = "not YAML: the line is indented with a tab", "indent with spaces"
		}
	}
	return p
}

// indentedWithTab reports whether the line with a number has a tab before its text.
func indentedWithTab(data []byte, number int) bool {
	lines := strings.Split(input.Unix(string(data)), "\n")
	return number <= len(lines) && strings.HasPrefix(strings.TrimLeft(lines[number-1], " "), "\t")
}

// walker checks YAML nodes against the expected types.
type walker struct {
	name     string
	key      string // whose value is read; "": a whole file
	lines    map[string]int
	problems []error
}

func (w *walker) report(n *yaml.Node, path string, p *Problem) {
	w.problems = append(w.problems, p.at(w.name+":"+strconv.Itoa(n.Line), path))
}

// walk returns the value of a node: string, []any, map[string]any, or nil for an empty or wrong one.
func (w *walker) walk(n *yaml.Node, want reflect.Type, path string) any {
	if n.Kind == yaml.AliasNode || n.Anchor != "" {
		w.report(n, path, problem("write the value itself", "anchors and aliases are not supported"))
		return nil
	}
	if n.Kind == yaml.ScalarNode && n.Tag == "!!null" {
		return nil // "probe:" with nothing below it
	}
	switch want.Kind() {
	case reflect.Struct:
		return w.mapping(n, want, path)
	case reflect.Map:
		return w.labels(n, path)
	case reflect.Slice:
		return w.sequence(n, want, path)
	}
	if n.Kind != yaml.ScalarNode {
		w.report(n, path, problem("", "one value is expected here, not %s", w.describe(n, path)))
		return nil
	}
	return w.scalar(n, path)
}

func (w *walker) mapping(n *yaml.Node, want reflect.Type, path string) any {
	if n.Kind != yaml.MappingNode {
		w.report(n, path, problem("", "a mapping of keys is expected here, not %s", w.describe(n, path)))
		return nil
	}
	fields := fieldsOf(want)
	if want == reflect.TypeFor[section]() {
		fields = keysBelow(path)
	}
	out := map[string]any{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := n.Content[i], n.Content[i+1]
		at := strings.TrimPrefix(path+"."+k.Value, ".")
		field, ok := fields[k.Value]
		if !ok {
			if hint, removed := removedKeys[at]; removed {
				w.report(k, at, problem(hint, "this key was removed"))
				continue
			}
			if w.secret(path) && !plainWord.MatchString(k.Value) {
				w.report(k, path, problem("known here: "+strings.Join(slices.Sorted(maps.Keys(fields)), ", "), "unknown key"))
				continue
			}
			w.report(k, clip(at), problem(hintForKey(path, k.Value, fields), "unknown key"))
			continue
		}
		if first, ok := w.lines[at]; ok {
			w.report(k, at, problem("", "set twice, first on line %d", first))
			continue
		}
		w.lines[at] = k.Line
		if value := w.walk(v, field, at); value != nil {
			out[k.Value] = value
		}
	}
	return out
}

func (w *walker) sequence(n *yaml.Node, want reflect.Type, path string) any {
	if n.Kind == yaml.ScalarNode && want.Elem().Kind() == reflect.String {
		return splitList(w.scalar(n, path)) // a list of one element
	}
	if n.Kind != yaml.SequenceNode {
		w.report(n, path, problem("write [a, b], or each on a line with a dash", "a list is expected here, not %s", w.describe(n, path)))
		return nil
	}
	out := []any{}
	for i, e := range n.Content {
		at := fmt.Sprintf("%s[%d]", path, i)
		w.lines[at] = e.Line
		switch value := w.walk(e, want.Elem(), at); {
		case value != nil:
			out = append(out, value)
		case e.Tag == "!!null":
			w.report(e, at, problem("", "empty element"))
		}
	}
	return out
}

func (w *walker) describe(n *yaml.Node, path string) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	}
	if w.secret(path) {
		return "one value"
	}
	return strconv.Quote(clip(n.Value))
}

// secret reports whether the text at a path may be secret, as URLs and tokens of receivers are. Errors must not quote it.
func (w *walker) secret(path string) bool {
	begins := func(section string) bool { return strings.HasPrefix(w.key+path, section) }
	return slices.ContainsFunc([]string{"alerts", "agent", "clusters"}, begins)
}

// plainWord matches what can only be a misspelled key, not a secret.
var plainWord = regexp.MustCompile(`^[A-Za-z_]{1,20}$`)

// clip shortens user input for an error.
func clip(s string) string {
	const limit = 60
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "..."
}

// fieldsOf returns the keys of an object with their types.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	out := map[string]reflect.Type{}
	for f := range t.Fields() {
		out[nameOf(f)] = f.Type
	}
	return out
}

// nameOf returns the key of an object's field.
func nameOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	return name
}

// splitList splits "a, b" at the commas.
func splitList(s string) []any {
	out := []any{}
	for e := range strings.SplitSeq(s, ",") {
		if e = strings.TrimSpace(e); e != "" {
			out = append(out, e)
		}
	}
	return out
}
