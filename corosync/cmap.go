package corosync

import (
	"fmt"
	"strconv"
	"strings"
)

// Map is a cmap: keys and typed values, as corosync-cmapctl prints them.
type Map map[string]Value

// Value is one cmap value with its type.
type Value struct {
	Type string // u8, u16, u32, u64, i8..i64, flt, dbl, str, any (binary)
	Text string // as corosync-cmapctl prints it
}

// The cmap types that corosync.conf can produce.
const (
	typeU8     = "u8"
	typeU16    = "u16"
	typeU32    = "u32"
	typeU64    = "u64"
	typeI32    = "i32"
	typeString = "str"
)

// str returns the text of a string key. Like icmap_get_string it ignores values of other types.
func (m Map) str(key string) (string, bool) {
	v := m[key]
	if v.Type != typeString {
		return "", false
	}
	return v.Text, true
}

// strOr returns the text of a string key, or def if the key is missing.
func (m Map) strOr(key, def string) string {
	if s, ok := m.str(key); ok {
		return s
	}
	return def
}

// unsigned returns the number of a key with exactly the given type, as icmap_get_uint32 and similar functions do.
func (m Map) unsigned(key, typ string) (uint64, bool) {
	v := m[key]
	if v.Type != typ {
		return 0, false
	}
	n, err := strconv.ParseUint(v.Text, 10, 64)
	return n, err == nil
}

func (m Map) u32(key string) (uint32, bool) {
	n, ok := m.unsigned(key, typeU32)
	return uint32(n), ok
}

// u32Or returns the value of a u32 key, or def if the key is missing.
func (m Map) u32Or(key string, def uint32) uint32 {
	if n, ok := m.u32(key); ok {
		return n
	}
	return def
}

// flag reads a u8 that Corosync uses as a boolean.
func (m Map) flag(key string) bool {
	n, ok := m.unsigned(key, typeU8)
	return ok && n != 0
}

// uint returns the number in v, or 0 if v is not a number.
func (v Value) uint() uint64 {
	n, err := strconv.ParseUint(v.Text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// ParseMap parses the output of `corosync-cmapctl [-m map] [prefix...]` and `-g key...`. The form has
// been the same since 2.0 (tools/corosync-cmapctl.c print_key):
//
//	runtime.config.totem.token (u32) = 3650
//	nodelist.node.0.name (str) = pve1
//	some.binary.key (bin)
//
// It returns all lines of this form. The error names the first other line; the Map is valid nonetheless.
func ParseMap(out []byte) (Map, error) {
	m := Map{}
	var err error
	n := 0
	for line := range strings.Lines(string(out)) {
		n++
		line = strings.TrimRight(line, "\r\n")
		if key, value, ok := parseEntry(line); ok {
			m[key] = value
		} else if line != "" && err == nil {
			err = fmt.Errorf("corosync-cmapctl: line %d: invalid cmap entry: %s", n, excerpt(line))
		}
	}
	return m, err
}

// parseEntry splits "key (type) = value".
func parseEntry(line string) (string, Value, bool) {
	key, rest, ok := strings.Cut(line, " (")
	if !ok || key == "" || strings.ContainsAny(key, " \t") {
		return "", Value{}, false
	}
	typ, text, ok := strings.Cut(rest, ")")
	if !ok || typ == "" || strings.ContainsAny(typ, " (") {
		return "", Value{}, false
	}
	if text == "" { // binary values without -b; an empty string is printed as "= "
		return key, Value{Type: typ}, true
	}
	text, ok = strings.CutPrefix(text, " = ")
	if !ok {
		return "", Value{}, false
	}
	return key, Value{Type: typ, Text: text}, true
}

// Change is one line of `corosync-cmapctl -t` or `-T`: a key was added, deleted or modified.
type Change struct {
	Op    string // create, modify or delete (tools/corosync-cmapctl.c cmap_notify_fn)
	Key   string
	Value Value // of a deleted key: the previous value
}

// ParseChange reads one line of a tracking corosync-cmapctl:
//
//	modify> runtime.members.3.status (str) = left
//
// Other lines (the greeting `Type "q" to finish`) give false.
func ParseChange(line string) (Change, bool) {
	op, rest, _ := strings.Cut(strings.TrimRight(line, "\r\n"), "> ")
	if op != "create" && op != "modify" && op != "delete" {
		return Change{}, false
	}
	key, value, ok := parseEntry(rest)
	return Change{op, key, value}, ok
}

// Apply applies the change to m.
func (c Change) Apply(m Map) {
	if c.Op == "delete" {
		delete(m, c.Key)
		return
	}
	m[c.Key] = c.Value
}

// numbered splits "stats.knet.node12.link0.mtu" with the prefix "stats.knet.node" into 12 and "link0.mtu", as Corosync's
// sscanf does.
func numbered(key, prefix string) (uint32, string, bool) {
	rest, ok := strings.CutPrefix(key, prefix)
	if !ok {
		return 0, "", false
	}
	digits, name, _ := strings.Cut(rest, ".")
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), name, err == nil && name != ""
}

// ringNumber returns the link number in "ring0_addr".
func ringNumber(name string) (int, bool) {
	rest, ring := strings.CutPrefix(name, "ring")
	digits, addr := strings.CutSuffix(rest, "_addr")
	n, err := strconv.ParseUint(digits, 10, 31)
	return int(n), ring && addr && err == nil
}
