package lines

import "github.com/quorumwatch/quorumwatch/probe/trace"

// The repair of one of two bad cables may change the loss of their link too little to be seen in its sum. This file finds the
// moment at which one path stopped losing packets while others went on.

// lastRepair returns the slot after since at which the last of some paths became sound, or else since. links has their blocks
// from the beginning of the record.
func (c counter) lastRepair(paths []trace.Path, links map[int][]tally, since, width int) int {
	first, end := c.record.Span()
	skipped := (since - first) / width

	last, own := since, make([]tally, (end-since)/width+1)
	for _, path := range paths {
		clear(own)
		c.addBlocks(own, path, since, width)

		last = max(last, since+width*repairedAt(own, links[path.Link][skipped:]))
	}
	return last
}

// repairedAt returns the block since which a path has been sound, or 0. link has the blocks of all losing paths, including this one.
func repairedAt(path, link []tally) (at int) {
	// A path is sound if it should have lost this many packets more.
	const missing = 20

	var before, linkBefore series
	after, linkAfter := sumOf(path), sumOf(link)

	together := clumping(path)
	most := missing * together

	for k := range path {
		othersBefore, othersAfter := linkBefore.lost-before.lost, linkAfter.lost-after.lost
		expected := min(before.ratio()*after.sent, before.lost*othersAfter/max(othersBefore, 1))

		if spared := expected - after.lost/soundBelow; before.lost >= leastLost*together && spared > most {
			at, most = k, spared
		}

		before.add(path[k], 1)
		after.add(path[k], -1)
		linkBefore.add(link[k], 1)
		linkAfter.add(link[k], -1)
	}
	return at
}
