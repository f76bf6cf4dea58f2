package input

import "fmt"

// This file adds to an error what the user can do about it. The commands print that in a line of its own.

type hinted struct {
	error
	hint string
}

func (h *hinted) Unwrap() error   { return h.error }
func (h *hinted) Hints() []string { return []string{h.hint} }

// WithHint returns an error with a hint.
func WithHint(err error, hint string) error { return &hinted{err, hint} }

// Errorf returns a new error with a hint.
func Errorf(hint, format string, args ...any) error {
	return WithHint(fmt.Errorf(format, args...), hint)
}
