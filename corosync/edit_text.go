package corosync

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// textFile is a corosync.conf as lines with their endings, and its sections.
type textFile struct {
	lines    [][]byte
	sections []*textSection // in the order in which they open; the first is the file itself
}

// textSection is one `name { ... }`.
type textSection struct {
	path        string
	open, close int    // lines; -1 and len(lines) for the file itself
	prefix      string // of its keys in cmap, without the last dot; "" if they have no keys of their own there
	parent      *textSection
	keys        []textKey
}

// textKey is one `key: value`.
type textKey struct {
	line  int
	name  string
	value string
	end   int // of the value in its line
}

// scan finds the sections and keys of a text that Parse accepts.
func scan(text []byte) *textFile {
	f := &textFile{lines: slices.Collect(bytes.Lines(text))}
	top := &textSection{open: -1, close: len(f.lines)}
	f.sections = []*textSection{top}
	nodes := 0
	for i, raw := range f.lines {
		line := trimRight(string(bytes.TrimSuffix(bytes.TrimSuffix(raw, []byte("\n")), []byte("\r"))), isBlank)
		switch text := trimLeft(line); {
		case text == "" || text[0] == '#':
		case strings.Contains(line, "{"):
			name, _, _ := strings.Cut(line, "{")
			top = &textSection{path: join(top.path, trimName(name)), open: i, close: -1, parent: top}
			f.sections = append(f.sections, top)
			if top.path == "nodelist" {
				nodes = 0
			}
		case strings.Contains(line, ":"):
			name, value := cutKey(line)
			top.keys = append(top.keys, textKey{i, name, value, len(line)})
		case top.parent != nil:
			top.close = i
			top.number(&nodes)
			top = top.parent
		}
	}
	return f
}

// number sets the cmap prefix of a closed section.
func (s *textSection) number(nodes *int) {
	switch s.path {
	case "totem.interface":
		link := uint64(0) // the last linknumber counts
		for _, k := range s.keys {
			if k.name == "linknumber" {
				link, _ = strconv.ParseUint(strings.TrimLeft(k.value, "+"), 10, 8)
			}
		}
		s.prefix = fmt.Sprintf("totem.interface.%d", link)
	case "nodelist.node":
		s.prefix = fmt.Sprintf("nodelist.node.%d", *nodes)
		*nodes++
	case "totem", "nodelist", "quorum", "quorum.device", "quorum.device.net", "system":
		s.prefix = s.path
	}
}

// apply makes one edit.
func apply(text []byte, e Edit) ([]byte, error) {
	prefix, name := splitPath(e.Key)
	f := scan(text)
	switch {
	case e.Value == "":
		f.remove(prefix, name)
	case f.replace(prefix, name, e.Value):
	case strings.HasPrefix(prefix, "totem.interface.") && f.hasRingNumbers():
		return nil, &EditError{
			Reason: e.Key + ": the sections interface{} are numbered with ringnumber, which Proxmox VE reads and Corosync 3 ignores, so they would disagree about the link of this key",
			Hint:   "first rename ringnumber to linknumber in each section interface{}",
		}
	default:
		s, err := f.section(prefix)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", e.Key, err)
		}
		if _, isNumber := e.numbersLink(); !isNumber { // A new section has its number already.
			f.insert(s, name, e.Value)
		}
	}
	return bytes.Join(f.lines, nil), nil
}

// hasRingNumbers reports whether a section interface{} has the number of a link other than 0 only as a ringnumber. Corosync 3 takes
// that section for link 0, but PVE::Corosync keys it by its ringnumber, and drops one of two sections with the same key.
func (f *textFile) hasRingNumbers() bool {
	return slices.ContainsFunc(f.sections, func(s *textSection) bool {
		otherRing := slices.ContainsFunc(s.keys, func(k textKey) bool { return k.name == "ringnumber" && k.value != "0" })

		return otherRing && s.prefix == "totem.interface.0"
	})
}

// replace replaces every value of a key and reports whether there was one.
func (f *textFile) replace(prefix, name, value string) (found bool) {
	f.each(prefix, name, func(k textKey) {
		found = true
		old, begin := f.lines[k.line], k.end-len(k.value)
		blank := ""
		if old[begin-1] == ':' && k.value == "" {
			blank = " "
		}
		f.lines[k.line] = slices.Concat(old[:begin], []byte(blank+value), old[k.end:])
	})
	return found
}

// remove removes a key or a whole section.
func (f *textFile) remove(prefix, name string) {
	f.each(prefix, name, func(k textKey) { f.lines[k.line] = nil })
	for _, s := range f.sections {
		if s.prefix != "" && s.prefix == join(prefix, name) {
			clear(f.lines[s.open : s.close+1])
		}
	}
}

func (f *textFile) each(prefix, name string, do func(textKey)) {
	for _, s := range f.sections {
		if s.prefix != prefix || prefix == "" {
			continue
		}
		for _, k := range s.keys {
			if k.name == name {
				do(k)
			}
		}
	}
}

// section returns the last section with a prefix, and creates one if there is none.
func (f *textFile) section(prefix string) (*textSection, error) {
	for _, s := range slices.Backward(f.sections) {
		if s.prefix == prefix {
			return s, nil
		}
	}
	outer, name, inner := "", prefix, ""
	switch link, isLink := strings.CutPrefix(prefix, "totem.interface."); {
	case isLink && slices.Contains([]string{"0", "1", "2", "3", "4", "5", "6", "7"}, link):
		outer, name, inner = "totem", "interface", link
	case prefix == "quorum.device" || prefix == "quorum.device.net":
		outer, name = splitPath(prefix)
	case prefix != "totem" && prefix != "nodelist" && prefix != "quorum":
		return nil, fmt.Errorf("no section %s", prefix)
	}
	parent := f.sections[0]
	if outer != "" {
		var err error
		if parent, err = f.section(outer); err != nil {
			return nil, err
		}
	}
	f.open(parent, name, inner)
	return f.section(prefix)
}

// open adds a new section at the end of another one, with the link number if there is one.
func (f *textFile) open(parent *textSection, name, link string) {
	indent, end := f.indentIn(parent), f.lineEnd()
	text := []string{indent + name + " {" + end}
	if link != "" {
		text = append(text, indent+f.unit()+"linknumber: "+link+end)
	}
	text = append(text, indent+"}"+end)
	if n := len(f.lines); parent.open < 0 && n > 0 {
		if last := f.lines[n-1]; !bytes.HasSuffix(last, []byte("\n")) {
			f.lines[n-1] = append(slices.Clone(last), end...)
		}
		text = append([]string{end}, text...)
	}
	f.insertLines(parent.close, text...)
}

// insert adds a key to a section: in its place if the keys are sorted, else after the last one.
func (f *textFile) insert(s *textSection, name, value string) {
	at := s.open + 1
	sorted := s.sorted()
	for _, k := range s.keys {
		if k.name < name || !sorted {
			at = k.line + 1
		}
	}
	f.insertLines(at, f.indentIn(s)+name+": "+value+f.lineEnd())
}

func (s *textSection) sorted() bool {
	return slices.IsSortedFunc(s.keys, func(a, b textKey) int { return strings.Compare(a.name, b.name) })
}

// insertLines inserts lines before line at and scans the sections again.
func (f *textFile) insertLines(at int, text ...string) {
	var more [][]byte
	for _, t := range text {
		more = append(more, []byte(t))
	}
	*f = *scan(bytes.Join(slices.Insert(f.lines, at, more...), nil))
}

// indentIn returns the indentation of lines directly inside a section.
func (f *textFile) indentIn(s *textSection) string {
	if len(s.keys) > 0 {
		return indentOf(f.lines[s.keys[0].line])
	}
	if s.open < 0 {
		return ""
	}
	return indentOf(f.lines[s.open]) + f.unit()
}

// unit returns one level of indentation: that of the first indented key, or two spaces.
func (f *textFile) unit() string {
	for _, s := range f.sections[1:] {
		if s.parent.open < 0 && len(s.keys) > 0 {
			if indent := indentOf(f.lines[s.keys[0].line]); indent != "" {
				return indent
			}
		}
	}
	return "  "
}

func indentOf(line []byte) string {
	return string(line[:len(line)-len(bytes.TrimLeft(line, " \t"))])
}

// lineEnd returns the line ending of the file.
func (f *textFile) lineEnd() string {
	if len(f.lines) > 0 && bytes.HasSuffix(f.lines[0], []byte("\r\n")) {
		return "\r\n"
	}
	return "\n"
}

// AddNode appends a node to the nodelist of a corosync.conf that Parse accepts. Its name and addresses must not have a
// line break or a {.
func AddNode(text []byte, n Node) []byte {
	f := scan(text)
	s, _ := f.section("nodelist") // no error: it is created if necessary
	indent, unit, end := f.indentIn(s), f.unit(), f.lineEnd()
	lines := []string{indent + "node {" + end}
	add := func(format string, args ...any) { lines = append(lines, indent+unit+fmt.Sprintf(format, args...)+end) }
	add("name: %s", n.Name)
	add("nodeid: %d", n.ID)
	add("quorum_votes: %d", n.Votes)
	for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
		add("ring%d_addr: %s", link, n.Addrs[link])
	}
	f.insertLines(s.close, append(lines, indent+"}"+end)...)
	return bytes.Join(f.lines, nil)
}

// RemoveNode removes a node from the nodelist; position is Node.Position.
func RemoveNode(text []byte, position int) []byte {
	f := scan(text)
	f.remove("nodelist.node", fmt.Sprint(position))
	return bytes.Join(f.lines, nil)
}
