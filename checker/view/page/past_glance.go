package page

import (
	"fmt"
	"html/template"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Glance draws the last 30 days and their closest call, for the front page of a node.
func (p PastPages) Glance(g *month.Glance, node string) (template.HTML, error) {
	content, err := p.draw("glance", "", glanceView{g, node})
	return content.Main, err
}

// glanceView is the data of the template.
type glanceView struct {
	*month.Glance
	node string
}

// Cells returns a bar for each day.
func (v glanceView) Cells() (cells []cell) {
	for n, d := range v.Days {
		c := newCell(float64(n)/float64(len(v.Days)), d.Worst, 24*time.Hour, true)
		c.Text = d.Begin.Format("Mon 2 Jan: ") + describe(d.Worst, true)
		cells = append(cells, c)
	}
	return cells
}

// Scope counts the incidents. It claims nothing about the days that were not measured.
func (v glanceView) Scope() string {
	measured := 0
	for _, d := range v.Days {
		if d.Measured {
			measured++
		}
	}

	text := format.Count(v.Incidents, "incident")
	if measured < len(v.Days) {
		text += ", " + format.Count(measured, "day") + " recorded"
	}
	return text
}

// MissingText says how much time has no data, which may have had a closer call. It is empty if nothing is missing.
func (v glanceView) MissingText() string { return month.MissingText(v.Missing) }

// CallClass grades the closest call.
func (v glanceView) CallClass() string { return class(v.Closest.Worst, true) }

// CallResult says how close the closest call was.
func (v glanceView) CallResult() string {
	switch c := v.Closest; {
	case c.NoQuorum:
		return "No quorum"
	case c.TokenLosses > 0:
		return "Token timeout"
	default:
		return c.Margin() + " of the token timeout left"
	}
}

// CallTime says when the closest call was, and what ran then.
func (v glanceView) CallTime() string {
	text := v.Closest.At.Format("Monday 2 January, about 15:04")

	var loads []string
	for _, load := range v.Closest.Loads {
		loads = append(loads, map[proxmox.Load]string{proxmox.Backup: "a backup", proxmox.Migration: "a migration"}[load])
	}
	if len(loads) > 0 {
		text += fmt.Sprintf(", during %s on %s", strings.Join(loads, " and "), v.node)
	}
	return text + "."
}

// CallURL returns the link to the incident of the closest call.
func (v glanceView) CallURL() template.URL {
	return template.URL(view.IncidentLink(v.Closest.Incident.Key, v.Closest.Incident.Since))
}
