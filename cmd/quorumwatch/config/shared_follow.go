package config

import (
	"context"
	"io/fs"
	"sync/atomic"
	"time"
)

const (
	// every is the time between two readings. pmxcfs sends no events for what other nodes write.
	every = 5 * time.Second

	// settle is how long a change must last. An editor empties or moves a file before it writes the new one.
	settle = time.Second
)

// SharedFollower follows the shared settings, and keeps the copy of them.
type SharedFollower struct {
	reader   reader
	stateDir string
	also     atomic.Pointer[[]string]
	changes  chan SharedState
}

// NewSharedFollower returns a Follower of the file system at "/". It does nothing until Run.
func NewSharedFollower(root fs.FS, stateDir string) *SharedFollower {
	f := &SharedFollower{reader: reader{root: root}, stateDir: stateDir, changes: make(chan SharedState)}
	f.Also(nil)
	return f
}

// Also sets the files in /etc/pve that the node's own configuration names. They are read and kept with the others.
func (f *SharedFollower) Also(names []string) { f.also.Store(&names) }

// Changes returns a channel that sends each new State.
func (f *SharedFollower) Changes() <-chan SharedState { return f.changes }

// Run follows the files until ctx ends. It begins with the state that the agent has started with.
func (f *SharedFollower) Run(ctx context.Context, state SharedState) {
	var previous SharedState // the reading before this one
	var taken *SharedState   // the reading from which state was made
	unsaved := false

	for {
		reading := f.reader.read(state, *f.also.Load())
		wait := every

		switch {
		case !reading.equal(previous):
			previous, wait = reading, settle

		// A mistake is checked again, because its cause may be on this node.
		case taken == nil || !reading.equal(*taken) || state.Mistake():
			taken = &reading
			next := reading.checked(state)
			if next.equal(state) {
				break
			}

			recovered := state.Lost != nil && next.Lost == nil
			unsaved = unsaved || recovered || !next.Files.Equal(state.Files)
			state = next

			select {
			case f.changes <- state:
			case <-ctx.Done():
				return
			}
		}

		// The agent reports a state_dir that cannot be written.
		unsaved = unsaved && saveCopy(f.stateDir, state.Files) != nil

		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
	}
}
