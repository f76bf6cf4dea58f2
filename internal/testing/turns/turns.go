// Package turns makes a simulation of whole agents repeat exactly. In the virtual time of testing/synctest, many goroutines
// wake at the same instant, and Go runs them in any order. Here each of them waits for its turn, and runs until all
// goroutines are blocked again. No virtual time passes meanwhile.
package turns

import (
	"cmp"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

// Order lets the goroutines of one bubble run one after the other. A nil Order lets them all run at once.
type Order struct {
	mu      sync.Mutex
	waiting []waiter
	arrived chan struct{}
	ended   chan struct{}
}

// waiter is a goroutine that waits for its turn.
type waiter struct {
	node uint32
	task string
	run  chan struct{}
}

// Start returns the Order of the present bubble, which lasts until its test ends. It takes the place of synctest.Wait,
// which only one goroutine may call at a time: use Settle.
func Start(t *testing.T) *Order {
	o := &Order{arrived: make(chan struct{}, 1), ended: make(chan struct{})}

	var running sync.WaitGroup
	running.Go(o.run)
	t.Cleanup(func() {
		close(o.ended)
		running.Wait()
	})
	return o
}

// Take waits until it is the turn of a task. Lower nodes go first, and their tasks in the order of their names. The
// caller must not hold a mutex, because a goroutine that waits for one does not count as blocked.
func (o *Order) Take(node uint32, task string) {
	if o == nil {
		return
	}

	w := waiter{node, task, make(chan struct{})}

	o.mu.Lock()
	o.waiting = append(o.waiting, w)
	o.mu.Unlock()

	select {
	case o.arrived <- struct{}{}:
	default:
	}

	select {
	case <-w.run:
	case <-o.ended:
	}
}

// Settle waits until all tasks have done the work of the present instant.
func (o *Order) Settle() { o.Take(^uint32(0), "") }

func (o *Order) run() {
	for {
		select {
		case <-o.ended:
			return
		case <-o.arrived:
		}

		for synctest.Wait(); o.releaseFirst(); {
			synctest.Wait()
		}
	}
}

// releaseFirst lets the first waiting goroutine run, and reports whether there was one.
func (o *Order) releaseFirst() bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	if len(o.waiting) == 0 {
		select {
		case <-o.arrived: // Those who have sent this have had their turn.
		default:
		}
		return false
	}

	first := slices.MinFunc(o.waiting, func(a, b waiter) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.task, b.task)) })
	o.waiting = slices.DeleteFunc(o.waiting, func(w waiter) bool { return w.run == first.run })
	close(first.run)
	return true
}
