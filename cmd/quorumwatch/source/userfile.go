package source

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// This file reads the files that a user names, within a limit, and words their errors.

// MaxText is the size limit of a corosync.conf and of the output of Corosync's tools. Proxmox VE cannot store a larger
// file.
const MaxText = 1 << 20

// Stdin stands for standard input in messages.
const Stdin = "standard input"

// ErrTooLarge means that an input is past its limit.
var ErrTooLarge = errors.New("too large")

// ReadFileOrStdin reads a file of at most limit bytes, or standard input if the name is "-".
func ReadFileOrStdin(name string, stdin io.Reader, limit int) ([]byte, error) {
	if name == "-" {
		return ReadAtMost(stdin, Stdin, limit)
	}
	return ReadFile(name, limit)
}

// ReadFile reads a file of at most limit bytes. It may be a pipe, as in <(ssh pve2 cat /etc/pve/corosync.conf).
func ReadFile(name string, limit int) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, FileError(name, err)
	}
	defer f.Close()

	return ReadAtMost(f, name, limit)
}

// ReadAtMost reads r to its end. It refuses a file past the limit without reading it, and a stream at the limit.
func ReadAtMost(r io.Reader, name string, limit int) ([]byte, error) {
	tooLarge := fmt.Errorf("%s: %w: the limit is %d MiB", name, ErrTooLarge, limit>>20)

	if f, ok := r.(*os.File); ok {
		info, err := f.Stat()
		if err == nil && info.Mode().IsRegular() && info.Size() > int64(limit) {
			return nil, tooLarge
		}
	}

	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err != nil {
		return nil, FileError(name, err)
	}
	if len(data) > limit {
		return nil, tooLarge
	}

	return data, nil
}

// ReadConf reads a file that should be a corosync.conf.
func ReadConf(name string) ([]byte, error) {
	text, err := ReadFile(name, MaxText)
	return text, NotAConf(err)
}

// NotAConf adds a hint to the error about a corosync.conf that is too large.
func NotAConf(err error) error {
	if errors.Is(err, ErrTooLarge) {
		return input.WithHint(err, "a corosync.conf has a few kB; 'quorumwatch explain' reads logs")
	}
	return err
}

// FileError returns an error about a file without the name of the system call.
func FileError(name string, err error) error {
	if e, ok := errors.AsType[*os.PathError](err); ok {
		return fmt.Errorf("%s: %w", name, e.Err)
	}
	return err
}
