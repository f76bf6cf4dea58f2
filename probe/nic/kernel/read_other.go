//go:build !linux

package kernel

import (
	"errors"
	"net/netip"

	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

// Meter is only implemented on Linux.
type Meter struct{}

// Read is only implemented on Linux.
func (*Meter) Read(map[string]uint8) []counters.Counter { return nil }

// Read is only implemented on Linux.
func Read(map[netip.Addr]int) ([]nic.Interface, error) { return nil, nil }

// Route is only implemented on Linux.
func Route(_, _ netip.Addr) (route.Route, error) { return route.Route{}, errors.ErrUnsupported }

// Neighbours is only implemented on Linux.
func Neighbours([]netip.Addr) []string { return nil }

// Sent knows no interface here.
func Sent(string) (bytes uint64, ok bool) { return 0, false }
