package config

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// SharedState is what is known about the shared settings.
type SharedState struct {
	// Files are the last good ones.
	Files Shared

	// Err says why Files may not be the present ones. It may quote the file, so it is only for root.
	Err error

	// Lost says why the copy of the last good files cannot be used. It is nil once good ones have been read.
	Lost error

	// Misplaced says that the file MisplacedShared exists, and the shared file does not.
	Misplaced bool
}

// MisplacedShared is where people may expect the shared file. It is never read.
const MisplacedShared = SharedDir + "/quorumwatch.yaml"

// Mistake reports whether the present files have a mistake.
func (s SharedState) Mistake() bool {
	_, ok := errors.AsType[*Problem](s.Err)
	return ok
}

// Fault describes Err for everybody who may read a report. It is empty if there is no sign of shared settings: most
// clusters have none, and a failure of pmxcfs has findings of its own.
func (s SharedState) Fault() string {
	if p, ok := errors.AsType[*Problem](s.Err); ok {
		return fmt.Sprintf("%s has an error: the agent continues %s", p.Place, s.Instead())
	}
	if s.Lost != nil {
		return fmt.Sprintf("the copy of the shared settings is unusable, and %s was not read: the agent continues without their receivers", SharedDir)
	}
	if s.Err != nil && len(s.Files) > 0 {
		return fmt.Sprintf("%s cannot be read: the agent continues %s", SharedDir, s.Instead())
	}
	return ""
}

// NeedsRepair reports whether somebody has to act: the files have a mistake, or the last good ones are lost.
func (s SharedState) NeedsRepair() bool { return s.Mistake() || s.Lost != nil }

// had reports whether a file may be among the last good ones.
func (s SharedState) had(name string) bool {
	_, ok := s.Files[name]
	return ok || s.Lost != nil && name == SharedPath
}

// Instead says which settings are in force after an error. It follows the word "continues".
func (s SharedState) Instead() string {
	if len(s.Files) == 0 {
		return "without the shared settings"
	}
	return "with the last valid settings"
}

// equal reports whether two states differ in nothing that an agent uses or says.
func (s SharedState) equal(other SharedState) bool {
	return s.Files.Equal(other.Files) && fmt.Sprint(s.Err) == fmt.Sprint(other.Err)
}

// maxSharedSize is the limit for all files together. pmxcfs has the same limit for one.
const maxSharedSize = 1 << 20

var (
	errHangs = errors.New(SharedDir + " does not answer")
	errAway  = errors.New(SharedDir + " is not mounted, or has lost files and has no quorum")
)

// ReadShared reads and checks the shared settings once, and the files in also. root is the file system at "/". After an error
// or after 3 s it returns the files of last.
func ReadShared(root fs.FS, last SharedState, also []string) SharedState {
	r := sharedReader{root: root}
	return r.read(last, also).checked(last)
}

// sharedReader reads /etc/pve with a time limit.
type sharedReader struct {
	root fs.FS

	// pending gets the result of a reading that has not ended. It occupies a thread, so no second one begins.
	pending chan SharedState
}

// read returns the present files, which it does not check, or an error.
func (r *sharedReader) read(last SharedState, also []string) SharedState {
	if r.pending == nil {
		done := make(chan SharedState, 1)
		go func() { done <- readSharedFiles(r.root, last, also) }() // It ends when pmxcfs answers or dies.
		r.pending = done
	}

	select {
	case s := <-r.pending:
		r.pending = nil
		return s
	case <-time.After(host.ReadWait):
		return SharedState{Err: errHangs}
	}
}

// checked returns a reading if it is good, and otherwise the files of last with the reason.
func (s SharedState) checked(last SharedState) SharedState {
	if s.Err == nil {
		s.Err = s.Files.CheckAfter(last.Files)
	}
	if s.Err != nil {
		s.Files, s.Lost = last.Files, last.Lost
	}
	return s
}

// readSharedFiles reads the shared file, the files that it names, and those in also. It leaves out those that do not exist.
func readSharedFiles(root fs.FS, last SharedState, also []string) SharedState {
	files := Shared{}
	size := 0

	add := func(name string) error {
		content, err := fs.ReadFile(root, relative(name))
		existed := last.had(name)

		switch {
		case err == nil:
			files[name] = content
			if size += len(content); size > maxSharedSize {
				return &Problem{Place: name, Reason: "the shared files are larger than 1 MiB together"}
			}
			return nil
		case errors.Is(err, fs.ErrNotExist) && existed && !writable(root):
			return errAway
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission) && !existed: // Only root uses shared settings.
			return nil
		case isFolder(root, name):
			return &Problem{Place: name, Reason: "not a regular file"}
		}
		return fmt.Errorf("%s: %w", name, cause(err))
	}

	if err := add(SharedPath); err != nil {
		return SharedState{Err: err}
	}

	for _, name := range slices.Concat(namedFiles(files[SharedPath]), also) {
		if err := add(name); err != nil {
			return SharedState{Err: err}
		}
	}

	s := SharedState{Files: files}
	if !files.Exists() {
		_, err := fs.Stat(root, relative(MisplacedShared))
		s.Misplaced = err == nil
	}
	return s
}

// writable reports whether somebody can have removed a file: pmxcfs is mounted, and has quorum. Without quorum it shows
// all files and folders as read-only (tree_entry_stat in its cfs-plug-memdb.c).
func writable(root fs.FS) bool {
	info, err := fs.Stat(root, relative(PrivateDir))
	return err == nil && info.Mode().Perm()&0o200 != 0
}

func isFolder(root fs.FS, name string) bool {
	info, err := fs.Stat(root, relative(name))
	return err == nil && info.IsDir()
}

// relative returns the name of a file in the file system at "/".
func relative(name string) string { return strings.TrimPrefix(name, "/") }

// cause returns an error without the relative name of its file.
func cause(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}
