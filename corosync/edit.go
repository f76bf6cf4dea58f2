package corosync

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Edit sets or removes one key of a corosync.conf.
type Edit struct {
	Key   string `json:"key"`   // as in Config.Values: "totem.token", "totem.interface.1.knet_ping_timeout", "nodelist.node.2.quorum_votes"
	Value string `json:"value"` // "" removes the key, so that Corosync's default applies, or a whole section such as "totem.interface.1" or "quorum.device"
}

func (e Edit) String() string { return e.Key + "=" + e.Value }

const versionKey = "totem.config_version"

// Rewrite applies edits to the text of a corosync.conf, and increases totem.config_version by one if the file has it.
// Comments, order, indentation, line endings and unknown keys are preserved. It returns the new text and its Config. If
// all edits already apply, the text is returned unchanged.
//
// Rewrite parses the result. It fails if Corosync would reject it, or if any value changed besides those of the edits
// and config_version. It can repair a file that Corosync rejects, unless its syntax is wrong. The name is only used in
// messages.
func Rewrite(name string, text []byte, edits []Edit) ([]byte, *Config, error) {
	for _, e := range edits {
		if err := e.check(); err != nil {
			return nil, nil, err
		}
	}

	present, err := Parse(name, bytes.NewReader(text))
	before := present
	if refused, ok := errors.AsType[*ParseError](err); ok && refused.Config != nil {
		before = refused.Config // the edits may repair it
	} else if err != nil {
		return nil, nil, err
	}
	if bytes.IndexByte(text, 0) >= 0 { // its lines cannot be edited reliably
		return nil, nil, fmt.Errorf("%s: the file contains NUL bytes: it is damaged or not a corosync.conf", name)
	}
	if !slices.ContainsFunc(edits, func(e Edit) bool { return e.changes(text, before.Values) }) {
		return text, present, err
	}
	out, all := slices.Clone(text), slices.Clone(edits)
	if _, written := before.Values[versionKey]; written {
		if before.Version == math.MaxUint64 {
			return nil, nil, fmt.Errorf("%s: %s: %d cannot be increased", name, versionKey, before.Version)
		}
		all = append(all, Edit{versionKey, strconv.FormatUint(before.Version+1, 10)}) // pmxcfs and Corosync accept only a higher one
	}
	for _, e := range all {
		if out, err = apply(out, e); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	after, err := Parse(name, bytes.NewReader(out))
	if err != nil {
		return nil, nil, fmt.Errorf("%s: after the edit: %w", name, err)
	}
	if err := onlyEdited(before.Values, after.Values, all); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	return out, after, nil
}

// check returns an error unless the edit can be written as one line with a key and a value.
func (e Edit) check() error {
	if strings.ContainsAny(e.Key+e.Value, "\n\r\x00{") {
		return &EditError{
			Reason: fmt.Sprintf("%s cannot be set to %s", excerpt(e.Key), excerpt(e.Value)),
			Hint:   "leave out line breaks, and {, which begins a section",
		}
	}
	if link, ok := e.numbersLink(); ok && e.Value != link {
		return &EditError{
			Reason: fmt.Sprintf("%s can only be %s, because it is the number of that section", excerpt(e.Key), excerpt(link)),
			Hint:   "a link cannot get another number; " + AddLinkHint,
		}
	}

	return nil
}

// numbersLink returns N for an edit of totem.interface.N.linknumber. That key is not among the parsed values: it only
// names its section, so the edit adds the section if it is missing.
func (e Edit) numbersLink() (link string, ok bool) {
	section, name := splitPath(e.Key)
	link, ok = strings.CutPrefix(section, "totem.interface.")

	return link, ok && name == "linknumber"
}

// changes reports whether the edit may change a text, which has these values.
func (e Edit) changes(text []byte, values Map) bool {
	if link, ok := e.numbersLink(); ok {
		return !slices.ContainsFunc(scan(text).sections, func(s *textSection) bool { return s.prefix == "totem.interface."+link })
	}

	return !e.holds(values) || e.Value == "" && isSection(e.Key)
}

// holds reports whether the edit already applies to the parsed values.
func (e Edit) holds(values Map) bool {
	v, ok := values[e.Key]
	if !ok || e.Value == "" {
		return !ok && e.Value == ""
	}
	if v.Type == typeString {
		return v.Text == e.Value
	}
	text, ok := number(e.Value, v.Type)
	return ok && text == v.Text
}

// onlyEdited returns an error unless after is before with the edits, and nothing else.
func onlyEdited(before, after Map, edits []Edit) error {
	edited := map[string]bool{}
	removed := func(key string) bool {
		return slices.ContainsFunc(edits, func(e Edit) bool { return e.Value == "" && strings.HasPrefix(key, e.Key+".") })
	}
	for _, e := range edits {
		edited[e.Key] = true
		if _, isNumber := e.numbersLink(); !isNumber && !e.holds(after) {
			return fmt.Errorf("%s: cannot be set to %s: is it set twice, or written with a dotted name?", e.Key, excerpt(e.Value))
		}
	}
	for _, pair := range [...][2]Map{{before, after}, {after, before}} {
		for key, v := range pair[0] {
			if other, ok := pair[1][key]; !edited[key] && !removed(key) && (!ok || other != v) {
				return fmt.Errorf("%s: the edit would also change this key", key)
			}
		}
	}
	return nil
}

// EditError is the error of an invalid edit, with a hint.
type EditError struct{ Reason, Hint string }

func (e *EditError) Error() string { return e.Reason }

// Hints returns the hint as a list.
func (e *EditError) Hints() []string { return []string{e.Hint} }

// ReadEdits parses edits in the form "totem.token=15000". An empty value removes the key. A * stands for all links in
// "totem.interface.*." and for all nodes in "nodelist.node.*.". Unknown keys are errors, because Corosync would ignore
// them. Of several edits of one key, the last one counts.
func (c *Config) ReadEdits(texts ...string) (out []Edit, err error) {
	for _, text := range texts {
		key, value, ok := strings.Cut(strings.TrimSpace(text), "=")
		if !ok {
			return nil, &EditError{fmt.Sprintf("%q is not KEY=VALUE", text), "write it as in corosync.conf: totem.token=3000"}
		}
		_, written := c.Values[key]
		if err := checkKey(key); err != nil && (value != "" || !isSection(key) && !written) {
			return nil, err
		}
		if position, ok := strings.CutPrefix(key, "nodelist.node."); ok {
			position, _, _ = strings.Cut(position, ".")
			if n, err := strconv.Atoi(position); err == nil && n >= len(c.Nodes) {
				return nil, &EditError{fmt.Sprintf("%s: the nodelist has only %d nodes", key, len(c.Nodes)),
					"the number is the position in the nodelist, from 0, and not the nodeid"}
			}
		}
		for _, key := range c.expand(key) {
			out = slices.DeleteFunc(out, func(e Edit) bool { return e.Key == key })
			out = append(out, Edit{key, value})
		}
	}
	return out, nil
}

// isSection reports whether key is a section that an Edit can remove.
func isSection(key string) bool {
	list, _ := splitPath(key)
	return list == "totem.interface" || key == "quorum.device" || key == "quorum.device.net"
}

// checkKey returns an error for a key that Corosync does not read.
func checkKey(key string) error {
	section, name := splitPath(key)
	if list, number := splitPath(section); list == "totem.interface" || list == "nodelist.node" {
		if _, err := strconv.ParseUint(number, 10, 16); err != nil && number != "*" {
			return &EditError{fmt.Sprintf("%s: %q is not a number", key, number), "use a number as in " + list + ".0, or * for all"}
		}
		section = list
	}
	known, free := knownKeys(section)
	if free || slices.Contains(known, name) {
		return nil
	}
	e := &EditError{"unknown key " + key, "keys are those of corosync.conf(5), with their section: totem.token, quorum.two_node"}
	if near := nearest(name, known); near != "" {
		e.Hint = "did you mean " + join(section, near) + "?"
	} else if other := sectionOf(name); other != "" {
		e.Hint = "did you mean " + join(other, name) + "?"
	}
	return e
}

// expand replaces a * with all links or nodes.
func (c *Config) expand(key string) (out []string) {
	before, after, all := strings.Cut(key, "*")
	switch {
	case !all:
		return []string{key}
	case strings.HasPrefix(before, "totem.interface"):
		for _, l := range c.Links {
			out = append(out, fmt.Sprint(before, l.Number, after))
		}
	default:
		for _, n := range c.Nodes {
			out = append(out, fmt.Sprint(before, n.Position, after))
		}
	}
	return out
}
