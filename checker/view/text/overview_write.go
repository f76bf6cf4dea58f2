package text

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// WriteText writes the headline, one line for each cluster, and the next step. Sentences are wrapped at a number of
// columns. If clip is set, the lines of the table end there too.
func (o *Overview) WriteText(w io.Writer, columns int, clip bool) error {
	const leastWhy = 20

	out := Writer{Columns: columns}
	worst := &o.Clusters[0]

	state := strings.ToUpper(worst.word())
	out.Wrap(state, len(state)+2, o.Text)
	out.Line("")

	names := len("cluster")
	for _, row := range o.Clusters {
		names = max(names, utf8.RuneCountInString(oneLine(row.Name)))
	}

	line := func(sign, name, state, votes, margin, why string) {
		left := fmt.Sprintf("%s %-*s  %-10s  %5s  %6s  ", sign, names, oneLine(name), state, votes, margin)
		why = oneLine(why)
		if clip {
			why = format.Clip(why, max(leastWhy, columns-utf8.RuneCountInString(left)))
		}
		out.Line("%s%s", left, why)
	}

	line(" ", "cluster", "state", "votes", "margin", "why")
	for _, row := range o.Clusters {
		line(row.sign(), row.Name, row.word(), row.votes(), row.margin(), row.Why)
	}

	out.Line("")
	out.Line("The margin is the lowest unused share of the token timeout in the last 10 min.")

	if worst.NeedsAttention() {
		const labels = len("Details: ")
		if worst.Next != "" {
			out.Wrap("Next:", labels, worst.Next)
		}
		out.Line("Details: quorumwatch status --agent %s", input.ShellWord(worst.Agent))
	}

	_, err := out.WriteTo(w)
	return err
}

// WriteNagios writes the output of one monitoring plug-in for all clusters.
func (o *Overview) WriteNagios(w io.Writer) error {
	p := PluginOutput{Status: whatif.Answer(o.Status), First: o.Text}

	count := map[checker.Safety]int{}
	for _, row := range o.Clusters {
		count[row.State]++
	}
	for _, state := range states {
		p.Add(strings.ReplaceAll(state.String(), "-", "_"), "%d;;;0;%d", count[state], len(o.Clusters))
	}

	for _, row := range o.Clusters {
		p.Details = append(p.Details, fmt.Sprintf("[%s] %s: %s", row.State, row.Name, row.Why))
		row.addMargin(&p, "margin_"+row.Name)
	}

	return p.Write(w)
}

// WriteCheckmk writes a local check of Checkmk for each cluster.
func (o *Overview) WriteCheckmk(w io.Writer) error {
	for _, row := range o.Clusters {
		p := PluginOutput{Checkmk: true, Item: row.service, Status: whatif.Answer(row.Status), First: row.word() + ": " + row.Why}
		p.Add("standing", "%d;;;0;%d", int(row.State), int(checker.NotSafe))
		row.addMargin(&p, "margin")

		if err := p.Write(w); err != nil {
			return err
		}
	}

	return nil
}

func (row *OverviewRow) addMargin(p *PluginOutput, label string) {
	if row.Margin != nil {
		p.Add(label, "%.1f%%;;;0;100", 100*max(0, *row.Margin))
	}
}

func (row *OverviewRow) word() string { return (&checker.ClusterStatus{State: row.State}).Word() }

func (row *OverviewRow) sign() string {
	switch {
	case row.State == checker.NotSafe:
		return "X"
	case row.State == checker.SafetyUnknown:
		return "?"
	case row.State == checker.Recovering:
		return "~"
	case row.NeedsAttention():
		return "!"
	}
	return " "
}

func (row *OverviewRow) votes() string {
	if row.Votes == nil {
		return "?"
	}
	return fmt.Sprintf("%d/%d", row.Votes.Total, row.Votes.Expected)
}

func (row *OverviewRow) margin() string {
	if row.Margin == nil {
		return "?"
	}

	return format.Margin(*row.Margin)
}

// oneLine keeps a text of an agent from adding lines to the table.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
