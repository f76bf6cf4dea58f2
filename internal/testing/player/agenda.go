package player

import (
	"slices"
	"sort"
	"time"
)

// agenda has what is yet to be done, in the order of time.
type agenda []appointment

type appointment struct {
	at time.Duration
	do func()
}

// At plans something for a time since the start.
func (p *Player) At(at time.Duration, do func()) {
	k := sort.Search(len(p.agenda), func(k int) bool { return p.agenda[k].at > at })
	p.agenda = slices.Insert(p.agenda, k, appointment{at, do})
}
