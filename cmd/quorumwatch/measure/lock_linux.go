package measure

import (
	"errors"
	"os"
	"syscall"
)

// lock takes the lock of a file until the file is closed.
func lock(file *os.File) error {
	err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrSoakBusy
	}
	return err
}
