package ceph

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// monitors are real ones on the loopback interface: two at each of the sites a and b, and a tie breaker.
type monitors struct {
	t       *testing.T
	conf    string
	daemons map[string]*exec.Cmd
}

var (
	realNodes    = []string{"a1", "a2", "b1", "b2"}
	realMonitors = append(slices.Clone(realNodes), "tie")
)

const realFSID = "7d0f3a52-6c1e-4b0a-9a55-0e6f1c2d3b4a"

// realGlobals need no keys, and shorten an election after a failure from about 15 s to 5 s.
const realGlobals = `[global]
fsid = ` + realFSID + `
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = %[1]s
crash_dir = %[1]s
mon_data = %[1]s/$id
log_file = %[1]s/$name.log
mon_cluster_log_file = %[1]s/cluster.log
admin_socket =
mon_data_avail_crit = 0
mon_lease = 2
mon_election_timeout = 2
mon_client_hunt_parallel = 5
mon_host = %[2]s
`

func startMonitors(t *testing.T) *monitors {
	dir := t.TempDir()
	m := &monitors{t: t, conf: filepath.Join(dir, "ceph.conf"), daemons: map[string]*exec.Cmd{}}

	monmap := filepath.Join(dir, "monmap")
	create := []string{"--create", "--fsid", realFSID, "--enable-all-features", monmap}
	var addresses []string
	var sections string

	for i, name := range realMonitors {
		address := "[v2:" + freeAddress(t, fmt.Sprint("127.0.0.", 11+i)) + "]"
		addresses = append(addresses, address)
		create = append(create, "--addv", name, address)
		sections += fmt.Sprintf("[mon.%s]\npublic_addrv = %s\n", name, address)
	}

	text := fmt.Sprintf(realGlobals, dir, strings.Join(addresses, " ")) + sections
	if err := os.WriteFile(m.conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	m.run("", "monmaptool", create...)

	for _, name := range realMonitors {
		m.run("", "ceph-mon", "--mkfs", "-i", name, "--monmap", monmap)
		m.start(name, "ceph-mon", name)
	}

	return m
}

// start starts a daemon with an id. Like one in a container, it takes the name of its host from the environment.
func (m *monitors) start(host, program, id string) {
	daemon := exec.Command(program, "--conf", m.conf, "-f", "-i", id)
	daemon.Env = append(os.Environ(), "POD_NAME="+host, "NODE_NAME="+host)
	daemon.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := daemon.Start(); err != nil {
		m.t.Fatal(err)
	}

	m.daemons[host] = daemon
	m.t.Cleanup(func() { m.kill(host) })
}

// needPackages skips a test that lacks some of Ceph's daemons, except in CI.
func needPackages(t *testing.T, programs ...string) {
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			if os.Getenv("CI") == "true" && os.Geteuid() == 0 {
				t.Fatal(err)
			}
			t.Skip("needs the package " + program)
		}
	}
}

func freeAddress(t *testing.T, host string) string {
	listener, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	return listener.Addr().String()
}

// run runs one of Ceph's programs with some input, and returns its output.
func (m *monitors) run(input, program string, args ...string) []byte {
	m.t.Helper()

	cmd := exec.CommandContext(m.t.Context(), "timeout", append([]string{"3m", program, "--conf", m.conf}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s %v: %v: %s", program, args, err, out)
	}

	return out
}

// kill ends monitors, unless they have ended.
func (m *monitors) kill(names ...string) {
	for _, name := range names {
		_ = m.daemons[name].Process.Kill()
		_ = m.daemons[name].Wait()
	}
}

// await repeats a question until it has no complaint. On a busy machine the monitors may be electing at any time.
func (m *monitors) await(ask func() (complaint string)) {
	m.t.Helper()

	end := time.Now().Add(3 * time.Minute)
	for complaint := ask(); complaint != ""; complaint = ask() {
		if time.Now().After(end) {
			m.t.Fatal(complaint)
		}
		time.Sleep(time.Second)
	}
}

// awaitMembers returns the quorum when it has that many members.
func (m *monitors) awaitMembers(count int) (q proxmox.CephQuorum) {
	m.t.Helper()
	m.await(func() string {
		var err error
		if q, err = ReadQuorum(m.t.Context(), ctl.Exec{}, m.conf); err != nil || len(q.Members) != count {
			return fmt.Sprintf("want %d members, got %v, %v", count, q.Members, err)
		}
		return ""
	})

	return q
}

// awaitAnswer waits for an answer of ok-to-stop.
func (m *monitors) awaitAnswer(want proxmox.Tri, stopping ...string) {
	m.t.Helper()
	m.await(func() string {
		got, text := OkToStop(m.t.Context(), ctl.Exec{}, m.conf, stopping, realNodes)
		m.t.Logf("stop %v: %v: %s", stopping, got, text)
		if got != want {
			return fmt.Sprintf("stop %v: want %v", stopping, want)
		}
		return ""
	})
}

// predict returns what package whatif expects of Ceph if nodes stop. The device has lms, so that one node keeps quorum.
func (m *monitors) predict(stopping ...uint32) whatif.CephQuorum {
	m.t.Helper()

	text, err := os.ReadFile(m.conf)
	if err != nil {
		m.t.Fatal(err)
	}

	c, err := whatif.NewCluster(realNodes, nil, 1, "")
	if err == nil {
		c, err = c.With(whatif.Changes{Device: "witness:lms"})
	}
	if err != nil {
		m.t.Fatal(err)
	}
	c.Ceph = whatif.PlaceMonitors(proxmox.ParseCephMonitors(string(text)), c.Hosts(), c.DeviceHost())

	cost, _, err := whatif.Try(c, nil, whatif.Action{Stop: stopping})
	if err != nil || cost.MayFail != proxmox.Yes {
		m.t.Fatal(cost.Text, err)
	}

	return cost.Ceph
}

// stretch turns stretch mode on.
const stretch = `osd crush add-bucket a datacenter root=default
osd crush add-bucket b datacenter root=default
osd crush rule create-replicated stretch default datacenter
mon set election_strategy connectivity
mon set_location a1 datacenter=a
mon set_location a2 datacenter=a
mon set_location b1 datacenter=b
mon set_location b2 datacenter=b
mon set_location tie datacenter=c
mon enable_stretch_mode tie stretch datacenter
`

// TestRealMonitors stops real monitors in stretch mode, after a yes and after a no. Ceph's ok-to-stop and the prediction
// from ceph.conf must both come true.
func TestRealMonitors(t *testing.T) {
	tier.Nightly(t)
	tier.RealTime(t)
	needPackages(t, "ceph-mon")

	m := startMonitors(t)
	m.await(func() string {
		q := m.awaitMembers(5)
		if q.TieBreaker == "tie" && slices.Contains(q.Monitors, proxmox.CephMonitor{Name: "a2", Address: "127.0.0.12"}) {
			return ""
		}

		// ceph goes on after a command that the monitors refuse, as they may during an election, and still exits with 0.
		t.Logf("the commands for stretch mode print: %s", m.run(stretch, "ceph"))

		return fmt.Sprintf("in stretch mode the quorum is %+v", q)
	})

	// One site may stop, and Ceph goes on.
	if got := m.predict(1, 2); got != whatif.CephKept {
		t.Errorf("without site a the prediction is %q", got)
	}
	m.awaitAnswer(proxmox.Yes, "a1", "a2")
	m.kill("a1", "a2")
	m.awaitMembers(3)

	// One more node may not, and Ceph stops.
	if got := m.predict(1, 2, 3); got != whatif.CephLost {
		t.Errorf("without b1 too the prediction is %q", got)
	}
	m.awaitAnswer(proxmox.No, "b1")
	m.kill("b1")
	m.await(func() string {
		if _, err := ReadQuorum(t.Context(), ctl.Exec{}, m.conf); err == nil || !strings.Contains(err.Error(), "no answer") {
			return fmt.Sprint("two of five monitors have quorum: ", err)
		}
		return ""
	})
}
