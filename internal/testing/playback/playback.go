// Package playback plays the trace in a user's file (package feedback) to whole agents of this build, in simulated time.
//
// Each node gets an agent and a simulated Corosync with the recorded settings. Their packets have the fate of the
// recorded probes. Corosync's timers have other phases than they had, so single token losses differ. A trace does not
// have stalls, stopped daemons, HA, the path to a quorum device, the sizes and flows of packets, or a silence.
package playback

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Case is a file, and how to play it.
type Case struct {
	File  *feedback.File
	Trace *trace.Trace

	Receiver int    // Its messages are compared. It counts from 1.
	Seed     uint64 // It decides the phases of Corosync's timers.
}

// Result is what the agents have made of a case. Its times are those of the recording.
type Result struct {
	feedback.Log // The levels are those of the node that has made the file.

	TokenLosses []time.Time // of that node
}

const (
	tick = 250 * time.Millisecond // The report is read this often.

	// The agents run this long before the trace begins, so that they know each other.
	warmUp = 20 * time.Second

	longestTrace = 25 * time.Hour
)

// Play plays a case.
func Play(t *testing.T, c Case) (Result, error) { return play(t, c, func(*world) {}) }

// play calls atEnd at the end of the trace.
func play(t *testing.T, c Case, atEnd func(*world)) (result Result, err error) {
	if err := c.check(); err != nil {
		return result, err
	}

	w := &world{Case: c}
	w.inForce = w.due(0)

	config := player.Config{
		Conf: c.File.Corosync[w.inForce].Text(), Corosync: c.File.Versions["Corosync"], Seed: c.Seed,
		Delay: func(uint32, uint32) time.Duration { return 0 }, Prepare: w.prepare,
	}
	failed := player.Play(t, config, func(_ *testing.T, p *player.Player) {
		w.Player = p
		if err = w.run(); err == nil {
			atEnd(w)
		}
	})
	if failed != nil {
		return result, fmt.Errorf("with the corosync.conf in the file: %w", failed)
	}
	return w.result, err
}

// check returns why a case cannot be played, or nil.
func (c Case) check() error {
	s := c.File.Settings

	switch {
	case c.Trace == nil:
		return errors.New("the file has no trace: the agent no longer had the packets")
	case len(c.File.Corosync) == 0:
		return errors.New("the file has no corosync.conf")
	case c.Receiver < 1 || c.Receiver > max(len(s.Receivers), 1):
		return fmt.Errorf("there is no receiver %d: the file has %d", c.Receiver, len(s.Receivers))
	case s.Interval.Duration() < 10*time.Millisecond || s.FullSizeInterval.Duration() < 200*time.Millisecond:
		return errors.New("settings: an interval of the probes is shorter than any agent accepts")
	case c.length() <= 0 || c.length() > longestTrace:
		return fmt.Errorf("the trace lasts %v; want up to %v", c.length(), longestTrace)
	}

	for _, conf := range c.File.Corosync {
		if _, err := corosync.Parse("corosync.conf in the file", strings.NewReader(conf.Text())); err != nil {
			return err
		}
	}
	return nil
}

func (c Case) length() time.Duration {
	_, next := c.Trace.Span()
	return c.Trace.At(next)
}

// world is the simulated cluster.
type world struct {
	Case
	*player.Player

	inForce int // It is the number of the present corosync.conf.
	result  Result
}

// recorded converts a simulated time to that of the recording.
func (w *world) recorded(t time.Time) time.Time { return w.Trace.Start.Add(t.Sub(w.Start) - warmUp) }

// due returns the number of the corosync.conf that is in force at a time since the start.
func (w *world) due(since time.Duration) (k int) {
	for k+1 < len(w.File.Corosync) && !w.File.Corosync[k+1].Since.After(w.Trace.Start.Add(since-warmUp)) {
		k++
	}
	return k
}

func (w *world) run() error {
	if w.Node(w.File.Node) == nil {
		return fmt.Errorf("node %d has made the file, but is not in its corosync.conf", w.File.Node)
	}
	w.SetPaths(fault.Script(func(l *simnet.Link, from, to uint32, link int, now time.Duration) { *l = w.link(from, to, link, now) }))

	for w.Now() < warmUp+w.length() {
		w.Sleep(tick)
		w.look()

		if k := w.due(w.Now()); k != w.inForce {
			w.inForce = k
			if err := w.Reload(w.File.Corosync[k].Text()); err != nil {
				return fmt.Errorf("during the trace: %w", err)
			}
		}
	}

	for _, m := range w.Sent() {
		w.result.Messages = append(w.result.Messages, feedback.Sent(w.recorded(m.Received), w.Case.Receiver, m.Notification))
	}
	return nil
}

// prepare gives a node the settings of the file.
func (w *world) prepare(n *simulation.Node) {
	usual := n.Config.Settings

	n.Config.Software, n.Config.StateDir, n.Config.Settings = "playback", "", w.settings(usual.Receivers[0].Notifier)
	n.Config.Settings.Key = usual.Key
}

// link returns what a path does to a packet. A node behind a cut cannot tell what it receives, so the way back stands in
// for a slot without data. If that has none either, the packet arrives.
func (w *world) link(from, to uint32, link int, since time.Duration) simnet.Link {
	p, slot := trace.Path{From: from, To: to, Link: link}, w.Trace.SlotOf(since-warmUp)

	sample := w.sample(p, slot)
	if sample.State == trace.Unknown {
		sample = w.sample(trace.Path{From: to, To: from, Link: link}, slot)
	}
	if sample.State == trace.Unknown {
		sample.Delay = w.usual(p)
	}
	return simnet.Link{Delay: sample.Delay, Down: sample.State == trace.Lost}
}

func (w *world) sample(p trace.Path, slot int) trace.Sample {
	if series := w.Trace.Paths[p]; series != nil {
		return series.At(slot)
	}
	return trace.Sample{}
}

// usual returns the delay of the first packet that has arrived on a path.
func (w *world) usual(p trace.Path) time.Duration {
	if series := w.Trace.Paths[p]; series != nil {
		for s := range series.Between(series.First(), series.Next()) {
			if s.State == trace.Arrived {
				return s.Delay
			}
		}
	}
	return time.Millisecond
}

// settings returns those of the file, for every node.
func (w *world) settings(inbox alerts.Notifier) agent.Settings {
	s := w.File.Settings

	receiver := feedback.Receiver{MinSeverity: checker.Warning, SendResolved: true}
	if len(s.Receivers) > 0 {
		receiver = s.Receivers[w.Case.Receiver-1]
	}

	out := agent.Settings{
		Interval: s.Interval.Duration(), FullSize: s.FullSize, FullSizeInterval: s.FullSizeInterval.Duration(),
		CutAfter: s.CutAfter.Duration(), FailingLoss: s.FailingLoss, UnusualDelay: s.UnusualDelay.Duration(), Sites: map[string]string{},
		Receivers: []alerts.Config{{
			Notifier: inbox, MinSeverity: receiver.MinSeverity, SendResolved: receiver.SendResolved,
			Repeat: receiver.Repeat.Duration(), Everyone: receiver.Everyone,
		}},
	}
	for _, id := range s.UsuallyOff {
		out.UsuallyOff = append(out.UsuallyOff, fmt.Sprint(id))
	}
	for _, n := range w.Trace.Nodes {
		if n.Site != "" {
			out.Sites[n.Name] = n.Site
		}
	}
	return out
}

// look notes the levels and the token losses of the node that has made the file.
func (w *world) look() {
	report, status := w.Report(w.File.Node), w.Driver.Daemon(w.File.Node).Status()

	if report != nil {
		then := *report
		then.At = w.recorded(report.At)
		w.result.Log, _ = w.result.Follow(&then)
	}
	if lost := w.recorded(status.TokenAt.Lost); !status.TokenAt.Lost.IsZero() && !slices.Contains(w.result.TokenLosses, lost) {
		w.result.TokenLosses = append(w.result.TokenLosses, lost)
	}
}
