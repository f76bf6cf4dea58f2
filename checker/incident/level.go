package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file connects the incidents with package policy. Symptoms and costs become episodes of a place, and the level of that
// place decides how severe its incident is, and when it ends.

// placeRecord is the record of the place with a key.
type placeRecord struct {
	Key string `json:"key"`
	policy.Record

	forecast policy.Risk // the last forecast for its persistent fault
}

// see notes an episode of this Step.
func (i *Incident) see(e policy.Episode) { i.episodes = append(i.episodes, e) }

// endanger records that the incident partitions the cluster, is about to, or causes a fencing countdown.
func (i *Incident) endanger(now time.Time) { i.endangered = now }

// Endangers reports whether the incident has endangered the cluster in the Step at now.
func (i *Incident) Endangers(now time.Time) bool { return i.endangered.Equal(now) }

// Alarmed reports whether the incident has endangered the cluster at any time since it opened.
func (i *Incident) Alarmed() bool {
	return !i.Verdict.Endangered.IsZero() && !i.Verdict.Endangered.Before(i.Opened)
}

// seeSymptom notes the episode that a symptom shows.
func (i *Incident) seeSymptom(e *Evidence, x Symptom) {
	seen := func(kind policy.Kind, cost policy.Cost) { i.see(policy.At(e.Now, kind, cost)) }

	switch x.Cause {
	case Cut:
		i.seeSilence(e, x)
	case Knet:
		seen(policy.Flap, policy.Nothing)
	case Loss:
		seen(policy.Loss, policy.Nothing)
		if i.Loss == 0 && x.Severity >= Warning {
			// A node has no agent, so only knet's link flaps show the packet loss. There is no rate from which to forecast its
			// effect.
			seen(policy.Loss, policy.Hinders)
		}
	case Delay:
		seen(policy.Wait, policy.Nothing)
	case Stall:
		if x.Severity >= Warning {
			i.see(policy.Episode{Kind: policy.Stall, From: e.Now, To: e.Now, Size: format.Seconds(x.Gap)})
		}
	case MTU, Flows:
		seen(policy.Loss, policy.Spare)
	default:
		if x.Severity >= Warning {
			seen(policy.Cut, policy.Spare)
		}
	}

	if x.Severity == Critical && x.Cause.IsLocal() {
		i.endanger(e.Now)
	}
}

// seeSilence notes a gap, or a silence that has outlasted the token timeout.
func (i *Incident) seeSilence(e *Evidence, x Symptom) {
	switch {
	case x.Gap >= e.GapPasses && x.Severity >= Warning:
		i.see(policy.At(e.Now, policy.Cut, policy.Spare))
	case x.Gap >= policy.LeastGap:
		i.seeGap(e.Now, x.Gap)
	}
}

func (i *Incident) seeGap(end time.Time, length time.Duration) {
	i.see(policy.Episode{Kind: policy.Gap, From: end.Add(-length), To: end, Size: format.Seconds(length)})
}

// seeLastingFaults notes the episodes that no single symptom shows.
func (i *Incident) seeLastingFaults(e *Evidence, past policy.Record) {
	if i.Endangers(e.Now) {
		i.see(policy.At(e.Now, policy.Cut, policy.Member))
	}
	if i.Line != nil && i.Line.Loss.Lost > 0 {
		i.see(policy.At(e.Now, policy.Loss, policy.Nothing))
	}

	if i.Unusual != nil {
		i.see(policy.At(e.Now, policy.Wait, policy.Slower))
	}

	if i.isCongested(e.Now) {
		cost := policy.Spare
		if i.Queue.InUse {
			cost = policy.Hinders
		}
		i.see(policy.Episode{Kind: policy.Wait, From: e.Now, To: e.Now, Size: i.Queue.Wait, Cost: cost})
	}

	if len(i.Among(e.TooBadForHA)) > 0 {
		i.see(policy.At(e.Now, i.trouble(e), policy.Hinders))
	}

	// The probes avoid a bad member of a bond. Only knet's flaps show whether Corosync uses it.
	if i.Cause == Flows && e.Now.Sub(i.symptomAt) < badFor {
		if slices.ContainsFunc(e.Symptoms, func(x Symptom) bool { return x.Cause == Knet && i.Place.crosses(x.Path) }) {
			i.see(policy.At(e.Now, policy.Flap, policy.Nothing))
		}
		if past.Seen(policy.Flap).Recurs(e.Now) {
			i.see(policy.At(e.Now, policy.Loss, policy.Hinders))
		}
	}
}

// isCongested reports whether the incident is congestion that is delaying packets now.
func (i *Incident) isCongested(now time.Time) bool {
	return i.Queue.Full() && now.Sub(i.delayedAt) < breakFor
}

// trouble returns the main kind of trouble of an incident.
func (i *Incident) trouble(e *Evidence) policy.Kind {
	switch cause := i.mostLikely(); cause {
	case Cut:
		if len(i.Lost) > 0 || cmp.Or(i.gap, i.WorstGap.Duration()) >= e.GapPasses {
			return policy.Cut
		}
		return policy.Gap
	case Knet:
		if i.unlinkedAt.After(i.Began()) {
			return policy.Cut
		}
		return policy.Flap
	case Flows, Unknown:
		return policy.Flap
	case Loss, MTU:
		return policy.Loss
	case Delay:
		return policy.Wait
	case Stall:
		return policy.Stall
	}

	return policy.Cut
}

// judge passes the episodes of this Step to package policy, and stores the resulting level of the place in the incident.
func (s *State) judge(e *Evidence, i *Incident) {
	place := s.takeRecord(i)
	i.seeLastingFaults(e, place.Record)

	before := place.forecast
	// While the packet loss is being measured again, neither case applies, and the last forecast stays.
	switch {
	case i.Line == nil:
		place.forecast = policy.Risk{}
	case i.Line.Judged():
		place.forecast = riskOf(*i.Line.TokenLoss, i.Line.Since)
	}

	in := policy.Input{
		Now:         e.Now,
		Kind:        i.trouble(e),
		Episodes:    i.episodes,
		Forecast:    place.forecast,
		FailingLoss: policy.Packets(e.FailingLoss),
		AllLinks:    i.Place.Link == AllLinks,
		OnlyLink:    e.Links < 2,
		LastSpare:   i.onLastSpare(e),
		Repaired:    !i.repeatedAt.Equal(e.Now) && i.lineIsRepaired(e),
	}

	// An outlook extrapolates the last seconds, so it is valid only while the fault continues.
	losesNow := i.Cause == Loss && e.Now.Sub(i.symptomAt) < badFor && !i.Silent
	if i.Outlook != nil && (losesNow || i.isCongested(e.Now)) {
		in.Outlook = riskOf(i.Outlook.TokenLoss, time.Time{})
	}

	switch {
	case i.Line != nil && i.Line.Loss.Lost > 0:
		in.Loss = forPolicy(i.Line.Loss)
	case losesNow:
		in.Loss = forPolicy(i.Probes)
	}

	record, verdict := place.Step(in)
	place.Record, i.episodes = record, nil
	i.setVerdict(verdict)
	s.Places = append(s.Places, place)
	i.followFault(e.Now, before, place.forecast)
}

// onLastSpare reports whether the incident is on one link, and at most one other link works between two members while HA is armed.
func (i *Incident) onLastSpare(e *Evidence) bool {
	if e.IsLastSpare == nil || i.Place.Link == AllLinks {
		return false
	}

	for p := range i.Place.paths(e) {
		if i.ShowsOn(p) && e.IsLastSpare(p) {
			return true
		}
	}

	return false
}

// takeRecord removes the record of an incident's place from the State, and returns it. It adds the episodes that the incident has
// left under its former keys, so that a change of the key does not lower the level.
func (s *State) takeRecord(i *Incident) placeRecord {
	record := placeRecord{Key: i.Key}
	if k := slices.IndexFunc(s.Places, func(p placeRecord) bool { return p.Key == i.Key }); k >= 0 {
		record = s.Places[k]
		s.Places = slices.Delete(s.Places, k, k+1)
	}

	for k := range s.Places {
		if p := &s.Places[k]; slices.Contains(i.Former, p.Key) && s.Open.find(p.Key) == nil {
			record.Record, p.Record = record.TakeSince(i.Since, p.Record)
			record.forecast = cmp.Or(record.forecast, p.forecast)
		}
	}

	if len(record.Episodes) == 0 && i.shown() {
		// The state file had the incident, but no record of its place. Without episodes the incident would end at once.
		i.see(policy.At(i.LastEvidence, policy.Cut, policy.Spare))
		if i.Severity == Critical {
			i.see(policy.At(i.Paged, policy.Cut, policy.Paged))
		}
	}

	return record
}

// keepRecords returns the records for the next Step. passed is the time since the last one.
func (s *State) keepRecords(e *Evidence, passed time.Duration, open Open) []placeRecord {
	retuned := e.LossAnalysis != nil && e.LossAnalysis.Tuned.After(s.tuned)

	var kept []placeRecord
	for _, p := range s.Places {
		if passed > stalled {
			p.Record = p.Skipped(passed)
		}
		if retuned {
			p.Record = p.Retuned(e.Now)
		}
		if open.find(p.Key) == nil {
			// The incident has ended. The next fault at this place must not be rated by the old forecast.
			p.forecast = policy.Risk{}
		}
		if !p.Forgotten(e.Now) {
			kept = append(kept, p)
		}
	}

	return kept
}

// shown reports whether the incident is, or has been, at least a warning.
func (i *Incident) shown() bool { return i.Worst >= Warning }

// followLevel sets the severity and the times that follow from the assessment. The severity is OK if the incident has ended.
// The entry of an outage that lasts is critical, whatever its own level.
func (i *Incident) followLevel(now time.Time, isEntry bool) {
	v := &i.Verdict

	// End an incident once its alarm is over, so that packet loss that continues at the same place gets a separate incident. The
	// exceptions are unusual latency and recurring gaps, which may have caused the alarm.
	alarmIsOver := i.Alarmed() && v.Level < policy.Urgent && !i.StaysUnusual() && !v.CostlyGaps
	removed := !i.Removed.IsZero() && now.Sub(i.Removed) >= breakFor // The delay lets its text report the removal first.

	severity := Info
	switch {
	case removed:
		severity = OK
	case v.Level == policy.Urgent && (i.Alarmed() || !v.Repaired), isEntry:
		// A page about packet loss or congestion is withdrawn as soon as the repair is measured. After an alarm, the incident stays
		// critical for its recovery period.
		severity = Critical
	case i.shown() && (v.Level == policy.Noted || alarmIsOver):
		severity = OK
	case i.shown() || v.ActiveLevel > policy.Noted:
		severity = Warning
	}

	if severity >= Warning && !i.shown() {
		i.Opened = now
	}
	if severity != i.Severity && (severity >= Warning || i.shown()) {
		i.note(now, EventSeverity, severity.String())
	}

	i.Severity, i.Worst = severity, max(i.Worst, severity)
	i.RecoveryPeriod = format.Seconds(v.Recurrence.RecoveryPeriod())
	if severity == Critical {
		i.Paged = cmp.Or(instants.Later(i.Paged, v.LastUrgent), now)
	}
}

func riskOf(rate forecast.Rate, since time.Time) policy.Risk {
	return policy.Risk{PerHour: rate.PerHour, Low: rate.Low, High: rate.High, Basis: policy.Predicted, Since: since}
}

func forPolicy(c period.Count) policy.Count {
	return policy.Count{Lost: c.Lost, Sent: c.Sent, Over: c.Over.Duration()}
}
