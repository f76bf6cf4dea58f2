//go:build linux

package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// holderSpec configures a holder. It is the first message on its control socket.
type holderSpec struct {
	Hostname string
	Private  string // directory of the run for files that the node writes below /var/lib
	Binds    []bind // directories and files of the run that replace those of the machine
}

// bind mounts From (in the run directory) over To in the node.
type bind struct{ From, To string }

// controlFD is the descriptor of the socket between the lab and its helpers.
const controlFD = 3

// privateMounts are initially empty in each node. /sys shows the node's own network devices, /proc its own processes.
var privateMounts = []struct{ fstype, target, data string }{
	{"tmpfs", "/dev/shm", "mode=1777"},
	{"tmpfs", "/run", "mode=0755"},
	{"sysfs", "/sys", ""},
	{"proc", "/proc", ""},
}

// runHolder sets up the node in its new namespaces, replies, and then is their init process until the laboratory ends.
func runHolder() error {
	debug.SetGCPercent(20)
	control := os.NewFile(controlFD, "control")
	var spec holderSpec
	if err := json.NewDecoder(control).Decode(&spec); err != nil {
		return fmt.Errorf("control socket: %w", err)
	}
	if err := setUpNode(spec); err != nil {
		json.NewEncoder(control).Encode(reply{Err: err.Error()})
		return err
	}
	if err := json.NewEncoder(control).Encode(reply{}); err != nil {
		return fmt.Errorf("control socket: %w", err)
	}
	go reap()
	go canary(json.NewEncoder(control))
	one := make([]byte, 1)
	control.Read(one) // blocks until the laboratory has ended
	return nil
}

const (
	canaryStep  = 20 * time.Millisecond
	canaryLimit = 50 * time.Millisecond // minimum delay that is reported
)

// canary measures how the machine schedules an ordinary process of a node with the highest priority. It reports each
// delay to the laboratory.
func canary(enc *json.Encoder) {
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, 0, niceHighest) // at normal priority it would measure more delay than the node has
	clock := newClock()
	for {
		due := clock.now() + impair.Instant(canaryStep)
		time.Sleep(canaryStep)
		now := clock.now()
		if by := time.Duration(now - due); by >= canaryLimit && enc.Encode(Late{At: now, By: by}) != nil {
			return // the laboratory has ended
		}
	}
}

// reply is a helper's message on its control socket.
type reply struct {
	Err string `json:",omitempty"`
}

func (r reply) error() error {
	if r.Err == "" {
		return nil
	}
	return errors.New(r.Err)
}

func setUpNode(spec holderSpec) error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("/: make private: %w", err)
	}
	overlay(spec.Private, "/var/lib")
	for _, b := range spec.Binds {
		if err := unix.Mount(b.From, b.To, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("%s: bind over %s: %w", b.From, b.To, err)
		}
	}
	for _, m := range privateMounts {
		if err := unix.Mount("lab", m.target, m.fstype, unix.MS_NOSUID|unix.MS_NODEV, m.data); err != nil {
			return fmt.Errorf("%s: mount %s: %w", m.target, m.fstype, err)
		}
	}
	for _, dir := range []string{"/run/lock", "/run/corosync"} {
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
	}
	if err := unix.Sethostname([]byte(spec.Hostname)); err != nil {
		return fmt.Errorf("hostname %s: %w", spec.Hostname, err)
	}
	return sysctls()
}

// overlay redirects what the node writes below target to a directory of the run; the machine's files remain readable.
// If the kernel does not support overlays, the node writes to the machine's own directory, but at most the state of its
// agent.
func overlay(private, target string) {
	upper, work := filepath.Join(private, "upper"), filepath.Join(private, "work")
	if os.MkdirAll(upper, 0o755) != nil || os.MkdirAll(work, 0o755) != nil {
		return
	}
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", target, upper, work)
	_ = unix.Mount("lab", target, "overlay", unix.MS_NOSUID|unix.MS_NODEV, options) // see above
}

// sysctls makes TUN devices behave like ordinary network devices: they keep their IPv6 addresses when a link goes down,
// as ifupdown would restore them, and do not solicit routers.
func sysctls() error {
	for key, value := range map[string]string{
		"net/ipv4/conf/default/promote_secondaries":  "1", // the default of systemd
		"net/ipv4/conf/all/promote_secondaries":      "1",
		"net/ipv6/conf/default/keep_addr_on_down":    "1",
		"net/ipv6/conf/all/keep_addr_on_down":        "1",
		"net/ipv6/conf/default/accept_dad":           "0",
		"net/ipv6/conf/default/router_solicitations": "0",
		"net/ipv6/conf/default/addr_gen_mode":        "1",
	} {
		if err := os.WriteFile(filepath.Join("/proc/sys", key), []byte(value), 0o644); err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("sysctl %s: %w", strings.ReplaceAll(key, "/", "."), err)
		}
	}
	return nil
}

// reap collects the exit status of orphans, as an init process must.
func reap() {
	died := make(chan os.Signal, 1)
	signal.Notify(died, unix.SIGCHLD)
	for range died {
		for {
			if pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); pid <= 0 && !errors.Is(err, unix.EINTR) {
				break
			}
		}
	}
}
