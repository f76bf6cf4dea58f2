package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const (
	diskEvery = 2 * time.Second

	// frozenAfter is longer than the freeze for a snapshot of the disk, and leaves most of the time before a fence.
	frozenAfter = 8 * time.Second
)

// systemDisk follows the file system that has the database of pmxcfs.
type systemDisk struct {
	host     *Host
	stateDir string
	pve      func() proxmox.Snapshot

	newest atomic.Pointer[checker.Disk]
	since  atomic.Pointer[time.Time] // when the touch began that has not returned
}

// Latest returns the state of the disk. It never blocks.
func (d *systemDisk) Latest(now time.Time) checker.Disk {
	disk := valueOf(&d.newest)
	if since := d.since.Load(); since != nil && now.Sub(*since) >= frozenAfter {
		disk.Fault = checker.DiskFrozen
	}

	return disk
}

// run is not checked for being stuck, because to block is how it finds a frozen disk.
func (d *systemDisk) run(ctx context.Context) error {
	for pause(ctx, diskEvery) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			d.look()
		}()

		select {
		case <-done:
		case <-ctx.Done():
		}
	}

	return nil
}

func (d *systemDisk) look() {
	d.since.Store(new(time.Now()))
	defer d.since.Store(nil)

	var disk checker.Disk
	if s, err := d.host.Space(); err == nil {
		disk = diskOf(s)
	}
	d.newest.Store(&disk)

	// Only while pmxcfs hangs is it worth a real write.
	hangs := slices.ContainsFunc(d.pve().Faults, func(f proxmox.Fault) bool {
		return f.Source == proxmox.FromFiles && f.Kind == proxmox.Hanging
	})
	d.host.Touch(d.stateDir, hangs)
}

// diskOf judges the free space. pmxcfs runs as root, and can use the reserve that `df` leaves out.
func diskOf(s host.Space) checker.Disk {
	const (
		unusable = 20 << 20 // ext4 keeps 2 % for itself, and at most 16 MiB.
		plenty   = 2 << 30
	)

	switch {
	case s.ForRoot < min(unusable, s.Size*3/100):
		return checker.Disk{Fault: checker.DiskFull}
	case s.Free < plenty && (s.Pooled || s.Free < s.Size*5/100):
		return checker.Disk{Fault: checker.DiskLow, Free: s.Free}
	}

	return checker.Disk{Free: s.Free}
}
