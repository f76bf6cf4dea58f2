package agree

import (
	"slices"
	"sort"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// condition is the state of a path.
type condition uint8

const (
	sound    condition = iota
	impaired           // It loses or delays packets.
	down
)

// host is the truth about a node. Its zero value is healthy.
type host struct {
	off, noAgent, noCorosync, noDevice, noService bool // These are faults.

	missing              uint64 // It has a bit for each node that is not in its ring.
	noQuorum, guestsDown bool
	frozen               bool // The whole host stalls, so that it answers on no path.
}

func (h host) faults() (count int) {
	for _, has := range []bool{h.off, h.noAgent, h.noCorosync, h.noDevice, h.noService} {
		if has {
			count++
		}
	}
	return count
}

// truth is the state of the world from one of its changes to the next.
type truth struct {
	since time.Duration
	paths []condition // as in world.paths
	hosts []host      // by node, from 1

	// broken says that there is a fault, which may be in a pause. If not, the agents can know that from noticeable on.
	broken     bool
	noticeable time.Duration

	// expectedUntil is the time up to which the manual lets the views expect a fault back that has come and gone.
	expectedUntil time.Duration
}

func (t *truth) hasPath(c condition) bool { return slices.Contains(t.paths, c) }

func (t *truth) guestsDown() bool {
	return slices.ContainsFunc(t.hosts, func(h host) bool { return h.guestsDown })
}

// worseThan reports whether any path or host has a fault that it did not have before.
func (t *truth) worseThan(before *truth) bool {
	for k := range t.paths {
		if t.paths[k] > before.paths[k] {
			return true
		}
	}
	for k := range t.hosts {
		if t.hosts[k].faults() > before.hosts[k].faults() {
			return true
		}
	}
	return false
}

// world follows the truth about a cluster.
type world struct {
	cluster *simulation.Cluster
	planned func() []fault.Timed
	paths   []incident.Path
	usual   map[[3]int]time.Duration // It is the shortest delay of each direction so far.

	now     time.Duration
	history []truth

	// evidence is how long the present faults may go on without a sign.
	evidence time.Duration

	// mayReturnFor is how long the present faults may be expected back after their end.
	mayReturnFor time.Duration

	tokenLosses uint64 // It is the sum of all daemons' counters.
}

// These are the promises of docs/incidents.md and docs/standing.md. The oracle has its own copy, so that it does not share a mistake of the policy.
const (
	// The views keep a recommended action for statusHolds after its reason has ended.
	statusHolds = 5 * time.Second

	// After a gap, a flap or a stall, a token timeout counts for tokenCounts.
	tokenCounts = 10 * time.Minute

	// The recovery period of a fault that recurs is twice its longest pause, within these limits.
	shortestRecovery, longestRecovery = time.Minute, time.Hour
)

// lag is how long an agent may take to follow the truth.
const lag = 5 * time.Second

func newWorld(c *simulation.Cluster, planned func() []fault.Timed) world {
	w := world{cluster: c, planned: planned, usual: map[[3]int]time.Duration{}}
	if planned == nil {
		w.planned = func() []fault.Timed { return nil }
	}

	for k, a := range c.Nodes {
		for _, b := range c.Nodes[k+1:] {
			for _, l := range c.Conf().Links {
				w.paths = append(w.paths, incident.PathOf(a.ID, b.ID, l.Number))
			}
		}
	}
	return w
}

// sample adds the present to the history, if it differs from the past.
func (w *world) sample(now time.Duration) {
	w.now = now
	t := truth{since: now, paths: make([]condition, len(w.paths)), hosts: make([]host, len(w.cluster.Nodes))}

	var evidence time.Duration
	for k, p := range w.paths {
		out, lossOut := w.conditionOf(p.A, p.B, p.Link)
		back, lossBack := w.conditionOf(p.B, p.A, p.Link)

		const tenProbes = 500 * time.Millisecond
		if t.paths[k] = max(out, back); t.paths[k] == impaired && lossOut+lossBack > 0 {
			evidence = max(evidence, fault.Scaled(tenProbes, 1/max(lossOut+lossBack, 1e-6)))
		}
	}
	tokenLosses := w.tokenLosses
	w.tokenLosses = 0
	for k, n := range w.cluster.Nodes {
		t.hosts[k] = w.hostOf(n)
		w.tokenLosses += w.cluster.Driver.Daemon(n.ID).Status().SRP.OperationalTokenLost
	}

	for _, f := range w.planned() {
		if f.What != fault.AgentStalls && f.From <= now && now < f.Until {
			t.broken, evidence = true, max(evidence, 2*f.Every)
			w.addEpisode(&t, &f)
			w.mayReturnFor = max(w.mayReturnFor, expectedFor(&f, w.tokenLosses > tokenLosses))
		}
	}

	t.broken = t.broken || slices.Max(t.paths) > sound || slices.ContainsFunc(t.hosts, func(h host) bool { return h.faults() > 0 })
	w.add(t, evidence)
}

// expectedFor returns how long after its end a fault may be expected back. timedOut says that the token has just been lost.
func expectedFor(f *fault.Timed, timedOut bool) (length time.Duration) {
	recurs := len(f.Episodes) > 1
	if stall := f.What == fault.CorosyncStalls || f.What == fault.HostStalls; timedOut && (recurs || stall) {
		length = tokenCounts
	}

	for k := 1; k < len(f.Episodes); k++ {
		pause := f.Episodes[k].From - f.Episodes[k-1].Until
		length = max(length, min(max(2*pause, shortestRecovery), longestRecovery))
	}
	return length
}

func (w *world) add(t truth, evidence time.Duration) {
	if t.broken {
		w.evidence = max(w.evidence, evidence)
	}
	if len(w.history) == 0 {
		w.history = []truth{t}
		return
	}

	last := w.present()
	t.noticeable, t.expectedUntil = last.noticeable, last.expectedUntil
	if last.broken && !t.broken {
		t.noticeable, w.evidence = t.since+lag+w.evidence, 0
		t.expectedUntil, w.mayReturnFor = max(t.expectedUntil, t.since+lag+w.mayReturnFor), 0
	}
	if t.broken != last.broken || !slices.Equal(t.paths, last.paths) || !slices.Equal(t.hosts, last.hosts) {
		w.history = append(w.history, t)
	}
}

// conditionOf returns the state of one direction of a link, and its loss.
func (w *world) conditionOf(from, to uint32, link int) (condition, float64) {
	l := w.cluster.Path(w.cluster.Node(from), w.cluster.Node(to), link, w.now)

	key := [3]int{int(from), int(to), link}
	if usual, known := w.usual[key]; !known || l.Delay < usual {
		w.usual[key] = l.Delay
	}

	switch loss := l.Loss + l.Overflow; {
	case l.Down:
		return down, 0
	case loss > 0, l.Delay+l.Queue+l.Jitter > w.usual[key]:
		return impaired, loss
	}
	return sound, 0
}

func (w *world) hostOf(n *simulation.Node) host {
	s, device := w.cluster.Driver.Daemon(n.ID).Status(), n.DevicePath()

	h := host{
		off: !n.HasPower(), noAgent: n.Agent() == nil, noCorosync: s.Daemon != corosync.DaemonRunning,
		noDevice: device.Down || device.Loss > 0, noQuorum: !s.Quorum.Quorate,
	}
	h.frozen = n.Paused() && s.Daemon == corosync.DaemonHanging
	for _, m := range s.Members {
		if !m.Joined {
			h.missing |= 1 << m.ID
		}
	}

	if pve := w.cluster.Proxmox; pve != nil {
		state := pve.State(n.ID)
		h.guestsDown, h.noService = state.Down > 0, state.Runs != [pvesim.CRM + 1]bool{true, true, true}
	}
	return h
}

// addEpisode adds a planned fault that has acted since the last sample.
func (w *world) addEpisode(t *truth, f *fault.Timed) {
	if !f.ActsIn(w.now-Tick, w.now) || len(f.Nodes) == 0 {
		return
	}

	for k, p := range w.paths {
		switch covered := f.Covers(p.A, p.B, p.Link) || f.Covers(p.B, p.A, p.Link); {
		case covered && f.What == fault.Silent:
			t.paths[k] = down
		case covered:
			t.paths[k] = max(t.paths[k], impaired)
		}
	}
}

func (w *world) present() *truth { return &w.history[len(w.history)-1] }

// between returns the states of the world from one time to another.
func (w *world) between(from, until time.Duration) []truth {
	after := func(at time.Duration) int {
		return sort.Search(len(w.history), func(k int) bool { return w.history[k].since > at })
	}
	return w.history[max(after(from)-1, 0):max(after(until), 1)]
}

// was reports whether something was true at some moment of the last seconds.
func (w *world) was(is func(*truth) bool) bool {
	return slices.ContainsFunc(w.between(w.now-lag, w.now), func(t truth) bool { return is(&t) })
}

// gotWorse reports whether a fault began from one time to another.
func (w *world) gotWorse(from, until time.Duration) bool {
	states := w.between(from, until)
	for k := 1; k < len(states); k++ {
		if states[k].worseThan(&states[k-1]) {
			return true
		}
	}
	return false
}

// repairedAt reports whether there was no fault at a time, after one whose end the agents could have noticed by then.
func (w *world) repairedAt(at time.Duration) bool {
	t := w.between(at, at)[0]
	return !t.broken && t.noticeable > 0 && at >= t.noticeable
}

// changes returns a number that is different after each change of the world. A token timeout is such a change.
func (w *world) changes() [2]uint64 { return [2]uint64{uint64(len(w.history)), w.tokenLosses} }

// safe reports whether a state has no danger: the ring is whole, and each pair of nodes has a sound link.
func (w *world) safe(t truth) bool {
	for pair := range slices.Chunk(t.paths, len(w.cluster.Conf().Links)) {
		if slices.Min(pair) > sound {
			return false
		}
	}
	return !slices.ContainsFunc(t.hosts, func(h host) bool { return h.off || h.noCorosync || h.noQuorum || h.missing != 0 })
}
