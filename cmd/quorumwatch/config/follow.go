package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

const (
	// sharedEvery is the time between two readings. pmxcfs sends no events for what other nodes write.
	sharedEvery = 5 * time.Second

	// sharedSettle is how long a change must last. An editor empties or moves a file before it writes the new one.
	sharedSettle = time.Second
)

// SharedFollower follows the shared settings, and keeps the copy of them.
type SharedFollower struct {
	sharedReader sharedReader
	stateDir     string
	also         atomic.Pointer[[]string]
	changes      chan SharedState
}

// NewSharedFollower returns a follower of the file system at "/". It does nothing until Run.
func NewSharedFollower(root fs.FS, stateDir string) *SharedFollower {
	f := &SharedFollower{sharedReader: sharedReader{root: root}, stateDir: stateDir, changes: make(chan SharedState)}
	f.Also(nil)
	return f
}

// Also sets the files in /etc/pve that the node's own configuration names. They are read and kept with the others.
func (f *SharedFollower) Also(names []string) { f.also.Store(&names) }

// Changes returns a channel that sends each new state.
func (f *SharedFollower) Changes() <-chan SharedState { return f.changes }

// Run follows the files until ctx ends. It begins with the state that the agent has started with.
func (f *SharedFollower) Run(ctx context.Context, state SharedState) {
	var previous SharedState // the reading before this one
	var taken *SharedState   // the reading from which state was made
	unsaved := false

	for {
		reading := f.sharedReader.read(state, *f.also.Load())
		wait := sharedEvery

		switch {
		case !reading.equal(previous):
			previous, wait = reading, sharedSettle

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
		unsaved = unsaved && saveSharedCopy(f.stateDir, state.Files) != nil

		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
	}
}

// The copy in state_dir. It contains secrets, and only its owner can read it.
const (
	copyFile   = "shared-config.json"
	copyFormat = 1
)

type sharedCopy struct {
	Files Shared `json:"files"`
}

// SharedFromCopy returns the last good settings that the agent has stored. If the copy cannot be used, the agent replaces it as
// soon as it has read good ones.
func SharedFromCopy(stateDir string) SharedState {
	var stored sharedCopy
	file := statedir.New(stateDir, nil).File(copyFile)

	text, err := host.ReadOwn(file)
	if err == nil {
		err = statedir.Decode(text, copyFormat, &stored)
	}

	switch {
	case err == nil:
		return SharedState{Files: stored.Files}
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return SharedState{}
	case errors.Is(err, fs.ErrPermission) && os.Geteuid() > 0: // Only root uses shared settings.
		return SharedState{}
	}
	return SharedState{Err: errors.New(SharedDir + " has not been read yet"), Lost: fmt.Errorf("%s: %w", file, err)}
}

// saveSharedCopy replaces the copy, or removes it if there are no files.
func saveSharedCopy(stateDir string, files Shared) error {
	dir := statedir.New(stateDir, nil)
	if len(files) > 0 {
		return dir.Save(copyFile, copyFormat, sharedCopy{files})
	}

	if err := os.Remove(dir.File(copyFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
