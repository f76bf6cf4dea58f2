package agent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/quorumwatch/quorumwatch/alerts/remote"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// maxFile is the largest size of a corosync.conf or key file. Real ones are much smaller.
const maxFile = 10 << 20

// fileWait is the time limit for reading a file. A read never returns if the file system hangs, as /etc/pve does with pmxcfs.
const fileWait = 3 * time.Second

// ReadFile reads a regular file of at most 10 MiB. It gives up after 3 s.
func ReadFile(name string) ([]byte, error) { return bounded(readRegular)(name) }

func readRegular(name string) ([]byte, error) { return remote.ReadFile(name, maxFile) }

// bounded adds a time limit to read. A call that hangs occupies a thread, so only one call runs at a time.
func bounded(read func(name string) ([]byte, error)) func(name string) ([]byte, error) {
	type result struct {
		data []byte
		err  error
	}
	free := make(chan struct{}, 1)
	free <- struct{}{}
	return func(name string) ([]byte, error) {
		done := make(chan result, 1)
		hangs := fmt.Errorf("%s: read timed out: the file system is not responding", name)
		timeout := time.NewTimer(fileWait)
		defer timeout.Stop()
		select {
		case <-free:
			go func() {
				data, err := read(name)
				free <- struct{}{}
				done <- result{data, err}
			}()
		case <-timeout.C:
			return nil, hangs
		}
		select {
		case r := <-done:
			return r.data, r.err
		case <-timeout.C:
			return nil, hangs
		}
	}
}

// ConfFile returns a function for Config.ReadConf that reads the named corosync.conf.
func ConfFile(name string) func() (string, []byte, error) {
	read := bounded(readRegular)
	return func() (string, []byte, error) {
		text, err := read(name)
		if errors.Is(err, os.ErrNotExist) {
			err = corosync.Problem{File: name, Reason: "no such file", Hint: "this host has no Corosync cluster yet, or its file is elsewhere: set corosync.config"}
		}
		return name, text, err
	}
}

// WatchFile returns a function for Config.ConfEvents, which signals when the file or another one in its folder, such as the key, may have changed.
// It watches the folder because pmxcfs and editors replace files by renaming.
func WatchFile(name string) func(ctx context.Context) (<-chan struct{}, error) {
	return func(ctx context.Context) (<-chan struct{}, error) {
		watcher, err := fsnotify.NewWatcher()
		if err != nil {
			return nil, fmt.Errorf("watching %s: %w", name, err)
		}
		add := bounded(func(dir string) ([]byte, error) { return nil, watcher.Add(dir) })
		if _, err := add(filepath.Dir(name)); err != nil {
			_ = watcher.Close()
			return nil, fmt.Errorf("watching %s: %w", filepath.Dir(name), err)
		}
		changed := make(chan struct{}, 1)
		go func() { // ends with ctx
			defer watcher.Close()
			for {
				select {
				case <-ctx.Done():
					return
				case <-watcher.Events:
					wake(changed)
				case <-watcher.Errors: // events were lost: the next regular check finds the change
				}
			}
		}()
		return changed, nil
	}
}

// CorosyncKey derives the key for probes from a key file that all nodes share: the given one, or with "" the one that corosync.conf names.
func CorosyncKey(file string) func(c *corosync.Config) (stamp.Master, error) {
	read := bounded(readRegular)
	return func(c *corosync.Config) (stamp.Master, error) {
		secret, err := read(cmp.Or(file, c.KeyFile))
		if err != nil {
			return stamp.Master{}, err
		}
		return stamp.DeriveKey(secret)
	}
}

// LogOf returns where Corosync logs: to the given file, else to the file that corosync.conf names and enables, else to the journal. It fails if
// corosync.conf cannot be read.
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
