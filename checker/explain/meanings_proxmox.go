package explain

import "github.com/quorumwatch/quorumwatch/corosync/logs"

const (
	hostsRemedy = "put the node's name and address into /etc/hosts, then systemctl restart pve-cluster"
	saveFirst   = "copy /var/lib/pve-cluster to a safe place; "
	fetchAgain  = "; if other nodes have a good /etc/pve, moving config.db* away is enough: pmxcfs then fetches it from them"

	databaseUnusable = "it cannot open or load its database, /var/lib/pve-cluster/config.db"

	internalError = "an internal error of the program, which says nothing about its cause"
)

// pmxcfsMeanings are from pve-cluster 7.0 to 9.1.17, and from libfuse, which logs for pmxcfs.
var pmxcfsMeanings = []meaning{
	{"pmxcfs", logs.PmxcfsDisk, "the disk with the database of /etc/pve is full, read-only or broken", "", `
		*: database or disk is full
		*: disk I/O error
		*: attempt to write a readonly database`},
	{"pmxcfs", pmxcfsRefuses, "its database, config.db, has one name twice in a directory",
		saveFirst + "with sqlite3, find which of the line's two inodes has nothing below it (select count(*) from tree where parent=INODE), " +
			"delete only that one (delete from tree where inode=INODE), and restart pve-cluster" + fetchAgain,
		"found entry with duplicate name"},
	{"pmxcfs", pmxcfsRefuses, "its database, config.db, is damaged", saveFirst + "replace config.db* with a backup, and restart pve-cluster" + fetchAgain, `
		*: database disk image is malformed
		*: file is not a database
		inode has
		directory inode contains data
		root inode has unexpected name
		parent is not a directory
		found strange placeholder
		missing directory inode`},
	{"pmxcfs", pmxcfsRefuses, databaseUnusable,
		"check that / has space and can be written (df -h /), then systemctl restart pve-cluster", `
		splite3_open_v2 failed
		chmod failed
		unable to set * mode
		init database failed
		sqlite3_prepare
		select returned error
		DB load failed
		memdb_open failed
		memdb_write failed`},
	{"pmxcfs", pmxcfsRefuses, "the directory /etc/pve is not empty, so it cannot be mounted",
		"move the files that were written to /etc/pve while it was not mounted to another place, then systemctl restart pve-cluster", `
		fuse: mountpoint is not empty
		fuse: if you are sure this is safe
		fuse_mount error: File exists`},
	{"pmxcfs", pmxcfsRefuses, "/etc/pve is still mounted by a pmxcfs that has exited",
		"run umount -l /etc/pve, then systemctl restart pve-cluster", "fuse*Transport endpoint is not connected"},
	{"pmxcfs", pmxcfsRefuses, "it cannot mount /etc/pve",
		"check that /dev/fuse exists (modprobe fuse) and that /etc/pve is an empty directory, then systemctl restart pve-cluster", `
		fuse: device not found
		fuse: failed to
		fuse_mount error
		fuse_new error`},
	{"pmxcfs", pmxcfsRefuses, "another pmxcfs is running",
		"find it (pgrep -a pmxcfs); if it was started by hand, for example with pmxcfs -l, stop it, then systemctl restart pve-cluster",
		"unable to acquire pmxcfs lock:"},
	{"pmxcfs", pmxcfsRefuses, "it cannot create its lock file",
		"check that /var/lib/pve-cluster exists, has space and can be written, then systemctl restart pve-cluster", "unable to create lock"},
	{"pmxcfs", pmxcfsRefuses, "the node's name does not resolve to one of its addresses", hostsRemedy, `
		Unable to get local IP address
		Unable to read local node name`},
	{"pmxcfs", pmxcfsRefuses, "the group www-data is missing", "restore www-data in /etc/group, then systemctl restart pve-cluster",
		"Unable to get www-data group"},
	{"pmxcfs", pmxcfsRefuses, "its command line is wrong", "look for a changed ExecStart: systemctl cat pve-cluster", `
		option parsing failed
		too many arguments`},
	{"pmxcfs", pmxcfsRefuses, "its start was interrupted, for example by systemd's timeout, or its process could not be created",
		"check the node's load and memory, then systemctl restart pve-cluster", `
		pipe error
		failed to daemonize
		read error
		child failed to send
		cant create event loop
		qb_ipcs_create failed`},

	{"pmxcfs", pmxcfsGivesUp, "another node has a newer pmxcfs, whose protocol it does not know", "install the updates on {nodes}", `
		detected newer protocol
		received message with protocol version`},
	{"pmxcfs", pmxcfsGivesUp, "it had an error from which it does not recover, most often a failed write to its database",
		"check that / on {nodes} has space and can be written (df -h /), then systemctl restart pve-cluster", `
		serious internal error
		qb_loop_poll_add failed`},

	{"pmxcfs " + journald + " rsyslogd", diskUnwritable, "a disk, usually the root disk, is full or read-only",
		"check that / on {nodes} has space and can be written (df -h /)", "*No space left on device\n*Read-only file system"},
	{"pmxcfs", effect, "a change could not be written to the database of /etc/pve", "check the root disk of {nodes}, then systemctl restart pve-cluster", `
		sqlite3_
		delete_inode
		begin transaction failed
		rollback transaction failed`},
	{"pmxcfs", effect, "a file outside /etc/pve, such as /etc/corosync/corosync.conf, could not be read or written",
		"check that / on {nodes} has space and can be written (df -h /)", `
		Failed to * file
		unable to read cluster config file`},
	{"pmxcfs", effect, "Corosync did not get the new /etc/pve/corosync.conf", "check the file with quorumwatch lint, and compare it with /etc/corosync/corosync.conf", `
		unable to parse cluster config_version
		corosync-cfgtool -R failed`},
	{"pmxcfs", effect, "a request to this node's Corosync failed: it has stopped, or is starting", "check Corosync on {nodes}: systemctl status corosync", `
		cmap_
		confdb_fd_get
		cpg_*_get
		cpg_context_set
		quorum_`},
	{"pmxcfs", effect, "Corosync did not accept a message during the synchronization of /etc/pve", "", `
		failed to send * message
		sending update inode failed
		dfsm_resend_queue failed`},
	{"pmxcfs", effect, "a write to /etc/pve failed while pmxcfs had no contact with the other nodes, which may have applied it",
		"when all nodes are members again, check whether the change is in /etc/pve before you repeat it", `
		could not confirm the * other nodes might have applied it
		not sending messages while not joined`},
	{"pmxcfs", effect, "the members changed during a synchronization of /etc/pve, or do not agree on who is a member", "", `
		ignore sync request from wrong member
		received state for non-member
		received duplicate state
		dfsm_node_info_lookup failed`},
	{"pmxcfs", effect, "this node's copy of /etc/pve differs from that of the others", "if it happens again, test the memory and the root disk of {nodes}", `
		wrong checksum
		new index does not match`},
	{"pmxcfs", effect, "a message from another node's pmxcfs is damaged, or of another version", "install the same updates on all nodes", `
		received empty state for member
		received log with out of bounds
		received short
		received mailformed
		received unknown
		received log * wrong size
		received log with wrong size
		cpg received verify
		unterminated string
		cant parse
		memdb index
		*received unexpected update message`},

	{"pmxcfs", remark, "two guests have the same id: one configuration file is in the directories of two nodes",
		"find both (ls /etc/pve/nodes/*/*/ID.conf), and move away the one of the node that does not have the guest", "detected duplicate VMID"},
	{"pmxcfs", remark, "a program without permission tried to connect to pmxcfs", "", "connection from bad user"},
	{"pmxcfs", logs.Routine, "the cluster gets its ID, which only other software such as backups uses", "", `
		generat* cluster ID
		not generating a cluster ID`},
	{"pmxcfs", logs.Routine, "only the graphs or the list of tasks are affected", "", `
		RRD
		unable to merge log files`},
	{"pmxcfs", logs.Routine, "a client exited before it got its answer, or a lock was renewed meanwhile", "", `
		sending response for id * failed
		qb_ipcs_response_send
		wrong lock csum`},
	{"pmxcfs", leftOut, internalError, "", `
		*internal error
		no such inode
		can get inode data
		memdb_recreate_vmlist
		unable to select leader
		unable to compute data checksum
		dfsm_get_state_fn
		log pointer is NULL
		qb_ipcs_context_get`},

	{"pveproxy", effect, "the web interface finds no key in /etc/pve: pmxcfs does not run, or the node's certificate is missing",
		"check pmxcfs on {nodes} (systemctl status pve-cluster); if it runs, run pvecm updatecerts", "/etc/pve/local/*failed to load local private key"},
}

const haDaemons = "pve-ha-lrm pve-ha-crm"

// haMeanings are from pve-ha-manager 3.2 to 5.2.
var haMeanings = []meaning{
	{"watchdog-mux", muxFails, "the watchdog device or its module does not work",
		"check WATCHDOG_MODULE in /etc/default/pve-ha-manager on {nodes}, then systemctl start watchdog-mux", `
		watchdog set timeout
		read watchdog info
		assemble modprobe`},
	{"watchdog-mux", muxFails, "a system call failed; if HA was active, the node will be fenced",
		"check the memory and the open files of {nodes}, then systemctl start watchdog-mux", `
		socket
		epoll_
		unable to open signalfd
		unable to alloc
		accept:
		setnonblocking
		read:
		close conn_sock`},
	{"watchdog-mux " + haDaemons, effect, "the watchdog could not be renewed or switched off, so it may fence the node",
		"check the watchdog's driver on {nodes} (journalctl -k -u watchdog-mux)", `
		watchdog update failed
		watchdog close failed
		write magic watchdog close
		close watchdog fd`},
	{"watchdog-mux", logs.Routine, "watchdog-mux continues", "", "got SIGHUP\nget peer credentials"},

	{haDaemons, effect, "HA cannot read or write its files in /etc/pve", "check pmxcfs and quorum on {nodes}: systemctl status pve-cluster; pvecm status", `
		could not read
		unable to read file
		unable to update lrm status
		unable to get HA settings`},
	{haDaemons, effect, "HA has lost its lock or has to give it up, and the node will be fenced", "", `
		node need* to be fenced during maintenance
		g*t shutdown request in state
		lost agent lock and restart request`},
	{haDaemons, effect, "HA could not start a process", "check the memory of {nodes}", "fork*failed"},
	{haDaemons, effect, "a fence device of /etc/pve/ha/fence.cfg failed, or is not configured", "", `
		no fence commands
		fence job
		could not start fence job
		tried all fence devices
		* ignore line`},
	{haDaemons, remark, haCannotMove, findTaskLog, "service * migration failed"},
	{haDaemons, remark, "a guest did not start or stop as HA wanted; its task log says why", "look at the guest's state (ha-manager status) and at its last task", `
		resource agent
		restart policy
		service * is in an error state
		service * not on this node
		service * stop failed
		service * got unrecoverable error
		starting service * failed
		Start Error Recovery
		cannot recover service
		removed leftover lock`},
	{haDaemons, remark, "HA ignores a command or a setting", "", `
		*JSON command
		auto-rebalance threshold and margin
		crm command
		unable to parse crm command
		ignoring maintenance command
		clearing maintenance
		ignore service
		unknown
		got unknown scheduler
		service * unknown state
		service type
		missing resource configuration
		*ha groups migration`},
	{haDaemons, logs.Routine, "HA places guests with less information about the load", "", `
		fallback to 'basic'
		using 'basic'
		unable to add service
		unable to remove service
		unable to calculate
		unable to score
		unable to decode static
		unable to update static`},
	{haDaemons, logs.Routine, "HA disarms when this guest is done", "", "deferring disarm"},
	{haDaemons, logs.Routine, "the LRM exits while HA is disarmed", "", "got shutdown request while HA stack is disarmed"},
	{haDaemons, leftOut, "any error can follow these words", "", "got unexpected error\nimplement me"},
}

const haCannotMove = "HA could not move a guest"

// hostMeanings are what systemd and the kernel say about the cluster's units, memory, disks and ports.
var hostMeanings = []meaning{
	{systemd, pmxcfsRefuses, "systemd dropped its start at boot, to break a cycle in the order of units",
		"run systemctl start pve-cluster on {nodes}; then remove the cycle that the lines with \"ordering cycle\" name",
		"*Job pve-cluster.service/start deleted to break ordering cycle"},
	{systemd, logs.CorosyncRefuses, "systemd dropped its start at boot, to break a cycle in the order of units",
		"run systemctl start corosync on {nodes}; then remove the cycle that the lines with \"ordering cycle\" name",
		"*Job corosync.service/start deleted to break ordering cycle"},
	{systemd, effect, "systemd dropped the start of a unit at boot, to break a cycle in the order of units",
		"start the unit that the line names; then remove the cycle", `
		*Job pve*/start deleted to break ordering cycle
		*Job corosync-*/start deleted to break ordering cycle
		*Job watchdog-mux*/start deleted to break ordering cycle
		*Job network*/start deleted to break ordering cycle`},
	{systemd, effect, "a cluster daemon did not start: it took too long, failed too often, or needs a unit that failed",
		"see which units have failed on {nodes} (systemctl --failed), and add their logs", `
		pve-cluster.service: start operation timed out
		pve-cluster.service: Start request repeated
		corosync*.service: start operation timed out
		corosync*.service: Start request repeated
		Dependency failed for *orosync
		Dependency failed for *cluster filesystem
		Failed to start pve-ha-`},
	{journald, journalStarts, "journald starts: at boot, or after its own restart", "", "Journal started"},
	{journald, memoryPressure, "the node is short of memory, and programs wait for it", "", "Under memory pressure"},
	{"kernel", memoryPressure, "the kernel found no free memory for a request", "", "*: page allocation failure"},
	{"kernel", diskUnwritable, "a file system became read-only after an error", "check that disk of {nodes} (smartctl -a), and its file system",
		"EXT4-fs (*Remounting filesystem read-only"},
	{"kernel", remark, "the switch does not answer LACP on any port of a bond", "set up LACP for these ports on the switch", "*No 802.3ad response from the link partner"},
}

const pacemakerDaemons = "crmd pacemaker-controld"

// pacemakerMeanings are warnings of Pacemaker that only follow from the loss of a node.
var pacemakerMeanings = []meaning{
	{pacemakerDaemons, effect, "a node left, and Pacemaker had not planned that", "", `
		No match for shutdown action
		Stonith/shutdown of`},
	{pacemakerDaemons + " pacemakerd pacemaker-based pacemaker-attrd cib attrd", effect, "Pacemaker has lost its connection to Corosync, and exits",
		"check on {nodes} why Corosync stopped: journalctl -u corosync", `
		Connection to the CPG API failed
		Lost connection to cluster layer
		* exited with status 102`},
}
