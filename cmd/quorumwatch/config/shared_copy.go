package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

// The copy in state_dir. It contains secrets, and only its owner can read it.
const (
	copyFile   = "shared-config.json"
	copyFormat = 1
)

type storedCopy struct {
	Files Shared `json:"files"`
}

// SharedFromCopy returns the last good settings that the agent has stored. If the copy cannot be used, the agent replaces it as
// soon as it has read good ones.
func SharedFromCopy(stateDir string) SharedState {
	var stored storedCopy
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

// saveCopy replaces the copy, or removes it if there are no files.
func saveCopy(stateDir string, files Shared) error {
	dir := statedir.New(stateDir, nil)
	if len(files) > 0 {
		return dir.Save(copyFile, copyFormat, storedCopy{files})
	}

	if err := os.Remove(dir.File(copyFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
