package agent

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/banner"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

// Agent monitors the cluster from one node. It only connects its parts: none of them knows the Agent.
type Agent struct {
	config          Config
	state           *statedir.Dir
	livenessChecker *livenessChecker
	planner         *planner
	probes          *probes
	judge           *judgeTask
	reports         *latestReport
	notifier        *notifier
	silences        *silences
	rehearsals      *rehearsals
	traces          *traces
	history         *history.History
	past            *archive.Keeper
	adviser         *adviser
	targets         *Agent // It watches Config.Targets, and is nil if there are none.
	tasks           []task
}

// outer is what the agent of Config.Targets takes from the agent of the cluster.
type outer struct {
	deliveries      *deliveries
	livenessChecker *livenessChecker
	ports           *portGuard
	silences        *silences
	clusterName     func() string
}

// New returns an agent. Run starts it.
func New(c Config) *Agent {
	if c.Resolver == nil {
		c.Resolver = net.DefaultResolver
	}
	if c.Probe.Route == nil {
		c.Probe.Route = host.Route
	}

	a := newAgent(c, nil)
	a.start("pulses", a.livenessChecker.run)

	if c.BannerFile != "" {
		a.start("banner", a.keepBanner)
	}

	serving := make(chan struct{})
	if len(c.Listen) > 0 {
		requests := &server.Requests{}
		a.livenessChecker.follow("web", simulationStuckAfter, requests.Oldest)
		a.start("web", func(ctx context.Context) error { return serve(ctx, c, requests.Count(a.Handler()), serving) })

		if c.WebConfig != "" {
			a.judge.exposure = &exposure{file: c.WebConfig, addresses: c.Listen, log: c.Log}
			a.start("exposure", a.judge.exposure.run)
		}
	} else {
		close(serving)
	}

	a.start("systemd", func(ctx context.Context) error {
		return notifySystemd(ctx, a.reports, a.livenessChecker, a.planner.loaded, serving)
	})
	return a
}

// newAgent makes and connects the parts that the agent of a cluster and that of Config.Targets both have. Only the latter
// has an outer one.
func newAgent(c Config, o *outer) *Agent {
	a := &Agent{config: c, reports: newReports(), state: statedir.New(c.StateDir, host.ReadPatiently)}
	a.history = history.New(a.state.File(HistoryFile))
	a.livenessChecker = newLivenessChecker(c.Log, c.Hold)
	a.silences = newSilences(c.Log)
	a.rehearsals = &rehearsals{state: a.state}

	guard := newPortGuard(c.Probe.Network)
	a.probes = newProbes(c.Probe, guard.avoid)

	clusterName := func() string { return "" }
	deliveries := newDeliveries(a.state, c.Log)
	if o == nil {
		a.start("deliveries", deliveries.run)
	} else {
		deliveries = o.deliveries
		a.livenessChecker = o.livenessChecker.below("targets/")
		a.silences.outer = o.silences
		a.probes.avoid = o.ports.avoidOutside
		clusterName = o.clusterName
	}

	addresses := &addresses{list: c.LocalAddrs}
	a.planner = newPlanner(c, addresses, a.probes)
	a.traces = newTraces(c.Trace, a.state, c.Log)

	role := &role{}
	a.notifier = newNotifier(a.planner.Settings, a.reports, role, a.state, deliveries, c.Log)
	storage := &storage{dir: a.state, role: role, folders: []string{c.StateDir, c.Trace.Dir}}
	memoryStore := newMemoryStore(a.state, c.Trace, c.Log)
	historyTask := &historian{
		history: a.history, state: a.state, reports: a.reports, plans: a.planner.Latest, probes: a.probes,
		faults: &memoryStore.faults, wallClock: c.Probe.Wall, log: c.Log,
	}

	a.judge = newJudge(c, sources{
		planner: a.planner, addresses: addresses, probes: a.probes, role: role, silences: a.silences,
		notifier: a.notifier, storage: storage, livenessChecker: a.livenessChecker, daemon: noCorosync{}, pve: latestOf(c.Proxmox),
		facts: &hostFacts{}, counters: &hostCounters{}, routes: &routes{}, device: &device{}, fenceLog: &fenceLog{},
		exposure: &exposure{}, disk: &systemDisk{}, management: &management{}, exchange: &managementExchange{},
		capacity: &capacity{}, servers: &servers{}, ceph: &cephPools{},
	}, outputs{reports: a.reports, traces: a.traces, memoryStore: memoryStore})

	a.startWithLiveness("config", a.planner.run)
	a.startWithLiveness("addresses", addresses.run)
	a.startWithLiveness("judge", a.judge.run)
	a.startWithLiveness("traces", a.traces.run)
	a.startWithLiveness("memory", memoryStore.run)
	a.startWithLiveness("history", historyTask.run)
	a.startWithLiveness("alerts", a.notifier.run)
	a.startWithLiveness("state", storage.run)
	a.start("probes", a.probes.run)
	a.livenessChecker.follow("probes", stuckAfter, a.probes.progress)

	inner := outer{livenessChecker: a.livenessChecker, ports: guard, silences: a.silences, deliveries: deliveries, clusterName: clusterName}
	if len(c.Hosts) > 0 {
		a.watchHosts(clusterName)
	} else {
		a.watchCluster(guard, historyTask)
		inner.clusterName = a.reports.clusterName
	}

	a.adviser = newAdviser(a.planner.Latest, a.reports, a.judge.daemon, a.judge.pve)

	if c.Proxmox != nil {
		a.watchProxmox(guard)
	}
	if c.Host != nil {
		a.watchMachine(guard)
	}

	a.past = newKeeper(c, a.judge.sources, a.judge.outputs, a.history, a.state)
	a.notifier.told = a.past.Told
	a.startWithLiveness("past", keepPast(a.past))

	if len(c.Hosts) == 0 && !c.SkipImprovements {
		a.judge.improvements = &improvements{
			planner: a.planner, reports: a.reports, traces: a.traces, jobs: a.migrations(a.Report), month: a.past.Month, log: c.Log,
		}
		a.startSimulation("improvements", a.judge.improvements.run)
	}

	if c.Control != "" {
		control := &control{socket: c.Control, silences: a.silences, deliveries: deliveries, rehearsals: a.rehearsals, reports: a.reports, role: role, log: c.Log}
		a.start("control", control.run)
	}
	if len(c.Targets) > 0 {
		a.targets = newAgent(c.forTargets(), &inner)
		a.start("targets", a.targets.Run)
	}
	return a
}

// watchHosts makes Config.Hosts the subject of the agent.
func (a *Agent) watchHosts(clusterName func() string) {
	c := a.config

	a.planner.subject = &hostList{
		names: c.Hosts, hostname: c.Hostname, localAddrs: c.LocalAddrs, resolver: c.Resolver, probe: c.Probe, log: c.Log,
	}
	a.notifier.clusterName = clusterName
}

// watchCluster makes the cluster of corosync.conf the subject of the agent, and adds the parts that need a Corosync.
func (a *Agent) watchCluster(guard *portGuard, historyTask *historian) {
	c := a.config

	portsChanged := func() {
		a.probes.retarget()
		a.judge.exchange.retarget()
		if a.targets != nil {
			a.targets.planner.reload.raise()
		}
	}
	a.planner.subject = &corosyncCluster{config: c, guard: guard, portsChanged: portsChanged}

	ring := newRing(c, guard, historyTask.takeRingPast)
	ring.forecasts = &forecasts{cluster: ring.margin.Model, reports: a.reports, traces: a.traces}
	ring.lossAnalyzer = newLossAnalyzer(ring.margin.Model, a.planner.Latest, a.reports, a.traces)
	ring.writes = &writeWatch{cluster: ring.margin.Model, traces: a.traces, hurry: newSignal()}
	a.judge.ring = ring
	a.judge.daemon = c.Daemon

	a.start("daemon", func(ctx context.Context) error { return c.Daemon.Run(ctx) })
	a.livenessChecker.followRounds("daemon", c.Daemon)
	a.startSimulation("forecast", ring.forecasts.run)
	a.startSimulation("lines", ring.lossAnalyzer.run)
	a.startSimulation("writes", ring.writes.run)
	if !c.SkipTolerance {
		ring.tolerance = &tolerance{cluster: ring.margin.Model, plans: a.planner.Latest, reports: a.reports, traces: a.traces}
		a.startSimulation("tolerance", ring.tolerance.run)
	}
	a.startSimulation("expectations", ring.expectations.run)

	if c.Probe.Knock != nil {
		a.judge.device = &device{planner: a.planner, knock: c.Probe.Knock, resolver: c.Resolver, changed: a.judge.hurry, log: c.Log}
		a.startWithLiveness("device", a.judge.device.run)

		a.judge.management = &management{knock: c.Probe.Knock, changed: a.judge.hurry, wake: newSignal()}
		a.start("management", a.judge.management.run)
	}
}

// watchProxmox adds the parts that follow Proxmox VE.
func (a *Agent) watchProxmox(guard *portGuard) {
	a.start("proxmox", a.config.Proxmox.Run)
	a.livenessChecker.followRounds("proxmox", a.config.Proxmox)

	if c := a.config; !c.Probe.besideAgent() { // That agent has the port on the management network.
		a.judge.exchange = &managementExchange{
			probes: newProbes(c.Probe, slices.Clone), links: a.probes, plans: a.planner.Latest, pve: a.judge.pve,
			addresses: a.judge.addresses, guard: guard, state: a.state, log: c.Log,
		}
		a.startWithLiveness("management addresses", a.judge.exchange.run)
		a.start("management bulletins", a.judge.exchange.probes.run)
	}

	a.judge.capacity = &capacity{log: a.config.Log, wake: newSignal(), parsed: map[uint32]parsedInventory{}}
	a.startWithLiveness("capacity", a.judge.capacity.run)

	a.judge.servers = &servers{plans: a.planner.Latest, pve: a.judge.pve, resolver: a.config.Resolver}
	if a.config.Host != nil {
		a.judge.servers.neighbours = a.config.Host.Neighbours
	}
	a.startWithLiveness("servers", a.judge.servers.run)

	if a.config.Ceph != nil {
		a.judge.ceph = &cephPools{read: a.config.Ceph, pve: a.judge.pve}
		a.start("ceph", a.judge.ceph.run)
	}

	if a.config.Journal != nil {
		a.judge.fenceLog = &fenceLog{journal: a.config.Journal, log: a.config.Log}
		a.start("fence log", a.judge.fenceLog.run)
	}
}

// watchMachine adds the parts that ask this host's kernel.
func (a *Agent) watchMachine(guard *portGuard) {
	c := a.config
	j := a.judge

	j.facts = &hostFacts{host: c.Host, storage: storageWatch{pve: j.pve}, planner: a.planner, resolver: c.Resolver, changed: j.hurry, log: c.Log}
	j.counters = &hostCounters{read: c.Host.Counters, facts: j.facts, probes: a.probes, pve: j.pve, jobs: jobTraffic{sent: c.Host.Sent}}
	j.routes = &routes{
		host: c.Host, port: c.Probe.Port, guard: guard, planner: a.planner, reports: a.reports, state: a.state, role: j.role,
		log: c.Log,
	}

	a.startWithLiveness("host", j.facts.run)
	a.startWithLiveness("counters", j.counters.run)
	a.startWithLiveness("routes", j.routes.run)

	if c.OnProxmox && c.Host.Space != nil {
		j.disk = &systemDisk{host: c.Host, stateDir: c.StateDir, pve: j.pve}
		a.start("disk", j.disk.run)
	}
}

// keepBanner writes Config.BannerFile, unless another agent on this host is in charge.
func (a *Agent) keepBanner(ctx context.Context) error {
	banner.Keep(ctx, a.config.BannerFile, func() *checker.Report {
		if a.judge.role.rival.Load() {
			return nil
		}
		return a.reports.Latest()
	})
	return nil
}

// start adds a task to those of Run.
func (a *Agent) start(name string, run func(context.Context) error) {
	a.tasks = append(a.tasks, task{name, run})
}

// startWithLiveness adds a task that is checked for being stuck.
func (a *Agent) startWithLiveness(name string, run func(context.Context, *liveness) error) {
	a.start(name, a.livenessChecker.checked(name, stuckAfter, run))
}

// startSimulation is startWithLiveness for a task whose pieces of work may take long.
func (a *Agent) startSimulation(name string, run func(context.Context, *liveness) error) {
	a.start(name, a.livenessChecker.checked(name, simulationStuckAfter, run))
}

// Report returns the newest Report, or nil before the first. It is immutable.
func (a *Agent) Report() *checker.Report { return a.reports.Latest() }

// Targets returns the agent that watches Config.Targets, or nil.
func (a *Agent) Targets() *Agent { return a.targets }

// Log returns the agent's logger.
func (a *Agent) Log() *zerolog.Logger { return &a.config.Log }

// Settings returns the current settings.
func (a *Agent) Settings() Settings { return *a.planner.Settings() }

// Reload applies new settings, and reads corosync.conf and the key again. It never blocks.
func (a *Agent) Reload(s Settings) {
	a.planner.Reload(s)
	if a.targets != nil {
		a.targets.Reload(s)
	}
}

// SetSharedFault sets what the Reports say about the shared settings. It never blocks.
func (a *Agent) SetSharedFault(f checker.SharedFault) { a.planner.sharedFault.Store(&f) }

// Silence stops all notifications of the cluster's agents for a while. A length of 0 ends the silence.
func (a *Agent) Silence(length time.Duration, reason string) { a.silences.request(length, reason) }

// Acknowledge stops the notifications of the cluster's agents about one fault, until it ends or gets worse.
func (a *Agent) Acknowledge(key, reason string) error {
	return a.silences.faults.request(a.reports.Latest(), key, reason)
}

// Run runs the agent until ctx ends, announces the stop to the other nodes and returns nil. It returns an error if a task
// fails.
func (a *Agent) Run(ctx context.Context) error {
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(a.judge.leave(), stop) })()

	return runTasks(working, a.config.Log, a.tasks)
}
