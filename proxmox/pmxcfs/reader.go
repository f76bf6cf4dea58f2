package pmxcfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Reader reads a node's files. It is not safe for concurrent use.
type Reader struct {
	host      fs.FS
	running   chan proxmox.Snapshot // result of the goroutine that reads /etc/pve; nil: none is running
	haPackage proxmox.InstalledPackage
	inventory inventoryReader

	// Only that goroutine uses these fields.
	guests  map[int]guest
	lists   pass // the last one that read guests
	manager managerFile
}

const (
	deadline   = 1500 * time.Millisecond // for all of /etc/pve, which pmxcfs answers from memory within milliseconds
	listsEvery = proxmox.StatusRound     // between two readings of guests
	maxFile    = 16 << 20                // bytes; pmxcfs allows 1 MiB per file, but .rrd of a large cluster has a few MiB
)

// New returns a Reader. host is the machine's root directory, os.DirFS("/").
func New(host fs.FS) *Reader {
	return &Reader{
		host: host, guests: map[int]guest{},
		haPackage: proxmox.InstalledPackage{Name: "pve-ha-manager"},
		inventory: inventoryReader{packages: map[string]*proxmox.InstalledPackage{}},
	}
}

// Source returns FromFiles.
func (r *Reader) Source() proxmox.Source { return proxmox.FromFiles }

// String returns "/etc/pve".
func (r *Reader) String() string { return "/etc/pve" }

// Read reads all files. It returns when ctx ends, and after 1.5 s at the latest, even if /etc/pve hangs.
func (r *Reader) Read(ctx context.Context) proxmox.Snapshot {
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()
	now := time.Now()
	select {
	case <-r.running: // it hung, so its result is out of date
		r.running = nil
	default:
	}
	hung := r.running != nil
	if !hung {
		running := make(chan proxmox.Snapshot, 1)
		r.running = running
		go func() { running <- r.readPVE(now) }()
	}
	own := r.readOwn(now)
	s := proxmox.Snapshot{At: now, Faults: []proxmox.Fault{{
		Source: proxmox.FromFiles, Part: proxmox.PartMembers, Kind: proxmox.Hanging, Where: "/etc/pve",
		Reason: "a read is blocked", Hint: "pmxcfs is hung; see journalctl -u pve-cluster -u corosync",
	}}}
	select {
	case pve := <-r.running:
		if r.running = nil; !hung {
			s = pve
		}
	case <-ctx.Done():
	}
	addOwn(&s, own)
	s.HAVersion = r.haPackage.Version(r.host)
	return s
}

// readFile reads a whole file of at most maxFile bytes.
func readFile(dir fs.FS, name string) ([]byte, error) {
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err == nil && len(data) > maxFile {
		err = errTooLarge
	}
	return data, err
}

var errTooLarge = fmt.Errorf("larger than %d MiB", maxFile>>20)

// faultOf converts the error of a file to a Fault.
func faultOf(part proxmox.Part, name string, err error) proxmox.Fault {
	f := proxmox.Fault{Source: proxmox.FromFiles, Part: part, Kind: proxmox.Malformed, Where: "/" + name, Reason: err.Error()}
	failed, ok := errors.AsType[*fs.PathError](err)
	if ok {
		f.Reason = failed.Err.Error()
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		f.Kind, f.Hint = proxmox.Denied, "run as root, or with the group www-data"
	case errors.Is(err, errTooLarge):
		f.Kind = proxmox.TooLarge
	case ok:
		f.Kind, f.Hint = proxmox.PmxcfsDown, "read `systemctl status pve-cluster`"
	}
	return f
}
