package message

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file lays out the end of a danger, and that of an incident.

// cleared lays out an all-clear: what it has cost, what is left to do, and what the fault was. It is "recovering" only if no
// fault goes on, and no vote or guest is still missing.
func (d *draft) cleared() {
	i := &d.Incident
	broken := d.stillBroken()

	votesMissing := d.Report.Quorum.Total < d.Report.Quorum.Expected
	guestsDown := len(d.downtimes().StillDown()) > 0
	if d.tag = "recovering"; len(broken) > 0 || d.wholeFault() != nil || votesMissing || guestsDown {
		d.tag = "better"
	}

	if d.leadsWithFences() {
		d.news = d.fenceNews()
		d.fencedGuests()
	} else {
		d.news = i.Alarm.Summary
		d.whereGuestsAre()
	}
	for k := range i.Resets {
		if r := &i.Resets[k]; r.State == outage.ResetOff && !r.Since.Before(i.Returned) {
			d.say("%s", r.Outcome())
		}
	}

	for _, fault := range broken {
		d.say("Remaining fault: %s", fault)
	}
	switch {
	case !outlasts(i):
		d.say("Cause: %s", cmp.Or(d.wholeFault(), i).Fault.Past)
	case incident.AsksForWork(i.Instruction):
		d.ownStep()
	}

	d.timers()
	d.sign("The incident will be closed after " + format.Rough(i.RecoveryPeriod.Duration()) + " without a fault.")
}

// outlasts reports whether a fault goes on after its alarm, as a queue, the loss from before a cut, or the fault of one link may.
func outlasts(i *checker.Incident) bool {
	stillLoses := i.Cause == incident.Cut && i.Instruction.Action == incident.ActionStopLoss

	return i.Queue.Full() || stillLoses || incident.AsksForWork(i.Instruction) && i.Place.Link != incident.AllLinks
}

// stillBroken returns the faults that outlast an alarm: its own, dead links, and the link that was too unreliable for HA.
func (d *draft) stillBroken() (faults []format.Text) {
	i := &d.Incident
	if outlasts(i) {
		faults = append(faults, i.Fault.Text)
	}

	for k := range d.Report.Incidents {
		other := &d.Report.Incidents[k]
		dead := other.Silent && !other.Inactive() && other.Place.Link != incident.AllLinks
		tooBad := i.Kind == incident.KindHALink && other.Slow() && d.At.Sub(other.LastEvidence) < policy.Apart
		if other.Key != i.Key && (dead || tooBad) {
			faults = append(faults, other.Fault.Text)
		}
	}

	return faults
}

// ended lays out the last message about an incident.
func (d *draft) ended() {
	i := &d.Incident
	d.tag = "over"

	switch {
	case d.leadsWithFences():
		d.news = d.fenceNews()
		d.fencedGuests()
		if d.say("Cause: %s", i.Fault.Past); !i.Cause.IsLocal() {
			d.say("%s", d.Outage.Fences[0].Counted())
		}
		d.run("to see how to prevent fencing in future", "quorumwatch check")
	case len(i.Result.Cost) > 0:
		d.news = i.Result.Cost
		d.result()
		d.say("Cause: %s", i.Fault.Past)
	case i.Tolerated:
		d.tag, d.news = "better", []format.Text{i.Fault.Text}
		d.result()
	default:
		d.news = []format.Text{format.TextOf(cmp.Or(i.Fault.Past.String(), i.Fault.Text.String()))}
		d.result()
	}

	if i.Tolerated {
		d.say("Corosync is safe, but the fault has not ended: repair it this week")
	}
	if d.Late() {
		d.say("it was critical, and no notification about that was delivered at the time")
	}
	d.mention("%s", i.Reason)
	d.timers()
	d.lasted()
}

// result adds what an incident has done.
func (d *draft) result() {
	if len(d.fenceSummary()) > 0 {
		d.fences()
		return
	}

	d.effects(d.say, nil, incident.EffectReset)
	if !d.whereGuestsAre() {
		d.effects(d.say, nil, incident.EffectGuests)
		d.guests()
	}
	d.effects(d.say, nil, incident.EffectOther, incident.EffectTokenLost)
}

// lasted ends a message with the time of the fault, or with that of the outage if guests went down. An incident ends a calm period after its last sign.
func (d *draft) lasted() {
	i := &d.Incident

	began, end := d.Since, cmp.Or(i.Ended, d.At)
	length := format.Time(end.Sub(began))
	if i.LastEvidence.After(d.Since) {
		began, end = incident.Span(i)
		length = incident.LastedText(i, format.Time)
	}

	if !i.Returned.IsZero() {
		d.mention("it was intermittent, and last recurred at %s", d.clock(i.Returned))
	}

	guests, remark := d.downtimes(), ""
	if len(guests) > 0 {
		began, end = incident.OutageSpan(i)
		length = format.Time(end.Sub(began))
	}
	if n := len(guests.StillDown()); n > 0 {
		remark = ", but " + format.Count(n, "guest") + format.Plural(n, " is", " are") + " still down"
	} else if end.Equal(guests.LastBack()) {
		remark = ", when the last guest was started again"
	}

	if i.Period.Lasts && len(guests) == 0 {
		d.sign("Since " + d.clock(began) + ", and it has not ended.")
	} else {
		d.sign("It lasted " + length + ", from " + d.clock(began) + " to " + d.clock(end) + remark + ".")
	}
}

// timers reminds the reader of good news that the emergency step is still in force.
func (d *draft) timers() {
	for k := range d.Report.Findings {
		if f := &d.Report.Findings[k]; f.Code == checker.CodeRelief {
			d.say("%s. %s", f.Title, format.Capital(f.Advice))
		}
	}
}
