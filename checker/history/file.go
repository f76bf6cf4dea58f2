package history

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

// The number of the format is stored as text under formatKey in metaBucket. It rises with a change that an older version
// would misread.
const (
	format     = 1
	metaBucket = "meta"
	formatKey  = "format"
)

var errNewer = errors.New("a newer version of quorumwatch wrote it")

// ErrReplaced reports that the earlier points are lost because their file could not be read.
var ErrReplaced = errors.New("the unreadable file was replaced")

// ReplacedError is an ErrReplaced with its details.
type ReplacedError struct {
	Kept   string // The old file has this name now.
	Reason error  // This is why it could not be read.
	Write  error  // If it is not nil, the new file could not be written.
}

func (e *ReplacedError) Error() string {
	return errors.Join(fmt.Errorf("%w, and kept as %s: %w", ErrReplaced, e.Kept, e.Reason), e.Write).Error()
}

// Unwrap returns ErrReplaced and the reasons.
func (e *ReplacedError) Unwrap() error { return errors.Join(ErrReplaced, e.Reason, e.Write) }

// replace sets the file aside, and writes the waiting points to a new one. The caller holds h.mu.
func (h *History) replace(now time.Time, reason error) error {
	h.abandon()

	kept, err := statedir.MoveAside(h.file)
	if err != nil {
		return errors.Join(reason, err)
	}
	return &ReplacedError{Kept: kept, Reason: reason, Write: h.store(now)}
}

// abandon gives up the open file. It does not wait, because after a panic bbolt may never release its locks.
func (h *History) abandon() {
	if db := h.db; db != nil {
		go func() { _ = guarded(db.bolt.Close) }()
	}
	h.db = nil
}

// database is an open file.
type database struct {
	bolt  *bbolt.DB
	name  string
	info  fs.FileInfo // It identifies the file.
	index index

	// ownPreview is false until the first write. Until then, the preview in the file is that of an earlier run.
	ownPreview bool

	mapped mapped
}

// gone reports whether somebody has removed or replaced the file. What is written to it then would be lost.
func (db *database) gone() bool {
	info, err := os.Stat(db.name)
	return errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(info, db.info)
}

// open opens or creates a file. It changes an existing one only after it has read all of it.
func open(name string) (*database, error) {
	info, err := create(name)
	if err != nil {
		return nil, err
	}

	db := &database{name: name, info: info, index: newIndex()}
	isNew := info.Size() == 0
	if !isNew {
		if err := guarded(db.examine); err != nil {
			return nil, err
		}
	}

	err = guarded(db.prepare)
	if err == nil && isNew {
		_ = statedir.SyncDir(filepath.Dir(name)) // The file works without that, and a disk that fails is reported by the first write.
	}
	if err != nil && isNew && !errors.Is(err, berrors.ErrTimeout) {
		_ = os.Remove(name) // On a full disk the file is incomplete, and the next attempt would take it for damaged.
	}
	if err != nil {
		return nil, err
	}
	return db, nil
}

// create makes sure that the file exists and can be written.
func create(name string) (fs.FileInfo, error) {
	if err := statedir.MakeDir(filepath.Dir(name)); err != nil {
		return nil, err
	}
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: not a regular file", errDamaged)
	}

	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// lockWait is how long to wait for another process that has the file open.
const lockWait = time.Second

// examine checks the format and every value, and fills the index. It does not open the file for writing.
func (db *database) examine() error {
	bolt, err := bbolt.Open(db.name, 0o600, &bbolt.Options{Timeout: lockWait, ReadOnly: true})
	if err != nil {
		// bbolt has no error value for some kinds of damage, so everything counts that the system did not cause.
		if _, bySystem := errors.AsType[syscall.Errno](err); bySystem {
			return fmt.Errorf("%s: %w", db.name, err)
		}
		if errors.Is(err, berrors.ErrTimeout) {
			return fmt.Errorf("another process has %s open: %w", db.name, err)
		}
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	defer bolt.Close()

	return bolt.View(func(tx *bbolt.Tx) error {
		if info, err := os.Stat(db.name); err == nil && info.Size() < tx.Size() {
			return fmt.Errorf("%w: the file has %d of %d bytes", errDamaged, info.Size(), tx.Size())
		}
		if err := checkFormat(tx); err != nil {
			return err
		}
		if err := eachValue(tx, previewed, func(time.Time, Series) {}); err != nil {
			return err
		}
		return db.index.fill(tx, &db.mapped)
	})
}

func checkFormat(tx *bbolt.Tx) error {
	meta := tx.Bucket([]byte(metaBucket))
	if meta == nil {
		return nil
	}

	text := meta.Get([]byte(formatKey))
	found, err := strconv.Atoi(string(text))
	switch {
	case err != nil || found < 1:
		return fmt.Errorf("%w: format %.20q", errDamaged, text)
	case found > format:
		return fmt.Errorf("%w: it has format %d, and this version reads up to %d", errNewer, found, format)
	}
	return nil
}

// eachValue checks all keys and values of a tier, and passes each key on.
func eachValue(tx *bbolt.Tx, t tier, each func(begin time.Time, s Series)) error {
	bucket := tx.Bucket([]byte(t.bucket))
	if bucket == nil {
		return nil // The writer was killed before its first transaction.
	}

	var last []byte
	return bucket.ForEach(func(key, value []byte) error {
		if len(key) != keySize || bytes.Compare(key, last) <= 0 {
			return fmt.Errorf("%w: invalid key", errDamaged)
		}
		last = key

		begin, s := t.read(key)
		each(begin, s)
		return points(value, begin, func(*Point) {})
	})
}

// prepare opens the file for writing, and adds the buckets and the number of the format.
func (db *database) prepare() (err error) {
	db.bolt, err = bbolt.Open(db.name, 0o600, &bbolt.Options{Timeout: lockWait})
	if err != nil {
		return fmt.Errorf("%s: %w", db.name, err)
	}

	err = db.bolt.Update(func(tx *bbolt.Tx) error {
		for _, name := range []string{fine.bucket, coarse.bucket, previewed.bucket, metaBucket} {
			if _, err := tx.CreateBucketIfNotExists([]byte(name)); err != nil {
				return err
			}
		}
		return tx.Bucket([]byte(metaBucket)).Put([]byte(formatKey), []byte(strconv.Itoa(format)))
	})
	if err != nil {
		return errors.Join(err, db.bolt.Close())
	}
	return nil
}

// guarded calls a function that reads the mapped file. A damaged page causes a panic, and a failing disk a fault; both
// become errors.
func guarded(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", errDamaged, r)
		}
	}()
	return f()
}
