package sharedconfig

import (
	"errors"
	"io/fs"
	"os"

	"github.com/quorumwatch/quorumwatch/internal/config"
	"github.com/quorumwatch/quorumwatch/internal/host"
	"github.com/quorumwatch/quorumwatch/internal/host/statedir"
)

// The copy in state_dir. It contains secrets, and only its owner can read it.
const (
	copyFile   = "shared-config.json"
	copyFormat = 1
)

type storedCopy struct {
	Files config.Shared `json:"files"`
}

// FromCopy returns the last good settings that the agent has stored. A copy that cannot be used counts as none, and the
// agent replaces it as soon as it can read /etc/pve.
func FromCopy(stateDir string) State {
	var stored storedCopy
	if text, err := host.ReadOwn(statedir.New(stateDir, nil).File(copyFile)); err == nil {
		_ = statedir.Decode(text, copyFormat, &stored) // After an error it is empty.
	}
	return State{Files: stored.Files}
}

// saveCopy replaces the copy, or removes it if there are no files.
func saveCopy(stateDir string, files config.Shared) error {
	dir := statedir.New(stateDir, nil)
	if len(files) > 0 {
		return dir.Save(copyFile, copyFormat, storedCopy{files})
	}

	if err := os.Remove(dir.File(copyFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
