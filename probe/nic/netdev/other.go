//go:build !linux

package netdev

import "github.com/quorumwatch/quorumwatch/probe/nic"

// Take finds no devices, except on Linux.
func Take() (*Snapshot, error) { return &Snapshot{}, nil }

// Watcher is only implemented on Linux.
type Watcher struct{}

// Read is only implemented on Linux.
func (*Watcher) Read([]End) ([]nic.Interface, error) { return nil, nil }

// Snapshot is only implemented on Linux.
func (*Watcher) Snapshot() *Snapshot { return nil }

// Changed is only implemented on Linux.
func (*Watcher) Changed() bool { return false }
