package agent

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// liveMargin computes the margin: it runs margin.Live over the record, and collects its input. It belongs to the judge's goroutine, and the work of a step is
// bounded.
type liveMargin struct {
	past  func() []history.Point // It returns the history of an earlier run, once.
	model atomic.Pointer[model.Cluster]

	live    *margin.Live
	margin  *checker.Margin // nil before the first
	last    time.Time       // when live last ran
	plan    *plan           // live is configured for this, the cluster, libknet and the guests
	cluster topology.Cluster
	libknet string
	guests  map[string]int

	links   map[linkKey]linkState    // as the local knet reports them; nil while Corosync does not run
	linksAt time.Time                // Status.LinksAt of these
	read    map[uint32]time.Time     // by peer: when the last bulletin arrived whose links were read
	blocked map[trace.Path]time.Time // since when knet reports paths as down although probes pass
	reports []margin.LinkReport      // buffer of margin.Input.Links
}

// linkState is the state of a link, and when it last changed.
type linkState struct {
	connected bool
	changed   time.Time // zero: no change has been seen
}

// shareFor is how long after a change of a link its time is sent to the other nodes. By then each has received it.
const shareFor = 10 * time.Second

// Model returns the cluster that the margin simulates, or nil if there is none. Any goroutine may call it.
// It lacks the timers of the emergency step: they repair no line, and have not always prevented the fence.
func (m *liveMargin) Model() *model.Cluster { return m.model.Load() }

// step runs the virtual rings over what is new in the record, a few times a second.
func (m *liveMargin) step(
	now time.Time, state *merged, status corosync.Status, rep *checker.Report, recorder *record.Recorder, in *inbox,
) {
	const every = 200 * time.Millisecond // The record is about a second late anyway: it waits for bulletins.
	if now.Sub(m.last) < every {
		return
	}
	m.last = now

	if m.live == nil {
		m.live = margin.NewLive(uint64(state.plan.local))
		m.live.AllowRest()
	}
	m.configure(state)

	m.reports = m.appendLocal(m.reports[:0], now, state.plan.local, status)
	m.reports = m.appendRemote(m.reports, in.views, in.decoded)

	recorded, ready := recorder.Trace()
	m.margin = new(m.live.Step(recorded, ready, m.input(now, status, rep)))

	for _, p := range m.past() {
		m.live.Recall(p.At, p.Length.Duration(), p.WorstGap.Duration(), p.HighestGap.Duration(), int(p.TokenLosses))
	}
}

// configure passes on a new configuration, other guests, or timers of the running daemon that differ from corosync.conf.
func (m *liveMargin) configure(state *merged) {
	libknet := state.status.Libknet
	sameLink := func(a, b topology.Link) bool {
		return a.Number == b.Number && a.Timers == b.Timers && a.Priority == b.Priority
	}
	if m.plan == state.plan && m.libknet == libknet && maps.Equal(m.guests, state.guests) &&
		slices.Equal(m.cluster.NeedRestart, state.cluster.NeedRestart) &&
		m.cluster.Timeouts == state.cluster.Timeouts && slices.EqualFunc(m.cluster.Links, state.cluster.Links, sameLink) {
		return
	}

	m.plan = state.plan
	m.cluster = state.cluster
	m.libknet = libknet
	m.guests = state.guests

	c, err := model.FromConfig(state.plan.config, nil, libknet) // sites do not matter here
	if err != nil {
		// There is no ring over knet, so the margin is unknown.
		m.live.Configure(model.Cluster{})
		m.model.Store(nil)
		return
	}
	c = c.WithGuests(state.guests)
	c.SmallPackets = c.SmallPackets && len(state.cluster.NeedRestart) == 0
	if state.cluster.Timeouts.Token > 0 {
		c.Timeouts = state.cluster.Timeouts
	}
	for i := range c.Links {
		if l, ok := state.cluster.Link(c.Links[i].Number); ok && l.Timers.PingTimeout > 0 && l.Timers.EffectiveInterval > 0 {
			c.Links[i].Timeouts = l.Timers
		}
	}
	m.live.Configure(c)

	if state.cluster.Relief.Active() {
		c.Timeouts = state.plan.config.Timeouts()
	}
	m.model.Store(&c)
}

// input collects everything besides the record that the margin depends on.
func (m *liveMargin) input(now time.Time, status corosync.Status, rep *checker.Report) margin.Input {
	in := margin.Input{
		Now: now, Status: status, Silent: map[uint32]time.Time{}, Dead: m.blockedPaths(now, rep), Links: m.reports,
		Cut: slices.ContainsFunc(rep.Findings, func(f checker.Finding) bool { return f.Code == checker.CodePeerCut && f.Severity == checker.Critical }),
	}
	for i := range rep.Cluster.Nodes {
		n := &rep.Cluster.Nodes[i]
		if n.Agent != checker.AgentSilent && n.Agent != checker.AgentStopped {
			continue
		}
		since := rep.At
		for k := range rep.Paths {
			if p := &rep.Paths[k]; p.Peer.ID == n.ID && !p.Downtime.IsZero() && p.Downtime.Before(since) {
				since = p.Downtime
			}
		}
		in.Silent[n.ID] = since
	}
	return in
}

// blockedPaths returns the sorted paths that knet has long reported as down although probes pass: a firewall blocks only Corosync. If one end of
// a link is down, knet sends nothing in either direction.
func (m *liveMargin) blockedPaths(now time.Time, rep *checker.Report) []trace.Path {
	const long = 20 * time.Second // after a downtime knet brings the link up again with the third pong, which takes some seconds
	blocked := map[trace.Path]time.Time{}
	add := func(a, b uint32, link int) {
		for _, p := range [2]trace.Path{{From: a, To: b, Link: link}, {From: b, To: a, Link: link}} {
			since, known := m.blocked[p]
			if !known {
				since = now
			}
			blocked[p] = since
		}
	}
	for i := range rep.Paths {
		if p := &rep.Paths[i]; p.Knet == checker.KnetDisconnected && p.State == checker.PathUp {
			add(rep.Node.ID, p.Peer.ID, p.Link)
		}
	}
	for i := range rep.Mesh {
		if r := &rep.Mesh[i]; r.KnetDown && r.State == checker.PathUp && now.Sub(r.At) < freshView {
			add(r.From.ID, r.To.ID, r.Link)
		}
	}
	m.blocked = blocked
	dead := slices.DeleteFunc(slices.Collect(maps.Keys(blocked)), func(p trace.Path) bool { return now.Sub(blocked[p]) < long })
	slices.SortFunc(dead, trace.Path.Compare)
	return dead
}

// follow notes changes of the local links. Corosync logs them within milliseconds.
func (m *liveMargin) follow(status corosync.Status) {
	if status.Daemon != corosync.DaemonRunning || status.Stale {
		m.links = nil
		return
	}
	if m.links != nil && status.LinksAt.Equal(m.linksAt) {
		return
	}
	if m.links == nil {
		m.links = map[linkKey]linkState{}
	}
	m.linksAt = status.LinksAt
	for i := range status.Links {
		l := &status.Links[i]
		end := linkKey{l.Node, l.Link}
		switch old, known := m.links[end]; {
		case !known:
			m.links[end] = linkState{connected: l.Connected}
		case old.connected != l.Connected:
			m.links[end] = linkState{l.Connected, status.LinksAt}
		}
	}
}

// unchanged is the time since the last change of a local link; 0 if it is unknown.
func (m *liveMargin) unchanged(now time.Time, node uint32, link int) time.Duration {
	if s := m.links[linkKey{node, link}]; !s.changed.IsZero() && now.After(s.changed) {
		return now.Sub(s.changed)
	}
	return 0
}

// appendLocal appends the links of this node.
func (m *liveMargin) appendLocal(out []margin.LinkReport, now time.Time, local uint32, status corosync.Status) []margin.LinkReport {
	if status.Daemon != corosync.DaemonRunning || status.Stale {
		return out
	}
	for i := range status.Links {
		l := &status.Links[i]
		out = append(out, margin.LinkReport{
			From: local, To: l.Node, Link: l.Link, Connected: l.Connected, For: m.unchanged(now, l.Node, l.Link), At: now, Counted: true, Downs: l.DownCount,
		})
	}
	return out
}

// share adds the times of recent changes to this node's bulletin. clock is the Prober's time now.
func (m *liveMargin) share(v *mesh.PeerStatus, now time.Time, clock time.Duration) {
	for i := range v.Paths {
		p := &v.Paths[i]
		if d := m.unchanged(now, p.Node, p.Link); d > 0 && d < shareFor {
			p.KnetTurn = uint32((clock - d) / time.Millisecond)
		}
	}
}

// appendRemote appends the links of the other nodes from bulletins that are new since the last call.
func (m *liveMargin) appendRemote(out []margin.LinkReport, views []checker.PeerView, bulletins map[uint32]decoded) []margin.LinkReport {
	if m.read == nil {
		m.read = map[uint32]time.Time{}
	}
	for i := range views {
		v := &views[i]
		if !v.Corosync || v.Leaving || !v.At.After(m.read[v.Node]) {
			continue
		}
		m.read[v.Node] = v.At
		d := bulletins[v.Node]
		for _, p := range v.Paths {
			if p.State == mesh.Unknown {
				continue
			}
			r := margin.LinkReport{From: v.Node, To: p.Node, Link: p.Link, Connected: !p.KnetDown, At: v.At}
			if p.KnetTurn != 0 {
				before := time.Duration(int32(uint32(d.sent.Clock/time.Millisecond)-p.KnetTurn)) * time.Millisecond // age of the change in the bulletin
				if ago := v.At.Sub(d.sent.At) + before; before >= 0 && before < 2*shareFor {
					r.For = max(ago, 1)
				}
			}
			out = append(out, r)
		}
	}
	return out
}
