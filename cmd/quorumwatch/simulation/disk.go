package simulation

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

// disk is what survives a hard reset in the folders of an agent: the files that it had completed and synced.
type disk struct {
	folders []string
	files   map[string][]byte // The keys are full names.
}

// readDisk reads some folders while their agent may be writing. Empty names and missing folders have no files.
func readDisk(folders ...string) (disk, error) {
	d := disk{folders: folders, files: map[string][]byte{}}

	return d, d.eachFile(func(name string) error {
		if statedir.IsTemporary(filepath.Base(name)) {
			return nil
		}

		content, err := os.ReadFile(name)
		if err == nil {
			d.files[name] = content
		}
		return err
	})
}

// restore undoes all that was written since readDisk.
func (d disk) restore() error {
	err := d.eachFile(os.Remove)
	for name, content := range d.files {
		err = errors.Join(err, os.WriteFile(name, content, 0o600))
	}
	return err
}

// eachFile visits the regular files. It is no error if one vanishes meanwhile.
func (d disk) eachFile(visit func(name string) error) (all error) {
	for _, folder := range d.folders {
		all = errors.Join(all, filepath.WalkDir(folder, func(name string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				err = visit(name)
			}
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		}))
	}
	return all
}
