package agent

import (
	"context"
	"net/netip"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/checker/view/fleet"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Config is everything that an agent needs. Its parts can be real or simulated.
type Config struct {
	Software   string // version of quorumwatch
	Hostname   string
	LocalAddrs func() ([]netip.Addr, error)                       // addresses of this host's interfaces
	Resolver   corosync.Resolver                                  // for host names in corosync.conf
	ReadConf   func() (file string, text []byte, err error)       // corosync.conf
	ConfEvents func(ctx context.Context) (<-chan struct{}, error) // sends when corosync.conf may have changed; nil: never

	// Hosts are monitored without Corosync, by name or address. With them ReadConf, ConfEvents and Daemon are not used.
	Hosts []string
	// Targets are hosts to monitor besides the cluster. Their reports are served below /targets/.
	Targets []string

	Daemon    Daemon
	Proxmox   Proxmox // nil: not a Proxmox VE host
	Journal   Journal // log of this host, followed if Proxmox is set; nil: none
	Host      *Host   // nil: no facts about this host
	Probe     Probe
	Settings  Settings     // can change while the agent runs
	Trace     Trace        // what is recorded about the paths
	Control   string       // Unix socket for 'quorumwatch silence'; "": none
	StateDir  string       // for state that survives a restart; "": none is kept
	Listen    []string     // host:port each; none: no server
	Page      string       // URL of the front page for people on other hosts; "": there is none
	WebConfig string       // exporter-toolkit's web configuration file (TLS, users); "": Login
	Login     server.Login // for addresses on the network
	Log       zerolog.Logger

	// Clusters returns the clusters of the page /clusters without blocking. With nil there is no such page.
	Clusters func() []fleet.Cluster

	// BannerFile gets the answer of 'quorumwatch status --line'. Without one, that command asks the agent.
	BannerFile string

	// NoWatchdog says that this host has neither Proxmox VE nor SBD, so that a node without quorum is not reset.
	NoWatchdog bool

	// OnProxmox says that this host is a node of Proxmox VE, even if the agent does not follow it.
	OnProxmox bool

	// Ceph asks the cluster's own Ceph about its pools. It is called only if Proxmox has monitors, and may be nil.
	Ceph func(ctx context.Context) proxmox.CephData

	// Cabling is that of a simulated node, which has no Host.
	Cabling *checker.Cabling

	// Migration replaces, on a simulated node, what the facts about migrations have from this machine.
	Migration func(*migrate.Facts)

	// SkipTolerance leaves Report.Tolerance out. It saves each simulated agent about a second of CPU time.
	SkipTolerance bool

	// SkipImprovements leaves Report.Improvements out. It saves each simulated agent several seconds on a lossy network.
	SkipImprovements bool

	// Hold is called before each piece of work of a task that has a liveness. A simulation puts the tasks in a fixed
	// order with it. It may be nil.
	Hold func(task string)
}

// Trace configures the record of the paths.
type Trace = record.Config

// Probe configures probing and answering.
type Probe struct {
	Network  probe.Network
	NewPacer func() (probe.Pacer, error) // nil: timers of the runtime
	Port     uint16
	From     uint16                                  // source port of probes; 0: Port
	Route    func(to netip.Addr) (netip.Addr, error) // this host's address for one of Config.Hosts; nil: host.Route
	Knock    tcpprobe.Func                           // probes the quorum device, and the API of silent nodes; nil: neither
	Allow    []netip.Prefix                          // clients that are answered, besides the nodes of corosync.conf

	// Wall is the clock for the timestamps in probes and in the history, and never measures time. With nil it is time.Now.
	Wall func() time.Time

	// Seed fixes the session and sequence numbers of a simulated node. With zero they are random.
	Seed uint64
}

// besideAgent reports whether another agent on this host may have the port for probes.
func (p Probe) besideAgent() bool { return p.From != 0 && p.From != p.Port }

// Settings are what Reload can change.
type Settings struct {
	NodeName         string            // this node's name or nodeid; "": it is detected
	UsuallyOff       []string          // names or nodeids of nodes whose absence is no fault
	CutAfter         time.Duration     // a silence is a cut after this time, if the token timeout is longer; 0: no such limit
	UnusualDelay     time.Duration     // round trips that far above the usual ones are a warning; 0: 20 ms
	FailingLoss      float64           // a link that loses this share or more cannot replace another one; 0: 1 %
	Sites            map[string]string // site by node name or nodeid
	StorageSites     map[string]string // site by the name of a shared storage
	DeviceSite       string            // site of the QDevice's server; "": unknown
	Interval         time.Duration     // of token-sized probes
	FullSize         int               // UDP payload of full-size probes on IPv4; 0: none
	FullSizeInterval time.Duration
	Key              func(c *corosync.Config) (stamp.Master, error) // nil: probes are not authenticated
	HostKey          func(c *corosync.Config) (stamp.Master, error) // replaces Key for hosts without Corosync
	KeyFile          string                                         // read by Key; "": the file named in corosync.conf
	Receivers        []alerts.Config                                // Load, Save and Log are set by the agent
	WantsReceiver    bool                                           // people rely on this agent, so that having no receiver is a finding
	Accepted         []whatif.Acceptance                            // points of the list of improvements that the user has decided to live with
}

// Daemon follows one Corosync daemon, real (corosync/ctl) or simulated (corosync/sim).
type Daemon interface {
	Run(ctx context.Context) error
	Status() corosync.Status
	// Changed returns a channel that is closed at the next change of Status.
	Changed() <-chan struct{}
	// Hurry requests an immediate update of links and token, because probes are in trouble. It never blocks.
	Hurry()
}
