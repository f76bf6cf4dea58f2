package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// add adds a bad path to an incident, and its symptoms to the evidence.
func (i *Incident) add(e *Evidence, passed time.Duration, b *badPath) {
	// Knet takes a moment to use the link of a returning node. That is no evidence for an older incident.
	if b.kind == unlinked && b.warned.IsZero() && b.first.After(i.Opened) {
		return
	}
	// A link that knet has taken down is an effect of a cut or of packet loss, and must not add to their affected nodes.
	onPaths := i.Cause == Cut || i.Cause.IsStatistical() || (i.Cause == Unknown && i.Evidence[Cut] > 0)
	if b.kind != unlinked || !onPaths {
		i.addEnds(b.Path)
	}

	for _, x := range b.seen {
		i.count(e, passed, x)
		i.prolongCut(e.Now, x, b)
		i.weighQueue(e.Now, x, b)
	}

	if staysDown := b.kind == unlinked && len(b.seen) > 0 && e.Now.Sub(b.first) >= policy.LinkStaysDown; staysDown && !i.Cause.IsStatistical() {
		i.unlinkedAt = e.Now
		i.see(policy.At(e.Now, policy.Cut, policy.Spare))
	}
}

// firstStep is the least weight of the symptoms that open an incident, so that the incident has a cause at once.
const firstStep = 50 * time.Millisecond

// measured returns the time for which the symptoms of a Step count, if that much has passed since the last one.
func (i *Incident) measured(now time.Time, passed time.Duration) time.Duration {
	if i.Opened.Equal(now) {
		return max(passed, firstStep)
	}
	return passed
}

// addEnds adds a path and its two ends, if the incident's place lies between them.
func (i *Incident) addEnds(p Path) {
	if !i.Place.Separates(p.A, p.B) {
		return
	}

	seen := i.seenPaths()
	if k, found := slices.BinarySearchFunc(seen, p, Path.compare); !found {
		seen = slices.Insert(slices.Clip(seen), k, p)
	}
	i.seen = seen

	for _, near := range []uint32{p.A, p.B} {
		if i.Place.Has(near) {
			i.Ends = with(i.Ends, near)
			i.Across = with(i.Across, p.A+p.B-near)
		}
	}
}

// with returns the ascending nodes with one more. It does not change the given slice.
func with(nodes []uint32, node uint32) []uint32 {
	i, found := slices.BinarySearch(nodes, node)
	if found {
		return nodes
	}
	return slices.Insert(slices.Clone(nodes), i, node)
}

// count adds a symptom to the evidence.
func (i *Incident) count(e *Evidence, passed time.Duration, x Symptom) {
	if x.Past != nil {
		i.keepVerdict(e.Now, passed, x)
		return
	}

	now := e.Now
	i.symptomAt = now
	if x.Cause != Knet || i.Cause == Knet {
		i.caused = now
	}
	i.prolong(now, x)
	i.weighStall(now, x)
	i.weighStop(now, x.Cause)
	i.Evidence[x.Cause] += format.Seconds(min(passed, time.Second))
	if x.Reason != "" && x.Cause == i.Cause {
		if i.Reason == "" {
			i.note(now, reasonKind(x.Cause), x.Reason)
		}
		if i.Reason == "" || x.Gap > i.gap {
			i.Reason = x.Reason
		}
	}
	i.WorstGap = max(i.WorstGap, format.Seconds(x.Gap))
	i.gap = max(i.gap, x.Gap)
	i.Loss = max(i.Loss, x.Loss)
	if x.Severity >= Warning {
		i.noteEvidence(now)
	}
	i.seeSymptom(e, x)
}

// reasonKind returns the kind of the event that explains a fault.
func reasonKind(c Cause) EventKind {
	if c == Stall {
		return EventPressure
	}
	return EventReason
}

// noteEvidence records that there is evidence of a warning now. A short time since the last evidence counts as time with the fault, and a
// longer time as a pause.
func (i *Incident) noteEvidence(now time.Time) {
	i.inactive = false
	if quiet := now.Sub(i.LastEvidence); quiet > 0 {
		if quiet > 2*time.Second {
			i.Quiet = max(i.Quiet, format.Seconds(quiet))
		} else {
			i.Bad += format.Seconds(quiet)
		}
		i.LastEvidence = now
	}
}

// shorten removes lines from the middle of a timeline that is too long.
func shorten(timeline []Event) []Event {
	excess := max(len(timeline)-maxEvents, 0)
	if excess == 0 {
		return timeline
	}
	return slices.Delete(timeline, maxEvents/2, maxEvents/2+excess)
}

// alsoKnownAs records a key that the incident has had, here or on another node.
func (i *Incident) alsoKnownAs(key string) {
	if key != i.Key && !slices.Contains(i.Former, key) {
		i.Former = append(slices.Clip(i.Former), key)
	}
}

// inherit takes over what must survive when this incident replaces another: its keys, its severity, and its open costs.
func (i *Incident) inherit(part Incident) {
	for _, key := range part.Former {
		i.alsoKnownAs(key)
	}
	i.alsoKnownAs(part.Key)

	for _, node := range part.Lost {
		if !slices.Contains(i.Lost, node) {
			i.Lost = append(slices.Clip(i.Lost), node)
		}
	}
	for _, node := range part.counted {
		i.counted = with(i.counted, node)
	}
	i.Join(part.Impact)
	i.FenceCause = cmp.Or(i.FenceCause, part.FenceCause)
	if !i.shown() && part.shown() {
		i.Opened = part.Opened
	}
	if part.Verdict.Level > i.Verdict.Level {
		i.Verdict = part.Verdict
	}
	if i.Unusual == nil {
		i.Unusual, i.unusualAt = part.Unusual, part.unusualAt
	}
	i.episodes = slices.Concat(i.episodes, part.episodes)
	i.endangered = instants.Later(i.endangered, part.endangered)
	i.NoQuorum = i.NoQuorum || part.NoQuorum
	i.Severity = max(i.Severity, part.Severity)
	i.Worst = max(i.Worst, part.Worst)
	i.RecoveryPeriod = max(i.RecoveryPeriod, part.RecoveryPeriod)
	i.Paged = instants.Later(i.Paged, part.Paged)
}

// absorb merges another incident about the same fault into this one, with its figures and its timeline.
func (i *Incident) absorb(part Incident) {
	repeated := func(x Event) bool {
		return x.isFirstSign() || x.What == Warning.String() || x.What == i.Severity.String()
	}
	more := slices.DeleteFunc(slices.Clone(part.Timeline), repeated)

	i.inherit(part)
	i.TokenLosses += part.TokenLosses
	i.WorstGap = max(i.WorstGap, part.WorstGap)
	if !part.inactive {
		i.gap = max(i.gap, part.gap)
	}
	i.LongestStall = max(i.LongestStall, part.LongestStall)
	i.Loss = max(i.Loss, part.Loss)
	i.Bad = max(i.Bad, part.Bad)
	i.LastEvidence = instants.Later(i.LastEvidence, part.LastEvidence)
	i.absorbPeriod(&part)
	for _, span := range part.Unmeasured {
		i.addUnmeasured(span)
	}
	i.Since = instants.Earlier(i.Since, part.Since)

	i.Timeline = slices.Concat(i.Timeline, more)
	if k := slices.IndexFunc(i.Timeline, Event.isFirstSign); k >= 0 { // A change of the route may stand before it.
		i.Timeline[k].At = i.Since
	}
	slices.SortStableFunc(i.Timeline, func(a, b Event) int { return a.At.Compare(b.At) })
	i.Timeline = shorten(i.Timeline)
}
