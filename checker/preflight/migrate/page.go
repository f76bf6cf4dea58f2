package migrate

import (
	"cmp"
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
)

// Evidence returns what Write prints in tables as checks, followed by the Checks. The web page shows them.
func (a *Answer) Evidence() []preflight.Check {
	through := func(port string) string { return "Through " + cmp.Or(port, "an unknown port") + ": " }
	all := []preflight.Check{{Topic: "migration", Mark: preflight.Note, Text: through(a.Network.Interface) + a.Network.Text + "."}}

	for _, l := range a.Links {
		mark := preflight.Unseen
		switch {
		case l.Shared() || l.Healthy == checker.No:
			mark = preflight.Condition
		case l.Shares == SharesNothing:
			mark = preflight.Fine
		}
		all = append(all, preflight.Check{Topic: fmt.Sprint("link ", l.Number), Mark: mark, Text: through(l.Interface) + l.Text + "."})
	}

	for _, j := range a.relevantJobs() {
		c := preflight.Check{Topic: "earlier", Mark: preflight.Note, Text: j.Start.Local().Format("2 Jan 15:04 MST: ") + j.what()}
		if j.Rate > 0 {
			c.Text += " at " + j.Rate.String()
		}
		if j.Harmed() {
			c.Mark = preflight.Condition
		}

		c.Text += "; margin " + j.margin()
		if harm := j.harm(); harm != "" {
			c.Text += ", " + harm
		}

		c.Text += "."
		all = append(all, c)
	}

	return append(all, a.Checks...)
}
