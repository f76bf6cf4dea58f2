package text

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// PluginOutput is the output of a monitoring plug-in for Nagios, or of a local check for Checkmk: one short line, then
// details, then performance data.
type PluginOutput struct {
	Checkmk bool          // Write makes a local check of Checkmk instead of the output of a Nagios plug-in.
	Item    string        // It distinguishes several services of Checkmk, and may be empty.
	Status  whatif.Answer // This is the exit status.
	First   string
	Details []string

	data []string
}

// Add adds a value in the format of the plug-in guidelines: 'label'=value[unit];warning;critical;min;max.
func (o *PluginOutput) Add(label, format string, args ...any) {
	o.data = append(o.data, "'"+word(label)+"'="+fmt.Sprintf(format, args...))
}

// Write writes the output.
func (o *PluginOutput) Write(w io.Writer) error {
	if o.Checkmk {
		return o.writeLocal(w)
	}

	status := []string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}[o.Status]
	var details []string
	for _, d := range o.Details {
		details = append(details, line(d))
	}

	text := format.Clip(line(status+" - "+o.First), 79) + "\n" + strings.Join(details, "\n")
	if len(o.data) > 0 {
		text += " | " + strings.Join(o.data, " ")
	}

	_, err := io.WriteString(w, format.Plain(text+"\n"))
	return err
}

// writeLocal writes a local check of Checkmk: one line with status, name, values and text, in which \n separates lines.
func (o *PluginOutput) writeLocal(w io.Writer) error {
	var values []string
	for _, d := range o.data {
		value := quantity.ReplaceAllString(d, "$1=$2")
		name, figures, _ := strings.Cut(value, "=")
		values = append(values, strings.ReplaceAll(name, ":", "_")+"="+figures) // Checkmk warns about a colon in a name.
	}

	var text strings.Builder
	text.WriteString(line(o.First))
	for _, d := range o.Details {
		text.WriteString(`\n` + line(d))
	}

	service := "quorumwatch"
	if o.Item != "" {
		service += "_" + word(o.Item)
	}

	check := fmt.Sprintf("%d %s %s %s\n", o.Status, service, cmp.Or(strings.Join(values, "|"), "-"), text.String())
	_, err := io.WriteString(w, format.Plain(check))
	return err
}

// quantity matches a value of a Nagios plug-in, which is quoted and has a unit.
var quantity = regexp.MustCompile(`^'([^']*)'=([0-9.]+)[a-z%]*`)

// line returns a text as one line without the bar, which separates the performance data.
func line(text string) string {
	return strings.ReplaceAll(strings.Join(strings.Fields(text), " "), "|", "/")
}

// separator matches what would end a name in either format.
var separator = regexp.MustCompile(`['=|\s]`)

// word returns a name that both formats read as a whole.
func word(name string) string { return separator.ReplaceAllString(name, "_") }
