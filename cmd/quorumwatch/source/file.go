package source

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// MaxText is the size limit of a corosync.conf and of the output of Corosync's tools. Proxmox VE cannot store a larger
// file.
const MaxText = 1 << 20

// stdinName stands for standard input in messages.
const stdinName = "standard input"

// errTooLarge means that an input is past its limit.
var errTooLarge = errors.New("too large")

// readFileOrStdin reads a file of at most limit bytes, or standard input if the name is "-".
func readFileOrStdin(name string, stdin io.Reader, limit int) ([]byte, error) {
	if name == "-" {
		return readAtMost(stdin, stdinName, limit)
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

	return readAtMost(f, name, limit)
}

// readAtMost reads r to its end. It refuses a file past the limit without reading it, and a stream at the limit.
func readAtMost(r io.Reader, name string, limit int) ([]byte, error) {
	tooLarge := fmt.Errorf("%s: %w: the limit is %d MiB", name, errTooLarge, limit>>20)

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

// readConf reads a file that should be a corosync.conf.
func readConf(name string) ([]byte, error) {
	text, err := ReadFile(name, MaxText)
	return text, notAConf(err)
}

// notAConf adds a hint to the error about a corosync.conf that is too large.
func notAConf(err error) error {
	if errors.Is(err, errTooLarge) {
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

// ReadTrace reads a trace file.
func ReadTrace(name string) (*trace.Trace, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, FileError(name, err)
	}
	defer func() { _ = file.Close() }() // read-only
	t, err := trace.Decode(file)
	hint := "download a trace from an agent: curl -o FILE http://127.0.0.1:8412/api/v1/trace"
	switch {
	case err == nil:
		return t, nil
	case errors.Is(err, trace.ErrVersion):
		hint = "use the version of quorumwatch that wrote it"
	case errors.Is(err, trace.ErrTruncated), errors.Is(err, trace.ErrMore):
		hint = "the file is incomplete, or has additional data: copy or download it again"
	}
	return nil, input.Errorf(hint, "%s: %w", name, err)
}
