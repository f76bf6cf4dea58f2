package proxmox

import "time"

// The timing of Proxmox VE's HA stack (pve-ha-manager) and of its clusters.
//
// An armed node's LRM renews its agent lock and its watchdog together, at the start of each round, and can renew neither without quorum. The
// last renewal determines everything else: watchdog-mux gives up after WatchdogTimeout, the node resets when the watchdog device
// expires, and the manager recovers its services when the lock has expired.
const (
	// WatchdogTimeout is the time from the last renewal until watchdog-mux stops feeding the watchdog device
	// (watchdog-mux.c CLIENT_WATCHDOG_TIMEOUT). Renewals also block on nodes that keep quorum, while a new membership
	// forms.
	WatchdogTimeout = 60 * time.Second

	// LRMRound is the time between two renewals (HA/LRM.pm work, $max_time), and so the maximum age of the last one when a node or path fails.
	// After a change, check lrmWork, and the pages in docs that quote it, SafeFreeze or ResetEarliest: check, findings, limits, proxmox, whatif, guide/quorum.
	// The tests find the other places.
	LRMRound = 10 * time.Second

	// ResetEarliest and ResetLatest bound the time from the loss of contact to the reset of an armed node.
	ResetEarliest = WatchdogTimeout - LRMRound + deviceResets
	ResetLatest   = WatchdogTimeout + deviceResets

	// SafeFreeze is how long a failure may block the cluster without resetting a node that keeps quorum.
	SafeFreeze = WatchdogTimeout - LRMRound

	// MaxFreeze is the recommended maximum time for which a failure may block the cluster: the next renewal takes
	// time, too, and a second failure may follow the first.
	MaxFreeze = WatchdogTimeout / 2

	// TokenCoefficient is the totem.token_coefficient of clusters that pve-cluster 9.1.0 and later create (API2/ClusterConfig.pm).
	TokenCoefficient = 125 * time.Millisecond

	// StatusRound is the time between two status updates of a node and its guests (PVE/Service/pvestatd.pm, $updatetime).
	StatusRound = 10 * time.Second

	// LockLifetime is the time after its last renewal at which another process can take a lock (pmxcfs memdb.c). The
	// manager recovers the services of a node when it has that node's lock.
	LockLifetime = 120 * time.Second

	lrmWork      = 9 * time.Second           // the LRM writes its status after its work, in which it starts nothing after 8 s (HA/LRM.pm run_workers)
	lockOverdue  = LRMRound + 10*time.Second // maximum time without a renewal: a round, and the delay that long work can add
	muxWarns     = 50 * time.Second          // watchdog-mux.c CLIENT_WATCHDOG_TIMEOUT_WARNING
	muxSlack     = 2 * time.Second           // watchdog-mux compares whole seconds, once a second
	deviceResets = 10 * time.Second          // watchdog_timeout, from the last keepalive, up to a second before watchdog-mux gives up
)

// The times from a repair to the next renewal, and the limits for noticing that there is none.
const (
	lrmRetry        = 6 * time.Second  // an LRM without its lock tries every 5 s, and pmxcfs synchronizes first
	leastRejoin     = 3 * time.Second  // knet takes a link up, and the ring merges
	pmxcfsReconnect = 6 * time.Second  // between two attempts of pmxcfs to reach Corosync
	pmxcfsStop      = 10 * time.Second // TimeoutStopSec of pve-cluster.service
	daemonStart     = 2 * time.Second  // systemd starts or stops a daemon

	filesEvery = 2 * time.Second          // between two readings of a node's files
	readGap    = filesEvery + time.Second // at most

	// latestNotice is how old a renewal may become while a daemon restarts or the ring forms. A countdown that begins
	// then still leaves more than 30 s.
	latestNotice = 33 * time.Second
)

// The round-trip times between nodes that Proxmox documents for Corosync (pvecm.adoc, Network Requirements).
const (
	SupportedRTT = 5 * time.Millisecond  // all must be below it
	UnstableRTT  = 10 * time.Millisecond // above it, a cluster of more than SmallCluster nodes is unlikely to be stable
	SmallCluster = 3
)

// APIPort is the TCP port of the API and the web interface (PVE/Service/pveproxy.pm).
const (
	APIPort       = "8006"
	APIPortNumber = 8006
)

// A timestamp older than staleStamp means that its writer is dead, and one further than futureStamp in the future that a clock is wrong
// (API2/HA/Status.pm, timestamp_to_status).
const (
	staleStamp  = 30 * time.Second
	futureStamp = 2 * time.Second
)
