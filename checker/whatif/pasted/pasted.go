// Package pasted reads the output of Corosync's tools as people paste it: pvecm status and pvecm nodes,
// corosync-quorumtool, corosync-cfgtool -s or -n, corosync-qdevice-tool -s, and ha-manager status. A text may have
// several of them, from several nodes, between prompts and prose. The package turns them into the present state of a
// whatif.Cluster.
package pasted

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Status is what a text shows of a cluster.
type Status struct {
	Conf []byte // This is a corosync.conf that the text contains, or nil.

	quorum  *quorumRun   // The answer starts from this run. It is nil if the text shows only links.
	apart   []uint32     // These nodes show a ring of their own.
	links   []*linkRun   // There is at most one for each node.
	devices []*deviceRun // There is at most one for each node.
	ha      haStatus
	notes   []string

	// outside has a sentence for each machine that says that it is not in this cluster.
	outside []string

	lines      []string // These are the lines of the text, without decoration.
	renumbered bool     // Large node ids were replaced.
}

// Error is the reason why a text cannot be used.
type Error struct {
	Line         int // It is 0 if the reason concerns the whole text.
	Reason, Hint string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Reason
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Reason)
}

// Hints returns what to do about the error.
func (e *Error) Hints() []string { return []string{e.Hint} }

const (
	hintComplete = "paste the complete output of pvecm status, corosync-quorumtool -s, or corosync-cfgtool -s or -n"
	hintOne      = "keep the output of one moment"
)

// cut returns the error about an output that lacks lines.
func cut(line int, format string, args ...any) error {
	return &Error{Line: line, Reason: "the output is cut off: " + fmt.Sprintf(format, args...), Hint: hintComplete}
}

// Is reports whether a text has output of one of the tools. Parse may still refuse it.
func Is(text []byte) bool {
	return read(text).found()
}

func (r *reader) found() bool {
	return len(r.quorums) > 0 || len(r.links) > 0 || len(r.devices) > 0 || len(r.ha.nodes) > 0
}

// Parse reads a text. It refuses output that is cut off, and runs that contradict each other without showing which is newer.
func Parse(text []byte) (*Status, error) {
	r := read(text)
	if !r.found() {
		if len(r.outside) > 0 {
			return nil, &Error{Reason: r.outside[0], Hint: "paste the output of pvecm status from a member of the cluster"}
		}
		if r.noDevice > 0 {
			return nil, &Error{r.noDevice, "corosync-qdevice does not run there, so the node has no vote of the QDevice",
				"see why with systemctl status corosync-qdevice; the output of pvecm status shows what that costs"}
		}
		if r.failed > 0 {
			return nil, &Error{r.failed, "the tool could not reach Corosync, so the output shows nothing about the cluster",
				"run it as root on a node where Corosync runs; 'quorumwatch explain' finds in the logs why it does not"}
		}
		return nil, &Error{Reason: "no output of Corosync's tools was found", Hint: hintComplete}
	}

	s := &Status{Conf: r.conf.text(), ha: r.ha, outside: r.outside, lines: r.lines}
	if r.noDevice > 0 {
		s.Note("line %d: corosync-qdevice does not run there", r.noDevice)
	}
	if r.failed > 0 {
		s.Note("line %d: the tool could not reach Corosync there", r.failed)
	}
	if err := s.chooseQuorum(r.quorums, r.links); err != nil {
		return nil, err
	}
	if err := s.chooseLinks(r.links); err != nil {
		return nil, err
	}
	if err := s.chooseDevices(r.devices); err != nil {
		return nil, err
	}
	if r.failed > 0 && len(s.outside) == 0 && s.ofOneNode() {
		s.outside = []string{fmt.Sprintf("Corosync does not answer on the machine of line %d", r.failed)}
	}

	return s, nil
}

// ofOneNode reports whether the status shows a cluster that expects no other node.
func (s *Status) ofOneNode() bool {
	return s.quorum != nil && s.quorum.count == 1 && s.quorum.expected() <= s.quorum.nodeVotes()
}

// Note adds a sentence about the input to the answer.
func (s *Status) Note(format string, args ...any) {
	s.notes = append(s.notes, fmt.Sprintf(format, args...))
}

// reader sorts the lines of a text into the runs of the tools.
type reader struct {
	lines    []string
	quorums  []*quorumRun
	links    []*linkRun
	devices  []*deviceRun
	ha       haStatus
	conf     confReader
	failed   int // This is the first line with an error of a tool, or 0.
	noDevice int // This is a line on which corosync-qdevice-tool finds no daemon, or 0.

	host    string   // It is that of the last shell prompt.
	outside []string // See Status.
}

var (
	toolFailed = lazyregexp.New(`^(Cannot initialize \w+ service|Could not initialize corosync)`)
	noCluster  = lazyregexp.New(`corosync\.conf\W* does not exist`)
	prompt     = lazyregexp.New(`^\[?[a-z_][\w.-]*@([\w.-]{1,63})[: ]`)
)

// addOther takes what a line outside the output of the tools says about the machine.
func (r *reader) addOther(number int, line string) {
	switch m := prompt.FindStringSubmatch(line); {
	case m != nil:
		r.host = m[1]
	case noCluster.MatchString(line):
		r.outside = append(r.outside, fmt.Sprintf("%s is in no cluster (line %d)", cmp.Or(r.host, "a machine"), number))
	case corosync.DeviceToolFindsNoDaemon(line):
		r.noDevice = number
	case r.failed == 0 && toolFailed.MatchString(line):
		r.failed = number
	}
}

func read(text []byte) *reader {
	r := &reader{}

	var lines []string
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(input.Decode(text)))) {
		lines = append(lines, plain(line))
	}

	for i := 0; i < len(lines); i++ {
		number, line := i+1, lines[i]
		if line == "" || r.conf.add(line) {
			continue
		}
		if parts := r.ha.add(number, lines[i:]); parts > 0 {
			r.endTable()
			i += parts - 1
			continue
		}

		switch {
		case r.addDevice(number, line), r.addLink(number, line):
			r.endTable()
		case r.addQuorum(number, line):
		default:
			r.addOther(number, line)
		}
	}

	r.lines = lines
	r.ha.end()

	// Prose may have a line that begins with "Name:" or "Date:".
	r.quorums = slices.DeleteFunc(r.quorums, func(run *quorumRun) bool { return !run.hasVotes() })

	return r
}

// decoration matches what terminals, mail programs and forums put into a line.
var decoration = lazyregexp.New("\x1b\\[[0-9;?]*[A-Za-z]|(?i)\\[/?(code|quote)[^]]*\\]|`+|^[\\s>|]+")

// plain returns a line without decoration, and with one space between its words.
func plain(line string) string {
	line = strings.Map(func(c rune) rune {
		switch {
		case input.Invisible(c):
			return -1
		case input.OddSpace(c):
			return ' '
		}
		return c
	}, line)

	return strings.Join(strings.Fields(decoration.ReplaceAllString(line, "")), " ")
}

// confReader collects the sections of a corosync.conf.
type confReader struct {
	lines []string
	depth int
	seen  []string // These are the names of the outer sections.
	skip  bool     // The open section is a second copy.
}

var confSection = lazyregexp.New(`^(totem|nodelist|quorum) ?\{$`)

// add reports whether the line belongs to a section. A line that cannot be in one ends the section.
func (c *confReader) add(line string) bool {
	if c.depth == 0 {
		m := confSection.FindStringSubmatch(line)
		if m == nil {
			return false
		}
		c.skip = slices.Contains(c.seen, m[1])
		c.seen = append(c.seen, m[1])
	}

	switch {
	case strings.HasPrefix(line, "#"):
	case strings.HasSuffix(line, "{"):
		c.depth++
	case line == "}":
		c.depth--
	case !confKey.MatchString(line):
		c.depth = 0
		return false
	}

	if !c.skip {
		c.lines = append(c.lines, line)
	}
	return true
}

var confKey = lazyregexp.New(`^[a-z0-9_.]+ ?:`)

// text returns the file, or nil if a section that every file has is missing.
func (c *confReader) text() []byte {
	if !slices.Contains(c.seen, "totem") || !slices.Contains(c.seen, "nodelist") || !slices.Contains(c.seen, "quorum") {
		return nil
	}
	return []byte(strings.Join(c.lines, "\n") + "\n")
}
