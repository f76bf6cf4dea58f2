package metrics

import "github.com/prometheus/client_golang/prometheus"

// The descriptions of all metrics. They use base units, and ratios in [0,1]. Unknown values have no series.
var (
	buildInfo        = desc("build_info", "Always 1; the version of quorumwatch.", "version")
	reportTime       = desc("report_timestamp_seconds", "Unix time of the report that these metrics show.")
	severity         = desc("severity", "Severity of the worst incident or finding: 0 none, 1 info, 2 warning, 3 critical.")
	findings         = desc("findings", "Current findings, by code and severity.", "code", "severity")
	incidents        = desc("incidents", "Open incidents, by key, cause and severity.", "incident", "cause", "severity")
	openOutage       = desc("outage", "1 from the moment the cluster is in danger until its guests are running again; cause is the section of the runbooks; absent otherwise.", "cause")
	outageRecovered  = desc("outage_recovered", "Whether the danger of the open outage is over, so that it only waits for the end of its recovery period; absent without an outage.")
	outageMuted      = desc("outage_muted", "Whether this agent suppresses an alert about an outage or the state Not safe: during a silence, after an acknowledgement, during planned work, or while the ring may still stabilize.")
	incidentMuted    = desc("incident_muted", "Always 1; an open incident about which this agent does not alert, because of a silence, an acknowledgement or planned work.", "incident")
	shuttingDown     = desc("shutting_down", "Whether the cluster is being shut down in an orderly way: within the last hour, the HA service pve-ha-lrm was stopped on all members.")
	silence          = desc("silence_seconds", "Remaining time of the silence set by 'quorumwatch silence'; 0 if there is none.")
	token            = desc("token_timeout_seconds", "The effective token timeout.")
	tokenWarning     = desc("token_warning_seconds", "Token delay at which Corosync itself first logs a warning; absent if it never does.")
	consensus        = desc("consensus_timeout_seconds", "Totem's consensus timeout.")
	membership       = desc("membership_timeout_seconds", "Token plus consensus timeout: from the last token to a membership without the lost nodes.")
	safeDowntime     = desc("safe_outage_seconds", "Longest outage of the only link that never causes a token timeout.")
	toleratedLoss    = desc("tolerated_loss_ratio", "Packet loss that the cluster tolerates with its running settings if only one link works. With more, nodes may be fenced; absent if unknown.", "settings")
	toleratedGap     = desc("tolerated_gap_seconds", "Longest interruption that causes no token timeout with the running settings, if only one link works; absent if unknown.", "settings")
	fatalDowntime    = desc("fatal_outage_seconds", "Shortest outage of the only link that always causes a token timeout.")
	margin           = desc("margin_ratio", "Unused share of the token timeout: 1 - worst gap / effective token timeout. The windows are now, 1m and 10m, and with the virtual token (a simulation on the probes) also 1h and 24h.", "window")
	worstGap         = desc("worst_gap_seconds", "Worst gap of the last ten minutes, from which the margin is calculated.")
	marginBasis      = desc("margin_basis", "Always 1; basis of the margin: virtual-token, or delivery-gap if the virtual token has too little data.", "basis")
	marginCoverage   = desc("margin_coverage_ratio", "Share of the directed paths between members that the virtual token has data for.")
	tokenGap         = desc("token_gap_seconds", "Longest wait for the virtual token in a window; ring is the median or the worst of the simulated rings.", "window", "ring")
	virtualLosses    = desc("virtual_token_losses", "Losses of the virtual token in a window, mean of the simulated rings.", "window")
	virtualLinkDowns = desc("virtual_link_downs", "Virtual knet links that went down in a window, counted at each end, mean of the simulated rings.", "window")
	forecastEnough   = desc("forecast_enough", "Whether there is enough data for a forecast.")
	forecastWindow   = desc("forecast_window_seconds", "Length of the history that the forecast is based on.")
	forecastTime     = desc("forecast_timestamp_seconds", "When the forecast was made, in Unix time.")
	forecastEvery    = desc("forecast_interval_seconds", "Expected time from one link-flap, token-loss, split or quorum-loss to the next; absent if too rare to estimate.", "event")
	forecastLeast    = desc("forecast_interval_low_seconds", "Lower bound (5th percentile) of the expected time between two such events.", "event")
	forecastMost     = desc("forecast_interval_high_seconds", "Upper bound (95th percentile) of the expected time between two such events; absent if there is none.", "event")
	hostPause        = desc("host_pause_seconds", "Longest stall of this host in the last 10 s.")
	hostWorstPause   = desc("host_worst_pause_seconds", "Longest stall of this host in the last 10 min.")
	linkPingTimeout  = desc("link_ping_timeout_seconds", "knet's effective ping timeout of a link.", "link")
	linkPingPeriod   = desc("link_ping_interval_seconds", "knet's effective ping interval of a link.", "link")
)

var (
	quorate       = desc("quorate", "Whether this node has quorum; absent if unknown.")
	votes         = desc("votes", "Votes; type expected, highest_expected, total, needed or spare (may still be lost).", "type")
	spareNodes    = desc("spare_nodes", "Number of nodes that may still be lost at once, regardless of which.")
	standing      = desc("standing", "Cluster status: 1 for the current state, 0 for the others; state is safe, recovering, at-risk, not-safe or unknown.", "state")
	mayFail       = desc("next_failure_tolerated", "Whether the other members would keep quorum if this failed next; kind node, site, link, line, port, switch or device; absent if unknown.", "kind", "name")
	costsMore     = desc("next_failure_worse", "Whether this failure would have a greater impact now than in the healthy cluster.", "kind", "name")
	reserveHolds  = desc("reserve_sufficient", "Failover capacity: whether HA could restart all its guests elsewhere if this node or site failed; absent if unknown, or if it has none.", "kind", "name")
	reserveNeeded = desc("reserve_needed_bytes", "Memory of the guests that HA would restart if this node or site failed; absent if unknown.", "kind", "name")
	reserveLeft   = desc("reserve_available_bytes", "Memory that the other nodes have available for the guests that HA would restart; absent if unknown.", "kind", "name")
	reserveAge    = desc("reserve_replica_age_seconds", "Age of the oldest replica from which a restarted guest would start; absent without one.", "kind", "name")
	nodeSite      = desc("node_site", "Always 1; the site of a node and its source: configuration, or detection from round-trip times.", "node", "node_id", "site", "source")
	nodeMember    = desc("node_member", "Whether a node is in Corosync's membership; absent if unknown.", "node", "node_id")
	nodeReachable = desc("node_reachable", "Whether probes reach a peer on at least one link; absent if unknown.", "node", "node_id")
	nodeAgent     = desc("node_agent", "Always 1; the state of a peer's agent: heard, stopped (as announced), silent (although its node is up) or unknown.", "node", "node_id", "state")
	corosyncUp    = desc("corosync_up", "Whether the local Corosync runs and answers; absent if unknown.")
	corosyncInfo  = desc("corosync_info", "Always 1; version and state of the local Corosync.", "version", "state")
	tokenLosses   = desc("corosync_token_losses_total", "Tokens lost while operational since Corosync started.")
	retransmits   = desc("corosync_retransmits_total", "Messages sent again since Corosync started.")
	age           = desc("corosync_token_age_seconds", "Time since the last token, as Corosync last reported.")
	cutPresent    = desc("cut", "Whether there is a network partition: a peer is unreachable on every link. The other cut_* metrics are absent if the partition does not change the membership.")
	cutHappened   = desc("cut_happened", "Whether Corosync's membership has already lost the unreachable peers; absent without a partition.")
	cutLosing     = desc("cut_losing_nodes", "Nodes that lose quorum because of the current network partition; absent without a partition.")
	cutTokenLoss  = desc("cut_token_loss_seconds", "Time until the token may be lost because of the current network partition; absent without a partition.")
	cutMembership = desc("cut_membership_seconds", "Time until a membership without the lost nodes may form; absent without a partition.")
)

var (
	deviceInfo       = desc("device_info", "Always 1; the QDevice; absent without one.", "host", "algorithm")
	deviceReachable  = desc("device_reachable", "Whether a node can get the vote of the QDevice now; absent if unknown.", "node")
	deviceVote       = desc("device_vote", "Whether a node counts the vote of the QDevice; absent if unknown.", "node")
	deviceDaemonUp   = desc("device_daemon_up", "Whether corosync-qdevice runs on a node; absent if unknown.", "node")
	deviceConnected  = desc("device_connected", "Whether a node's corosync-qdevice is connected; absent if unknown.", "node")
	deviceHeuristics = desc("device_heuristics_pass", "Whether a node's heuristics pass; absent if it has none, or if unknown.", "node")
	deviceProblem    = desc("device_problem", "Always 1; a node's problem with the device: lossy, heuristics, unreachable, closed, refused or stopped.", "node", "problem")
	devicePathUp     = desc("device_path_up", "Whether the device's server answers this node's probes; absent if unknown.")
	devicePathLoss   = desc("device_path_loss_ratio", "Share of this node's probes of the device that were lost in the last minute.")
	devicePathRTT    = desc("device_path_rtt_seconds", "Smoothed round-trip time from this node to the device's server.")
)

var (
	haInfo        = desc("ha_info", "Always 1; state of Proxmox VE's HA: standby, armed, disarming or disarmed.", "state")
	haArmed       = desc("ha_armed", "Whether a node would be fenced about a minute after losing quorum; absent if unknown.", "node")
	fenceCounting = desc("fence_counting", "Whether a node's watchdog counts down; absent if unknown.", "node")
	fenceReset    = desc("fence_reset_seconds", "Time until a node is fenced; bound earliest, likely or latest; absent while it does not count down.", "node", "bound")
	fenceNoReturn = desc("fence_no_return_seconds", "Time until the fencing of a node can no longer be prevented; bound earliest, likely or latest.", "node", "bound")
	cutResets     = desc("cut_resetting_nodes", "Armed nodes that lose quorum because of the current network partition; absent without one, or if the state of HA is unknown.")
	cutGuests     = desc("cut_guests", "Guests on the armed nodes that lose quorum because of the current network partition; absent if not all are known.")
)

var (
	pathUp                = pathDesc("up", "Whether a path works; absent if unknown. It becomes 0 when the gap exceeds 0.15 of the token timeout and five probes; path_gap_seconds reacts sooner.")
	pathDegraded          = pathDesc("degraded", "Whether a path works, but with packet loss or high latency; absent if unknown.")
	pathKnet              = pathDesc("knet_connected", "Whether the local knet has the link connected; absent if unknown.")
	pathKnetDowns         = pathDesc("knet_downs_total", "Times that the local knet took the link down since Corosync started.")
	pathGap               = pathDesc("gap_seconds", "Time for which the path has currently not answered; 0 without an outage.")
	pathGapRatio          = pathDesc("gap_token_ratio", "Current gap as a share of the effective token timeout.")
	pathDirectionGap      = pathDesc("direction_gap_seconds", "Current delivery gap of one direction in an outage; absent if unknown.", "direction")
	pathWorstGap          = pathDesc("worst_gap_seconds", "Longest time without an answer in a window.", "window")
	pathDirectionWorstGap = pathDesc("direction_worst_gap_seconds", "Longest delivery gap of one direction in a window.", "direction", "window")
	pathLossRatio         = pathDesc("loss_ratio", "Share of probes lost in a window. A probe is a round trip, so loss in both directions counts twice.", "window")
	pathSent              = pathDesc("probes_sent_total", "Probes sent.")
	pathReceived          = pathDesc("probes_received_total", "Probes answered in time.")
	pathLost              = pathDesc("probes_lost_total", "Probes lost, by direction where it is known.", "direction")
	pathLate              = pathDesc("probes_late_total", "Probes answered too late.")
	pathReordered         = pathDesc("probes_reordered_total", "Answers that arrived out of order.")
	pathDuplicated        = pathDesc("probes_duplicated_total", "Answers that came more than once.")
	pathCorrupt           = pathDesc("probes_corrupt_total", "Answers that were damaged.")
	pathHostPaused        = pathDesc("probes_host_paused_total", "Probes that do not count because a host stalled.")
	pathRTT               = pathDesc("rtt_seconds", "Round-trip times, without the processing time in the peer's agent.")
	pathRTTSmoothed       = pathDesc("rtt_smoothed_seconds", "Smoothed round-trip time (RFC 6298), without the processing time in the peer's agent.")
	pathJitter            = pathDesc("jitter_seconds", "Jitter of the round-trip time in the last minute.")
	pathFullSize          = pathDesc("full_size_received_ratio", "Share of full-size probes of the last 10 s that were answered.")
)

var (
	probesAuthenticated = desc("probes_authenticated", "Whether probes are authenticated.")
	probeDrops          = desc("probe_drops_total", "Received probe packets that were dropped, by reason.", "reason")
)

var (
	haQuorate     = haDesc("quorate", "Whether or not the cluster is quorate")
	haVotes       = haDesc("quorum_votes", "Cluster quorum votes; one line per type", "type")
	haMemberVotes = haDesc("member_votes", "How many votes each member node has contributed with to the current quorum", "node_id", "node", "local")
	haRings       = haDesc("rings", "The status of each Corosync ring; 1 means healthy, 0 means faulty.", "ring_id", "node_id", "number", "address")
	haRingErrors  = haDesc("ring_errors", "The total number of faulty corosync rings")
)

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("quorumwatch_"+name, help, labels, nil)
}

func pathDesc(name, help string, more ...string) *prometheus.Desc {
	return desc("path_"+name, help, append([]string{"peer", "link"}, more...)...)
}

// haDesc describes a metric of ha_cluster_exporter, so that existing dashboards work.
func haDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("ha_cluster_corosync_"+name, help, labels, nil)
}
