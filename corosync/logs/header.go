package logs

import (
	"strconv"
	"strings"
)

// anyHeader parses what follows the time stamp in any of the forms below, and stores the message in Text. Each form
// may lack the host.
//
//	pve1 corosync[10]: text                          syslog, journalctl
//	pve1 daemon.notice corosync[10]: text            BusyBox
//	[10] pve1 corosync notice  [TOTEM ] text         Corosync's own file
//	pve1 notice  [TOTEM ] text                       corosync -f; also without the level
//	[10] pve1    crmd:  notice: function: text       the file of Pacemaker 1.1
//	pve1 pacemaker-fenced [10] (function) notice: text   that of later versions
//	error   text                                     corosync-qnetd -f and corosync-qdevice -f, if the text is in the catalogue
//	WARN exited: text                                supervisord, as in containers
//	pve1 text                                        if the text is in the catalogue
func (e *Event) anyHeader(s string) bool {
	s = strings.TrimLeft(s, " ")
	if pid, rest, ok := cutTag(s); ok && number(pid) > 0 {
		e.PID = number(pid)
		s = rest
	}

	host, rest := cutWord(s)
	second, afterSecond := cutWord(rest)
	if level := capitalLevel(host); level != "" {
		e.Level = level
		return e.supervisorMessage(rest) || e.bareMessage(rest) || e.programHeader(rest)
	}
	if hasPID := strings.HasSuffix(second, "]:"); hasPID && isHost(host) && host[0] != '[' { // Nearly all lines have this form.
		e.Host = host
		e.namedHeader(second, afterSecond)
		return true
	}
	if isHost(host) && second == "task" && strings.HasPrefix(afterSecond, "UPID:") { // A worker of Proxmox VE has this name.
		e.Host, e.Program = host, second
		_, e.Text = cutWord(afterSecond)
		return true
	}
	if e.programHeader(s) {
		return true
	}

	if isLevel(host) && DaemonOf(strings.TrimSuffix(second, ":")) == NoDaemon {
		e.Level = host
		return e.bareMessage(rest)
	}
	if _, level, _ := strings.Cut(second, "."); isLevel(level) {
		rest = afterSecond
	}
	if isHost(host) && e.programHeader(rest) {
		e.Host = host
		return true
	}

	if e.bareMessage(s) {
		return true
	}
	if isHost(host) && e.bareMessage(rest) {
		e.Host = host
		return true
	}
	return false
}

// capitalLevel returns the level for a word in capitals, as programs without syslog write it, or "".
func capitalLevel(word string) string {
	if len(word) > 2 && word[0] == '[' {
		word = word[1 : len(word)-1]
	}

	switch word {
	case "CRIT", "CRITICAL", "FATAL":
		return "crit"
	case "ERRO", "ERROR":
		return "error"
	case "WARN", "WARNING":
		return "warning"
	case "INFO", "NOTICE":
		return "info"
	case "DEBG", "DEBUG":
		return "debug"
	}
	return ""
}

// supervisorMessage accepts what supervisord logs about its programs (supervisor/process.py).
func (e *Event) supervisorMessage(s string) bool {
	for _, start := range [...]string{"spawned: ", "spawnerr: ", "success: ", "exited: ", "stopped: ", "gave up: ", "supervisord "} {
		if strings.HasPrefix(s, start) {
			e.Program, e.Text = "supervisord", s
			return true
		}
	}
	return false
}

// programHeader parses a header that begins with the program, or with what shows the program.
func (e *Event) programHeader(s string) bool {
	word, rest := cutWord(s)

	if name, ok := strings.CutSuffix(word, ":"); ok && name != "" {
		mayBeText := !strings.Contains(name, "[") && DaemonOf(name) == NoDaemon // "link: host: 2 link: 0 is down"
		if !mayBeText || !e.bareMessage(s) {
			e.namedHeader(word, rest)
		}
		return true
	}

	if daemon := DaemonOf(word); daemon == Pacemaker || daemon == SBD {
		pid, rest, ok := cutTag(rest)
		if _, text, found := strings.Cut(rest, ") "); ok && found {
			e.Program = word
			e.PID = number(pid)
			e.Text = strings.TrimLeft(text, " ")
			return true
		}
	}

	if level, ok := strings.CutPrefix(word, "corosync"); ok && (level == "" || isLevel(level)) {
		return e.taggedMessage(strings.TrimLeft(level+" "+rest, " "))
	}
	return e.taggedMessage(s)
}

// namedHeader takes the program from "corosync[10]:" or "kernel:", and the text that follows it.
func (e *Event) namedHeader(word, text string) {
	name, pid, hasPID := strings.Cut(strings.TrimSuffix(word, ":"), "[")
	if hasPID {
		e.PID, _ = strconv.Atoi(strings.TrimSuffix(pid, "]"))
	}
	e.Program = programOfUnit(name)
	e.Text = text
	if !strings.HasPrefix(text, "[") && DaemonOf(e.Program) == Corosync {
		e.standardError()
	}
}

// standardError removes the time and level of a line that Corosync wrote to its standard error, and so to the journal.
func (e *Event) standardError() {
	text := e.Text
	if s, ok := findStamp(text); ok && s.before == "" {
		text = strings.TrimLeft(s.after, " ")
	}
	e.taggedMessage(text)
}

// programOfTag has the tags of Corosync's subsystems and of the parts of pmxcfs.
var programOfTag = func() map[string]string {
	all := map[string]string{}
	for tag := range strings.FieldsSeq("TOTEM KNET MAIN QUORUM VOTEQ SERV CFG CMAP CPG QB WD SYNC MON PLOAD") {
		all[tag] = "corosync"
	}
	for tag := range strings.FieldsSeq("dcdb status quorum confdb database main ipcs") {
		all[tag] = "pmxcfs"
	}
	return all
}()

// taggedMessage parses "notice  [TOTEM ] text", with or without the level.
func (e *Event) taggedMessage(s string) bool {
	level, rest := cutWord(s)
	if !isLevel(level) {
		level, rest = "", s
	}
	tag, _, ok := cutTag(rest)
	if !ok || programOfTag[tag] == "" {
		return false
	}
	e.Program = programOfTag[tag]
	e.Level = level
	e.Text = rest
	return true
}

// bareMessages are the patterns that are long enough to show their program, by their first word.
var bareMessages = func() map[string][]pattern {
	const shortest = 14

	all := map[string][]pattern{}
	for key, patterns := range index {
		for _, p := range patterns {
			first, _, _ := strings.Cut(p.Program, " ")
			distinct := key.word != "" && len(strings.Join(p.literals, "")) >= shortest
			if distinct && key.program == first && DaemonOf(first) != NoDaemon {
				all[key.word] = append(all[key.word], p)
			}
		}
	}
	return all
}()

// bareMessage accepts a message of the catalogue that has no header at all.
func (e *Event) bareMessage(s string) bool {
	word, _ := firstWord(s)
	program := ""
	for _, p := range bareMessages[word] {
		name, _, _ := strings.Cut(p.Program, " ")
		if _, ok := p.match(s); ok && (program == "" || name < program) {
			program = name
		}
	}
	if program == "" {
		return false
	}
	e.Program = program
	e.Text = s
	return true
}

// syslogHeader parses "HOST PROGRAM PID MESSAGE-ID DATA text" (RFC 5424).
func (e *Event) syslogHeader(s string) bool {
	fields := strings.SplitN(strings.TrimLeft(s, " "), " ", 5)
	if len(fields) < 5 {
		return false
	}
	text, ok := strings.CutPrefix(fields[4], "- ")
	if !ok {
		_, text, ok = strings.Cut(fields[4], "] ")
	}
	e.Host = fields[0]
	e.Program = fields[1]
	e.PID = number(fields[2])
	e.Text = strings.TrimLeft(text, " ")
	return ok
}

// programOfUnit returns the program for the name that journalctl -o with-unit prints in its place.
func programOfUnit(name string) string {
	switch name {
	case "init.scope":
		return "systemd"
	case "pve-cluster.service":
		return "pmxcfs"
	case "chrony.service":
		return "chronyd"
	}
	name, _, _ = strings.Cut(strings.TrimSuffix(name, ".service"), "@")
	return name
}

func cutWord(s string) (word, rest string) {
	i := strings.IndexByte(s, ' ')
	if i < 0 {
		return s, ""
	}
	return s[:i], strings.TrimLeft(s[i:], " ")
}

// isHost reports whether a word can be the name of a host, or what people put in its place.
func isHost(word string) bool {
	const longest = 253
	for i := range len(word) {
		switch word[i] {
		case ';', ',', '=', '{', '}':
			return false
		}
	}
	return word != "" && len(word) <= longest && !strings.HasSuffix(word, ":")
}
