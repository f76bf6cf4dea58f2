package statedir

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
)

// This file renames a stored file that cannot be used, so that nothing overwrites it.

// MoveAside renames a file to the first free name of FILE.old, FILE.old.2, FILE.old.3 and so on, and returns that name.
func MoveAside(file string) (kept string, err error) {
	kept = file + ".old"
	for n := 2; ; n++ {
		_, err := os.Lstat(kept)
		if errors.Is(err, fs.ErrNotExist) {
			return kept, os.Rename(file, kept)
		}
		if err != nil {
			return "", err
		}

		kept = file + ".old." + strconv.Itoa(n)
	}
}
