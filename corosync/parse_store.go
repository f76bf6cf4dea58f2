package corosync

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// parser is main_config_parser_cb of exec/coroparse.c with its struct main_cp_cb_data.
type parser struct {
	file     string
	knet     bool // The file mentions knet, so it is not for Corosync 2.
	line     int
	values   Map
	lines    map[string]int
	written  []writtenKey
	warnings []Problem
	counts   [Refusal + 1]int // These are the numbers of warnings by weight.
	nested   []Problem        // sections where none are allowed: a warning, or the cause of an error

	node      int // position of the next node{}
	nodelists int // number of nodelist{} sections
	link      uint64
	numbered  string             // linknumber, else ringnumber of the open interface{}, as written
	sections  map[string]int     // by that number: the last line of its interface{}
	iface     map[string]pending // keys of the open interface{}, by cmap name
	members   []pending
	subsys    *string
	daemon    *string
	logKeys   []pending
}

func (p *parser) fail(key, reason, hint string) *Problem {
	return &Problem{File: p.file, Line: p.line, Key: key, Reason: reason, Hint: hint}
}

func (p *parser) warn(key, reason, hint string) { p.warnAt(p.line, key, reason, hint) }

func (p *parser) warnAt(line int, key, reason, hint string) {
	p.record(Problem{File: p.file, Line: line, Key: key, Reason: reason, Hint: hint, Weight: Serious})
}

// record keeps a warning, unless there are more of its weight than can be shown.
func (p *parser) record(warning Problem) {
	p.counts[warning.Weight]++
	if p.counts[warning.Weight] <= maxWarnings+1 {
		p.warnings = append(p.warnings, warning)
	}
}

// warnTwice warns of a key that has been set before. That is serious if the value that is lost would have had an effect.
func (p *parser) warnTwice(path string, first, used pending) {
	section, name := splitPath(path)
	low, high := min(first.line, used.line), max(first.line, used.line)
	warning := Problem{
		File: p.file, Line: high, Key: path, Weight: Serious, Hint: "remove one of the two",
		Reason: fmt.Sprintf("set on line %d and on line %d: Corosync uses line %d", low, high, used.line),
	}

	// Corosync 2 has a section for each ring. Corosync 3 reads them all as link 0, and takes the links from the nodelist.
	_, rings := p.values["totem.interface.ringnumber"]
	ofRing := rings && section == "totem.interface" && !strings.HasPrefix(name, "knet_")

	_, ignored := obsolete(section, name)
	if first.text == used.text || ofRing || ignored || name == "bindnetaddr" || onlyLogging(section) {
		warning.Weight = Note
	}

	p.record(warning)
}

// writtenKey is one `key: value` line of the file.
type writtenKey struct {
	section, key string
	line         int
}

// pending is a key that is stored when its section ends.
type pending struct {
	key, typ, text string
	line           int
}

// states are the sections for which Corosync's parser has a state of its own (enum main_cp_cb_data_state of
// exec/coroparse.c). Other sections keep the state of the enclosing one.
var states = strings.Fields(`totem totem.interface totem.interface.member nodelist nodelist.node quorum quorum.device system
	logging.logger_subsys logging.logging_daemon uidgid
	resources resources.system resources.system.memory_used resources.process resources.process.memory_used`)

// sectionStart reads `name {`. It includes PARSER_CB_SECTION_START.
func (p *parser) sectionStart(outer section, line string) (section, *Problem) {
	name, after, _ := strings.Cut(line, "{")
	name = trimName(name)
	switch {
	case name == "":
		return outer, p.fail(outer.path, "missing section name before '{'", "the brace must be on the same line as the section's name")
	case trimLeft(after) != "":
		return outer, p.fail(outer.path, "extra characters after '{'", "sections on one line are not allowed, and no value can hold a '{'")
	case len(outer.path)+len(name)+1 >= maxKeyName:
		return outer, p.fail(outer.path, "section name makes the path too long", "")
	}
	s := section{join(outer.path, name), outer.state, p.line}
	if slices.Contains(states, s.path) {
		s.state = s.path
	}
	switch s.path {
	case "totem.interface":
		p.link, p.numbered, p.members = 0, "", nil
	case "logging.logger_subsys", "logging.logging_daemon":
		p.subsys, p.daemon, p.logKeys = nil, nil, nil
	case "nodelist":
		p.node = 0
		p.nodelists++
		if p.nodelists > 1 {
			p.warn(s.path, "a second nodelist{}: Corosync starts counting its nodes at 0 again, so they overwrite those of the first, key by key",
				"keep all nodes in one nodelist{}")
		}
	}
	if s.state != s.path {
		switch s.state {
		case "nodelist.node", "logging.logger_subsys", "logging.logging_daemon":
			p.nested = append(p.nested, *p.fail(s.path, "a section inside another one: Corosync before 3.1.10 ends the outer one with it",
				"is a closing brace missing above? Corosync ignores sections here"))
		case "uidgid", "totem.interface.member":
			return s, p.fail(s.path, "no sections are allowed here; only Corosync before 3.1.10 lets them pass", "is a closing brace missing above?")
		}
	}
	return s, nil
}

// sectionEnd is PARSER_CB_SECTION_END: it stores the keys that were held back until the end of the section.
func (p *parser) sectionEnd(path string) *Problem {
	switch path {
	case "nodelist.node":
		p.node++
	case "totem.interface":
		return p.endInterface()
	case "logging.logger_subsys", "logging.logging_daemon":
		return p.endLogger(path)
	}
	return nil
}

// item is PARSER_CB_ITEM: it stores one key.
func (p *parser) item(path, value, state string) *Problem {
	switch state {
	case "totem.interface":
		return p.interfaceItem(path, value)
	case "totem.interface.member":
		if path != "totem.interface.member.memberaddr" {
			return p.fail(path, "only memberaddr is allowed in a member section", "")
		}
		p.members = append(p.members, pending{path, typeString, value, p.line})
		return nil
	case "nodelist.node":
		rest, _ := strings.CutPrefix(path, "nodelist.node.")
		return p.store(path, fmt.Sprintf("nodelist.node.%d.%s", p.node, rest), typeOf(path), value)
	case "logging.logger_subsys", "logging.logging_daemon":
		switch key := strings.TrimPrefix(path, state+"."); {
		case key == "subsys":
			p.subsys = &value
		case key == "name" && state == "logging.logging_daemon":
			p.daemon = &value
		default:
			p.logKeys = append(p.logKeys, pending{key, typeString, value, p.line})
		}
		return nil
	case "uidgid":
		return p.uidgidItem(path, value)
	}
	typ := typeString
	if typedIn(state, path) {
		typ = typeOf(path)
	}
	if words := allowedValues(path); words != nil && !slices.Contains(words, value) && (state == "totem" || state == "system") {
		hint := "use one of " + strings.Join(words, ", ")
		if path == "totem.crypto_cipher" {
			hint = "use one of " + strings.Join(classicCiphers, ", ")
		}
		if strings.Contains(value, "#") {
			hint = "a comment needs a line of its own"
		}
		problem := p.fail(path, excerpt(value)+" is not a valid value", hint)
		if path == "totem.crypto_cipher" && value == "3des" && !p.knet {
			problem.Corosync2 = true
			problem.Hint = hintCorosync2("use aes256")
		}
		return problem
	}
	if path == "totem.ip_dscp" && state == "totem" {
		return p.dscp(path, value)
	}
	return p.store(path, path, typ, value)
}

// typedIn reports whether Corosync assigns a type to a key in this state. A dotted key written elsewhere is only a
// string.
func typedIn(state, path string) bool {
	section, key := splitPath(path)
	switch state {
	case "totem", "quorum", "quorum.device":
		return section == state
	case "resources":
		return key == "watchdog_timeout"
	}
	return key == "poll_period" && strings.HasPrefix(state, "resources.")
}

// store converts a value to its type and stores it, as icmap_set_*_r do.
func (p *parser) store(path, key, typ, value string) *Problem {
	text, problem := p.convert(path, typ, value)
	if problem != nil {
		return problem
	}
	return p.set(path, pending{key, typ, text, p.line})
}

// convert returns a value in the normal form of its type.
func (p *parser) convert(path, typ, value string) (text string, problem *Problem) {
	if typ == typeString {
		return value, nil
	}
	text, ok := number(value, typ)
	if ok {
		return text, nil
	}
	reason := excerpt(value) + " is not an integer"
	if low, high := limits(typ); typ != typeU64 {
		reason += fmt.Sprintf(" from %d to %d", low, high)
	}
	return "", p.fail(path, reason, numberHint(value))
}

func (p *parser) set(path string, v pending) *Problem {
	if len(v.key) > maxKeyName-1 { // snprintf into char[ICMAP_KEYNAME_MAXLEN]
		v.key = v.key[:maxKeyName-1]
	}
	if _, exists := p.values[v.key]; !exists && !validKeyName(v.key) {
		return p.fail(path, "Corosync cannot store the key "+excerpt(v.key), keyNameHint(v.key))
	}
	if other, exists := p.lines[v.key]; exists && (p.nodelists < 2 || !strings.HasPrefix(v.key, "nodelist.")) {
		p.warnTwice(path, pending{text: p.values[v.key].Text, line: other}, v)
	}
	p.values[v.key] = Value{Type: v.typ, Text: v.text}
	p.lines[v.key] = v.line
	return nil
}

// dscp stores totem.ip_dscp as Corosync 3.1.10 does; older ones keep any string and ignore it.
func (p *parser) dscp(path, value string) *Problem {
	n, ok := dscpValue(value)
	if !ok {
		p.warn(path, excerpt(value)+" is neither a number from 0 to 63 nor a DSCP name: Corosync 3.1.10 and later reject it", "use a number, csN, afNN or ef")
		return p.store(path, path, typeString, value)
	}
	return p.store(path, path, typeU8, strconv.Itoa(n))
}

// interfaceItem holds a key back until the link number is known.
func (p *parser) interfaceItem(path, value string) *Problem {
	section, key := splitPath(path)
	if path == "totem.interface.ringnumber" && p.numbered == "" {
		p.numbered = value
	}
	if known, _ := knownKeys("totem.interface"); section != "totem.interface" || !slices.Contains(known, key) {
		return p.store(path, path, typeString, value) // the key contains no link number
	}
	text, problem := p.convert(path, typeOf(path), value)
	if problem != nil {
		return problem
	}
	if key == "linknumber" {
		p.link, _ = strconv.ParseUint(text, 10, 8)
		p.numbered = text
		return nil
	}
	if first, twice := p.iface[key]; twice {
		p.warnTwice(path, first, pending{text: text, line: p.line})
	}
	p.iface[key] = pending{key, typeOf(path), text, p.line}
	return nil
}

// uidgidItem stores the users that may connect to Corosync. Corosync resolves the names when it starts; they are not
// checked here.
func (p *parser) uidgidItem(path, value string) *Problem {
	section, kind := splitPath(path)
	if section != "uidgid" || kind != "uid" && kind != "gid" {
		return p.fail(path, "only uid and gid are allowed in uidgid{}", "")
	}
	id, err := strconv.ParseUint(value, 10, 32)
	if err != nil {
		return nil
	}
	return p.set(path, pending{fmt.Sprintf("uidgid.config.%s.%d", kind, id), typeU8, "1", p.line})
}

func (p *parser) endInterface() *Problem {
	defer clear(p.iface)
	p.sections[p.numbered] = p.line
	keys, _ := knownKeys("totem.interface")
	for _, key := range keys {
		v, ok := p.iface[key]
		if !ok {
			continue
		}
		if n, err := strconv.ParseUint(v.text, 10, 32); err == nil && v.typ == typeU32 && n > 1<<31-1 {
			p.warnAt(v.line, "totem.interface."+key, fmt.Sprintf("%d is too large for Corosync: the key is ignored", n), "use a smaller number")
			continue // data->knet_... is a signed int, and only values above -1 are stored
		}
		v.key = fmt.Sprintf("totem.interface.%d.%s", p.link, key)
		if problem := p.set("totem.interface."+key, v); problem != nil {
			return problem
		}
	}
	for i, v := range slices.Backward(p.members) { // qb_list_add puts the newest first
		v.key = fmt.Sprintf("totem.interface.%d.member.%d", p.link, len(p.members)-1-i)
		if problem := p.set("totem.interface.member.memberaddr", v); problem != nil {
			return problem
		}
	}
	return nil
}

// endLogger stores the keys of a logging section: those of another daemon below its name, those of a subsystem below that.
// The newest come first, so that the first of two equal keys is kept.
func (p *parser) endLogger(path string) *Problem {
	own := path == "logging.logger_subsys"
	switch {
	case own && p.subsys == nil:
		return p.fail(path, "no subsys key", "name the subsystem of this section, for example `subsys: TOTEM`")
	case !own && p.daemon == nil:
		return p.fail(path, "no name key", "name the daemon of this section, for example `name: corosync`")
	}
	own = own || *p.daemon == "corosync"
	slices.Reverse(p.logKeys)
	prefix, keys := "logging.", p.logKeys
	if own && p.subsys != nil {
		prefix = "logging.logger_subsys."
	} else if !own {
		prefix = "logging.logging_daemon." + *p.daemon + "."
	}
	if p.subsys != nil {
		prefix += *p.subsys + "."
		keys = append(keys, pending{"subsys", typeString, *p.subsys, p.line})
	}
	if !own {
		keys = append(keys, pending{"name", typeString, *p.daemon, p.line})
	}
	for _, v := range keys {
		v.key = prefix + v.key
		if problem := p.set(v.key, v); problem != nil {
			return problem
		}
	}
	return nil
}
