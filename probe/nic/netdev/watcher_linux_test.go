package netdev

import (
	"slices"
	"testing"
)

// BenchmarkChanged measures the glance at one port of this host.
func BenchmarkChanged(b *testing.B) {
	s, err := Take()
	if err != nil {
		b.Fatal(err)
	}

	k := slices.IndexFunc(s.Devices, func(d Device) bool { return d.Physical })
	if k < 0 {
		b.Skip("this host has no physical port")
	}

	w := Watcher{last: s}
	w.watch(&s.Devices[k])

	for b.Loop() {
		if w.Changed() {
			b.Fatal("the port seems to have changed")
		}
	}
}
