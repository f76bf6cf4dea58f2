//go:build !linux

package host

import "errors"

// SpaceOf is only implemented on Linux.
func SpaceOf(string) (Space, error) { return Space{}, errors.ErrUnsupported }

// Touch is only implemented on Linux.
func Touch(_, _ string, _ bool) {}
