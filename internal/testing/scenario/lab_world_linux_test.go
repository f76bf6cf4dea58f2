package scenario_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// labWorld is a cluster of real daemons and agents, in network namespaces.
type labWorld struct {
	t      *testing.T
	layout scenario.Cluster
	lab    *lab.Lab
	agents []*agents.Agent // by id, from 1
	logs   []daemonLog

	off       map[uint32]bool // nodes without power
	noQdevice map[uint32]bool // nodes whose corosync-qdevice was stopped

	mu       sync.Mutex
	messages []scenario.Message

	// incidentOf returns the incident of a message. If it is nil, messages have none.
	incidentOf func(node uint32, key string, since time.Time) *checker.Incident
}

const (
	deviceSite   = "q"
	pagerAddress = "127.0.0.1:9099" // inside each node, so that every agent reaches it during a cut
)

// newLabWorld starts a cluster, and returns when it is healthy and its agents have run for a few seconds.
// Its network has the usual rules by then.
func newLabWorld(t *testing.T, layout scenario.Cluster, program string, usual ...impair.Rule) *labWorld {
	t.Helper()
	l, err := lab.New(t.Context(), specOf(layout, t.ArtifactDir()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.CloseKeep() })

	w := &labWorld{
		t: t, layout: layout, lab: l, logs: make([]daemonLog, len(l.Nodes())),
		off: map[uint32]bool{}, noQdevice: map[uint32]bool{},
	}

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	w.must(l.Start(ctx))
	if layout.Device != nil {
		w.must(l.WaitFormed(ctx))
		w.must(l.StartDevice(ctx))
		w.must(l.WaitDevice(ctx))
	}
	w.must(l.WaitFormed(ctx))

	w.must(l.Hub().Set(usual...))
	for _, n := range l.Nodes() {
		w.servePager(n)
	}
	w.agents, err = agents.Start(l, program, "--config", w.agentConfig())
	w.must(err)

	w.Sleep(6 * time.Second)
	w.must(l.WaitSettled(ctx))
	l.MarkQuality()
	return w
}

// specOf returns the laboratory of a layout.
func specOf(layout scenario.Cluster, dir string) lab.Spec {
	spec := lab.Spec{Dir: dir, Links: layout.Links, Load: true}
	for i, nodes := range layout.Sites {
		spec.Sites = append(spec.Sites, lab.Site{Name: scenario.SiteName(i), Nodes: nodes})
	}

	if layout.LastManStanding {
		spec.Quorum = []lab.Option{{Key: "last_man_standing", Value: "1"}}
	}
	if d := layout.Device; d != nil {
		spec.Device = &lab.Qdevice{
			Site: deviceSite, Heuristics: layout.Heuristics,
			Net: []lab.Option{{Key: "algorithm", Value: d.Algorithm}, {Key: "tie_breaker", Value: d.TieBreaker}},
		}
		if d.Algorithm == "ffsplit" {
			spec.Device.Votes = 1
		}
	}
	return spec
}

func (w *labWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// agentConfig writes the configuration of agents that notify the pager, and returns its path.
func (w *labWorld) agentConfig() string {
	file := filepath.Join(w.t.TempDir(), "quorumwatch.yaml")
	text := fmt.Sprintf("alerts:\n  proxmox: never\n  receivers:\n    - type: webhook\n      url: http://%s/\n", pagerAddress)
	w.must(os.WriteFile(file, []byte(text), 0o644))
	return file
}

// servePager receives the messages of one node's agent.
func (w *labWorld) servePager(n *lab.Node) {
	var listener net.Listener
	w.must(n.Do(func() (err error) {
		listener, err = net.Listen("tcp", pagerAddress)
		return err
	}))

	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			Key, Status, Severity, Subject, Text string
			Clear                                bool
			Since                                time.Time
		}
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			w.t.Errorf("message of %s: %v", n.Name(), err)
		}

		w.mu.Lock()
		defer w.mu.Unlock()

		m := scenario.Message{
			At: time.Now(), From: n.ID(), Key: body.Key, Text: body.Subject + "\n" + body.Text,
			Critical: body.Severity == "critical", Resolved: body.Status == "resolved", Clear: body.Clear,
		}
		if w.incidentOf != nil {
			m.Incident = w.incidentOf(n.ID(), body.Key, body.Since)
		}
		w.messages = append(w.messages, m)
	})}
	go server.Serve(listener)
	w.t.Cleanup(func() { server.Close() })
}

func (w *labWorld) Messages() []scenario.Message {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.messages)
}

func (w *labWorld) Now() time.Time { return time.Now() }

func (w *labWorld) Sleep(d time.Duration) { time.Sleep(d) }

func (w *labWorld) node(id uint32) *lab.Node { return w.lab.Nodes()[id-1] }

func (w *labWorld) SetNetwork(faults []scenario.Failure) {
	var rules []impair.Rule
	for _, failure := range faults {
		for _, f := range failure.Parts {
			r := impair.Rule{From: w.layout.Names(f.Nodes), To: []string{deviceSite}, Both: true, Blackout: f.What == fault.Silent || f.What == fault.DeviceCut}

			switch {
			case f.What.OnPaths():
				r.To, r.Inside, r.Loss, r.Delay = w.layout.Names(f.Peers), true, f.Loss, f.Wait
				if f.Link != fault.AllLinks {
					r.Links = []int{f.Link}
				}
			case !f.What.OnDevicePaths() || w.layout.Device == nil:
				continue
			case f.What == fault.PoorDevice:
				r.Loss, r.Delay = fault.PoorDeviceLoss, fault.PoorDeviceDelay
			}
			rules = append(rules, r)
		}
	}

	for i := range rules {
		rules[i].Name = fmt.Sprint("fault ", i)
	}
	w.must(w.lab.Hub().Set(rules...))
}

func (w *labWorld) Stop(s scenario.Stoppage) {
	if s.What == fault.QnetdStopped {
		w.must(w.lab.Qnetd().Process().Stop(time.Second))
		return
	}

	n := w.node(s.Node)
	switch s.What {
	case fault.QdeviceStopped:
		w.noQdevice[s.Node] = true
		w.must(n.Qdevice().Stop(time.Second))
	case fault.HeuristicsFail:
		w.must(n.FailHeuristics(true))
	case fault.CorosyncStopped:
		w.stopCleanly(n)
	case fault.CorosyncKilled:
		w.kill(n)
	case fault.PowerOff:
		w.off[s.Node] = true
		w.must(w.agents[s.Node-1].Do(labscenario.Kill))
		w.kill(n)
	}
}

// stopCleanly stops a node's Corosync. It does not wait, because a daemon that is forming a ring needs a long time to leave it.
func (w *labWorld) stopCleanly(n *lab.Node) {
	if q := n.Qdevice(); q != nil { // systemd stops it first
		w.must(q.Stop(time.Second))
	}
	w.must(syscall.Kill(n.Corosync().PID(), syscall.SIGTERM))
}

// kill ends a node's Corosync if it runs, and the corosync-qdevice that depends on it.
func (w *labWorld) kill(n *lab.Node) {
	if n.Corosync().Running() {
		w.must(n.Corosync().Kill())
	}
	if q := n.Qdevice(); q != nil {
		w.must(q.Signal(syscall.SIGKILL))
	}
}

func (w *labWorld) Start(s scenario.Stoppage) {
	if s.What == fault.QnetdStopped {
		w.must(w.lab.Qnetd().Start())
		return
	}

	n := w.node(s.Node)
	switch s.What {
	case fault.HeuristicsFail:
		w.must(n.FailHeuristics(false))
	case fault.QdeviceStopped:
		w.noQdevice[s.Node] = false
	default:
		w.startCorosync(n, s.What)
	}

	if w.layout.Device != nil && !w.noQdevice[s.Node] && n.Corosync().Running() && !n.Qdevice().Running() {
		w.must(n.StartQdevice())
	}
}

// startCorosync starts a node's Corosync, unless the node is off for another reason, and waits until it answers.
func (w *labWorld) startCorosync(n *lab.Node, stopped fault.What) {
	if stopped == fault.PowerOff {
		w.off[n.ID()] = false
		w.must(w.agents[n.ID()-1].Do(labscenario.Start))
	}
	if w.off[n.ID()] || n.Corosync().Running() {
		return
	}

	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
	defer cancel()
	since := time.Now()
	w.must(n.Corosync().Start(ctx))
	_, err := n.Log().Wait(ctx, since.Add(-10*time.Millisecond), func(l lab.Line) bool { return strings.Contains(l.Text, "ready to provide service") })
	w.must(err)
}

func (w *labWorld) SetExpected(node uint32, votes int) error {
	_, err := w.node(node).Run(w.t.Context(), "corosync-quorumtool", "-e", strconv.Itoa(votes))
	return err
}

func (w *labWorld) Report(node uint32) *checker.Report {
	if w.off[node] {
		return nil
	}

	r, err := w.agents[node-1].Report(w.t.Context())
	if errors.Is(err, syscall.ECONNREFUSED) || err != nil && strings.Contains(err.Error(), "503") { // it is starting
		return nil
	}
	if err != nil {
		w.t.Errorf("%s: %v", w.node(node).Name(), err)
		return nil
	}
	return r
}

// Daemon reads the truth from Corosync's log, which has every decision at the moment when it is made.
func (w *labWorld) Daemon(node uint32) scenario.Daemon {
	n, log := w.node(node), &w.logs[node-1]
	for _, line := range n.Log().Lines(log.read) {
		log.follow(line)
	}

	d := log.Daemon
	d.Running = d.Running && n.Corosync().Running()
	return d
}

// daemonLog is the state of a daemon according to the lines of its log that were read.
type daemonLog struct {
	scenario.Daemon
	read int
}

// follow reads the next line. It knows the words itself, so that it does not share a mistake with the product's parser.
func (d *daemonLog) follow(line lab.Line) {
	d.read++
	has := func(words string) bool { return strings.Contains(line.Text, words) }

	switch {
	case has("Corosync Cluster Engine") && has("starting up"):
		d.Daemon = scenario.Daemon{Running: true, Lost: d.Lost}
	case has("Node was shut down by a signal"):
		d.Running = false
	case has("A processor failed"):
		d.Forming = true
	case has("Failed to receive the leave message"):
		d.Lost = line.At
	case has("within the primary component"):
		d.Quorate = true
	case has("within the non-primary component"):
		d.Quorate = false
	case has("Completed service synchronization"):
		d.Deciding = false
	case has("Sync members["):
		d.Deciding = true
		_, list, _ := strings.Cut(line.Text, ":")
		d.Forming, d.Members = false, nil
		for word := range strings.FieldsSeq(list) {
			id, _ := strconv.ParseUint(word, 10, 32)
			d.Members = append(d.Members, uint32(id))
		}
	}
}
