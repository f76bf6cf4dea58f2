package model

// Budget limits the work of the rings that share it, in the unit of totem.Ring.Work. Unlike a timeout, it ends them at the
// same point on every host. A nil Budget has no limit. It is not safe for concurrent use.
type Budget struct {
	Limit uint64

	// OnlyBroken counts only the work while a ring has lost its token. The Budget then never hides the first token loss.
	OnlyBroken bool

	// Rest is called after every few milliseconds of work. If it returns false, the Budget is spent. It may be nil.
	Rest func() bool

	Work uint64 // all work so far
	Used uint64 // the part that counts for the Limit
}

// Spent reports whether the rings have to stop.
func (b *Budget) Spent() bool { return b != nil && b.Used >= b.Limit }

// add counts some work of a ring.
func (b *Budget) add(work uint64, broken bool) {
	const restEvery = 1 << 18

	if b == nil {
		return
	}
	if broken || !b.OnlyBroken {
		b.Used += work
	}
	if b.Rest != nil && b.Work%restEvery+work >= restEvery && !b.Rest() {
		b.Limit = 0
	}
	b.Work += work
}
