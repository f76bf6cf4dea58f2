package statedir

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"
)

// Status lists what is wrong with a directory, oldest first. It is immutable.
type Status struct {
	Failed []Failure
	Aside  []Aside
}

// Failure is a file, or the directory itself, whose last write failed.
type Failure struct {
	File   string
	Reason string
	last   time.Time
}

// Aside is a file that was set aside.
type Aside struct {
	File   string
	Kept   string // The file has this name now.
	Reason string
	At     time.Time
}

const (
	// A writer that has not tried again for this long is gone, like a receiver that was removed.
	failedFor = 10 * time.Minute
	// A file that was set aside is reported for this long, unless somebody removes it earlier.
	asideFor = 24 * time.Hour
)

// Status returns what is wrong now. It never blocks.
func (d *Dir) Status() Status { return *d.status.Load() }

// change publishes an edited copy of the Status.
func (d *Dir) change(edit func(s *Status)) {
	d.mu.Lock()
	defer d.mu.Unlock()

	old := d.Status()
	next := Status{Failed: slices.Clone(old.Failed), Aside: slices.Clone(old.Aside)}
	edit(&next)
	d.status.Store(&next)
}

// Wrote notes the result of a write. Files that are not written through WriteFile need this call.
func (d *Dir) Wrote(file string, err error) {
	d.change(func(s *Status) {
		i := slices.IndexFunc(s.Failed, func(f Failure) bool { return f.File == file })
		switch {
		case err != nil && i < 0:
			s.Failed = append(s.Failed, failure(file, err))
		case err != nil:
			s.Failed[i] = failure(file, err)
		case i >= 0:
			s.Failed = slices.Delete(s.Failed, i, i+1)
		}
	})
}

// failure describes an error without the name of the temporary file, which differs in each attempt.
func failure(file string, err error) Failure {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	}
	return Failure{File: file, Reason: err.Error(), last: time.Now()}
}

// Kept notes that a file was set aside under the name kept.
func (d *Dir) Kept(file, kept string, reason error) {
	d.change(func(s *Status) {
		s.Aside = append(s.Aside, Aside{File: file, Kept: kept, Reason: reason.Error(), At: time.Now()})
	})
}

// Check tries whether the directory can be written, and drops what has ended from the Status. It should be called regularly.
func (d *Dir) Check() {
	if d.path != "" {
		d.Wrote(d.path, d.tryWrite())
	}

	removed := map[Aside]bool{}
	for _, a := range d.Status().Aside {
		_, err := os.Lstat(a.Kept)
		removed[a] = errors.Is(err, fs.ErrNotExist)
	}

	d.change(func(s *Status) {
		s.Failed = slices.DeleteFunc(s.Failed, func(f Failure) bool { return time.Since(f.last) > failedFor })
		s.Aside = slices.DeleteFunc(s.Aside, func(a Aside) bool { return removed[a] || time.Since(a.At) > asideFor })
	})
}
