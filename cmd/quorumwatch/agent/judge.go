package agent

import (
	"context"
	"maps"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// mergeEvery is the longest time for which the merged state of the cluster is kept.
const mergeEvery = time.Second

// sources are the parts that the judge reads. None of their methods blocks, and a part that does not run has its zero value.
type sources struct {
	planner         *planner
	addresses       *addresses
	probes          *probes
	daemon          Daemon
	pve             func() proxmox.Snapshot
	fenceLog        *fenceLog
	device          *device
	management      *management
	exchange        *managementExchange
	facts           *hostFacts
	counters        *hostCounters
	disk            *systemDisk
	capacity        *capacity
	servers         *servers
	ceph            *cephPools
	routes          *routes
	silences        *silences
	notifier        *notifier
	storage         *storage
	exposure        *exposure
	livenessChecker *livenessChecker
	role            *role
	improvements    *improvements // may be nil
}

// outputs are the parts that the judge passes its results to. None of them makes it wait.
type outputs struct {
	reports     *latestReport
	traces      *traces
	memoryStore *memoryStore
}

// judgeTask makes a Report of everything that is known, several times a second.
type judgeTask struct {
	sources
	outputs

	software string
	hostname string

	noWatchdog bool

	page string
	log  zerolog.Logger

	hurry signal // It makes the judge run at once.

	// Only the judge's goroutine uses the rest.
	state       judge.State
	merged      merged
	ring        *ring // It is nil for a list of hosts.
	inbox       inbox
	outbox      outbox
	sites       sites
	recording   recording
	persistence persistence

	// These buffers are used again in each step.
	seen  []probe.Observation
	paths []checker.Observation
}

// merged is the state of the cluster according to all sources.
type merged struct {
	at       time.Time
	plan     *plan
	status   corosync.Status
	cluster  topology.Cluster
	disagree []checker.Finding
	guests   map[string]int // These are the last known numbers, by node.

	// drift has the differences between plan and status. It is kept, because they take long to find and seldom change.
	drift  []corosync.Problem
	relief corosync.Relief
}

func newJudge(c Config, in sources, out outputs) *judgeTask {
	return &judgeTask{
		sources:    in,
		outputs:    out,
		software:   c.Software,
		hostname:   c.Hostname,
		noWatchdog: c.NoWatchdog,
		page:       c.Page,
		log:        c.Log,
		hurry:      out.traces.hurry,
		inbox:      inbox{log: c.Log, decoded: map[uint32]decoded{}, substitutes: map[uint32]decoded{}},
		recording:  recording{config: c.Trace, software: c.Software, traces: out.traces},
	}
}

func (j *judgeTask) run(ctx context.Context, liveness *liveness) error {
	defer j.end()
	j.planner.await(ctx)
	j.awaitStored(ctx)

	timer := time.NewTimer(0)
	defer timer.Stop()

	var pace pace
	for {
		liveness.busy() // Each pause is short, so the judge is never idle.

		changed := j.daemon.Changed()
		var trouble <-chan struct{} // It blocks without a prober.
		prober := j.probes.Latest()
		if prober != nil {
			trouble = prober.Trouble()
		}

		j.hurry.clear() // This step serves all who have asked so far.
		now := time.Now()
		j.step(now)

		timer.Reset(pace.every(now))

		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		case <-changed:
		case <-j.hurry:
		case <-trouble:
			pace.noteTrouble(time.Now(), prober.Troubled(time.Now()) > 0)
			if !pause(ctx, pace.every(time.Now())-time.Since(now)) { // Trouble can begin and end with each probe.
				return nil
			}
		}
	}
}

// end passes the open trace and the memory to their tasks, which end when they have written them.
func (j *judgeTask) end() {
	j.recording.flush(time.Now(), true)
	close(j.traces.jobs)

	j.queueMemory(dueFiles{memory: true, record: true})
	close(j.memoryStore.queue)
}

// step makes one Report, and passes it on.
func (j *judgeTask) step(now time.Time) {
	status := j.daemon.Status()
	prober := j.probes.Latest()
	views := j.inbox.collect(now, prober, j.exchange, j.merged.plan, j.recording.recorder, &j.capacity.exchange)

	j.merge(now, status, views)
	j.silences.follow(now, views)

	in := j.input(now, status, views)
	pve := in.Proxmox
	j.capacity.complete(&in)
	j.setStandby(now, j.waitsForRival(now, in.Paths))

	var rep checker.Report
	j.state, rep = judge.Step(j.state, in)
	rep.Page, rep.Improvements = j.page, j.improvements.Latest()

	old := j.reports.publish(&rep, views)
	logChanges(&j.log, old, &rep)
	j.silences.faults.follow(&rep, views)
	j.remember(now, old, &rep)
	j.feedCapacity(&rep, &pve)

	if p := j.merged.plan; p != nil {
		j.management.ask(managementAddrs(j.state.Unheard(), valueOf(&j.exchange.known), p.addresses, j.addresses.Latest()))
	}
	j.sites.step(now, j.planner.Settings().Sites, j.merged.cluster.Nodes, &rep, &j.log)
	j.recording.step(now, &j.merged, prober, status, &rep)
	if j.ring != nil {
		j.ring.follow(now, &j.merged, status, &rep, j.recording.recorder, &j.inbox)
	}

	if changing(&rep, now) {
		j.daemon.Hurry()
	}
	j.renewBulletin(&rep, status)
}

// input collects what judge.Step needs.
func (j *judgeTask) input(now time.Time, status corosync.Status, views []checker.PeerView) checker.Input {
	pauses, onlyCorosync := j.pauses(now)

	in := checker.Input{
		Now:           now,
		Software:      j.software,
		Hostname:      j.hostname,
		NoWatchdog:    j.noWatchdog,
		Cluster:       j.merged.cluster,
		Disagreements: j.merged.disagree,
		Status:        status,
		Paths:         j.observations(now),
		Views:         views,
		Management:    j.management.Latest(),
		DevicePath:    j.device.Latest(),
		Host:          checker.HostPauses{Pause: pauses.Longest, At: pauses.Last, OnlyCorosync: onlyCorosync},
		Counters:      j.counters.Latest(now),
		JobRates:      j.counters.jobs.Latest(),
		Disk:          j.disk.Latest(now),
		Periods:       j.recording.periods,
		Probing:       j.probes.probing(now),
		Proxmox:       j.pve(),
		Ceph:          j.ceph.Latest(now),
		FenceLog:      j.fenceLog.Latest(),
		UsuallyOff:    j.planner.Settings().UsuallyOff,
		FailingLoss:   j.planner.Settings().FailingLoss,
		UnusualDelay:  j.planner.Settings().UnusualDelay,
		CutAfter:      j.planner.Settings().CutAfter,
		Silence:       j.silences.inForce(now),
		Acknowledged:  j.silences.faults.Latest(),
		Undelivered:   j.notifier.undelivered(),
		ConfigErr:     valueOf(&j.planner.confErr),
		KeyErr:        valueOf(&j.planner.keyErr),
		NoConfig:      j.planner.confMissing(),
		Self:          self(j.livenessChecker, j.storage),
	}
	in.Self.Exposure = j.exposure.Latest()
	in.Self.NoReceiver = j.planner.Settings().WantsReceiver && len(j.planner.Settings().Receivers) == 0
	in.Self.Unconfirmed = j.planner.Settings().WantsReceiver && j.notifier.deliveries.unconfirmed(j.planner.Settings().Receivers)
	in.Self.Failed = j.notifier.deliveries.failing(j.planner.Settings().Receivers)
	in.Self.Shared = valueOf(&j.planner.sharedFault)

	j.exchange.complete(&in, j.inbox.byManagement)
	if p := j.merged.plan; p != nil {
		in.Warnings = p.warnings
	}
	if j.ring != nil {
		j.ring.complete(&in, &j.merged, j.facts.Latest(), j.routes.Latest())
	}
	return in
}

// merge updates the merged state of the cluster if a source has changed, and at regular intervals.
func (j *judgeTask) merge(now time.Time, status corosync.Status, views []checker.PeerView) {
	m := &j.merged
	p := j.planner.Latest()

	sameStatus := status.At.Equal(m.status.At) && status.Daemon == m.status.Daemon
	if p == m.plan && sameStatus && now.Sub(m.at) < mergeEvery {
		return
	}
	if p != nil && status.Runtime.Known && (p != m.plan || !m.status.Runtime.Known || !maps.Equal(status.Runtime.Values, m.status.Runtime.Values)) {
		m.drift, m.relief = corosync.Drift(p.config, status.Runtime.Values), p.config.Relief(status.Runtime.Values)
	}
	m.at = now
	m.plan = p
	m.status = status

	in := topology.Input{
		Status:   status,
		Hostname: j.hostname,
		Proxmox:  j.pve(),
		Found:    j.sites.found,
	}
	in.Sites = j.sites.named(j.planner.Settings().Sites, in.Proxmox.Locations)

	for _, v := range views {
		if now.Sub(v.At) < freshView {
			in.Views = append(in.Views, v.PeerStatus)
		}
	}

	if p != nil {
		in.Config = p.config
		in.Digest = p.sha1
		in.Addresses = p.addresses
		in.Local = j.addresses.Latest()
		if p.settings.NodeName != "" {
			in.Node = p.local
		}
		if status.Runtime.Known {
			in.Status.Runtime.Drift, in.Status.Runtime.Relief = m.drift, m.relief
		}
	}
	if in.Proxmox.Known(proxmox.PartGuests) {
		m.guests = in.Proxmox.GuestCounts()
	}

	m.cluster, m.disagree = topology.Merge(in)
	if m.cluster.Local == 0 && p != nil {
		m.cluster.Local = p.local
	}
}

// observations returns what the prober measured on each path, with the node and link. The next call overwrites the result.
func (j *judgeTask) observations(now time.Time) []checker.Observation {
	prober := j.probes.Latest()
	p := j.merged.plan
	if prober == nil || p == nil {
		return nil
	}

	routes := j.routes.Latest()
	facts := j.facts.Latest()

	j.seen = prober.AppendObservations(j.seen[:0], now)
	j.paths = j.paths[:0]
	for i := range j.seen {
		o := &j.seen[i]
		peer, ok := p.owners[o.Path]
		if !ok {
			continue // The path has just been removed.
		}

		route := routes.of(o.Path)
		route.TTL = o.TTL
		j.paths = append(j.paths, checker.Observation{
			Observation: *o,
			Node:        peer.node,
			Link:        peer.link,
			Interval:    p.settings.Interval,
			Interface:   facts.interfaceMTU(o.Local),
			Port:        facts.portName(o.Local),
			Routing:     route,
		})
	}
	return j.paths
}

// pauses returns the recent stalls of this host, as noticed by the prober or reported by Corosync. onlyCorosync is
// true if the prober ran for most of the longest one.
func (j *judgeTask) pauses(now time.Time) (p probe.Pauses, onlyCorosync bool) {
	if prober := j.probes.Latest(); prober != nil {
		p = prober.Pauses()
	}

	ofProber := p.Longest
	for _, s := range j.merged.status.Stalls {
		ago := now.Sub(s.At)
		if s.For > p.Longest && ago >= 0 && ago < countOver {
			p.Longest = s.For
			p.Ended = now.Add(-ago)
			p.Last = p.Ended
		}
	}
	return p, p.Longest > 2*ofProber
}
