package logs

import (
	"slices"
	"strings"
)

// Message is an entry of the catalogue: a kind of message that a program logs. The comment after an entry names the
// program's source file and the versions that log the message; no versions means all since 2015.
type Message struct {
	Program string // name in the log; several are separated by spaces; "": any
	Kind    Kind
	Pattern string // text, with {names} for variable parts
	Meaning string // in plain English
}

// Kind identifies the event. Messages of different versions with the same meaning have the same Kind.
type Kind string

// The main kinds. kinds.go has the others.
const (
	TokenLate         Kind = "token-late"
	TokenLost         Kind = "token-lost"
	NewMembership     Kind = "new-membership"
	LeaveMissing      Kind = "leave-missing"
	Retransmit        Kind = "retransmit"
	ProcessPause      Kind = "process-pause"
	NotScheduled      Kind = "not-scheduled"
	Synchronized      Kind = "synchronized"
	CorosyncStart     Kind = "corosync-start"
	CorosyncStop      Kind = "corosync-stop"
	CorosyncExit      Kind = "corosync-exit"
	ConfigReload      Kind = "config-reload"
	QuorumLost        Kind = "quorum-lost"
	QuorumGained      Kind = "quorum-gained"
	DeviceLost        Kind = "device-lost"
	LinkDown          Kind = "link-down"
	LinkUp            Kind = "link-up"
	LinkReset         Kind = "link-reset"
	NoLinks           Kind = "no-links"
	PmxcfsNoQuorum    Kind = "pmxcfs-no-quorum"
	PmxcfsQuorum      Kind = "pmxcfs-quorum"
	LockLost          Kind = "lock-lost"
	LockAcquired      Kind = "lock-acquired"
	WatchdogWarning   Kind = "watchdog-warning"
	WatchdogAverted   Kind = "watchdog-averted"
	WatchdogExpired   Kind = "watchdog-expired"
	WatchdogAbandoned Kind = "watchdog-abandoned"
	WatchdogOpened    Kind = "watchdog-opened"
	WatchdogArmed     Kind = "watchdog-armed"
	WatchdogDisarmed  Kind = "watchdog-disarmed"
	WatchdogLast      Kind = "watchdog-last"
	HAStatus          Kind = "ha-status"
	HATakeover        Kind = "ha-takeover"
	GuestFailed       Kind = "guest-failed"
	PmxcfsMembers     Kind = "pmxcfs-members"
	ConfigVersion     Kind = "config-version"
	NodeShutdown      Kind = "node-shutdown"
	Members           Kind = "members"
	AuthKey           Kind = "authkey"
	CorosyncCrash     Kind = "corosync-crash"
	CorosyncStops     Kind = "corosync-stops"
	Boot              Kind = "boot"
	KernelStart       Kind = "kernel-start"
	UncleanEnd        Kind = "unclean-end"
	Shutdown          Kind = "shutdown"
	Panic             Kind = "panic"
	Segfault          Kind = "segfault"
	HardwareError     Kind = "hardware-error"
	CPUStuck          Kind = "cpu-stuck"
	ResetReason       Kind = "reset-reason"
	OnBattery         Kind = "on-battery"

	// Routine is for messages that healthy programs log, too. They prove nothing.
	Routine Kind = "routine"
)

// Catalogue returns all known messages.
func Catalogue() []Message {
	return slices.Concat(corosyncMessages, deviceMessages, proxmoxMessages, pacemakerMessages, hostMessages)
}

// pattern is a Message prepared for matching.
type pattern struct {
	*Message
	literals []string // text before, between and after the values

	// mark is the full stop or colon at the end of the message, which people leave out. It is not in literals.
	mark string

	// letters are those of the literals. A text that lacks one of them does not match.
	letters letterSet
}

// indexKey is the index key of a pattern: program and first word. The word is "" if the text begins with a value.
type indexKey struct{ program, word string }

var index = newIndex(Catalogue())

func newIndex(all []Message) map[indexKey][]pattern {
	index := map[indexKey][]pattern{}
	for i := range all {
		p := pattern{Message: &all[i]}
		for rest := p.Pattern; ; {
			literal, value, ok := strings.Cut(rest, "{")
			p.literals = append(p.literals, literal)
			if !ok {
				break
			}
			_, rest, _ = strings.Cut(value, "}")
		}
		p.splitMark()
		p.letters = lettersOf(strings.Join(p.literals, ""))

		word, whole := firstWord(p.literals[0])
		if !whole && len(p.literals) > 1 { // the first value may continue the word
			word = ""
		}
		for program := range strings.SplitSeq(p.Program, " ") {
			index[indexKey{program, word}] = append(index[indexKey{program, word}], p)
		}
	}
	return index
}

// splitMark moves the mark from the last literal, if the rest of that is long enough to tell the message from others.
func (p *pattern) splitMark() {
	const shortest = 20

	last := &p.literals[len(p.literals)-1]
	if words := strings.TrimRight(*last, ".:!"); len(words) >= shortest && len(words) == len(*last)-1 {
		*last, p.mark = words, (*last)[len(words):]
	}
}

// firstWord returns the first word of a text, and whether another character follows it.
func firstWord(s string) (word string, ends bool) {
	for i := range len(s) {
		switch s[i] {
		case ' ', ':', '[', '(', '=', '\'':
			return s[:i], true
		}
	}
	return s, false
}

// letterSet has a bit for each letter of ASCII. Other bytes share these bits.
type letterSet uint64

func lettersOf(text string) (set letterSet) {
	for i := range len(text) {
		set |= letterSet(text[i]>>6&1) << (text[i] & 63)
	}
	return set
}

// identify finds the event's message in the catalogue.
func (e *Event) identify() {
	const few = 8

	word, _ := firstWord(e.Text)
	for _, at := range [...]indexKey{{e.Program, word}, {e.Program, ""}, {"", word}, {"", ""}} {
		patterns := index[at]
		letters := ^letterSet(0)
		if len(patterns) > few && at.word == "" { // These have to be searched for in the whole text.
			letters = lettersOf(e.Text)
		}

		for i := range patterns {
			p := &patterns[i]
			if p.letters&^letters != 0 {
				continue
			}
			if values, ok := p.match(e.Text); ok {
				e.Kind, e.Message, e.values = p.Kind, p.Message, values
				if e.Kind == Shutdown && e.ofUserSession() {
					e.Kind = Routine
				}
				return
			}
		}
	}
}

// ofUserSession reports whether the line is from the systemd of a user. That one shuts down after each last logout, in
// the same words as the node.
func (e *Event) ofUserSession() bool { return e.Program == "systemd" && e.PID > 1 }

// match returns the values in a text. Each value extends to the next literal; the last literal must end the text.
func (p *pattern) match(text string) ([]string, bool) {
	text = strings.TrimSuffix(text, p.mark)

	last := len(p.literals) - 1
	if last == 0 {
		return nil, text == p.literals[0]
	}
	text, ok := strings.CutPrefix(text, p.literals[0])
	if !ok || !strings.HasSuffix(text, p.literals[last]) {
		return nil, false
	}

	values := make([]string, 0, 8) // It stays on the stack: most patterns that get this far do not match.
	for _, literal := range p.literals[1:last] {
		i := strings.Index(text, literal)
		if i < 0 {
			return nil, false
		}
		values, text = append(values, text[:i]), text[i+len(literal):]
	}
	if text, ok = strings.CutSuffix(text, p.literals[last]); !ok {
		return nil, false
	}
	return append(append(make([]string, 0, last), values...), text), true
}
