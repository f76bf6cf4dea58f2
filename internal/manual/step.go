package manual

import "strings"

// Step is one step of a procedure. Its commands are separate, so that no view wraps them.
type Step struct {
	Text     string
	Commands []string
}

// Do returns a step.
func Do(text string, commands ...string) Step { return Step{text, commands} }

// String returns the text, and each command on a line of its own.
func (s Step) String() string { return strings.Join(append([]string{s.Text}, s.Commands...), "\n") }

// MarshalText makes a step one string in JSON.
func (s Step) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText is the reverse of MarshalText.
func (s *Step) UnmarshalText(text []byte) error {
	lines := strings.Split(string(text), "\n")
	*s = Do(lines[0], lines[1:]...)

	return nil
}
