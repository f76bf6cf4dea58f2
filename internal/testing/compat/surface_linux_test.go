package compat

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestSurface: everything in the last release's surface.txt is still there. A line has a kind, such as "flags", and one
// thing that a script can depend on.
func TestSurface(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	last := lastRelease(t)
	s := newSurface(t)

	for _, line := range readLines(t, last.file("surface.txt")) {
		if !s.lines[line] {
			t.Errorf("%s had, and today's program lacks: %s", last.name, line)
		}
	}
}

// surface is what today's program offers.
type surface struct {
	*node
	cluster *cluster
	program string
	lines   map[string]bool
}

func newSurface(t *testing.T) *surface {
	c := newCluster(t, "testdata/cluster", "testdata/inputs")
	s := &surface{node: c.nodes[0], cluster: c, program: build(t, root), lines: map[string]bool{}}

	s.addCommand(nil)
	s.addConfiguration()
	s.addExitStatuses()
	s.addWebhook()
	s.addAgent()
	s.addHub()
	return s
}

func (s *surface) add(kind string, items ...string) {
	for _, item := range items {
		s.lines[kind+" "+item] = true
	}
}

func (s *surface) sorted() []string { return slices.Sorted(maps.Keys(s.lines)) }

var (
	helpSection = regexp.MustCompile(`^\S.*:$`)
	helpFlag    = regexp.MustCompile(`^ {2,6}(?:(-\w), )?(--[\w-]+)( \S+)?(  |$)`)
	helpCommand = regexp.MustCompile(`^  ([a-z][\w-]*) +\S`)
	helpGroup   = regexp.MustCompile(`^  [A-Z][\w ]*: +(\S.*)$`)
)

// addCommand adds a command with its flags and subcommands. A flag that takes a value ends with "=".
func (s *surface) addCommand(path []string) {
	name := strings.Join(path, " ")
	if name == "" {
		name = "(root)"
	}
	s.add("commands", name)

	_, help, _ := strings.Cut(s.must(s.program, slices.Concat(path, []string{"--help"})...), "Usage:")
	section := "Usage:"

	if len(path) == 0 && !strings.Contains(help, "Flags:") { // This help has no room for them.
		for _, flag := range []string{"-h", "--help", "-v", "--version"} {
			s.must(s.program, flag)
			s.add("flags", name+" "+flag)
		}
	}

	for line := range strings.SplitSeq(help, "\n") {
		flag := helpFlag.FindStringSubmatch(line)
		command := helpCommand.FindStringSubmatch(line)

		switch {
		case helpSection.MatchString(line):
			section = line
		case strings.HasSuffix(section, "Flags:"):
			if flag != nil {
				s.addFlag(name, flag[1], flag[2], flag[3] != "")
			}
		case section == "Usage:", section == "Examples:", section == "Aliases:":
		case section == "More commands:":
			if group := helpGroup.FindStringSubmatch(line); group != nil {
				for name := range strings.SplitSeq(group[1], ", ") {
					s.addCommand([]string{name})
				}
			}
		case command != nil && command[1] != "help":
			s.addCommand(slices.Concat(path, command[1:2]))
		}
	}
}

func (s *surface) addFlag(command, short, long string, takesValue bool) {
	if takesValue {
		long += "="
	}
	s.add("flags", command+" "+long)

	if short != "" {
		s.add("flags", command+" "+short)
	}
}

// addConfiguration adds the keys, their defaults and their variables.
func (s *surface) addConfiguration() {
	for line := range strings.Lines(s.must(s.program, "config", "show", "--config", "empty.yaml")) {
		fields := strings.Fields(line) // the key, its value, and "default"
		s.add("config-keys", fields[0])
		s.add("config-defaults", strings.Join(fields[:len(fields)-1], " "))

		variable := "QUORUMWATCH_" + strings.ToUpper(strings.ReplaceAll(fields[0], ".", "_"))
		if s.readsVariable(variable) {
			s.add("environment", variable)
		}
	}

	// The error about an unknown key in an element of a list names the known ones.
	known := regexp.MustCompile(`zzzzzzzz.*\n.*known here: (.*)`)
	for list, yaml := range map[string]string{
		"sites[]":                      "sites: [{zzzzzzzz: 1}]",
		"alerts.receivers[]":           "alerts: {receivers: [{zzzzzzzz: 1}]}",
		"alerts.receivers[].headers[]": "alerts: {receivers: [{headers: [{zzzzzzzz: 1}]}]}",
	} {
		writeFile(s.t, s.file("unknown.yaml"), yaml)

		if m := known.FindStringSubmatch(s.run(s.program, "config", "check", "unknown.yaml").stderr); m != nil {
			for key := range strings.SplitSeq(m[1], ", ") {
				s.add("config-keys", list+"."+key)
			}
		}
	}
}

// readsVariable reports whether a variable is the origin of a value, or of an error about its value.
func (s *surface) readsVariable(name string) bool {
	cmd := s.command(s.program, "config", "show", "--config", "empty.yaml")
	cmd.Env = append(cmd.Env, name+"=7")

	r := s.finish(cmd)
	return strings.Contains(r.stdout+r.stderr, name) && !strings.Contains(r.stderr, "unknown")
}

// addExitStatuses runs the command lines in testdata/commands.txt, and adds the keys of those that print JSON.
func (s *surface) addExitStatuses() {
	printJSON := []string{"plan", "lint", "replay", "advise", "check", "explain"}

	for _, line := range readLines(s.t, "testdata/commands.txt") {
		args := strings.Fields(strings.ReplaceAll(line, "UNREACHABLE", "http://127.0.0.1:9"))
		asJSON := slices.Contains(printJSON, args[0]) && !slices.Contains(args, "--nagios")
		if asJSON {
			args = append(args, "--json")
		}

		r := s.run(s.program, args...)
		s.add("exit-statuses", line+": "+strconv.Itoa(r.status))
		if asJSON && r.stdout != "" {
			s.add("json-"+args[0], jsonKeys(s.t, r.stdout)...)
		}
	}
}
