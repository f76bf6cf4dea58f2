package lines

import "slices"

// On a line with much jitter, the interruptions that are kept cover only minutes, and few of them cost a token. An estimate from these
// alone would come and go. This file remembers the costly ones from before.

// past is the part of a series before the interruptions that are kept. The zero value is empty.
type past struct {
	from   int             // It begins with this slot.
	costly []*interruption // The oldest is first.
	known  bool
}

// add takes over an interruption that is no longer kept. The past begins with the first one that the model has tried.
func (p *past) add(x *interruption) {
	if !p.known && x.trials > 0 {
		*p = past{from: x.from, known: true}
	}
	if x.costly() {
		p.costly = append(p.costly, x)
	}
	if len(p.costly) > maxInterruptions {
		p.forgetBefore(p.costly[1].from)
	}
}

func (p *past) forgetBefore(slot int) {
	p.from = max(p.from, slot)
	p.costly = slices.DeleteFunc(p.costly, func(x *interruption) bool { return x.from < slot })
}

// ended reports whether its costly interruptions have stayed away for longer than chance explains.
func (p *past) ended(now int) bool {
	n := len(p.costly)

	return n >= leastInterruptions && now-p.costly[n-1].until > pauseByChance(p.costly)
}
