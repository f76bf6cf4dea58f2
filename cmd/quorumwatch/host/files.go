package host

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// maxFile is the largest size of a corosync.conf or key file. Real ones are much smaller.
const maxFile = 10 << 20

// ReadWait is the time limit for reading a file. A read never returns if the file system hangs, as /etc/pve does
// with pmxcfs.
const ReadWait = 3 * time.Second

// ReadFile reads a regular file of at most 10 MiB. It gives up after 3 s.
func ReadFile(name string) ([]byte, error) { return bounded(ReadPatiently)(name) }

// ReadPatiently is ReadFile without the time limit.
func ReadPatiently(name string) ([]byte, error) { return remote.ReadFile(name, maxFile) }

// ReadOwn is ReadFile for a file that the agent has written for the commands. It refuses one that a user other than root
// and that of this process could have written, because a command would act on it with its own privileges.
func ReadOwn(name string) ([]byte, error) { return bounded(readOwn)(name) }

func readOwn(name string) ([]byte, error) {
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // Otherwise the open of a FIFO waits for a writer.
	if err != nil {
		return nil, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return nil, err
	}

	owner := int(fileOwner(info))
	trusted := owner == 0 || owner == os.Geteuid()
	if !trusted || !info.Mode().IsRegular() || info.Mode().Perm()&0o022 != 0 {
		return nil, fmt.Errorf("%s: another user may have written it: %w", name, fs.ErrPermission)
	}
	return io.ReadAll(io.LimitReader(f, maxFile))
}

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
		timeout := time.NewTimer(ReadWait)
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

// WatchFile returns a function that starts to signal when the file or another one in its folder, such as the key, may
// have changed. It watches the folder because pmxcfs and editors replace files by renaming.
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
		go func() { // It ends with ctx.
			defer watcher.Close()
			for {
				select {
				case <-ctx.Done():
					return
				case <-watcher.Events:
					select {
					case changed <- struct{}{}:
					default: // The last signal has not been taken yet.
					}
				case <-watcher.Errors: // Events were lost. The next regular check finds the change.
				}
			}
		}()
		return changed, nil
	}
}
