package policy

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Record is the last hour of one place: a node, a line, a link or a host. The zero value has no past. Its methods do
// not change it, but return a new one.
type Record struct {
	Episodes episodes `json:"episodes"`

	// Tuned is when Corosync last got other timers.
	Tuned time.Time `json:"tuned,omitzero"`

	// NotifiedRate is the upper end of the forecast that first made the place costly. A far worse forecast makes it urgent.
	NotifiedRate float64 `json:"told,omitempty"`

	// Rising is since when the predicted rate has been urgent.
	Rising time.Time `json:"rising,omitzero"`

	// LastSpare is since when the place has been the last spare link.
	LastSpare time.Time `json:"last_spare,omitzero"`
}

// Input is what is known of a place at one instant.
type Input struct {
	Now time.Time

	// Kind is its main kind of trouble.
	Kind Kind

	// Episodes are those that detectors see now.
	Episodes []Episode

	// Forecast is based on the whole time in which the place has been as it is, and Outlook on its last minute.
	Forecast, Outlook Risk

	// Loss is its present packet loss. From FailingLoss on, the link is unusable as a backup; zero stands for the default.
	Loss        Count
	FailingLoss Packets

	// AllLinks says that no link avoids the place, and OnlyLink that the cluster has just one.
	AllLinks, OnlyLink bool

	// LastSpare says that at most one other link works there, and that its failure would fence a node.
	LastSpare bool

	// Repaired says that its packet loss or congestion is known to have ended. What detectors and forecasts still report is stale.
	Repaired bool
}

// Step adds the episodes of an instant, and returns the assessment.
func (r Record) Step(in Input) (Record, Assessment) {
	r.Episodes = slices.DeleteFunc(slices.Clone(r.Episodes), func(e Episode) bool { return in.Now.Sub(e.To) > 2*MaxRecoveryPeriod })
	if in.Repaired {
		in.Forecast, in.Outlook, in.Loss = Risk{}, Risk{}, Count{}
		in.Episodes = slices.DeleteFunc(slices.Clone(in.Episodes), func(e Episode) bool { return (e.Kind == Loss || e.Kind == Wait) && e.Cost != Token })
	}
	for _, e := range in.Episodes {
		r.Episodes = r.Episodes.add(e)
	}

	v := Assessment{Repaired: in.Repaired, Kind: in.Kind, Risk: r.risk(&in), Tuned: r.Tuned}
	v.TooLossy = r.weighLoss(&in, v.Risk)
	v.Foreseen = r.weighForecast(&in)
	r.weighUrgency(&in, v.Risk)

	r.LastSpare = cmp.Or(r.LastSpare, in.Now)
	if !in.LastSpare {
		r.LastSpare = time.Time{}
	}

	r.judge(in.Now, &v)
	if v.Level < Costly {
		r.NotifiedRate = 0
	}

	return r, v
}

// weighLoss records packet loss that makes a link unusable as a backup, and reports whether it does.
func (r *Record) weighLoss(in *Input, risk Risk) bool {
	before := in.Now.Sub(r.Episodes.last(func(e *Episode) bool { return e.Kind == Loss && e.Cost == Spare })) < Apart
	if !in.Loss.reaches(cmp.Or(in.FailingLoss, FailingLoss), before) {
		return false
	}

	if in.AllLinks && !risk.Known() {
		// No link avoids the packet loss, and there is no forecast yet. Assume that the loss is harmful.
		r.Episodes = r.Episodes.add(At(in.Now, Loss, Hinders))
	}
	if !in.OnlyLink {
		r.Episodes = r.Episodes.add(At(in.Now, Loss, Spare))
	}

	return !in.OnlyLink
}

// weighForecast records a prediction of at least one token timeout a week. It reports whether that comes from the forecast, and not
// from the outlook.
func (r *Record) weighForecast(in *Input) bool {
	predicted := in.Forecast
	if !predicted.Known() {
		predicted = in.Outlook
	}
	if !predicted.Reaches(in.Now, Weekly, r.lasts(in.Now, weeklyTokens)) {
		return false
	}

	// Backdate the episode: the forecast has observed the fault for a while, which counts towards the delay of the warning.
	e := At(in.Now, in.Kind, weeklyTokens)
	e.From = cmp.Or(predicted.Since, in.Now)
	r.Episodes = r.Episodes.add(e)
	r.NotifiedRate = cmp.Or(r.NotifiedRate, in.Forecast.High)

	return in.Forecast.Known()
}

// weighUrgency records a token timeout every minute, and a forecast that is far worse than at its first warning.
func (r *Record) weighUrgency(in *Input, risk Risk) {
	if risk.Basis == Counted {
		// Date the episode at the last token timeout, because a count says nothing about the time since.
		r.Episodes = r.Episodes.add(At(r.Episodes.last(func(e *Episode) bool { return e.Cost == Token }), in.Kind, manyTokens))
	}

	before := !r.Rising.IsZero() && r.lasts(in.Now, manyTokens)
	often := in.Outlook.Reaches(in.Now, EveryMinute, before) || in.Forecast.Reaches(in.Now, EveryMinute, before)
	worse := r.NotifiedRate > 0 && in.Forecast.Reaches(in.Now, WorseBy*r.NotifiedRate, before)
	if !often && !worse {
		r.Rising = time.Time{}
		return
	}

	r.Rising = cmp.Or(r.Rising, in.Now)
	if in.Now.Sub(r.Rising) >= PageAfter {
		r.Episodes = r.Episodes.add(At(in.Now, in.Kind, manyTokens))
	}
}

// lasts reports whether the present timers have had a cost until a moment ago.
func (r *Record) lasts(now time.Time, cost Cost) bool {
	last := r.Episodes.last(func(e *Episode) bool { return e.Cost == cost })

	return now.Sub(last) < Apart && !last.Before(r.Tuned)
}

// judge is the only function that sets a level. It is the highest one whose episodes have not ended.
func (r *Record) judge(now time.Time, v *Assessment) {
	for level := Unusual; level <= Urgent; level++ {
		series, present := r.raising(now, level)
		recurrence := series.Recurrence()
		if recurrence.Ended(now) {
			continue
		}

		v.Level, v.Recurrence = level, recurrence
		if !v.Repaired && (present || recurrence.Recurs(now)) {
			v.ActiveLevel = level
			v.Due = v.Due || now.Sub(recurrence.Returned) >= level.wait() || (level > Unusual && r.lacksLastSpare(now, v.Kind, recurrence))
		}
	}
	v.Due = v.Due || v.Level == Urgent

	v.Seen, v.CostlyGaps = r.Seen(v.Kind), v.Kind == Cut && r.hasCostlyGaps(now)
	for k := range r.Episodes {
		e := &r.Episodes[k]
		held := v.Kind == Wait && e.Kind == Gap // Packets that are held back look like a gap until they arrive.
		if (e.Kind == v.Kind || held) && e.To.Add(Apart).After(v.Seen.First) {
			v.Largest = max(v.Largest, e.Size)
		}
		if e.Cost.level() == Urgent {
			v.LastUrgent = instants.Later(v.LastUrgent, e.To)
		}
		if e.Cost == Member {
			v.Endangered = instants.Later(v.Endangered, e.To)
		}
	}
}

// hasCostlyGaps reports whether gaps recur, and a gap that was not a cut has recently caused a token timeout with the present
// timers.
func (r *Record) hasCostlyGaps(now time.Time) bool {
	inGap := func(e *Episode) bool { // The incident of a line calls its gaps loss.
		return e.Kind == Gap || slices.ContainsFunc(r.Episodes, func(o Episode) bool { return o.Kind == Gap && o.Cost == Nothing && o.touches(e.Span) })
	}
	lost := r.Episodes.last(func(e *Episode) bool { return e.Cost == Token && inGap(e) && !r.Episodes.duringCut(e) })

	return now.Sub(lost) < TokenCounts && !lost.Before(r.Tuned) && r.Seen(Gap).Count >= Recurs
}

// lacksLastSpare reports whether the last spare link has been down or lossy for LastSpareAfter. One with a queue, or
// with a bad member of a bond, still carries Corosync's packets.
func (r *Record) lacksLastSpare(now time.Time, kind Kind, recurrence Recurrence) bool {
	return (kind == Cut || kind == Loss) && !r.LastSpare.IsZero() && now.Sub(instants.Later(r.LastSpare, recurrence.Returned)) >= LastSpareAfter
}

// raising returns the times in which the place had a reason for a level or a higher one, and whether it has one now.
func (r *Record) raising(now time.Time, level Level) (series Series, present bool) {
	// New timers reset the history, so that a successful mitigation lowers the level. Earlier episodes count for only one more
	// recovery period.
	var beforeTuning Span
	for k := range r.Episodes {
		e := &r.Episodes[k]
		if e.Cost.level() < level || (level == Unusual && e.Cost != Slower) {
			// Only latency episodes count for the level Unusual. Otherwise every higher level would get its short delay.
			continue
		}

		span, kind := r.counts(now, e)
		if e.Cost.mitigable() && e.To.Before(r.Tuned) {
			if end := instants.Earlier(span.To, r.Tuned); end.After(beforeTuning.To) {
				beforeTuning = Span{span.From, end}
			}
			continue
		}

		series = append(series, span)
		present = present || span.To.Equal(now) || (kind != Cut && now.Sub(span.To) < Apart)
	}

	if now.Sub(beforeTuning.To) < MinRecoveryPeriod {
		series = append(series, beforeTuning)
	}

	return series, present
}

// counts returns for how long an episode counts, and as which kind. A token timeout counts for TokenCounts, or until its fault is
// seen to end.
func (r *Record) counts(now time.Time, e *Episode) (Span, Kind) {
	if e.Cost != Token {
		return e.Span, e.Kind
	}

	kind := e.Kind
	if r.Episodes.duringCut(e) {
		kind = Cut
	}

	until := instants.Earlier(e.To.Add(TokenCounts), now)
	if !kind.brief() {
		faultSeen := r.Episodes.last(func(o *Episode) bool { return o.Kind == kind && o.From.Sub(e.To) < MinRecoveryPeriod })
		until = instants.Earlier(until, instants.Later(faultSeen, e.To))
	}

	return Span{e.From, until}, kind
}

// Seen returns the recurrence of one kind of trouble, as the detectors have seen it.
func (r Record) Seen(kind Kind) Recurrence {
	var series Series
	for k := range r.Episodes {
		if e := &r.Episodes[k]; e.Kind == kind && e.Cost == kind.leastCost() {
			series = append(series, e.Span)
		}
	}

	return series.Recurrence()
}

// Retuned returns the record after Corosync's timers have changed. The level is then determined anew.
func (r Record) Retuned(now time.Time) Record {
	r.Tuned, r.NotifiedRate, r.Rising = now, 0, time.Time{}

	return r
}

// TakeSince moves the episodes since a time from another record to this record, because their fault has turned out to be at this
// place.
func (r Record) TakeSince(since time.Time, o Record) (joined, rest Record) {
	moves := func(e Episode) bool { return !e.To.Before(since) }
	if !slices.ContainsFunc(o.Episodes, moves) {
		return r, o
	}

	r.Episodes = slices.Clone(r.Episodes)
	for _, e := range o.Episodes {
		if moves(e) {
			r.Episodes = r.Episodes.add(e)
		}
	}
	r.Tuned, r.NotifiedRate = instants.Later(r.Tuned, o.Tuned), max(r.NotifiedRate, o.NotifiedRate)
	r.Rising, r.LastSpare = cmp.Or(r.Rising, o.Rising), cmp.Or(r.LastSpare, o.LastSpare)

	return r, Record{Episodes: slices.DeleteFunc(slices.Clone(o.Episodes), moves), Tuned: o.Tuned}
}

// Skipped returns the record after a time in which nothing was measured. That time counts neither as a pause nor towards the
// recovery period.
func (r Record) Skipped(d time.Duration) Record {
	r.Episodes = slices.Clone(r.Episodes)
	for k := range r.Episodes {
		e := &r.Episodes[k]
		e.Span = Span{e.From.Add(d), e.To.Add(d)}
	}
	if !r.Tuned.IsZero() {
		r.Tuned = r.Tuned.Add(d)
	}
	r.Rising, r.LastSpare = time.Time{}, time.Time{}

	return r
}

// Forgotten reports whether the record no longer matters.
func (r Record) Forgotten(now time.Time) bool {
	return !slices.ContainsFunc(r.Episodes, func(e Episode) bool { return now.Sub(e.To) <= MaxRecoveryPeriod+TokenCounts })
}
