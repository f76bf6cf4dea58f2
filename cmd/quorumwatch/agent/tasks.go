package agent

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"
)

// task is something that an agent does concurrently with others. run runs until ctx ends, and then returns nil. It returns
// an error if the task cannot continue.
type task struct {
	name string
	run  func(ctx context.Context) error
}

// endWait is the time limit for the end of all tasks.
const endWait = 10 * time.Second

// runTasks runs all tasks. If one fails, the others end. A task that does not end, for example because a file system
// hangs, does not block the end of the program.
func runTasks(ctx context.Context, log zerolog.Logger, tasks []task) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, t := range tasks {
		group.Go(func() error {
			log.Debug().Str("task", t.name).Msg("task starts")
			if err := t.run(ctx); err != nil && !errors.Is(err, context.Canceled) {
				return fmt.Errorf("%s: %w", t.name, err)
			}
			log.Debug().Str("task", t.name).Msg("task ended")
			return nil
		})
	}

	ended := make(chan error, 1)
	go func() { ended <- group.Wait() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}

	select {
	case err := <-ended:
		return err
	case <-time.After(endWait):
		return errors.New("a task did not end within " + endWait.String())
	}
}

// signal wakes a task. It holds at most one signal, so several in a row wake the task once.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

// raise never blocks.
func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// clear takes back a signal that has been raised.
func (s signal) clear() {
	select {
	case <-s:
	default:
	}
}

// pause waits, and reports whether ctx is still valid afterwards.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// valueOf returns what an atomic pointer points to, or the zero value if nothing has been stored yet.
func valueOf[T any](p *atomic.Pointer[T]) (value T) {
	if stored := p.Load(); stored != nil {
		return *stored
	}
	return value
}
