package pasted

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// haStatus is the output of ha-manager status (PVE/API2/HA/Status.pm).
type haStatus struct {
	// nodes are the nodes that the output names, and active those whose LRM holds its lock.
	nodes, active []string

	// lrms are the nodes with a line about their LRM, and idle those whose LRM has no guest and has closed its watchdog.
	lrms, idle []string

	// released are the nodes whose LRM is disarmed, and has released its watchdog.
	released []string

	// quorate is true if the output says "quorum OK", and managed if it shows an active master.
	quorate, managed bool

	// modes are sentences about LRMs that are in maintenance, disarmed or shutting down.
	modes []string

	faults []fault

	// unclear has the numbers of the lines that seem to belong to the output, and were not understood.
	unclear []int

	// doubtful has those that only begin like its lines. They count if the text has such output.
	doubtful []int
}

// fault is something that a status shows as broken now.
type fault struct{ name, text, repair string }

var (
	haLine     = lazyregexp.New(`^(lrm|master|service) ([\w.:-]+) \(([^()]+)\)(?: - [^()]*(?:\([^()]*\)[^()]*)*)?$`)
	haNoQuorum = lazyregexp.New(`^quorum No quorum on node '([\w.-]+)'`)

	// haLike matches what is left of such lines after any treatment. A line of prose can match haWord, too.
	haLike = lazyregexp.New(`^lrm |^service \w+:|(?i)\b(lrm|master|service \w+:\d+) ?[\w.-]* ?\(|old timestamp|no quorum on node`)
	haWord = lazyregexp.New(`^(quorum|master|lrm|service)( |$)`)

	dashes = strings.NewReplacer("‐", "-", "‑", "-", "–", "-", "—", "-", "−", "-")
)

// The states of guests that are faults, and the others (HA/Tools.pm get_verbose_service_state).
var (
	faultyGuestStates = []string{"error", "fence", "recovery"}
	soundGuestStates  = []string{
		"started", "starting", "stopped", "stopping", "disabled", "ignored", "ignore", "queued", "deleting", "not found", "freeze",
		"migrate", "relocate", "request_stop", "request_start", "request_start_balance", "clearing error flag",
	}
)

// add reads the first of some lines, which has a number. It returns how many lines belong to the output: more than one if
// the line was wrapped, and none if it is of another kind.
func (h *haStatus) add(number int, lines []string) int {
	const maxParts = 4

	like := haLike.MatchString(lines[0])
	if !like && !haWord.MatchString(lines[0]) {
		return 0
	}

	for parts := 1; parts <= min(maxParts, len(lines)); parts++ {
		if h.addLine(dashes.Replace(strings.Join(lines[:parts], " "))) {
			return parts
		}
	}

	if !like {
		h.doubtful = append(h.doubtful, number)
		return 0
	}
	h.unclear = append(h.unclear, number)

	return 1
}

// end is called after the last line of the text.
func (h *haStatus) end() {
	if len(h.nodes) > 0 {
		h.unclear = slices.Sorted(slices.Values(slices.Concat(h.unclear, h.doubtful)))
	}
}

// addLine reports whether it has understood a whole line.
func (h *haStatus) addLine(line string) bool {
	if line == "quorum OK" {
		h.quorate = true
		return true
	}
	if m := haNoQuorum.FindStringSubmatch(line); m != nil {
		h.name(m[1])
		h.fail("present quorum", "run pvecm status on "+m[1], "ha-manager reports that %s has no quorum", m[1])
		return true
	}
	m := haLine.FindStringSubmatch(line)
	if m == nil {
		return false
	}

	kind, name, details := m[1], m[2], strings.Split(m[3], ", ")
	if kind == "service" {
		state := details[len(details)-1]
		faulty := slices.Contains(faultyGuestStates, state)
		if faulty {
			h.fail("HA guest "+name, "find the reason with: journalctl -u pve-ha-crm -u pve-ha-lrm", "HA has %s in the state %s", name, state)
		}
		return faulty || slices.Contains(soundGuestStates, state)
	}

	daemon, effect := "pve-ha-crm", "no guest is recovered"
	if kind == "lrm" {
		daemon, effect = "pve-ha-lrm", "it cannot take over HA guests"
	}
	look := fmt.Sprintf("on %s: systemctl status %s", name, daemon)

	switch state := details[0]; {
	case state == "active" && kind == "lrm" && !slices.Contains(h.active, name):
		h.active = append(h.active, name)
	case state == "active" && kind == "master":
		h.managed = true
	case state == "idle" && kind == "lrm" && !slices.Contains(h.idle, name):
		h.idle = append(h.idle, name)
	case state == "active", state == "idle", state == "wait_for_agent_lock":
	case state == "disarm mode" && slices.Contains(details, "watchdog released"):
		if !slices.Contains(h.released, name) {
			h.released = append(h.released, name)
		}
	case strings.HasSuffix(state, " mode"):
		if text := fmt.Sprintf("ha-manager shows %s in %s", name, state); !slices.Contains(h.modes, text) {
			h.modes = append(h.modes, text)
		}
	case state == "old timestamp - dead?":
		h.fail("HA on "+name, look, "%s on %s has not reported since %s, so %s", daemon, name, details[len(details)-1], effect)
	case strings.HasPrefix(state, "unable to read"):
		h.fail("HA on "+name, look, "%s on %s has left no status, so %s", daemon, name, effect)
	case state == "lost_agent_lock":
		h.fail("HA on "+name, look, "%s on %s has lost its lock, so the node is about to be fenced", daemon, name)
	case state == "detected time drift!":
		h.fail("HA on "+name, "compare the clocks of all nodes: chronyc tracking", "the clock of %s is ahead of that of another node", name)
	default:
		return false
	}

	h.name(name)
	if kind == "lrm" && !slices.Contains(h.lrms, name) {
		h.lrms = append(h.lrms, name)
	}
	return true
}

func (h *haStatus) name(node string) {
	if !slices.Contains(h.nodes, node) {
		h.nodes = append(h.nodes, node)
	}
}

func (h *haStatus) fail(name, repair, format string, args ...any) {
	if f := (fault{name, fmt.Sprintf(format, args...), repair}); !slices.Contains(h.faults, f) {
		h.faults = append(h.faults, f)
	}
}

// works reports whether the output shows quorum, a master and no fault.
func (h *haStatus) works() bool {
	return h.quorate && h.managed && len(h.faults)+len(h.unclear)+len(h.modes)+len(h.released) == 0
}

// unknown returns what the output leaves open about a cluster with so many members, in sentences.
func (h *haStatus) unknown(members int) (out []string) {
	if len(h.unclear) > 0 {
		out = append(out, h.unclearLines()+": paste the output of ha-manager status as it was printed")
	}
	if len(h.nodes) > 0 && len(h.lrms) < members {
		out = append(out, fmt.Sprintf("ha-manager shows the LRMs of only %d of %d members", len(h.lrms), members))
	}
	return out
}

// unclearLines names the lines that were not understood, in a clause.
func (h *haStatus) unclearLines() string {
	if more := len(h.unclear) - 1; more > 0 {
		return fmt.Sprintf("line %d and %d more about HA were not understood", h.unclear[0], more)
	}
	return fmt.Sprintf("line %d about HA was not understood", h.unclear[0])
}

// observed returns what the output shows, in sentences.
func (h *haStatus) observed() (out []string) {
	switch {
	case h.disarmed():
		return append([]string{"ha-manager shows HA as disarmed: no node will be fenced, and HA will not recover any guest"}, h.faultTexts()...)
	case len(h.active) > 0:
		out = append(out, "ha-manager shows HA as active on "+format.List(h.active)+", which will be fenced without quorum")
		if len(h.idle) > 0 {
			out = append(out, "HA is idle on "+format.List(h.idle)+", which would keep running")
		}
	case len(h.lrms) > 0:
		out = append(out, "ha-manager shows HA as active on no node")
	}
	if len(h.released) > 0 {
		out = append(out, "ha-manager shows "+format.List(h.released)+" in disarm mode")
	}

	return slices.Concat(out, h.modes, h.faultTexts())
}

// disarmed reports whether every LRM that the output shows has released its watchdog.
func (h *haStatus) disarmed() bool { return len(h.released) > 0 && len(h.released) == len(h.lrms) }

func (h *haStatus) faultTexts() (out []string) {
	for _, f := range h.faults {
		out = append(out, f.text)
	}
	return out
}
