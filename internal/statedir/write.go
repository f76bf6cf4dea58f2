package statedir

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// temporary is the beginning of the name of every file that is still being written.
const temporary = ".new-"

// ownTemporary is the beginning of those that this process writes.
var ownTemporary = temporary + rand.Text()[:8] + "-"

// WriteFile replaces a file, given by its full name, and notes the result. If the old file could not be used, it sets that
// aside first.
func (d *Dir) WriteFile(file string, write func(io.Writer) error) error {
	err := d.setAside(file)
	if err == nil {
		err = Replace(file, write)
	}

	d.Wrote(file, err)
	return err
}

// setAside renames a file if it could not be used.
func (d *Dir) setAside(file string) error {
	reason, unread := d.unread.Load(file)
	if !unread {
		return nil
	}

	kept, err := MoveAside(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	d.unread.Delete(file)
	if err == nil {
		d.Kept(file, kept, reason.(error))
	}
	return nil
}

// Replace creates the folder if needed, and replaces a file atomically. When it returns, the new file survives a hard reset.
func Replace(file string, write func(io.Writer) error) error {
	f, err := createTemporary(filepath.Dir(file), filepath.Ext(file))
	if err != nil {
		return err
	}

	err = cmp.Or(write(f), f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // Otherwise the next start removes it.
		return err
	}
	return SyncDir(filepath.Dir(file))
}

// SyncDir writes the names in a folder to the disk. Until then, a hard reset can undo the creation or renaming of a file,
// even if its content was synced.
func SyncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}

	err = f.Sync()
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) { // Some file systems cannot sync a folder.
		err = nil
	}
	return cmp.Or(err, f.Close())
}

// MakeDir creates a folder if it is missing, so that it survives a hard reset.
func MakeDir(dir string) error {
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return nil
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(dir))
}

// IsTemporary reports whether a name is that of a file that is still being written.
func IsTemporary(name string) bool { return strings.HasPrefix(name, temporary) }

func createTemporary(dir, extension string) (*os.File, error) {
	if err := MakeDir(dir); err != nil {
		return nil, err
	}
	return os.CreateTemp(dir, ownTemporary+"*"+extension)
}

// Sweep removes the temporary files that killed processes have left in a folder.
func Sweep(dir string) {
	entries, _ := os.ReadDir(dir) // A folder that does not exist yet has none.

	for _, e := range entries {
		left := IsTemporary(e.Name()) && !strings.HasPrefix(e.Name(), ownTemporary)
		if left && e.Type().IsRegular() {
			_ = os.Remove(filepath.Join(dir, e.Name())) // Check reports a folder that cannot be changed.
		}
	}
}

// tryWrite writes a block to the directory and removes it. Without a sync, that hardly ever reaches the disk.
func (d *Dir) tryWrite() error {
	f, err := createTemporary(d.path, "")
	if err != nil {
		return err
	}

	block := make([]byte, 4096)
	_, _ = rand.Read(block) // A file system that compresses needs no room for zeros.
	_, err = f.Write(block)
	return cmp.Or(err, f.Close(), os.Remove(f.Name()))
}
