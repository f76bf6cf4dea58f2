package config

import (
	"net/netip"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/remote"
	"github.com/quorumwatch/quorumwatch/proxmox/api"
)

// Config is a complete, checked configuration.
type Config struct {
	File         string // the file that was read, "" if there was none
	Corosync     Corosync
	Proxmox      Proxmox
	Probe        Probe
	UsuallyOff   []string          // names or nodeids
	UnusualDelay time.Duration     // round trips that far above the usual ones are a warning
	FailingLoss  float64           // a link that loses this share or more cannot replace another one
	Sites        map[string]string // site of each node, by name or nodeid
	StorageSites map[string]string // site of each shared storage that sites names
	DeviceSite   string            // site of the QDevice's server; "" if sites names none
	Targets      []string          // hosts that are watched without Corosync
	Web          Web
	Log          Log
	StateDir     string // directory for data that is kept across restarts
	Trace        Trace
	Alerts       Alerts
	Reports      Reports

	// Accepted has the points of check that the user has decided to live with.
	Accepted []whatif.Acceptance

	Login     agentapi.Login // how commands log in to agents
	Clusters  []Cluster
	Overrides []string  // a sentence for each key of the shared file that this node sets itself
	Flaws     []error   // Problems that make only some messages fail, so that an agent starts despite them
	Settings  []Setting // every key with its effective value and origin, in the order of the example
}

// DefaultPath is the file that is read by default. It need not exist.
const DefaultPath = "/etc/quorumwatch/quorumwatch.yaml"

// DefaultStateDir is the default of state_dir.
const DefaultStateDir = "/var/lib/quorumwatch"

// Reports configures the reports that the agent creates automatically.
type Reports struct {
	Incidents bool          // when an incident ends
	Loss      bool          // when a path loses many packets
	Hub       remote.Secret // URL; "": reports are written to files
	Key       remote.Secret // of the hub
}

// Corosync locates this node's Corosync.
type Corosync struct {
	ConfigFile string // corosync.conf
	AuthKey    string // "": the key file that corosync.conf names
	Node       string // this node's name or nodeid; "": found by its ring addresses
	ToolsDir   string // directory of corosync-cmapctl and the other tools; "": PATH
	LogFile    string // "": the log file that corosync.conf names, else the journal
}

// Proxmox selects the sources of Proxmox VE's state.
type Proxmox struct {
	Files    bool          // read /etc/pve if it exists
	API      api.Config    // without Endpoints the API is not used
	Interval time.Duration // between two polls of the API
}

// Probe configures the probes.
type Probe struct {
	Port             uint16        // UDP, at both ends
	Interval         time.Duration // between token-sized probes
	FullSize         int           // UDP payload of full-size probes in bytes; 0: none
	FullSizeInterval time.Duration
	Auth             Auth
	KeyFile          string         // with AuthKeyFile
	Allow            []netip.Prefix // who gets answers besides the nodes of corosync.conf
}

// Auth selects the key that authenticates probes.
type Auth int

// The sources of the key. With AuthNone probes can be forged.
const (
	AuthCorosyncKey Auth = iota // derived from Corosync's own authkey
	AuthKeyFile                 // derived from Probe.KeyFile
	AuthNone
)

var authWords = []string{AuthCorosyncKey: "corosync-key", AuthKeyFile: "key-file", AuthNone: "none"}

// Web configures the HTTP server for reports and metrics.
type Web struct {
	Listen     []string // host:port each; none: no server
	ConfigFile string   // web configuration of Prometheus' exporter-toolkit (TLS, users); "": neither
	URL        string   // of the front page, for links; "": it follows from Listen
}

// Log configures logging.
type Log struct {
	Level  zerolog.Level
	Format Format
}

// Format is the format of log lines.
type Format int

// Formats. FormatAuto is console on a terminal, JSON elsewhere.
const (
	FormatAuto Format = iota
	FormatConsole
	FormatJSON
)

var formatWords = []string{FormatAuto: "auto", FormatConsole: "console", FormatJSON: "json"}

// Trace limits the record of the paths.
type Trace struct {
	Keep  time.Duration // in memory
	Files int           // maximum number of incident files; 0: none
	Size  int64         // of all these files, in bytes
}

// Alerts configures the notifications.
type Alerts struct {
	Repeat      time.Duration    // between two notifications about an incident that does not change; 0: no repetition
	CutAfter    time.Duration    // a silence is a cut after this time, if the token timeout is longer; 0: no such limit
	Receivers   []alerts.Config  // without Load, Save and Log
	Labels      alerts.Labels    // of every notification
	RunbookURL  string           // of the user's own runbook; "": none
	Proxmox     bool             // also use Proxmox VE's notifications, if there is Proxmox VE
	ProxmoxFull bool             // with addresses and names of guests
	Heartbeat   heartbeat.Config // without a URL there is none
}

// Setting is one key as it is in effect.
type Setting struct {
	Key    string `json:"key"`    // probe.interval
	Value  string `json:"value"`  // as in a file; secrets are masked
	Origin string `json:"origin"` // "default", "/etc/quorumwatch/quorumwatch.yaml:7", "QUORUMWATCH_PROBE_INTERVAL" or "--probe-interval"
}
