package explain

import "github.com/quorumwatch/quorumwatch/corosync/logs"

const lintConfig = "check corosync.conf with quorumwatch lint, and correct it while all nodes are online"

const (
	noPriority    = "Corosync runs without its priority or locked memory, so load can stall it"
	allowPriority = "allow Corosync real-time priority and locked memory: CAP_SYS_NICE, CAP_IPC_LOCK, and the limits rtprio and memlock of its container or service"
)

// corosyncMeanings are from Corosync 3.1.2 to 3.2.0.
var corosyncMeanings = []meaning{
	{"corosync", logs.ConfigError, "corosync.conf has an error", "", `
		Cannot configure new interface
		Crypto configuration is not valid
		Configuration is not valid
		Due to this ambiguity`},
	{"corosync", configIgnored, "quorum settings contradict each other, so Corosync disables one of them", lintConfig, `
		auto_tie_breaker
		two_node
		quorum device is * two_node
		and last_man_standing
		solution would be
		enable wait_for_all
		wait_for_all needs
		Therefore auto_tie_breaker
		disabling quorum device
		Last Man Standing`},
	{"corosync", configIgnored, reloadRefused, "{restartTogether}", `
		New config has different knet transport
		Crypto reconfiguration is not supported`},
	{"corosync", logs.CorosyncRefuses, "it cannot set up its threads, services or sockets", "", `
		Could not set logsys thread priority
		Could not initialize default services
		Can't initialize log thread
		Can't initialize IPC
		Couldn't initialize groups
		Couldn't join group
		*file path too long
		Priority value
		Unable to create sockets`},
	{"corosync", logs.ForeignPacket, "a packet on Corosync's port is damaged, or does not belong to this cluster", "", `
		Received * message is too
		Received * is corrupted
		Received * exceeds the maximum allowed
		Received too big message
		Received truncated packet
		Message (totempg_mcast
		Message received from * unsupported version`},

	{"corosync", effect, "a new corosync.conf was not applied, or only in part", lintConfig, `
		Unable to create temporary icmap
		Error making new config live
		will continue with current runtime data`},
	{"corosync", effect, "Corosync exits, and the lines around this one say why", "", `
		Quorum provider: * failed to initialize
		Corosync Cluster Engine exiting with status`},
	{"corosync", effect, "libknet refused a setting or a request; its own line before this one says why", lintConfig, `
		knet_
		totemknet
		Cannot get knet
		failed to * instance->logpipes`},
	{"corosync", effect, "the node does not have its ring address, or a socket for it cannot be set up",
		"compare the addresses of {nodes} (ip address) with corosync.conf", `
		One of your ip addresses
		bind token socket
		Unable to bind
		socket() failed
		setsockopt
		Could not create socket
		Could not set non-blocking
		setting broadcast
		join ipv
		set mcast
		cannot select interface
		Unable to turn off multicast`},
	{"corosync", effect, "a program such as pmxcfs sends to a group that it has left, or the members do not agree on who is in it", "", `
		* can't mcast to group
		Unknown node -> `},
	{"corosync", effect, "the members of the ring changed", "", "A processor joined or left the membership"},
	{"corosync", effect, "the ring did not accept a message", "", "Failed to send * other nodes\nCan't inform other nodes\nUnable to send qdevice"},
	{"corosync", effect, "Corosync has run out of memory or open files", "check the memory of {nodes}, and the clients of its Corosync", `
		Unable to allocate
		Unable to find memory
		refusing new connections`},
	{"corosync", effect, "Corosync cannot store the expected votes", diskRemedy, `
		Unable to write to
		Unable to create * file
		Unable to update ev_tracking`},
	{"corosync", effect, "the QDevice could not register", "give all nodes the same quorum section, and restart corosync-qdevice", `
		A new qdevice with different name
		Registration request already
		Unable to determine origin`},
	{"corosync", effect, "the nodes reached no consensus on the membership; as long as that repeats, the node cannot form a ring",
		"check the ring addresses of {nodes} (ip address, corosync-cfgtool -s), and that its firewall lets Corosync's packets pass",
		"The consensus timeout expired"},
	{"corosync", logs.Routine, "Corosync searches for members again", "", "entering GATHER state from 3("},
	{"corosync", effect, "somebody runs a test that disturbs or stops Corosync", "", `
		Forcing into GATHER
		pload size
		Starting pload
		Stopping corosync the hard way`},
	{"corosync", effect, "Corosync's own watchdog, which is separate from the HA watchdog, has a problem", "", `
		NOT tickling the watchdog
		last_updated
		failed to write * to dog
		Could not change the Watchdog
		Set watchdog_timeout`},

	{"corosync", configIgnored, "this build of Corosync cannot mark its packets", "install a newer Corosync and libknet, or remove ip_dscp",
		"Ignoring 'ip_dscp' option"},
	{"corosync", remark, noPriority, allowPriority, `
		Could not lock memory
		Could not get maximum scheduler
		Could not set priority
		Could not set traffic priority
		Could not set IP_TOS
		The Platform is missing
		Can't * cgroups tasks file`},
	{"corosync", remark, "Corosync cannot write its log or its flight recorder; a disk or /dev/shm may be full", "check their space: df -h /var/log /var/lib/corosync /dev/shm", `
		Can't * blackbox
		Unable to initialize log flight
		Unable to reopen log`},
	{"corosync", logs.Routine, "corosync.conf has an obsolete setting, and Corosync continues", "", `
		Warning: the * obsoleted
		WARNING SCTP
		member section
		nodeid appears both
		nodeid in totem section
		interface section bindnetaddr
		Please migrate`},
	{"corosync", logs.Routine, "Corosync's own watchdog and monitors, which Proxmox VE does not use", "", `
		No watchdog
		Watchdog * couldn't be opened
		resource * missing a state key
		resource * deleted from cmap
		Could NOT use poll_period
		Unable to get * stats`},
	{"corosync", logs.Routine, "the request of one client failed, and the ring is not affected", "", `
		String representation of
		Status string for
		lib_init_fn failed
		event_send retuned
		get value of notified key
		creating stats tracker
		deleting tracker
		quorum_model_type request`},
	{"corosync", leftOut, "it concerns a nozzle device, which Proxmox VE does not set up", "", "*ozzle\nCan't find datafd"},
	{"corosync", leftOut, internalError, "", `
		*qb_loop_timer_add error
		Fsm:
		Cannot set LEAVE
		memb_* too long
		discarded unknown message
		service name
		Can't delete config_version`},
}

// knetMeanings are from libknet 1.21 to 1.35. Its lines begin with the part that logs them.
var knetMeanings = []meaning{
	{"corosync", logs.ForeignPacket, "packets arrive that cannot be decrypted, for example from a Corosync without encryption", "", `
		*crypto: Incorrect packet size
		*crypto: Packet is too short
		rx: Unable to decrypt packet`},
	{"corosync", logs.ForeignPacket, "a packet on Corosync's port is damaged, or comes from an address that is not configured", "", `
		rx: Packet rejected
		rx: Invalid`},
	{"corosync", logs.MTUMismatch, "large packets are dropped on a link", "", "pmtud: This can be caused by"},
	{"corosync", logs.Routine, "a packet came in through an unexpected interface, and is accepted", "", "udp: Received packet"},
	{"corosync", logs.Routine, "libknet continues with another compression level", "", `
		compress: Requested compression level
		lzo2comp: Unknown`},
	{"corosync", remark, "libknet has smaller buffers than it wants, for example in a container, so it may drop packets",
		"raise net.core.rmem_max and net.core.wmem_max on the host, or allow Corosync CAP_NET_ADMIN", `
		transport: Failed to set socket buffer
		transport: Continuing regardless`},
	{"corosync", configIgnored, "a knet timer is out of its useful range", lintConfig, "link: host: * too small\nhandle: reconnect"},
	{"corosync", leftOut, "it concerns SCTP, which is deprecated", "", "sctp:"},
	{"corosync", leftOut, internalError, "", `
		*: Unable to get * lock
		tx:
		udp: Internal error`},
	{"corosync", logs.KnetError, "libknet cannot load one of its modules", "install libknet and its plugins again on {nodes}", `
		common: unable to
		*: ABI mismatch
		*: Unable to load`},
	{"corosync", logs.KnetError, "libknet cannot encrypt or decrypt with the configured cipher, hash and key",
		"compare the crypto settings in corosync.conf, the authkey and the version of libknet on all nodes", `
		crypto:
		nsscrypto:
		opensslcrypto:`},
	{"corosync", logs.KnetError, "libknet cannot compress or unpack packets",
		"compare the knet_compression settings in corosync.conf and the version of libknet on all nodes", `
		compress:
		bzip2comp:
		lz*comp:
		zlibcomp:
		zstdcomp:`},
	{"corosync", effect, "libknet refused to add, change or remove a node or a link", lintConfig, `
		host: Unable to
		host: Requested name
		host: Duplicated name
		link: Source address family
		link: Cannot
		link: Unable to
		link: Failed to
		link: Host
		link: host * is not configured
		link: host * point to point`},
	{"corosync", logs.KnetError, "libknet cannot set up or release its memory, threads or sockets",
		"check the memory of {nodes} and the limits of corosync.service, then systemctl restart corosync; {restartCaution}", `
		handle:
		transport:
		udp: Unable to`},
}

const (
	deviceDaemons = "corosync-qdevice corosync-qnetd"

	serverEnds = "corosync-qnetd exits with an error"
	readServer = "read the output of corosync-qnetd, or run corosync-qnetd -f -d there, which prints the reason"
)

// deviceMeanings are from corosync-qdevice 3.0.1 to 3.0.4.
var deviceMeanings = []meaning{
	{"corosync-qdevice", logs.DeviceFailed, "corosync-qdevice rejects the settings of the QDevice in corosync.conf", lintConfig, `
		heuristics.* must be
		quorum.device.
		Configured device model
		Cluster name (
		Unknown decision algorithm
		Test algorithm is not enabled
		tie_breaker must be
		connect_timeout must be
		force_ip_version must be
		50:50 split algorithm
		Cant find nodeid
		No configured nodes`},
	{"supervisord", logs.DeviceFailed, serverEnds, readServer, "exited: *qnetd*not expected\ngave up: *qnetd"},
	{"supervisord", logs.DeviceFailed, "corosync-qdevice exits with an error", "read its own output, or run corosync-qdevice -f -d, which prints the reason",
		"exited: *qdevice*not expected\ngave up: *qdevice"},
	{"supervisord", effect, "a program that supervisord runs exited with an error", "read that program's own output, which has the reason",
		"exited: *not expected\ngave up:\nspawnerr:"},
	{systemd, logs.DeviceFailed, serverEnds, readServer, "Failed to start corosync-qnetd\nFailed to start Corosync Qdevice Network"},
	{"corosync-qnetd", logs.DeviceFailed, "corosync-qnetd cannot set up its certificates or its port", "", `
		NSS error
		Can't initialize qnetd
		POLL_ERR * listening`},
	{"corosync-qdevice", logs.DeviceUnreachable, "the connection to the QDevice broke, or could not be made", "", `
		Can't initialize non blocking
		PR_Send returned 0`},
	{deviceDaemons, logs.DeviceRefused, "the two ends cannot agree on TLS, heuristics or the size of messages", "", `
		Can't start TLS
		Heuristics are enabled but
		Server accepts maximum
		Server may send`},
	{"corosync-qnetd", remark, "something other than corosync-qdevice, such as a port scanner, connects to the server", "let only the nodes reach the server's port", `
		Client sent unsupported
		Client wants to send too long
		Unsupported message`},
	{deviceDaemons, leftOut, internalError, "", `
		*nhandled decision algorithm
		*unhandled model
		qdevice_
		qnetd_
		net_socket_read
		send_buffer_list
		pr_poll_loop
		Failed to register
		Inconsistent algorithm result
		Undefined heuristics mode
		Unhandled instance
		Unhandled msgio
		Unhandled nss_sock
		Can't * poll loop
		Can't * main loop
		Can't * timer
		Can't * notifier
		Can't schedule`},
	{deviceDaemons, logs.Routine, "a request of corosync-qdevice-tool or corosync-qnetd-tool failed; the vote is not affected", "", `
		Can't * IPC client
		Can't send ipc
		Can't accept local IPC
		Maximum IPC clients`},
	{deviceDaemons, logs.Routine, "the daemon could not clean up after a connection, or on exit", "", `
		NSS warning
		Can't shutdown
		Can't * local IPC
		Can't delete cmap
		Can't finalize
		Can't stop tracking
		Unable to close
		Unable to unregister
		Unable to finalize`},
	{"corosync-qdevice", remark, "corosync-qdevice ignores or adjusts a setting", lintConfig, `
		* key*Ignoring
		Too much
		Heartbeat interval too
		logging.
		*llow of master wins`},
	{deviceDaemons, effect, "the daemon has run out of memory or buffers", "check the memory of {nodes}", `
		Can't alloc
		Can't store
		Can't clone
		Can't add client
		ffsplit: Can't`},
	{"corosync-qdevice", effect, "the heuristics failed or changed their result, so the node may not get the QDevice's vote",
		"run the commands of quorum.device.heuristics on {nodes} by hand", `
		*euristics
		process
		Not all process
		Can't parse exec result
		Lost connection with main
		Log entry sent to syslog`},
	{"corosync-qdevice", effect, "a request to this node's Corosync failed: it has stopped, or is starting",
		"check Corosync on {nodes}, then systemctl restart corosync-qdevice", `
		*votequorum
		*cmap
		Can't get configuration node list
		Can't initialize logging tracking
		Can't set master wins
		Unable to retrieve this node`},
	{deviceDaemons, effect, "the other end sent an unexpected message, so the connection may be re-established",
		"if it happens again, install the same version of corosync-qdevice and corosync-qnetd everywhere", `
		Received
		Required
		Server sent unsupported
		Server wants to send
		Unknown error occurred when decoding
		Disconnecting from server
		ffsplit: Received`},
	{deviceDaemons, effect, "the algorithm of the QDevice refused a request; the lines before say why", "", "Algorithm"},
	{deviceDaemons, effect, "the daemon cannot start: it is already running, or cannot use its files in /run", "", `
		Another instance is running
		Can't acquire lock
		Can't create unix socket
		Can't initialize qdevice-net`},
	{"corosync-qnetd", effect, "the server could not accept or answer the connection of a node", "", `
		Can't accept connection
		Can't set client socket
		Can't convert client address
		Unhandled error when sending`},
	{"corosync-qnetd", effect, "a cluster uses the test algorithm, which can give quorum to both sides", lintConfig, "algo-test: Client"},
}
