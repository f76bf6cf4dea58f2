// Package present turns what an agent, Corosync or pasted text shows of a cluster into the input of package whatif.
// It is pure; package source does the asking.
package present

import (
	"errors"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/pasted"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Evidence is what is known about a cluster now. The first of Pasted, Healthy, Daemon and Report that is set gives the
// state that failures start from.
type Evidence struct {
	// Pasted is the output of Corosync's tools.
	Pasted *pasted.Status

	// Healthy assumes that everything works.
	Healthy bool

	// Daemon is the status of this node's Corosync.
	Daemon *corosync.Status

	// Cautious marks the links that Daemon does not show as unobserved. Otherwise they are assumed to work.
	Cautious bool

	// Report is that of an agent. It gives the watchdogs and Ceph's monitors even if the state comes from elsewhere.
	Report *checker.Report

	// AgentNow is the time by the clock of that agent.
	AgentNow time.Time
}

// The reasons why evidence shows no present state.
var (
	ErrHung    = errors.New("the agent hangs")
	ErrAhead   = errors.New("the agent's report is dated in the future, so its age is unknown")
	ErrUnknown = errors.New("the present state of the cluster is unknown")
)

// Input returns the question about a cluster in the state that the evidence shows. With one of these errors it returns
// one that starts from a healthy cluster, and names no observer.
func Input(c whatif.Cluster, e Evidence) (in whatif.Input, err error) {
	in.Cluster, in.ArmsNewNodes = c, true
	if r := e.Report; r != nil {
		in.Armed, in.Cluster.Unapplied = armedOf(r, c.Conf), Unapplied(r, c.Conf)
		if r.Standing != nil {
			in.Cluster.Ceph = r.Standing.Ceph
		}
	}

	switch {
	case e.Pasted != nil:
		in.Observer = "the status"
		err = e.Pasted.Apply(&in.Cluster)
		if armed := e.Pasted.Armed(&in.Cluster); armed != nil {
			in.Armed = armed
		}
	case e.Healthy:
	case e.Daemon != nil:
		err = startFromDaemon(&in, e.Daemon, e.Cautious)
	case e.Report != nil:
		err = startFromReport(&in, e.Report, e.AgentNow)
	}

	return in, err
}

// CheckAge returns an error that wraps ErrHung if a report is outdated, and ErrAhead if its age is unknown.
func CheckAge(a checker.Age) error {
	switch {
	case a.Outdated():
		return fmt.Errorf("%w: its report is %s old", ErrHung, format.Round(a.Duration()))
	case a.Ahead():
		return ErrAhead
	}

	return nil
}

func startFromReport(in *whatif.Input, r *checker.Report, agentNow time.Time) error {
	if err := CheckAge(checker.AgeOf(r, agentNow)); err != nil {
		return err
	}
	if r.Standing == nil || r.Standing.Present == nil { // Its Corosync does not answer, or it is of an older version.
		return ErrUnknown
	}

	in.Cluster.Present = new(*r.Standing.Present)
	in.Cluster.Present.Slow = view.FaultTexts(view.SlowFaults(r))
	in.Cluster.Ports, in.Cluster.Switches = r.Standing.Hardware()
	in.Observer = "the agent of " + r.Node.Name

	return nil
}
