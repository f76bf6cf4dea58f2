package config

import (
	"errors"
	"fmt"
)

// This file reads the settings that the nodes of Proxmox VE share in /etc/pve, with the secrets and templates
// that they name.
//
// /etc/pve hangs or vanishes when the cluster is in trouble, which is when the receivers are needed. So nothing else
// reads these files: the agent works with their last good content, and keeps a copy of it in state_dir for its next
// start and for the commands.

// SharedState is what is known about the shared settings.
type SharedState struct {
	// Files are the last good ones.
	Files Shared

	// Err says why Files may not be the present ones. It may quote the file, so it is only for root.
	Err error

	// Lost says why the copy of the last good files cannot be used. It is nil once good ones have been read.
	Lost error

	// Misplaced says that the file Misplaced exists, and the shared file does not.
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
		return fmt.Sprintf("%s has a mistake: the agent continues %s", p.Place, s.Instead())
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
	return "with the last good settings"
}

// equal reports whether two states differ in nothing that an agent uses or says.
func (s SharedState) equal(other SharedState) bool {
	return s.Files.Equal(other.Files) && fmt.Sprint(s.Err) == fmt.Sprint(other.Err)
}
