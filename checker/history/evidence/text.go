package evidence

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Title returns what was wrong in an incident, without its consequences.
func Title(i *checker.Incident) string {
	told := *i
	if !i.Ended.IsZero() && !told.Fault.Past.IsZero() {
		told.Fault.Text = told.Fault.Past
	}
	return view.Incident(&told).Title
}

// leastScattered is the number of packets lost between downtimes that deserves a sentence.
const leastScattered = 3

// Lossy reports whether a direction lost more than a stray packet between its downtimes.
func (t Total) Lossy() bool { return t.Scattered() >= leastScattered }

// Headline says in one sentence what happened.
func (s *Report) Headline() string {
	if len(s.Pairs) == 0 {
		return Title(s.Incident) + "."
	}

	p := &s.Pairs[0]
	f := p.Figures()
	a, b := p.From.Address, p.To.Address
	cause := incident.Unknown
	if s.Incident != nil {
		cause = s.Incident.Cause
	}

	switch {
	case cause == incident.MTU && p.Large != nil:
		return fmt.Sprintf("The path between %s and %s dropped UDP packets with more than %d bytes of payload.", a, b, p.Large.Passes)
	case cause == incident.Flows && p.Flows != nil:
		return fmt.Sprintf("The path from %s to %s lost packets from %d of %d source ports.", a, b, p.Flows.Faulty, p.Flows.Of)
	case cause.IsLocal() || cause == incident.Delay && len(f.Stops) == 0 && !slices.ContainsFunc(f.Periods, isLossy):
		return Title(s.Incident) + "."
	}

	loss := p.lossClause(&f)
	switch {
	case loss != "" && len(f.Stops) > 0:
		return fmt.Sprintf("%s. %s during the remaining time.", downtimes(&f), loss)
	case loss != "":
		return loss + "."
	case len(f.Stops) > 0:
		return p.stopSentence(&f)
	case s.Incident != nil:
		return Title(s.Incident) + "."
	case f.Out.Sent+f.Back.Sent == 0:
		return fmt.Sprintf("Nothing was measured between %s and %s in this period.", a, b)
	}
	return fmt.Sprintf("The path between %s and %s lost %s.", a, b, format.Count(f.Out.Lost+f.Back.Lost+f.Undirected, "packet"))
}

// lossClause describes the loss between the downtimes. It is empty if there was none to speak of.
func (p *Pair) lossClause(f *Figures) string {
	a, b := p.From.Address, p.To.Address
	lostOut, lostBack, varies := f.Loss()
	out, back := format.Percent(lostOut), format.Percent(lostBack)
	if varies {
		out, back = "up to "+out, "up to "+back
	}

	switch {
	case f.Undirected >= leastScattered && !varies:
		all := format.Percent(float64(f.Out.Lost+f.Back.Lost+f.Undirected) / float64(max(f.Out.Sent, 1)))
		return fmt.Sprintf("The path between %s and %s lost %s of the probes or their replies", a, b, all)
	case f.Out.Lossy() && f.Back.Lossy():
		return fmt.Sprintf("The path lost %s of the packets from %s to %s and %s on the way back", out, a, b, back)
	case f.Out.Lossy():
		return fmt.Sprintf("The path lost %s of the packets from %s to %s", out, a, b)
	case f.Back.Lossy():
		return fmt.Sprintf("The path lost %s of the packets from %s to %s", back, b, a)
	}
	return ""
}

// downtimes counts the downtimes, and gives their length.
func downtimes(f *Figures) string {
	if len(f.Stops) > 1 {
		return fmt.Sprintf("%d outages, %s in total", len(f.Stops), f.stoppedText())
	}
	return "An outage of " + f.stoppedText()
}

// stoppedText words Stopped.
func (f *Figures) stoppedText() string {
	if f.AtLeast() {
		return "at least " + Length(f.Stopped())
	}
	return Length(f.Stopped())
}

// stopSentence describes downtimes without other loss.
func (p *Pair) stopSentence(f *Figures) string {
	first := f.Stops[0]
	alike := !slices.ContainsFunc(f.Stops, func(s Stop) bool { return s.Direction != first.Direction || s.Presumed })

	where := fmt.Sprintf("between %s and %s", p.From.Address, p.To.Address)
	switch {
	case alike && first.Direction == checker.DirectionForward:
		where = fmt.Sprintf("from %s to %s", p.From.Address, p.To.Address)
	case alike && first.Direction == checker.DirectionBackward:
		where = fmt.Sprintf("from %s to %s", p.To.Address, p.From.Address)
	}

	switch {
	case len(f.Stops) > 1:
		return fmt.Sprintf("The path %s was down %s, for %s in total.", where, Times(len(f.Stops)), f.stoppedText())
	case first.Continues:
		return fmt.Sprintf("The path %s was down for at least %s.", where, Length(f.Stopped()))
	}
	return fmt.Sprintf("The path %s was down for %s.", where, f.stoppedText())
}

// Lead adds the period, the direction and the route to the Headline.
func (s *Report) Lead() string {
	if len(s.Pairs) == 0 {
		return s.leadWithoutPairs()
	}

	p := &s.Pairs[0]
	f := p.Figures()
	if f.Out.Sent+f.Back.Sent == 0 {
		return "No packets have been recorded for this period yet."
	}

	when, lost := Period(f.From, f.To), Period(f.lossSpan())
	var sentences []string
	oneWay := f.Out.Lossy() != f.Back.Lossy()
	switch {
	case p.Coarse:
		sentences = append(sentences, fmt.Sprintf("The figures cover the period %s UTC.", when))
	case f.Out.Lost+f.Back.Lost == 0:
		sentences = append(sentences, fmt.Sprintf("No small packet was lost %s UTC.", when))
	case oneWay && len(f.Stops) > 0:
		sentences = append(sentences, fmt.Sprintf("The packet loss lasted %s UTC. Between the outages, it affected this direction only.", lost))
	case oneWay:
		sentences = append(sentences, fmt.Sprintf("The packet loss lasted %s UTC, and affected this direction only.", lost))
	default:
		sentences = append(sentences, fmt.Sprintf("Packets were lost %s UTC.", lost))
	}

	if len(f.Stops) > 0 && p.lossClause(&f) != "" {
		downtimes := format.Plural(len(f.Stops), "outage", "outages")
		sentences = append(sentences, fmt.Sprintf("The %s lasted %s.", downtimes, f.stoppedText()))
	}
	if s.Incident != nil && s.Incident.Period.Lasts {
		sentences = append(sentences, "The fault is ongoing.")
	}
	sentences = append(sentences, f.tripSentence(), p.routeSentence(), s.hostSentence(p))
	return strings.Join(strings.Fields(strings.Join(sentences, " ")), " ")
}

// leadWithoutPairs says when an incident happened, and why its sheet has no packets.
func (s *Report) leadWithoutPairs() string {
	i := s.Incident
	why := "The agent has no packet recording for it."
	switch {
	case i.Traits().Condition:
		why = "It did not affect the paths between the nodes, and only those are recorded packet by packet."
	case i.Cause.IsLocal() || i.Place.Host:
		why = "The fault was in a host, so there is nothing to show to a provider."
	}
	return fmt.Sprintf("The incident lasted %s UTC. %s", Period(incident.Span(i)), why)
}

// routeSentence says how the route during the fault differed. It is empty if it did not, or if that is unknown.
func (p *Pair) routeSentence() string {
	if p.During == nil || p.Before == nil {
		return ""
	}

	if n := p.NewRouters(); n > 0 {
		return fmt.Sprintf("During the fault, the route had %s.", format.Count(n, "new router"))
	}
	if hops := p.During.Hops; !p.During.Reached && p.Before.Reached && len(hops) > 0 {
		return fmt.Sprintf("During the fault, the last hop that answered was %s.", hops[len(hops)-1].Address)
	}
	return ""
}

// hostSentence warns that a host failed, because that loses packets through no fault of the network.
func (s *Report) hostSentence(p *Pair) string {
	if s.Incident == nil {
		return ""
	}

	for _, r := range s.Incident.Resets {
		for _, e := range []End{p.From, p.To} {
			if r.Node != e.Node.ID || !r.WentDown() {
				continue
			}

			at := downAt(&r)
			if at.IsZero() {
				return fmt.Sprintf("The host %s went down during the incident, so later losses say nothing about the network.", e.Address)
			}
			return fmt.Sprintf("The host %s went down at %s. The time until it was back is not counted.", e.Address, at.UTC().Format(time.TimeOnly))
		}
	}

	if cause := s.Incident.Cause; cause == incident.Stall || cause == incident.Interface {
		return "The host's own fault may explain this packet loss."
	}
	return ""
}

// Method says how the figures were measured, and what limits them.
func (s *Report) Method() string {
	p := &s.Pairs[0]
	f := p.Figures()
	rate := format.Number(float64(time.Second) / float64(p.Slot))

	text := fmt.Sprintf("Each end sent %s numbered UDP packets a second to port %d, and the other end counted them.", rate, s.Port)
	if p.Coarse || p.Reflector {
		text = fmt.Sprintf("%s sent numbered UDP packets to port %d, and the other end numbered its replies.", p.From.Address, s.Port)
	}
	if p.Coarse {
		text += " The list contains the outages of incidents and those of the last hour."
	}
	text += fmt.Sprintf(" An outage is %s or more without a packet.", Length(leastDowntime))
	text += fmt.Sprintf(" Times are taken from the clock of %s, and are accurate to %s.", s.Node.Name, Length(2*p.Slot.Duration()))

	if slices.ContainsFunc(f.Stops, func(x Stop) bool { return x.Presumed || x.Direction == checker.DirectionUnknown }) {
		text += " Where a direction is unknown, packets without a reply count as lost."
	}
	if n := max(p.Out.Unlisted, p.Back.Unlisted); n > 0 {
		text += fmt.Sprintf(" %s %s as loss between the outages.", format.Count(n, "short outage"), format.Plural(n, "counts", "count"))
	}

	missing := instants.Earlier(f.To, p.Until).Sub(f.From) - time.Duration(min(f.Out.Sent, f.Back.Sent))*p.Slot.Duration()
	if missing > time.Second && !p.Coarse && !p.Reflector {
		text += fmt.Sprintf(" %s of the period were not measured or had another cause, and are not counted.", format.Round(missing))
	}
	return text
}

// Summary describes a further pair in a few words.
func (p *Pair) Summary() string {
	f := p.Figures()
	out, back, _ := f.Loss()
	loss := fmt.Sprintf("%s packet loss outbound, %s inbound", format.Percent(out), format.Percent(back))
	if len(f.Stops) == 0 {
		return loss
	}

	downtimes := fmt.Sprintf("100 %% packet loss in %s of %s", format.Count(len(f.Stops), "outage"), f.stoppedText())
	if p.lossClause(&f) == "" {
		return downtimes
	}
	return downtimes + "; otherwise " + loss
}

// Words describes the direction of a downtime, given the names of the first and the second end of its pair.
func (s Stop) Words(from, to string) string {
	text := s.Direction.String()
	switch s.Direction {
	case checker.DirectionForward:
		text = "to " + to
	case checker.DirectionBackward:
		text = "to " + from
	}

	if s.Presumed {
		text += ", or both"
	}
	return text
}

// Cost says what an incident cost the cluster, as far as this node saw it.
func Cost(i *checker.Incident) string {
	var costs []string
	if i.TokenLosses > 0 {
		costs = append(costs, "The token timed out "+Times(i.TokenLosses)+".")
	}
	if !i.Split.IsZero() {
		costs = append(costs, "The cluster split.")
	}
	for k := range i.Resets {
		switch r := &i.Resets[k]; {
		case r.WentDown() && r.GuestsUnknown:
			costs = append(costs, r.Name+" went down.")
		case r.WentDown():
			costs = append(costs, fmt.Sprintf("%s went down with %s.", r.Name, format.Count(r.Guests, "guest")))
		}
	}
	return strings.Join(costs, " ")
}

// CostRemark says what the Cost of the report's incident leaves out, or that there was none. A lost token and a fence count
// for one incident only, so an empty Cost does not mean that the cluster was unharmed at that time.
func (s *Report) CostRemark() string {
	switch i := s.Incident; {
	case i.PartOf != "":
		return "This was part of incident " + i.PartOf + ", which shows the impact of the outage."
	case i.PartlyUnmeasured():
		return "The agent on " + s.Node.Name + " was not running the whole time, and may have missed some of the impact."
	case Cost(i) != "", i.Traits().Condition, i.Worst == checker.Critical:
		return ""
	}
	return s.Node.Name + " attributes no token timeout and no network partition to this incident."
}

// Reason returns what counters, tasks and routes said about an incident.
func Reason(i *checker.Incident) string { return view.Sentence(i.Reason) }

// Times returns "once", "2 times" and so on.
func Times(n int) string {
	if n == 1 {
		return "once"
	}
	return strconv.Itoa(n) + " times"
}

// Length formats the length of a downtime: in seconds with up to two decimals, unless it is very long.
func Length(d time.Duration) string {
	if d >= 10*time.Minute {
		return format.Time(d)
	}
	return strconv.FormatFloat(float64(d.Round(10*time.Millisecond).Milliseconds())/1000, 'f', -1, 64) + " s"
}

// Period formats a period in UTC, with dates if it passes midnight.
func Period(from, to time.Time) string {
	from, to = from.UTC(), to.UTC()
	layout := time.TimeOnly
	if from.YearDay() != to.YearDay() {
		layout = "2 Jan " + layout
	}
	return "from " + from.Format(layout) + " to " + to.Format(layout)
}
