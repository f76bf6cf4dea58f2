//go:build !linux

package kernel

import "errors"

// ClockUnsynchronized reports whether the kernel considers its clock unsynchronized. It needs Linux.
func ClockUnsynchronized() (bool, error) { return false, errors.ErrUnsupported }
