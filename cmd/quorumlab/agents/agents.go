//go:build linux

// Package agents runs a quorumwatch agent on each node of a laboratory.
package agents

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
)

// Agent is the agent of one node.
type Agent struct {
	Node    *lab.Node
	Client  *http.Client // connects from inside the node
	command lab.Command
	proc    *lab.Process
}

const (
	// Address is the address on which an agent serves, inside its node.
	Address = "127.0.0.1:8412"

	// StateDir is the directory in which an agent keeps its state. It is below the only part of /var/lib that is always
	// private to the node, even if the kernel does not support overlays.
	StateDir = "/var/lib/corosync/quorumwatch"

	// Nice is Corosync's own priority. Without it, five daemons on two cores would leave agents less CPU time than on
	// separate machines.
	Nice = -20

	grace     = 5 * time.Second // between SIGTERM and SIGKILL
	timeout   = 2 * time.Second // of a request
	maxAnswer = 64 << 20
)

// Start starts an agent on each node. program is the quorumwatch binary; args are additional arguments of its agent
// command.
func Start(l *lab.Lab, program string, args ...string) ([]*Agent, error) {
	var list []*Agent
	env := []string{"QUORUMWATCH_SITES=" + sites(l.Nodes()), "QUORUMWATCH_STATE_DIR=" + StateDir}
	for _, n := range l.Nodes() {
		a := &Agent{Node: n, Client: n.HTTPClient(), command: lab.Command{Args: slices.Concat([]string{program, "agent"}, args), Nice: Nice, Env: env}}
		if err := a.Do(scenario.Start); err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	return list, nil
}

// sites returns the laboratory's sites in the format of the agent's configuration.
func sites(nodes []*lab.Node) string {
	members := map[string][]string{}
	for _, n := range nodes {
		members[n.Site()] = append(members[n.Site()], n.Name())
	}
	var list []string
	for _, site := range slices.Sorted(maps.Keys(members)) {
		list = append(list, fmt.Sprintf("{name: %s, nodes: [%s]}", site, strings.Join(members[site], ", ")))
	}
	return "[" + strings.Join(list, ", ") + "]"
}

// Do starts, stops, restarts, kills, pauses or resumes the agent.
func (a *Agent) Do(verb scenario.Verb) (err error) {
	switch verb {
	case scenario.Start:
		if a.proc != nil && a.proc.Running() {
			return fmt.Errorf("%s: the agent is already running", a.Node.Name())
		}
		a.proc, err = a.Node.Start(a.command)
		return err
	case scenario.Stop:
		return a.proc.Stop(grace)
	case scenario.Restart:
		return errors.Join(a.proc.Stop(grace), a.Do(scenario.Start))
	case scenario.Kill:
		return a.proc.Signal(syscall.SIGKILL)
	case scenario.Pause:
		return a.proc.Signal(syscall.SIGSTOP)
	case scenario.Resume:
		return a.proc.Signal(syscall.SIGCONT)
	}
	return fmt.Errorf("%s: invalid action %q for an agent", a.Node.Name(), verb)
}

// PID returns the process id of the agent on the machine.
func (a *Agent) PID() int { return a.proc.PID() }

// Log returns the path of the agent's log file.
func (a *Agent) Log() string {
	return filepath.Join(a.Node.Dir(), filepath.Base(a.command.Args[0])+".log")
}

// Report requests the agent's report.
func (a *Agent) Report(ctx context.Context) (*checker.Report, error) {
	data, err := a.Get(ctx, "/api/v1/report")
	if err != nil {
		return nil, err
	}
	r := new(checker.Report)
	return r, json.Unmarshal(data, r)
}

// Get requests a path from the agent's web server.
func (a *Agent) Get(ctx context.Context, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+Address+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := a.Client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", a.Node.Name(), path, resp.Status)
	}
	return io.ReadAll(http.MaxBytesReader(nil, resp.Body, maxAnswer))
}
