package incident

import "github.com/quorumwatch/quorumwatch/internal/format"

// Severity orders incidents and findings.
type Severity int

// The severities. Critical requires immediate action, Warning action in working hours. Info is context.
const (
	OK Severity = iota
	Info
	Warning
	Critical
)

var severityNames = []string{"ok", "info", "warning", "critical"}

// String returns ok, info, warning or critical.
func (s Severity) String() string { return format.Word(severityNames, int(s)) }

// MarshalText writes String.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads what MarshalText wrote. A word of a later version is read as Warning, so that somebody looks at it.
func (s *Severity) UnmarshalText(b []byte) error {
	*s = Warning
	if i, err := format.ParseWord("severity", severityNames, b); err == nil {
		*s = Severity(i)
	}
	return nil
}
