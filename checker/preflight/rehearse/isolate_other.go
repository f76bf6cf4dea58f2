//go:build !linux

package rehearse

import "os/exec"

// isolate does nothing here: the command's children end when their input does.
func isolate(*exec.Cmd) {}
