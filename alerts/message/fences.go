package message

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file lays out the fences of an outage, and their guests.

// The most fenced nodes and running guests that a message names.
const (
	maxFences = 8
	maxGuests = 8
)

// fenceSummary returns the clauses about the fences of a message's outage, or nil: who was fenced, and then their guests.
func (d *draft) fenceSummary() []format.Text {
	if d.Outage == nil || len(d.Outage.Fences) == 0 {
		return nil
	}

	return d.Outage.Summary
}

// downtimes returns those of the guests of all nodes that went down in the outage, whether they were fenced or lost power.
func (d *draft) downtimes() outage.Downtimes {
	return outage.DowntimesOf(d.Outage.NodesDown(d.Incident.Resets))
}

// whereGuestsAre adds the fences to good news, and what has become of the guests. It reports whether any node went down.
func (d *draft) whereGuestsAre() bool {
	if d.Outage == nil || len(d.Outage.Summary) == 0 {
		return false
	}

	d.sayNew(d.Outage.Summary)
	d.fencedGuests()

	return true
}

// leadsWithFences reports whether the fences are the subject of a message.
func (d *draft) leadsWithFences() bool {
	about := d.Phase == outage.PhaseFenced || d.Phase == outage.PhaseRestarted || d.Phase == outage.PhaseEnded && !d.Incident.Forced()

	return (about || d.Restarted) && len(d.fenceSummary()) > 0
}

// fenceNews returns the clauses about the fences. Once guests run again, that is the news.
func (d *draft) fenceNews() []format.Text {
	news := slices.Clone(d.fenceSummary())
	if running, _ := d.downtimes().Latest(); len(news) > 1 && len(running) > 0 {
		news[0], news[1] = news[1], news[0]
	}

	return news
}

// fenced lays out a message about fences while the outage lasts.
func (d *draft) fenced() {
	d.news = d.fenceNews()

	// The reader must learn whether this side has quorum. The clauses about the other side are the news.
	o, s := d.Report.Outcome, d.Report.Standing
	if o != nil && len(o.Partitions) > 0 {
		d.say("%s", o.Quorum(o.Partitions[0]))
	} else if s != nil { // A node that has just booted has seen no cut.
		d.sayNew(s.Summary)
	}
	if s != nil {
		d.todo(checker.WordingOf(s.Instruction, s.Advice.String()))
	}

	d.fencedGuests()
	d.say("Cause: %s", d.Incident.Fault.Text)
	d.since()
}

// fences adds who was fenced and when to a message about something else.
func (d *draft) fences() {
	if len(d.fenceSummary()) > 0 {
		d.whereGuestsAre()
	}
}

// fencedGuests names the guests of the nodes that went down, if the reader may see them.
func (d *draft) fencedGuests() {
	if !d.full {
		return
	}

	running, stillDown := d.downtimes().Latest()

	var again []outage.Restart
	for _, g := range running {
		again = append(again, outage.Restart{Guest: g.Name, Node: g.BackOn})
	}

	var nodes, down []string
	for _, g := range stillDown {
		if !slices.Contains(nodes, g.Node) && len(nodes) < maxFences {
			nodes, down = append(nodes, g.Node), append(down, stillDown.Of(g.Node).Names()+" of "+g.Node)
		}
	}

	if q := d.Report.Quorum; q.Known && q.Quorate {
		d.say("Still down: %s", strings.Join(down, "; "))
	} else {
		d.say("Went down: %s", strings.Join(down, "; "))
	}
	d.say("Running again: %s", restarts(again))
}

// guests names those that resets take or took down before any fence is known, if the reader may see them.
func (d *draft) guests() {
	if !d.full || len(d.fenceSummary()) > 0 {
		return
	}

	if cost := d.resetCost(); cost != nil && len(cost.Names) > 0 {
		named := cost.Names[:min(len(cost.Names), maxGuests)]
		d.say("Guests: %s", format.AndMore(named, cost.Guests-len(named)))

		return
	}

	for _, r := range d.Incident.Resets[:min(len(d.Incident.Resets), maxFences)] {
		if r.State != outage.ResetPrevented {
			d.say("Guests of %[2]s: %[1]s", r.GuestNames(), r.Name)
			d.say("Started by HA: %s", restarts(r.Restarted))
		}
	}
}

// restarts lists the first guests with their nodes.
func restarts(all []outage.Restart) string {
	named := all[:min(len(all), maxGuests)]

	return format.AndMore([]string{outage.Restarts(named)}, len(all)-len(named))
}
