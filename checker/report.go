package checker

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Report is one immutable judgement of the cluster from the view of one node. Durations are seconds in JSON, ratios are in [0,1].
// docs/report-schema.md describes every field.
type Report struct {
	Schema    int             `json:"schema"`
	At        time.Time       `json:"at"`
	Software  string          `json:"software"`       // quorumwatch version
	Node      NodeRef         `json:"node"`           // the reporting node
	Page      string          `json:"page,omitempty"` // URL of its agent's front page; absent: other hosts cannot reach it
	Cluster   Cluster         `json:"cluster"`
	Corosync  Corosync        `json:"corosync"`
	Timeouts  Timeouts        `json:"timeouts"`
	Quorum    Quorum          `json:"quorum"`
	Device    *Device         `json:"device,omitempty"`   // the quorum device; absent: there is none
	Standing  *ClusterStatus  `json:"standing,omitempty"` // how safe it is, and what may fail; absent without Corosync
	Host      Host            `json:"host"`
	Paths     []Path          `json:"paths"`             // this node's own, by peer and link
	Mesh      []MeshRow       `json:"mesh,omitempty"`    // the peers' paths, from their bulletins
	Lines     []period.Line   `json:"lines"`             // the paths that lose or delay packets now, worst first
	Periods   *period.Account `json:"-"`                 // of all paths; nil in a Report that was read from JSON
	Outcome   *Outcome        `json:"outcome,omitempty"` // effect of the present cut, if there is one
	HA        *HA             `json:"ha,omitempty"`      // Proxmox VE's HA; absent: unknown
	Proxmox   *ProxmoxView    `json:"proxmox,omitempty"` // absent: the host has no Proxmox VE
	Margin    Margin          `json:"margin"`
	Forecast  *Forecast       `json:"forecast,omitempty"`  // expected losses on this network; absent until the first forecast
	Tolerance *Tolerance      `json:"tolerance,omitempty"` // absent: unknown, or some member runs other settings than corosync.conf has
	Probes    Probes          `json:"probes"`
	Incidents []Incident      `json:"incidents"`         // open ones, worst first, then newest first
	Outage    *outage.Outage  `json:"outage,omitempty"`  // the present one, or else the last
	Noted     []Incident      `json:"noted,omitempty"`   // faults that cost too little to be incidents, or are too new to tell
	Past      []Incident      `json:"past"`              // ended ones, newest first
	Lasting   []Incident      `json:"lasting,omitempty"` // the ended ones whose faults go on
	Alerts    Alerts          `json:"-"`                 // what receivers should know of it
	Silence   *Silence        `json:"silence,omitempty"`
	Findings  []Finding       `json:"findings"` // worst first
	Severity  Severity        `json:"severity"` // of the worst incident, or finding that belongs to none

	// Improvements is the list of the command check. It is nil until the agent has computed it, which is not the same as empty.
	Improvements *Improvements `json:"improvements,omitempty"`
}

// Improvements is what to change in a cluster, the most dangerous first.
type Improvements = whatif.Improvements

// Tolerance is what the cluster tolerates on its only working link.
type Tolerance = whatif.Tolerance

// SchemaVersion is the version of the JSON form of a Report. It increases when a field is removed or changes its meaning, not for new
// fields.
const SchemaVersion = 2

// WithoutCorosync is the state of Corosync in a Report about hosts without it.
const WithoutCorosync = "none"

// Clustered reports whether r is about a cluster. If not, it is about hosts without Corosync, and has only nodes, paths and incidents.
func (r *Report) Clustered() bool { return r.Corosync.State != WithoutCorosync }

// Cluster is the configured cluster with the present state of each node.
type Cluster struct {
	Name          string          `json:"name"`
	ConfigVersion uint64          `json:"config_version"`
	Nodes         []Node          `json:"nodes"` // ascending by id
	Links         []Link          `json:"links"` // ascending by number
	Sites         []topology.Site `json:"sites,omitempty"`
}

// Node is one configured node.
type Node struct {
	NodeRef
	Site      string   `json:"site,omitempty"`
	Votes     int      `json:"votes"`
	Local     bool     `json:"local,omitempty"`
	Addresses []string `json:"addresses"` // ring addresses, by link
	Member    Tri      `json:"member"`    // of the local Corosync's membership
	Reach     Reach    `json:"reach"`     // state according to the probes
	Agent     Agent    `json:"agent"`

	// NeedsRestart is true if its Corosync is known to run with another netmtu than corosync.conf has.
	NeedsRestart bool `json:"needs_restart,omitempty"`
}

// Link is one knet link with its effective timers.
type Link struct {
	Number            int     `json:"number"`
	Port              uint16  `json:"port"`
	Priority          int     `json:"priority"`
	PingInterval      Seconds `json:"ping_interval"` // effective value, rounded up to knet's 200 ms tick
	PingTimeout       Seconds `json:"ping_timeout"`
	PongCount         int     `json:"pong_count"`
	DetectionEarliest Seconds `json:"detection_earliest"` // shortest time from the start of an outage to link down
	DetectionLatest   Seconds `json:"detection_latest"`   // longest time, without back-off
}

// Corosync is the state of the local daemon and its ring.
type Corosync struct {
	State       string    `json:"state"` // unknown, running, starting, stopped, hanging, absent, denied; none: hosts without Corosync are watched
	Reason      string    `json:"reason,omitempty"`
	Since       time.Time `json:"since,omitzero"`
	Version     string    `json:"version,omitempty"`
	At          time.Time `json:"at,omitzero"` // when it was last read
	Fresh       bool      `json:"fresh"`       // the daemon runs and the values are current
	RingID      string    `json:"ring_id,omitempty"`
	Members     []uint32  `json:"members"`             // joined ones, ascending; null: unknown
	TokenAge    *Seconds  `json:"token_age"`           // since the last token, when Corosync was last read; null: unknown
	TokenLost   uint64    `json:"token_losses"`        // since the daemon started
	Retransmits uint64    `json:"retransmits"`         // messages sent again since the daemon started
	LastLoss    time.Time `json:"last_loss,omitzero"`  // when a token loss was last seen
	Forming     bool      `json:"forming,omitempty"`   // the token is lost and no new ring has formed, or votequorum has not decided yet
	Unsettled   bool      `json:"unsettled,omitempty"` // the ring forms again and again, or does not finish forming
}

// Quorum is votequorum's state.
type Quorum struct {
	Known         bool          `json:"known"`   // false: nothing below is current
	Quorate       bool          `json:"quorate"` // valid with Known
	Provider      string        `json:"provider,omitempty"`
	Expected      int           `json:"expected_votes"`
	Highest       int           `json:"highest_expected"`
	Total         int           `json:"total_votes"`
	Needed        int           `json:"needed_votes"`
	SpareKnown    bool          `json:"spare_known"` // the next two are known
	SpareVotes    int           `json:"spare_votes"` // votes that may still be lost
	SpareNodes    int           `json:"spare_nodes"` // nodes, whichever they are, that may still be lost at once
	Flags         []string      `json:"flags,omitempty"`
	TwoNode       bool          `json:"two_node,omitempty"`
	WaitForAll    bool          `json:"wait_for_all,omitempty"`
	WaitingForAll bool          `json:"waiting_for_all,omitempty"` // no quorum until every node was seen
	Votes         []MemberVotes `json:"votes,omitempty"`
}

// Host describes stalls of this host, which distort measurements.
type Host struct {
	Pause      Seconds   `json:"pause"`             // longest stall in the last 10 s
	PauseAt    time.Time `json:"pause_at,omitzero"` // when the newest one ended
	WorstPause Seconds   `json:"worst_pause"`       // of the last 10 min
}

// Path is one link to one peer, both directions.
type Path struct {
	Peer          NodeRef        `json:"peer"`
	Link          int            `json:"link"`
	Local         netip.Addr     `json:"local"`
	Remote        netip.Addr     `json:"remote"`
	State         PathState      `json:"state"`
	Reason        string         `json:"reason,omitempty"` // why it is not up
	Knet          KnetState      `json:"knet"`             // state of this link in the local knet
	KnetDowns     uint64         `json:"knet_downs"`       // since the daemon started
	Gap           Seconds        `json:"gap"`              // present time without a round trip; 0: none
	GapShare      float64        `json:"gap_share"`        // of the effective token
	GapDirection  Direction      `json:"gap_direction"`    // which direction is dead
	GapForward    Seconds        `json:"gap_forward"`      // present delivery gap towards the peer
	GapBackward   Seconds        `json:"gap_backward"`
	Downtime      time.Time      `json:"outage_since,omitzero"`
	LastHeard     time.Time      `json:"last_heard,omitzero"`
	RTT           RTT            `json:"rtt"`
	Trips         stats.Trips    `json:"-"`       // all round trips, for metrics
	Windows       []Window       `json:"windows"` // ascending length
	Total         stats.Counters `json:"total"`
	Full          FullSize       `json:"full_size"`
	Flows         stats.FlowLoss `json:"flows"`
	Queue         incident.Queue `json:"queue,omitzero"` // in which every packet waits now
	Rise          policy.Rise    `json:"rise,omitzero"`  // of its round trips above the usual ones
	Routing       route.Routing  `json:"routing,omitzero"`
	Authenticated bool           `json:"authenticated"`

	// Flapping is true while a lost ping may explain that knet has lost its link to a peer without an agent.
	Flapping bool `json:"-"`
}

// RTT is the round-trip estimate, without the time in the reflector, smoothed as in RFC 6298.
type RTT struct {
	Known    bool    `json:"known"`
	Smoothed Seconds `json:"smoothed"`
	Var      Seconds `json:"var"`
	Latest   Seconds `json:"latest"`
	Min      Seconds `json:"min"`
}

// Window is a sliding window that ends at Report.At.
type Window struct {
	Length           Seconds   `json:"length"`
	Covered          Seconds   `json:"covered"`
	stats.Counters             // inlined
	LossRatio        float64   `json:"loss_ratio"`
	WorstGap         Seconds   `json:"worst_gap"`
	WorstGapForward  Seconds   `json:"worst_gap_forward"`
	WorstGapBackward Seconds   `json:"worst_gap_backward"`
	WorstGapShare    float64   `json:"worst_gap_share"` // of the effective token
	RTT              Quantiles `json:"rtt"`
	Jitter           Seconds   `json:"jitter"`           // mean difference between successive round trips
	Bursts           []uint64  `json:"bursts,omitempty"` // [i]: runs of i+1 lost probes in a row; the tenth: ten or more
}

// PacketLoss returns the share of the packets that were lost. A probe and its answer are two, and an outage takes all of both.
func (w Window) PacketLoss() float64 {
	if stats.OneWay(w.LostForward, w.LostBackward) {
		return w.LossRatio
	}

	var outage float64
	if w.WorstGap.Duration() >= time.Second {
		outage = min(w.LossRatio, format.Ratio(w.WorstGap.Duration(), w.Covered.Duration()))
	}

	return 1 - math.Sqrt(max(0, (1-outage)*(1-w.LossRatio)))
}

// Quantiles of the RTT in a window.
type Quantiles struct {
	Count uint64  `json:"count"`
	Min   Seconds `json:"min"`
	P50   Seconds `json:"p50"`
	P90   Seconds `json:"p90"`
	P99   Seconds `json:"p99"`
	P999  Seconds `json:"p999"`
	Max   Seconds `json:"max"`
	Mean  Seconds `json:"mean"`
}

// FullSize counts the full-size probes of the last 10 s.
type FullSize struct {
	Bytes    int     `json:"bytes"` // UDP payload; 0: none are sent
	Sent     uint64  `json:"sent"`
	Received uint64  `json:"received"`
	RTT      Seconds `json:"rtt"`             // shortest round trip of the last eight; 0: unknown
	Error    string  `json:"error,omitempty"` // why none can be sent
	MTU      int     `json:"mtu,omitempty"`   // of the path, if the network reported one

	// The largest UDP payload that reaches the peer, and that also returns; measured while full-size probes are lost.
	PassesOut int `json:"passes_out,omitempty"`
	Passes    int `json:"passes,omitempty"`
}

// MeshRow is one path of a peer, from the bulletin in its probes.
type MeshRow struct {
	From      NodeRef   `json:"from"`
	To        NodeRef   `json:"to"`
	Link      int       `json:"link"`
	At        time.Time `json:"at"` // when the bulletin arrived
	State     PathState `json:"state"`
	KnetDown  bool      `json:"knet_down,omitempty"`
	Gap       Seconds   `json:"gap"`
	WorstGap  Seconds   `json:"worst_gap"` // of the last minute
	RTT       Seconds   `json:"rtt"`
	LossRatio float64   `json:"loss_ratio"` // of the last 10 s
}

// Probes describes the probe packets of this node.
type Probes struct {
	Authenticated bool   `json:"authenticated"`
	Drops         []Drop `json:"drops,omitempty"`
}

// Drop counts discarded packets by reason, since the agent started.
type Drop struct {
	Reason string `json:"reason"`
	Count  uint64 `json:"count"`
}

// Parts of a Report that other packages define.
type (
	Seconds     = format.Seconds
	Severity    = incident.Severity
	Finding     = finding.Finding
	Incident    = incident.Incident
	Cause       = incident.Cause
	Forecast    = forecast.Forecast
	Rate        = forecast.Rate
	Margin      = margin.Margin
	Timeouts    = model.Timeouts
	NodeRef     = model.NodeRef
	MemberVotes = corosync.MemberVotes
)

// The severities. Critical requires immediate action, Warning action in working hours. Info is context.
const (
	OK       = incident.OK
	Info     = incident.Info
	Warning  = incident.Warning
	Critical = incident.Critical
)

// Tri is a value that may be unknown. Unknown is never shown as yes or as no.
type Tri = proxmox.Tri

// The values of a Tri.
const (
	Unknown = proxmox.Unknown
	Yes     = proxmox.Yes
	No      = proxmox.No
)

// Reach is the state of a peer over all links, according to the probes.
type Reach = format.Enum[reachWords]

// The values of a Reach.
const (
	ReachUnknown  Reach = iota // it never answered, or its state cannot be determined
	ReachUp                    // a round trip works on at least one link
	ReachDegraded              // works, but a link is out or loses packets
	ReachDown                  // no link works
	ReachLocal                 // the local node itself
)

// Agent is the state of a peer's agent.
type Agent = format.Enum[agentWords]

// The values of an Agent.
const (
	AgentUnknown Agent = iota // never answered
	AgentHeard
	AgentStopped // announced that it was being stopped, and has been silent since
	AgentSilent  // silent although the node is up
)

// PathState is the judgement of one path.
type PathState = format.Enum[pathWords]

// The states of a path, as in bulletins.
const (
	PathUnknown  = PathState(mesh.Unknown) // never answered, or silent while knet has the link up
	PathUp       = PathState(mesh.Up)
	PathDegraded = PathState(mesh.Degraded) // works, with loss, jitter or a present gap too short to matter
	PathDown     = PathState(mesh.Down)
)

// KnetState is the state of a link in the local knet.
type KnetState = format.Enum[knetWords]

// The states of a knet link.
const (
	KnetUnknown KnetState = iota
	KnetConnected
	KnetDisconnected
)

// Direction names a direction of a path as seen from here.
type Direction = format.Enum[directionWords]

// The directions.
const (
	DirectionNone     Direction = iota // no gap
	DirectionUnknown                   // there is a gap in an unknown direction
	DirectionForward                   // towards the peer only
	DirectionBackward                  // from the peer only
	DirectionBoth
)

type reachWords struct{}
type agentWords struct{}
type pathWords struct{}
type knetWords struct{}
type directionWords struct{}

func (reachWords) Words() []string { return []string{"unknown", "up", "degraded", "down", "local"} }
func (agentWords) Words() []string { return []string{"unknown", "heard", "stopped", "silent"} }
func (pathWords) Words() []string  { return []string{"unknown", "up", "degraded", "down"} }
func (knetWords) Words() []string  { return []string{"unknown", "connected", "disconnected"} }
func (directionWords) Words() []string {
	return []string{"none", "unknown", "forward", "backward", "both"}
}

// Queues returns the full queues of this node's paths for its peers, one for each link.
func (r *Report) Queues() []mesh.Queue {
	var all []mesh.Queue
	for i := range r.Paths {
		p := &r.Paths[i]
		if !p.Queue.Full() {
			continue
		}

		q := mesh.Queue{
			Link: p.Link, Wait: p.Queue.Wait.Duration(), Own: p.Queue.AtPort(), Port: p.Queue.Port,
			Task: p.Queue.Task, TaskFor: p.Queue.TaskFor.Duration(),
			Load: string(p.Queue.Traffic.Load), Rate: uint32(p.Queue.Traffic.Rate),
		}
		switch k := slices.IndexFunc(all, func(o mesh.Queue) bool { return o.Link == q.Link }); {
		case k < 0:
			all = append(all, q)
		case q.Own && !all[k].Own, q.Own == all[k].Own && q.Wait > all[k].Wait:
			all[k] = q
		}
	}
	return all
}

// The values of Corosync.State that views treat specially.
const (
	CorosyncUnknown = "unknown"
	CorosyncRunning = "running"
)

// ProxmoxView says how much the agent knows of Proxmox VE.
type ProxmoxView struct {
	// HAVersion is that of the package pve-ha-manager on this node. It is absent if that is unknown.
	HAVersion string `json:"ha_version,omitempty"`

	Missing []proxmox.Missing `json:"missing,omitempty"`
}

// CriticalFinding returns the first finding that is critical, or nil.
func (r *Report) CriticalFinding() *Finding {
	if k := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Severity == Critical }); k >= 0 {
		return &r.Findings[k]
	}

	return nil
}
