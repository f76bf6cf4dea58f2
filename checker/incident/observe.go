package incident

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// kind is a way in which a path is bad. A path can be bad in several ways at once, each with a fault of its own.
type kind int

const (
	silent   kind = iota // it carries nothing
	impaired             // it loses or delays packets
	unlinked             // probes pass, but knet has taken the link down
)

var kinds = []kind{silent, impaired, unlinked}

// badPath is a path that has been bad within badFor.
type badPath struct {
	Path
	kind kind

	onset        time.Time // when the present silence or impairment began
	witnessed    bool      // the path is known to have worked until onset
	alsoImpaired bool      // the silent path has packet loss or high latency too
	loss         float64   // the highest share of lost packets

	longest time.Duration // of the gaps in its symptoms

	first   time.Time     // since when it has been bad, with breaks of less than badFor
	last    time.Time     // of its newest symptom
	warned  time.Time     // when it was last bad enough for a warning
	steady  time.Time     // since when it has been bad enough for a warning without a break
	settles time.Duration // the shortest Symptom.settles of its symptoms
	seen    []Symptom     // in this Step
}

// A silence or a warning counts as continuous if its breaks are shorter than breakFor.
const breakFor = 500 * time.Millisecond

// badPaths are sorted by path and kind.
type badPaths []badPath

// search returns the index at which a bad path is, or belongs.
func (all badPaths) search(p Path, k kind) (int, bool) {
	n := sort.Search(len(all), func(n int) bool { return cmp.Or(all[n].compare(p), cmp.Compare(all[n].kind, k)) >= 0 })
	return n, n < len(all) && all[n].Path == p && all[n].kind == k
}

// find returns a bad path, or nil if the path is not bad in that way.
func (all badPaths) find(p Path, k kind) *badPath {
	if n, found := all.search(p, k); found {
		return &all[n]
	}
	return nil
}

// observe merges the symptoms of paths with the bad paths of the last seconds.
func (s *State) observe(e *Evidence, before badPaths) badPaths {
	bad := slices.Grow[badPaths](nil, len(before))
	for _, b := range before {
		if e.Now.Sub(b.last) < badFor {
			b.seen = nil
			bad = append(bad, b)
		}
	}

	for _, x := range e.Symptoms {
		if x.Cause.IsLocal() {
			continue
		}

		k := bad.kindOf(x)
		n, found := bad.search(x.Path, k)
		if !found {
			bad = slices.Insert(bad, n, badPath{Path: x.Path, kind: k, first: bad.firstSymptom(e.Now, x, k)})
		}
		s.date(e, &bad[n], x)
		bad[n].see(e.Now, x)
		if k == silent && bad.find(x.Path, impaired) != nil {
			bad[n].alsoImpaired = true
		}
	}
	return bad
}

const (
	// Paths that lose heavyLoss of their packets fall silent by chance, for any time.
	heavyLoss = 0.5

	// During a gap that is longer than shortGap, the share of lost probes says little about the path before it.
	shortGap = time.Second
)

// kindOf classifies a symptom. A gap that the packet loss of its path explains counts as that loss, or a lossy link would keep being
// reported as cut.
func (all badPaths) kindOf(x Symptom) kind {
	heavy := x.Cause == Cut && x.Gap < shortGap && x.Loss >= heavyLoss
	if x.Cause.IsStatistical() || heavy {
		return impaired
	}
	if x.Cause != Cut {
		return unlinked
	}

	if b := all.find(x.Path, impaired); b != nil && b.explains(x.Gap) {
		return impaired
	}
	return silent
}

// firstSymptom returns since when a path that has just been found bad has been so. Packet loss first shows as short gaps, which
// count towards its start.
func (all badPaths) firstSymptom(now time.Time, x Symptom, k kind) time.Time {
	first := now.Add(-min(x.Gap, badFor))
	if gaps := all.find(x.Path, silent); k == impaired && gaps != nil && gaps.last.Sub(gaps.onset) < badFor {
		return instants.Earlier(first, gaps.first)
	}
	return first
}

// settles returns how long a bad path takes to be confirmed. A warning of another kind on the same path can shorten that.
func (all badPaths) settles(b *badPath) time.Duration {
	wait := b.settles
	for _, k := range kinds {
		if o := all.find(b.Path, k); o != nil && b.warned.Sub(o.warned) < breakFor {
			wait = min(wait, o.settles)
		}
	}
	return wait
}

// outdated reports whether the packet loss or latency of a path dates from before its present silence. Loss is counted over a
// minute, so it lingers on a path that is now dead.
func (all badPaths) outdated(b *badPath) bool {
	if b.kind != impaired {
		return false
	}
	silence := all.find(b.Path, silent)
	return silence != nil && silence.gap() >= longestGap
}

// Packet loss or latency always explains a gap shorter than badFor, and never a gap of longestGap. In between, it explains a gap if
// the probability of losing that many probes in a row, one every slowProbes, is above rareGap.
const (
	longestGap = 10 * time.Second
	slowProbes = 100 * time.Millisecond
	rareGap    = 1e-6
)

// explains reports whether a gap is a part of the path's impairment, rather than a cut.
func (b *badPath) explains(gap time.Duration) bool {
	likely := math.Pow(b.loss, float64(gap)/float64(slowProbes)) > rareGap
	return gap < badFor || (gap < longestGap && likely)
}

// date sets the onset of a bad path, before it sees a symptom.
func (s *State) date(e *Evidence, b *badPath, x Symptom) {
	switch began := e.Now.Add(-x.Gap); {
	case b.kind != silent:
		b.onset = b.first
		b.witnessed = !s.atStart(b.first)
	case e.Now.Sub(b.last) > breakFor:
		b.onset = began
		b.witnessed = x.Gap > 0 && began.Sub(e.carried(b.Path)) < timeError
	default:
		b.onset = instants.Earlier(b.onset, began)
	}
	if b.witnessed {
		return
	}

	// No agent saw the path go bad, as after a restart. Date it at the start of the incident that includes it, or it would look like
	// a new fault.
	for k := range s.Open {
		if i := &s.Open[k]; !i.inactive && i.Place.crosses(b.Path) {
			b.onset = instants.Earlier(b.onset, i.Began())
		}
	}
}

// see adds a symptom of this Step.
func (b *badPath) see(now time.Time, x Symptom) {
	b.last = now
	b.seen = append(b.seen, x)
	b.longest = max(b.longest, x.Gap)
	if b.kind == impaired && x.Gap < shortGap {
		b.loss = max(b.loss, x.Loss)
	}
	if x.Severity < Warning {
		return
	}

	if now.Sub(b.warned) > breakFor {
		b.steady = now
		b.settles = x.settles()
	}
	b.warned = now
	b.settles = min(b.settles, x.settles())
}

// fresh reports whether a silent path is known to have worked until its present gap, without other gaps, loss or delay.
func (b *badPath) fresh() bool {
	return b.witnessed && b.onset.Sub(b.first) < breakFor && !b.alsoImpaired
}

// gap returns for how long the path has carried nothing, according to the symptoms of this Step.
func (b *badPath) gap() time.Duration {
	var gap time.Duration
	for _, x := range b.seen {
		if x.Cause == Cut {
			gap = max(gap, x.Gap)
		}
	}
	return gap
}

// delayed reports whether the path delays packets, according to the symptoms of this Step.
func (b *badPath) delayed() bool {
	return slices.ContainsFunc(b.seen, func(x Symptom) bool { return x.Cause == Delay })
}
