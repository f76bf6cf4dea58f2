package host

import (
	"bytes"
	"cmp"
	"errors"
	"os"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// NoSuchFile is the reason that ConfFile gives for a missing file.
const NoSuchFile = "no such file"

// ConfFile returns a function that reads the named corosync.conf.
func ConfFile(name string) func() (string, []byte, error) {
	read := bounded(ReadPatiently)

	return func() (string, []byte, error) {
		text, err := read(name)
		if errors.Is(err, os.ErrNotExist) {
			err = corosync.Problem{
				File:   name,
				Reason: NoSuchFile,
				Hint:   "this host has no Corosync cluster yet, or its file is elsewhere: set corosync.config",
			}
		}
		return name, text, err
	}
}

// CorosyncKey derives the key for probes from a key file that all nodes share: the given one, or with "" the one
// that corosync.conf names.
func CorosyncKey(file string) func(c *corosync.Config) (stamp.Master, error) {
	read := bounded(ReadPatiently)

	return func(c *corosync.Config) (stamp.Master, error) {
		secret, err := read(cmp.Or(file, c.KeyFile))
		if err != nil {
			return stamp.Master{}, err
		}
		return stamp.DeriveKey(secret)
	}
}

// LintKey returns the permissions of a key file for package lint, or the zero value if they cannot be read.
func LintKey(name string) lint.KeyFile {
	info, err := os.Stat(name)
	if err != nil {
		return lint.KeyFile{}
	}
	return lint.KeyFile{Name: name, Mode: uint32(info.Mode().Perm()), Owner: fileOwner(info)}
}

// LogOf returns where Corosync logs: to the given file, else to the file that corosync.conf names and enables, else
// to the journal. It fails if corosync.conf cannot be read.
func LogOf(conf, file string) (ctl.LogSource, error) {
	if file != "" {
		return ctl.LogSource{File: file}, nil
	}

	text, err := ReadFile(conf)
	if err != nil {
		return ctl.LogSource{}, err
	}
	c, err := corosync.Parse(conf, bytes.NewReader(text))
	if err != nil {
		return ctl.LogSource{}, err
	}

	switch c.Values["logging.to_logfile"].Text {
	case "yes", "on": // exec/mainconfig.c, corosync_main_config_log_destination_set
		return ctl.LogSource{File: c.Values["logging.logfile"].Text}, nil
	}
	return ctl.LogSource{}, nil
}
