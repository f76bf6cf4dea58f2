//go:build linux

package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// TB is the part of testing.TB that Require needs.
type TB interface {
	Helper()
	Skipf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Require skips the test with a reason if a laboratory cannot run on this machine. With CI=true in the environment and
// as root it fails the test instead, so that CI cannot skip it silently.
func Require(t TB) {
	t.Helper()
	err := Check()
	if err == nil {
		return
	}
	if os.Getenv("CI") == "true" && os.Geteuid() == 0 {
		t.Fatalf("CI=true and root, so the lab must run: %v", err)
	}
	t.Skipf("cannot run a Corosync laboratory: %v", err)
}

// programs are the programs that a node needs.
var programs = []string{"corosync", "corosync-cmapctl", "corosync-quorumtool", "corosync-cfgtool"}

// Check returns the reasons why a laboratory cannot run on this machine, or nil.
func Check() error {
	if os.Geteuid() != 0 {
		return errors.New("needs root")
	}
	var errs []error
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			errs = append(errs, fmt.Errorf("%s: not installed (Debian: apt-get install corosync)", p))
		}
	}
	for _, dir := range []string{"/etc/corosync", "/var/lib/corosync", "/var/log/corosync"} {
		if _, err := os.Stat(dir); err != nil {
			errs = append(errs, fmt.Errorf("%w: nodes mount their own over it", err))
		}
	}
	return errors.Join(append(errs, checkNamespaces())...)
}

// checkNamespaces creates a TUN device in new namespaces for the network and for mounts.
func checkNamespaces() error {
	return onThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS); err != nil {
			return fmt.Errorf("network and mount namespaces: %w", err)
		}
		if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
			return fmt.Errorf("/ is not a mount point, as in a chroot: run 'mount --bind DIR DIR' before 'chroot DIR': %w", err)
		}
		fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("/dev/net/tun: %w", err)
		}
		defer unix.Close(fd)
		req, err := unix.NewIfreq(device(0))
		if err != nil {
			return err
		}
		req.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, req); err != nil {
			return fmt.Errorf("/dev/net/tun: create a device: %w", err)
		}
		return nil
	})
}

// CheckRealtime returns an error if the hub cannot run under SCHED_FIFO. A laboratory also works without it, but less
// reliably.
func CheckRealtime() error {
	return onThread(setRealtime)
}

// CheckLoad returns an error if the load of Spec.Load cannot be built.
func CheckLoad() error {
	dir, err := os.MkdirTemp("", "quorumlab-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return buildLoad(context.Background(), filepath.Join(dir, "cpgload"))
}
