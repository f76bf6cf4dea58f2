// Package statedir reads and writes the files in an agent's state_dir.
//
// A file is replaced atomically. One that could not be used is never overwritten: it is set aside under another name. Dir
// remembers such files and failed writes, so that the agent can report them.
//
// # Formats
//
// A JSON file has the number of its format in the key "format"; a file without one has format 1. Readers ignore unknown
// keys, so a field can be added without a new number. The number rises when an older version would misread the file.
package statedir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Dir is a state_dir. It is safe for concurrent use, as long as each file has one writer.
type Dir struct {
	path   string
	read   func(file string) ([]byte, error)
	unread sync.Map // These files exist but could not be read; the value is the error.

	mu     sync.Mutex // It serializes changes of status, and is never held during I/O.
	status atomic.Pointer[Status]
}

// New returns the directory at path, which is created when needed. With an empty path, Load finds nothing and Save does
// nothing. The function read reads a file, with a limit for its size. It must have none for the time: a file that it fails
// to read is set aside, and a slow disk says nothing about a file.
func New(path string, read func(file string) ([]byte, error)) *Dir {
	d := &Dir{path: path, read: read}
	d.status.Store(&Status{})
	return d
}

// File returns the full name of a file in the directory, or "" if there is no directory.
func (d *Dir) File(name string) string {
	if d.path == "" {
		return ""
	}
	return filepath.Join(d.path, name)
}

// ErrNewer is the reason why a file of a later format is set aside.
var ErrNewer = errors.New("a newer version of quorumwatch wrote it")

// UnusableError reports a file that was read, but is not valid.
type UnusableError struct {
	File   string
	Text   []byte // This is its content, from which the caller may save parts.
	Reason error
}

func (e *UnusableError) Error() string { return e.File + ": " + e.Reason.Error() }

func (e *UnusableError) Unwrap() error { return e.Reason }

// ReadFile reads a file, given by its full name, and passes the content to decode. It returns fs.ErrNotExist if there is
// none. If decode fails, ReadFile sets the file aside and returns an *UnusableError. A file that cannot be read is set aside
// when it is next written.
func (d *Dir) ReadFile(file string, decode func(text []byte) error) error {
	if file == "" {
		return fs.ErrNotExist
	}

	text, err := d.read(file)
	return d.use(file, text, err, decode)
}

// use passes the result of a read to decode, and notes a file that cannot be used.
func (d *Dir) use(file string, text []byte, err error, decode func(text []byte) error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return fs.ErrNotExist
	}
	if err != nil {
		d.unread.Store(file, err)
		return err
	}
	d.unread.Delete(file)

	if err := decode(text); err != nil {
		d.unread.Store(file, err)
		_ = d.setAside(file) // WriteFile tries again, and reports a failure.
		return &UnusableError{File: file, Text: text, Reason: err}
	}
	return nil
}

// Load reads a JSON file of the given or an earlier format into v. It returns the errors of ReadFile.
func (d *Dir) Load(name string, format int, v any) error {
	return d.ReadFile(d.File(name), func(text []byte) error { return Decode(text, format, v) })
}

// LoadWithin is Load for a caller that must go on even if the disk hangs. After the limit it returns an error, and leaves
// the file as it is: the caller's next write replaces it.
func (d *Dir) LoadWithin(limit time.Duration, name string, format int, v any) error {
	file := d.File(name)
	if file == "" {
		return fs.ErrNotExist
	}

	var text []byte
	done := make(chan error, 1)
	go func() { // It ends when the disk answers.
		var err error
		text, err = d.read(file)
		done <- err
	}()

	select {
	case err := <-done:
		return d.use(file, text, err, func(text []byte) error { return Decode(text, format, v) })
	case <-time.After(limit):
		return fmt.Errorf("%s: read timed out: the file system is not responding", file)
	}
}

// Decode reads JSON of the given or an earlier format into the value that v points to. After an error that value is zero.
func Decode(text []byte, format int, v any) error {
	header := struct {
		Format int `json:"format"`
	}{Format: 1}

	if isObject := bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")); isObject {
		if err := json.Unmarshal(text, &header); err != nil {
			return fmt.Errorf("the file is damaged: %w", err)
		}
	}
	if header.Format > format {
		return fmt.Errorf("%w: it has format %d, and this version reads up to %d", ErrNewer, header.Format, format)
	}

	if err := json.Unmarshal(text, v); err != nil {
		reflect.ValueOf(v).Elem().SetZero()
		return fmt.Errorf("the file is damaged: %w", err)
	}
	return nil
}

// Save replaces a JSON file with v, which must be encoded as an object, and the number of its format.
func (d *Dir) Save(name string, format int, v any) error {
	if d.path == "" {
		return nil
	}

	return d.WriteFile(d.File(name), func(w io.Writer) error {
		text, err := json.Marshal(v)
		if err != nil {
			return err
		}

		fields, isObject := bytes.CutPrefix(text, []byte("{"))
		if !isObject {
			return fmt.Errorf("%T is not a JSON object", v)
		}

		separator := ","
		if string(fields) == "}" {
			separator = ""
		}
		_, err = fmt.Fprintf(w, `{"format":%d%s%s`, format, separator, fields)
		return err
	})
}
