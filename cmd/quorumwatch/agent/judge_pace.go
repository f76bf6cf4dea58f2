package agent

import "time"

// A finding must appear within three probe intervals (150 ms) of the first lost packet. So the judge runs at once when
// trouble on a path begins or ends, and every 25 ms for a while afterwards. Otherwise it runs less often, because in a
// large cluster it takes as much CPU time as the probes.
const (
	judgeEvery = 25 * time.Millisecond
	calmEvery  = 250 * time.Millisecond
	calmAfter  = 3 * time.Second

	// Trouble that begins within recursWithin of the last is that of a lossy line.
	recursWithin = 30 * time.Second
)

// pace says how often the judge runs.
type pace struct {
	// first and last are the oldest and the newest trouble since the paths were calm.
	first, last time.Time

	recurs bool // Earlier trouble had ended shortly before first.
	lasts  bool // Some path is in trouble now.
}

// noteTrouble notes that trouble on a path has begun or ended, and whether any path is in trouble now.
func (p *pace) noteTrouble(now time.Time, lasts bool) {
	if calm := now.Sub(p.last); calm >= calmAfter {
		p.first, p.recurs = now, !p.lasts && calm < recursWithin
	}
	p.last, p.lasts = now, lasts
}

// every returns the present time between two steps.
func (p *pace) every(now time.Time) time.Duration {
	if now.Sub(p.last) >= calmAfter || p.last.Sub(p.first) >= calmAfter { // On a lossy line, trouble begins and ends all the time, for days.
		return calmEvery
	}
	if p.recurs && !p.lasts { // A line that drops a few probes every few seconds would otherwise keep the judge fast most of the time.
		return calmEvery
	}

	return judgeEvery
}
