package kernel

import (
	"os"
	"syscall"
)

// statusUnsynchronized is STA_UNSYNC of adjtimex(2).
const statusUnsynchronized = 0x40

// ClockUnsynchronized reports whether the kernel considers its clock unsynchronized. After an error that is unknown. Asking
// needs no capability, but a filter of system calls may forbid it.
func ClockUnsynchronized() (bool, error) {
	var state syscall.Timex
	if _, err := syscall.Adjtimex(&state); err != nil {
		return false, os.NewSyscallError("adjtimex", err)
	}
	return state.Status&statusUnsynchronized != 0, nil
}
