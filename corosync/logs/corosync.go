package logs

// corosyncMessages are the messages of Corosync and Kronosnet.
var corosyncMessages = []Message{
	// The ring and the process.
	{"corosync", TokenLate, "Token has not been received in {silent} ms",
		"three quarters of the token timeout passed without the token; repeats until it comes or a ring is formed"}, // exec/totemsrp.c, since 3.0.0
	{"corosync", TokenLost, "A processor failed, forming new configuration: token timed out ({token}ms), waiting {consensus}ms for consensus.",
		"the token timeout expired on this node; this does not mean that a node failed"}, // exec/totemsrp.c, since 3.1.0
	{"corosync", TokenLost, "A processor failed, forming new configuration.",
		"the token timeout expired on this node; this does not mean that a node failed"}, // exec/totemsrp.c, 2.0 to 3.0.4
	{"corosync", NewMembership, "A new membership ({ring}) was formed. Members joined: {joined} left: {left}",
		"a new ring: some nodes joined and some are gone; a node in both lists was away for a moment"}, // exec/totemsrp.c, the ring id is hexadecimal since 3.0.3
	{"corosync", NewMembership, "A new membership ({ring}) was formed. Members joined: {joined}",
		"a new ring: nodes joined"}, // exec/totemsrp.c, the ring id is hexadecimal since 3.0.3
	{"corosync", NewMembership, "A new membership ({ring}) was formed. Members left: {left}",
		"a new ring: nodes are gone; the next line names those that did not leave cleanly"}, // exec/totemsrp.c, the ring id is hexadecimal since 3.0.3
	{"corosync", NewMembership, "A new membership ({ring}) was formed. Members",
		"a new ring of the same nodes: the token was lost, but no node left"}, // exec/totemsrp.c, the ring id is hexadecimal since 3.0.3
	{"corosync", LeaveMissing, "Failed to receive the leave message. failed: {failed}",
		"these nodes did not leave cleanly: a crash, a power loss, a cut or a stall"}, // exec/totemsrp.c, since 2.3.5
	{"corosync", Retransmit, "Retransmit List: {messages}",
		"a node missed messages; harmless, unless the same numbers keep repeating"}, // exec/totemsrp.c
	{"corosync", FailedToReceive, "FAILED TO RECEIVE",
		"this node keeps missing messages; it leaves the ring and joins again"}, // exec/totemsrp.c
	{"corosync", ProcessPause, "Process pause detected for {stall} ms, flushing membership messages.",
		"Corosync on this node did not run for more than half the token timeout"}, // exec/totemsrp.c
	{"corosync", Routine, "Discarding {message} message during flush, nodeid={node}",
		"follows a pause of this node's Corosync"}, // exec/totemsrp.c, since 2.3.5
	{"corosync", NotScheduled, "Corosync main process was not scheduled (@{end}) for {stall} ms (threshold is {threshold} ms). Consider token timeout increase.",
		"Corosync on this node got no CPU time for more than 80 % of the token timeout: the host stalled or is overloaded"}, // exec/main.c, since 3.0.4
	{"corosync", NotScheduled, "Corosync main process was not scheduled for {stall} ms (threshold is {threshold} ms). Consider token timeout increase.",
		"Corosync on this node got no CPU time for more than 80 % of the token timeout: the host stalled or is overloaded"}, // exec/main.c, 2.3.1 to 3.0.3
	{"corosync", CannotForm, "Totem is unable to form a cluster because of an operating system or network fault (reason: {reason}).{hint}",
		"packets cannot be sent, or no ring was formed for very long"}, // exec/main.c, since 2.4.3
	{"corosync", CannotForm, "Totem is unable to form a cluster because of an operating system or network fault.{hint}",
		"packets cannot be sent, or no ring was formed for very long"}, // exec/main.c, 2.1 to 2.4.2
	{"corosync", ForeignPacket, "Message received from {address} has bad magic number{more}",
		"another program or an old Corosync sends to this port"}, // exec/totemsrp.c, since 3.0.0
	{"corosync", ForeignPacket, "Message received from {address} is too short{more}",
		"another program or an old Corosync sends to this port"}, // exec/totemsrp.c, since 3.0.0
	{"corosync", ForeignPacket, "Message received from {address} has wrong type{more}",
		"another program or an old Corosync sends to this port"}, // exec/totemsrp.c, since 3.0.0
	{"corosync", Synchronized, "Completed service synchronization, ready to provide service.",
		"the new ring works; if this does not follow a new membership, the cluster hangs although it looks quorate"}, // exec/main.c
	{"corosync", CorosyncStart, "Corosync Cluster Engine {version} starting up",
		"Corosync starts"}, // exec/main.c, since 3.0.1
	{"corosync", CorosyncStart, "Corosync Cluster Engine ('{version}'): started and ready to provide service.",
		"Corosync starts"}, // exec/main.c, up to 3.0.0
	{"corosync", Routine, "Corosync built-in features: {features}",
		"Corosync starts"}, // exec/main.c
	{"corosync", CorosyncExit, "Corosync Cluster Engine exiting normally",
		"Corosync ended cleanly"}, // exec/util.c
	{"corosync", CorosyncExit, "Corosync Cluster Engine exiting with status {status} at {place}.",
		"Corosync refused to start or gave up; 8: configuration, 18: already running, 20: a service failed, 21: the ring id could not be stored"}, // exec/util.c
	{"corosync", CorosyncSignal, "Node was shut down by a signal",
		"Corosync was stopped by a signal"}, // exec/main.c, since 2.3.2
	{"corosync", Routine, "Initializing transport ({transport}).",
		"Corosync starts"}, // exec/totemnet.c
	{"corosync", Routine, "totemknet initialized",
		"Corosync starts"}, // exec/totemknet.c, since 3.0.0
	{"corosync", Routine, "Configuring link {link}",
		"Corosync starts or reads its configuration again"}, // exec/totemconfig.c, since 3.0.0
	{"corosync", LinkAddress, "Configured link number {link}: local addr: {address}, port={port}",
		"the address that this node uses on the link"}, // exec/totemknet.c, since 3.0.0
	{"corosync", RestartNeeded, "new config has different address for link {link} (addr changed from {old} to {new}). Internal value was NOT changed.",
		"a reload cannot change an address: Corosync has to be restarted"}, // exec/totemconfig.c, since 3.0.0
	{"corosync", ClientWaits, "*** {function}() ({call}) {error}!",
		"a client such as pmxcfs has to wait, usually while the ring synchronizes"}, // exec/ipc_glue.c
	{"corosync", Routine, "Q empty, queued:{queued} sent:{sent}.",
		"a waiting client continues"}, // exec/ipc_glue.c
	{"corosync", ClientDenied, "Denied connection attempt from {client}",
		"a program without permission tried to connect to Corosync"}, // exec/ipc_glue.c
	{"corosync", ClientDenied, "Invalid IPC credentials ({socket}).",
		"a program without permission tried to connect to Corosync"}, // libqb
	{"corosync", NotReady, "Denied connection, is not ready{client}",
		"Corosync runs, but takes no clients until its first ring has synchronized"}, // libqb, for exec/ipc_glue.c
	{"corosync", Routine, "Could not increase RLIMIT_MEMLOCK, not locking memory: {error}",
		"Corosync starts in a container"}, // exec/main.c
	{"corosync", Routine, "downlist left_list: {count} received",
		"comes with a new ring"}, // exec/cpg.c, up to 3.0.3
	{"corosync", Routine, "withdrawing server sockets",
		"Corosync shuts down"}, // libqb
	{"corosync", Routine, "server name: {name}",
		"Corosync starts"}, // libqb
	{"corosync", Routine, "Watchdog not enabled by configuration",
		"Corosync starts; its own watchdog is not the HA watchdog"}, // exec/wd.c
	{"corosync", Routine, "resource {name} missing a recovery key.",
		"Corosync starts"}, // exec/wd.c
	{"corosync", Routine, "no resources configured.",
		"Corosync starts"}, // exec/wd.c
	{"corosync", Routine, "Could not set SCHED_RR at priority {priority}: {error}",
		"Corosync starts without real-time priority, as in a container"}, // exec/main.c
	{"corosync", Routine, "Error in connection setup ({socket}): {error}",
		"a client gave up while it connected to Corosync"}, // libqb
	{"corosync", Routine, "Initializing transmit/receive security ({library}) {settings}",
		"Corosync starts"}, // exec/totemcrypto.c, up to 2.4
	{"corosync", Routine, "The network interface [{address}] is now up.",
		"Corosync starts"}, // exec/totemudp.c, totemudpu.c
	{"corosync", Routine, "adding new UDPU member {address}",
		"Corosync starts or reads its configuration again"}, // exec/totemudpu.c
	{"corosync", Routine, "Watchdog disabled by configuration",
		"Corosync starts; its own watchdog is not the HA watchdog"}, // exec/wd.c
	{"corosync", CannotForm, "The network interface is down.",
		"the address of this node is gone from its interface"}, // exec/totemudp.c, totemudpu.c
	{"corosync", WatchdogOtherFired, "{recovery} resource \"{name}\" failed!",
		"a resource that Corosync's own watchdog monitors has failed"}, // exec/wd.c

	// Reasons for which Corosync does not start.
	{"corosync", ConfigError, "parse error in config: {reason}",
		"Corosync rejects corosync.conf, for this reason"}, // exec/totemconfig.c, logconfig.c
	{"corosync", ConfigError, "parser error: {reason}",
		"corosync.conf has a syntax error at this place"}, // exec/coroparse.c
	{"corosync", ConfigError, "Can't read file {reason}",
		"corosync.conf cannot be read"}, // exec/coroparse.c
	{"corosync", ConfigError, "Could not open {reason}",
		"the authkey cannot be read"}, // exec/totemconfig.c
	{"corosync", ConfigError, "Could only read {reason}",
		"the authkey is too short"}, // exec/totemconfig.c
	{"corosync", ConfigError, "failed to parse node address {reason}",
		"a ring address is neither an IP address nor a name that resolves"}, // exec/totemconfig.c
	{"corosync", CorosyncRefuses, "Another Corosync instance is already running.",
		"a second Corosync was started; the first one goes on"}, // exec/main.c
	{"corosync", CorosyncRefuses, "Corosync Executive couldn't {reason}",
		"Corosync cannot use its lock file in /run"}, // exec/main.c
	{"corosync", CorosyncRefuses, "Cannot chdir to state directory {reason}",
		"/var/lib/corosync is missing"}, // exec/main.c
	{"corosync", CorosyncRefuses, "Couldn't store new ring id {reason}",
		"Corosync cannot write to /var/lib/corosync: the disk is full or read-only"}, // exec/main.c
	{"corosync", CorosyncRefuses, "Couldn't write ringid file {reason}",
		"Corosync cannot write to /var/lib/corosync: the disk is full or read-only"}, // exec/main.c
	{"corosync", CorosyncRefuses, "Couldn't create ringid file {reason}",
		"Corosync cannot write to /var/lib/corosync: the disk is full or read-only"}, // exec/main.c
	{"corosync", CorosyncRefuses, "Can't initialize TOTEM layer",
		"Corosync could not set up its transport; the lines before say why"}, // exec/main.c
	{"corosync", CorosyncRefuses, "udp: Unable to bind listener socket: {reason}",
		"the node does not have its ring address, or another program has the port"}, // libknet/transport_udp.c

	// Quorum and configuration.
	{"corosync", QuorumLost, "This node is within the non-primary component and will NOT provide any services.",
		"this node lost quorum"}, // exec/vsf_quorum.c
	{"corosync", QuorumGained, "This node is within the primary component and will provide service.",
		"this node has quorum again"}, // exec/vsf_quorum.c
	{"corosync", Members, "Members[{count}]: {nodes}",
		"the members after synchronization; a long list continues in the next line"}, // exec/vsf_quorum.c
	{"corosync", Routine, "Members[0]:",
		"the first node of a new cluster starts"}, // exec/vsf_quorum.c
	{"corosync", Routine, "Sync members[{count}]: {nodes}",
		"the members before synchronization"}, // exec/vsf_quorum.c, since 3.1.0
	{"corosync", Routine, "Sync joined[{count}]: {nodes}",
		"the members that are new for this node"}, // exec/vsf_quorum.c, since 3.1.0
	{"corosync", Routine, "Sync left[{count}]: {nodes}",
		"the nodes that are no longer in the ring, for whatever reason"}, // exec/vsf_quorum.c, since 3.1.0
	{"corosync", Routine, "Using quorum provider {provider}",
		"Corosync starts"}, // exec/vsf_quorum.c
	{"corosync", WaitsForAll, "Waiting for all cluster members. Current votes: {votes} expected_votes: {expected}",
		"wait_for_all: no quorum until all nodes have been present at the same time"}, // exec/votequorum.c
	{"corosync", WaitsForDevice, "waiting for quorum device {device} poll (but maximum for {longest} ms)",
		"the ring waits for the QDevice"}, // exec/votequorum.c, since 2.3.4
	{"corosync", DeviceLost, "lost contact with quorum device {device}",
		"corosync-qdevice on this node does not answer: its vote is missing"}, // exec/votequorum.c
	{"corosync", ConfigError, "configuration error: {reason}",
		"quorum settings contradict each other"}, // exec/votequorum.c
	{"corosync", NodeShutdown, "Node {node} was shut down by sysadmin",
		"Corosync was stopped cleanly on that node; all nodes log it"}, // exec/cfg.c
	{"corosync", NodeKilled, "Killed by node {node} : {reason}",
		"another node ended this node's Corosync"}, // exec/cfg.c
	{"corosync", ConfigReload, "Config reload requested by node {node}",
		"all nodes read their corosync.conf again"}, // exec/cfg.c, since 2.3.2
	{"corosync", ConfigError, "Unable to reload config file: {reason}",
		"corosync.conf has an error; the old settings stay"}, // exec/cfg.c, since 2.3.2
	{"corosync", RestartNeeded, "Modified entry '{key}' in corosync.conf cannot be changed at run-time",
		"a reload cannot change this setting: Corosync has to be restarted"}, // exec/cfg.c, since 2.3.2
	{"corosync", ConfigVersion, "Received config version ({theirs}) is different than my config version ({own})! Exiting",
		"this node's Corosync exits: the configuration was changed while the node was away"}, // exec/cmap.c, since 2.3.4
	{"corosync", CorosyncStop, "Unloading all Corosync service engines.",
		"Corosync begins to shut down"}, // exec/service.c
	{"corosync", Routine, "Service engine unloaded: {service}",
		"Corosync shuts down"}, // exec/service.c
	{"corosync", Routine, "Service engine loaded: {service}",
		"Corosync starts"}, // exec/service.c
	{"corosync", ConfigError, "Service engine '{service}' failed to load for reason '{reason}'",
		"Corosync does not start, for this reason"}, // exec/service.c
	{"corosync-cfgtool", CorosyncStop, "Shutting down corosync",
		"Corosync is stopped cleanly, as systemctl stop does"}, // tools/corosync-cfgtool.c
	{"corosync-cfgtool", Routine, "Could not initialize corosync configuration API error {error}",
		"Corosync had exited before it was stopped; systemd reports that as a failure"}, // tools/corosync-cfgtool.c

	// Kronosnet.
	{"corosync", LinkDown, "link: host: {node} link: {link} is down",
		"no answer to heartbeats on this link; both ends report the same, so the direction is unknown"}, // libknet/threads_heartbeat.c
	{"corosync", LinkUp, "rx: host: {node} link: {link} is up",
		"heartbeats are answered again"}, // libknet/threads_rx.c
	{"corosync", LinkUp, "heartbeat: host: {node} link: {link} is up",
		"heartbeats are answered again"}, // libknet/threads_heartbeat.c, development branch
	{"corosync", Routine, "host: host: {node} (passive) best link: {link} (pri: {priority})",
		"the link that is used to that node; printed even if none is left"}, // libknet/host.c
	{"corosync", NoLinks, "host: host: {node} has no active links",
		"that node cannot be reached; normal for a moment after the start"}, // libknet/host.c
	{"corosync", Routine, "host: host: {node} has {count} active links",
		"how many links are used to that node"}, // libknet/host.c
	{"corosync", LinkReset, "link: Resetting MTU for link {link} because host {node} joined",
		"the link is up again"}, // libknet/links.c, since 1.25
	{"corosync", LinkMTU, "pmtud: PMTUD link change for host: {node} link: {link} from {old} to {new}",
		"packets of another size fit through this link now"}, // libknet/threads_pmtud.c
	{"corosync", GlobalMTU, "pmtud: Global data MTU changed to: {mtu}",
		"the packet size on all links; a small one hints at a tunnel"}, // libknet/threads_pmtud.c
	{"corosync", Routine, "pmtud: MTU manually set to: {mtu}",
		"Corosync starts; 0: the size is discovered automatically"}, // libknet/threads_pmtud.c, since 1.11
	{"corosync", MTUMismatch, "pmtud: possible MTU misconfiguration detected. kernel is reporting MTU: {mtu} bytes for host {node} link {link} but the other node is not acknowledging packets of this size.{hint}",
		"large packets vanish on this link; logged minutes late or never"}, // libknet/threads_pmtud.c
	{"corosync", MTUSearchFailed, "pmtud: Aborting PMTUD process: Too many attempts. MTU might have changed during discovery.",
		"the packet size could not be determined"}, // libknet/threads_pmtud.c
	{"corosync", AuthKey, "nsscrypto: Digest does not match. Check crypto key and configuration.",
		"the sender has a different authkey or cipher"}, // libknet/crypto_nss.c, since 1.23
	{"corosync", AuthKey, "opensslcrypto: Digest does not match. Check crypto key and configuration.",
		"the sender has a different authkey or cipher"}, // libknet/crypto_openssl.c, since 1.23
	{"corosync", AuthKey, "nsscrypto: Digest does not match",
		"the sender has a different authkey or cipher"}, // libknet/crypto_nss.c, up to 1.22
	{"corosync", AuthKey, "opensslcrypto: Digest does not match",
		"the sender has a different authkey or cipher"}, // libknet/crypto_openssl.c, up to 1.22
	{"corosync", AuthKey, "rx: Unable to decrypt packet from {address} (size {size})!",
		"this sender has a different authkey or cipher"}, // libknet/threads_rx.c, since 1.23
	{"corosync", ForeignPacket, "rx: Packet rejected from {address}",
		"the sender's address is not configured: NAT, a second address or an old node"}, // libknet/threads_rx.c, since 1.23
	{"corosync", AddressUnknown, "link: Unable to resolve host: {node} link: {link} destination addr/port: {address}",
		"the address of that node cannot be found"}, // libknet/links.c
	{"corosync", Routine, "common: {module} has been loaded from {file}",
		"Corosync starts"}, // libknet/common.c
	{"corosync", MTUSearchFailed, "pmtud: Invalid MTU detected for host: {node} link: {link} mtu: {mtu}",
		"the search for the packet size gave an impossible result; the link is not used"}, // libknet/threads_pmtud.c, since 1.13
	{"corosync", Routine, "pmtud: Starting PMTUD for host: {node} link: {link}",
		"the regular search for the packet size"}, // libknet/threads_pmtud.c
	{"corosync", KnetDiscards, "rx: Source host {node} not reachable yet{more}",
		"packets of that node arrive and are thrown away, because no link to it counts as up; normal for a moment"}, // libknet/threads_rx.c
	{"corosync", KnetError, "rx: Unable to decompress packet {error}",
		"libknet could not unpack a packet"}, // libknet/threads_rx.c
	{"corosync", KnetError, "rx: Received incorrect data checksum after reassembly from host: {node} seq: {number}",
		"libknet put the fragments of a packet together wrongly"}, // libknet/threads_rx.c
	{"corosync", KnetError, "rx: Received packet version {version} from node {node}, {reason}",
		"the versions of libknet on the two nodes do not fit"}, // libknet/threads_rx.c
	{"corosync", SendFailed, "loopback: send local failed. error={error}",
		"Corosync does not take its own packets fast enough"}, // libknet/threads_tx.c
}
