package stats

// This file counts the closed runs of lost probes by their length. A path that stalls may release its packets in any order.
// The first answer then closes a run, and the others show that nothing was lost.

// keptBursts is the number of closed runs that a late answer can still shorten.
const keptBursts = 8

// addBurst counts a run that has just been closed.
func (p *Path) addBurst(closed run) {
	p.longest = max(p.longest, p.bursts[keptBursts-1].lost)
	copy(p.bursts[1:], p.bursts[:])
	p.bursts[0] = closed

	p.countBurst(closed, 1)
}

// shortenBurst removes the probe that was sent at a time from its closed run.
func (p *Path) shortenBurst(sent int64) {
	for k := range p.bursts {
		if b := &p.bursts[k]; b.lost > 0 && b.first <= sent && sent <= b.last {
			p.countBurst(*b, -1)
			b.lost--
			p.countBurst(*b, 1)

			return
		}
	}
}

// countBurst adds 1 or -1 to the number of runs of that length, in the slots of the run's last probe.
func (p *Path) countBurst(b run, change int) {
	if b.lost == 0 {
		return
	}

	for i := range p.levels {
		if s := p.levels[i].at(b.last); s != nil {
			count := &s.bursts[min(b.lost, longestBurst)-1]
			*count = uint16(max(0, int(*count)+change))
		}
	}
}

// longestRun returns the longest run of lost probes, including the present one.
func (p *Path) longestRun() uint32 {
	longest := max(p.longest, p.run.lost)
	for _, b := range p.bursts {
		longest = max(longest, b.lost)
	}
	return longest
}
