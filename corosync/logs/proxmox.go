package logs

// proxmoxMessages are the messages of pmxcfs, HA with its watchdog, and the other daemons of Proxmox VE.
var proxmoxMessages = []Message{
	// The cluster file system, /etc/pve.
	{"pmxcfs", PmxcfsNoQuorum, "node lost quorum",
		"/etc/pve is read-only: the node lost quorum, or its Corosync ended"}, // status.c
	{"pmxcfs", PmxcfsQuorum, "node has quorum",
		"/etc/pve can be written"}, // status.c
	{"pmxcfs", PmxcfsMembers, "members: {members}",
		"all reachable pmxcfs instances, as node id/process id; one that Corosync does not list makes pmxcfs hang"}, // dfsm.c
	{"pmxcfs", PmxcfsSync, "starting data syncronisation",
		"if \"all data is up to date\" does not follow, pmxcfs hangs"}, // dfsm.c
	{"pmxcfs", Routine, "received sync request (epoch {epoch})",
		"pmxcfs synchronizes"}, // dfsm.c
	{"pmxcfs", Routine, "received all states",
		"pmxcfs synchronizes"}, // dfsm.c
	{"pmxcfs", Routine, "leader is {member}",
		"pmxcfs synchronizes"}, // dcdb.c
	{"pmxcfs", Routine, "synced members: {members}",
		"pmxcfs synchronizes"}, // dcdb.c, since 5.0-31
	{"pmxcfs", Routine, "waiting for updates from leader",
		"pmxcfs synchronizes"}, // dcdb.c
	{"pmxcfs", PmxcfsSynced, "all data is up to date",
		"pmxcfs works"}, // dfsm.c
	{"pmxcfs", PmxcfsVerified, "data verification successful",
		"once an hour on a healthy node"}, // dfsm.c
	{"pmxcfs", Routine, "{function}: queue length {length}",
		"messages had to wait for the synchronization"}, // dfsm.c
	{"pmxcfs", PmxcfsWaits, "cpg_send_message retry {count}",
		"Corosync accepts no messages: the ring is not synchronized"}, // dfsm.c
	{"pmxcfs", PmxcfsWaits, "cpg_send_message retried {count} times",
		"Corosync accepted no messages; each retry took a tenth of a second"}, // dfsm.c
	{"pmxcfs", PmxcfsWriteFailed, "cpg_send_message failed: {error}",
		"Corosync accepted no messages for ten seconds: a write to /etc/pve failed"}, // dfsm.c, errors have names since 9.0.1, numbers before
	{"pmxcfs", PmxcfsWriteFailed, "received write while not quorate - trigger resync",
		"a consequence of the loss of quorum"}, // dcdb.c
	{"pmxcfs", Routine, "leaving CPG group",
		"pmxcfs connects to Corosync again"}, // dfsm.c
	{"pmxcfs", Routine, "start cluster connection",
		"pmxcfs connects to Corosync"}, // dfsm.c
	{"pmxcfs", PmxcfsNoCorosync, "cpg_join failed: {error}",
		"harmless right after \"leaving CPG group\""}, // dfsm.c
	{"pmxcfs", PmxcfsNoCorosync, "cpg_dispatch failed: {error}",
		"Corosync on this node has just ended"}, // dfsm.c
	{"pmxcfs", PmxcfsNoCorosync, "cpg_leave failed: {error}",
		"Corosync on this node has exited"}, // dfsm.c
	{"pmxcfs", PmxcfsNoCorosync, "cpg_initialize failed: {error}",
		"Corosync on this node is not running"}, // dfsm.c
	{"pmxcfs", PmxcfsNoCorosync, "quorum_dispatch failed: {error}",
		"Corosync on this node has just ended"}, // quorum.c
	{"pmxcfs", PmxcfsNoCorosync, "quorum_initialize failed: {error}",
		"Corosync on this node is not running; repeats every six seconds"}, // quorum.c
	{"pmxcfs", PmxcfsNoCorosync, "cmap_initialize failed: {error}",
		"Corosync on this node is not running"}, // confdb.c
	{"pmxcfs", PmxcfsNoCorosync, "cmap_dispatch failed: {error}",
		"Corosync on this node has just ended"}, // confdb.c
	{"pmxcfs", PmxcfsNoCorosync, "can't initialize service",
		"Corosync on this node is not running, or pmxcfs connects to it again"}, // loop.c
	{"pmxcfs", ConfigLoaded, "update cluster info (cluster name  {cluster}, version = {version})",
		"the config_version that Corosync has loaded"}, // status.c
	{"pmxcfs", ConfigWritten, "wrote new corosync config '{file}' (version = {version})",
		"a change of corosync.conf reached this node"}, // dcdb.c, since 4.0-2
	{"pmxcfs", ConfigDiffers, "local corosync.conf is newer",
		"the corosync.conf of this node differs from the one in /etc/pve"}, // dcdb.c, since 4.0-2
	{"pmxcfs", PmxcfsDisk, "commit transaction failed: {error}#010", // #010: an escaped newline
		"the disk is full or broken: every write to /etc/pve fails until pve-cluster is restarted"}, // database.c
	{"pmxcfs", PmxcfsDisk, "commit transaction failed: {error}",
		"the disk is full or broken: every write to /etc/pve fails until pve-cluster is restarted"}, // database.c
	{"pmxcfs", PmxcfsAddress, "Unable to resolve node name '{node}' to a non-loopback IP address - missing entry in '/etc/hosts' or DNS?",
		"pmxcfs does not start"}, // pmxcfs.c, since 8.0.2
	{"pmxcfs", PmxcfsStart, "resolved node name '{node}' to '{address}' for default node IP address",
		"pmxcfs starts"}, // pmxcfs.c, since 8.0.2
	{"pmxcfs", PmxcfsStop, "teardown filesystem",
		"pmxcfs shuts down"}, // pmxcfs.c
	{"pmxcfs", PmxcfsStop, "exit proxmox configuration filesystem ({status})",
		"pmxcfs shuts down"}, // pmxcfs.c
	{"pmxcfs", Routine, "start sending inode updates",
		"pmxcfs synchronizes"}, // dcdb.c
	{"pmxcfs", Routine, "sent all ({count}) updates",
		"pmxcfs synchronizes"}, // dcdb.c
	{"pmxcfs", Routine, "update complete - trying to commit (got {count} inode updates)",
		"pmxcfs synchronizes"}, // dcdb.c
	{"pmxcfs", Routine, "received log",
		"a task was logged on another node"}, // status.c
	{"pmxcfs", ConfigLoaded, "update cluster info (cluster name {cluster}, version = {version})",
		"the config_version that Corosync has loaded"}, // status.c, with its spaces collapsed
	{"pmxcfs", PmxcfsWaits, "cpg_join retry {count}",
		"Corosync accepts no messages: the ring is not synchronized"}, // dfsm.c
	{"pmxcfs", PmxcfsNoCorosync, "cmap_finalize failed: {error}",
		"pmxcfs shuts down after Corosync"}, // confdb.c
	{"pmxcfs", PmxcfsNoCorosync, "cmap_track_delete {key} failed: {error}",
		"pmxcfs shuts down after Corosync"}, // confdb.c
	{"pmxcfs", PmxcfsNoCorosync, "quorum_finalize failed: {error}",
		"pmxcfs shuts down after Corosync"}, // quorum.c
	{"", PmxcfsAbsent, "ipcc_send_rec[{call}] failed: {error}",
		"pmxcfs does not run, or does not answer"}, // PVE/Cluster.pm

	// The watchdog that HA's daemons feed.
	{"watchdog-mux", WatchdogWarning, "client (PID {pid}) watchdog is about to expire",
		"an HA daemon stopped responding: the watchdog is about to expire and fence the node"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogWarning, "client watchdog is about to expire",
		"an HA daemon stopped responding: the watchdog is about to expire and fence the node"}, // watchdog-mux.c, 5.0.1 to 5.1.1
	{"watchdog-mux", WatchdogAverted, "client (PID {pid}) watchdog was updated before expiring",
		"the HA daemon is back: no fence"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogAverted, "client watchdog was updated before expiring",
		"the HA daemon is back: no fence"}, // watchdog-mux.c, 5.0.1 to 5.1.1
	{"watchdog-mux", WatchdogExpired, "client (PID {pid}) watchdog expired - disable watchdog updates",
		"HA fences this node within seconds; nothing can stop that"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogExpired, "client watchdog expired - disable watchdog updates",
		"HA fences this node within seconds; nothing can stop that"}, // watchdog-mux.c, up to 5.1.1
	{"watchdog-mux", WatchdogAbandoned, "client (PID {pid}) did not stop watchdog - disable watchdog updates",
		"an HA daemon died or was killed: the node is fenced within seconds, whether it has quorum or not"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogAbandoned, "client did not stop watchdog - disable watchdog updates",
		"an HA daemon died or was killed: the node is fenced within seconds, whether it has quorum or not"}, // watchdog-mux.c, up to 5.1.1
	{"watchdog-mux", WatchdogLast, "exit watchdog-mux with active connections",
		"the last line of many nodes that HA fenced"}, // watchdog-mux.c
	{"watchdog-mux", WatchdogArmed, "added new client (PID {pid}) to watch",
		"an HA daemon armed the watchdog"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogDisarmed, "client (PID {pid}) has disconnected cleanly. Removing it gracefully from the watch",
		"an HA daemon disarmed the watchdog"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogDisarmed, "all watchdog client connections to the multiplexer closed",
		"HA cannot fence this node now"}, // watchdog-mux.c, since 5.1.2
	{"watchdog-mux", WatchdogOpened, "Watchdog driver '{driver}', version {version}",
		"the watchdog device was opened, usually at boot"}, // watchdog-mux.c
	{"watchdog-mux", Routine, "Loading watchdog module '{module}'",
		"boot, with a hardware watchdog"}, // watchdog-mux.c, since 1.0-18
	{"watchdog-mux", Routine, "got terminate request",
		"watchdog-mux shuts down"}, // watchdog-mux.c
	{"watchdog-mux", WatchdogDisarmed, "clean exit",
		"watchdog-mux ended without a fence"}, // watchdog-mux.c
	{"watchdog-mux", WatchdogLast, "watchdog active - unable to restart watchdog-mux",
		"the watchdog is no longer updated"}, // watchdog-mux.c
	{"watchdog-mux", WatchdogBusy, "watchdog open: {error}",
		"watchdog-mux cannot have the watchdog device; if it is busy, another program has it"}, // watchdog-mux.c

	// The HA manager.
	{"pve-ha-lrm pve-ha-crm", LockLost, "lost lock '{lock} - {error}",
		"for an ha_agent lock, the fence countdown began at its last renewal; no quorum, or Corosync accepted no messages"}, // PVE/HA/Env/PVE2.pm
	{"pve-ha-lrm pve-ha-crm", LockAcquired, "successfully acquired lock '{lock}'",
		"if the CRM acquired another node's agent lock, that node counts as dead"}, // PVE/HA/Env/PVE2.pm, since 1.0-6
	{"pve-ha-lrm pve-ha-crm", WatchdogArmed, "watchdog active",
		"HA can fence this node"}, // PVE/HA/Env/PVE2.pm
	{"pve-ha-lrm pve-ha-crm", WatchdogDisarmed, "watchdog closed (disabled)",
		"this daemon disarmed the watchdog; the other one may still have it armed"}, // PVE/HA/Env/PVE2.pm
	{"pve-ha-lrm pve-ha-crm", WatchdogNotFed, "watchdog update failed - {error}",
		"the watchdog could not be updated"}, // PVE/HA/Env/PVE2.pm
	{"pve-ha-lrm pve-ha-crm", HASlow, "loop took too long ({seconds} seconds)",
		"the HA daemon hung, usually in /etc/pve or a storage; the node is fenced if that outlasts the watchdog timeout"}, // PVE/HA/Env/PVE2.pm, since 3.3-3
	{"pve-ha-lrm pve-ha-crm", HASlow, "loop take too long ({seconds} seconds)",
		"the HA daemon hung, usually in /etc/pve or a storage; the node is fenced if that outlasts the watchdog timeout"}, // PVE/HA/Env/PVE2.pm, older versions
	{"pve-ha-lrm pve-ha-crm", NoWatchdog, "ERROR: unable to open watchdog socket - {error}",
		"watchdog-mux does not run, so this HA daemon ends"}, // PVE/HA/Env/PVE2.pm, through PVE/Daemon.pm
	{"pve-ha-lrm pve-ha-crm", HASlow, "cluster file system update failed - {error}",
		"/etc/pve does not answer"}, // PVE/HA/Env/PVE2.pm, since 2.0-5
	{"pve-ha-lrm pve-ha-crm", WatchdogNotFed, "unable to open watchdog socket - {error}",
		"watchdog-mux does not run: no HA on this node"}, // PVE/HA/Env/PVE2.pm
	{"pve-ha-lrm pve-ha-crm", HAStatus, "status change {old} => {new}",
		"LRM: active can be fenced, lost_agent_lock will be, wait_for_agent_lock cannot"}, // PVE/HA/LRM.pm, CRM.pm
	{"pve-ha-lrm", Shutdown, "got shutdown request with shutdown policy '{policy}'",
		"the node is shut down or rebooted on purpose"}, // PVE/HA/LRM.pm, since 2.0-7
	{"pve-ha-lrm", Shutdown, "reboot LRM, stop and freeze all services",
		"the node is rebooted on purpose; its guests wait for it"}, // PVE/HA/LRM.pm, since 2.0-2
	{"pve-ha-lrm", Shutdown, "shutdown LRM, stop all services",
		"the node is shut down on purpose; its guests move"}, // PVE/HA/LRM.pm, since 1.0-15
	{"pve-ha-lrm", Shutdown, "shutdown LRM, stop and freeze all services",
		"the node is shut down on purpose; its guests wait for it"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm", Routine, "restart LRM, freeze all services",
		"only the service restarts, as after an update"}, // PVE/HA/LRM.pm, since 1.0-15
	{"pve-ha-lrm", Shutdown, "{why} LRM, doing maintenance, removing this node from active list",
		"the node is shut down on purpose; its guests move first"}, // PVE/HA/LRM.pm, since 3.0-6
	{"pve-ha-lrm", HAFence, "node needs to be fenced - releasing agent_lock",
		"the node releases its guests to be fenced"}, // PVE/HA/LRM.pm, since 5.1.2
	{"pve-ha-lrm", HAFence, "node need to be fenced - releasing agent_lock",
		"the node releases its guests to be fenced"}, // PVE/HA/LRM.pm, up to 5.1.1
	{"pve-ha-lrm", WatchdogDisarmed, "HA disarm requested, releasing agent lock and watchdog",
		"HA was disarmed on purpose"}, // PVE/HA/LRM.pm, since 5.1.3
	{"pve-ha-lrm", WatchdogDisarmed, "node had no service configured for {rounds} rounds, going idle.",
		"no HA guests on this node: it cannot be fenced"}, // PVE/HA/LRM.pm, since 3.3-1
	{"pve-ha-lrm", Guest, "starting service {service}",
		"HA starts a guest"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm", Guest, "stopping service {service}",
		"HA stops a guest"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm", Guest, "service status {service} started",
		"the guest runs"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm", Guest, "service status {service} stopped",
		"the guest has stopped"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm", GuestFailed, "unable to start service {service} on local node after {count} retries",
		"the guest did not start"}, // PVE/HA/LRM.pm
	{"pve-ha-crm", GuestFailed, "recovering service '{service}' from fenced node '{node}' failed, no recovery node found",
		"the HA rules of the guest allow none of the running nodes"}, // PVE/HA/Manager.pm
	{"pve-ha-lrm", GuestFailed, "unable to start service {service}",
		"the guest did not start"}, // PVE/HA/LRM.pm
	{"pve-ha-crm", WatchdogDisarmed, "cluster had no service configured for {rounds} rounds, going idle.",
		"no HA guests in the cluster"}, // PVE/HA/CRM.pm, since 4.0.6
	{"pve-ha-crm", WatchdogDisarmed, "HA stack fully disarmed, releasing CRM watchdog",
		"HA was disarmed on purpose"}, // PVE/HA/CRM.pm, since 5.1.3
	{"pve-ha-crm", WatchdogArmed, "re-arming HA stack",
		"HA was armed on purpose"}, // PVE/HA/CRM.pm, since 5.1.3
	{"pve-ha-crm", TaskFailed, "could not notify: {error}",
		"the mail about fencing was not sent"}, // PVE/HA/Env/PVE2.pm
	{"pve-ha-crm", Routine, "server received shutdown request",
		"the service ends or restarts"}, // PVE/HA/CRM.pm
	{"pve-ha-crm", HACommand, "got crm command: {command}",
		"a user requested an HA operation such as disarm or migrate"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", HANode, "node '{node}': state changed from '{old}' => '{new}'",
		"unknown: no longer a member; fence, a minute later: its guests are taken over"}, // PVE/HA/NodeStatus.pm
	{"pve-ha-crm", HATakeover, "fencing: acknowledged - got agent lock for node '{node}'",
		"the guests of that node are taken over; no proof that it was fenced"}, // PVE/HA/NodeStatus.pm, since 1.0-36
	{"pve-ha-crm", Guest, "service '{service}': state changed from '{old}' to '{new}'{more}",
		"HA moves or restarts a guest"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", HATakeover, "recover service '{service}' from fenced node '{old}' to node '{new}'",
		"the guest starts on another node"}, // PVE/HA/Manager.pm, since 1.0-22
	{"pve-ha-crm", GuestFailed, "recovery policy for service {service} failed, entering error state. Failed nodes: {nodes}",
		"the guest starts on none of these nodes"}, // PVE/HA/Manager.pm, since 1.0-6
	{"pve-ha-lrm pve-ha-crm", Routine, "starting server",
		"the daemon starts"}, // PVE/Daemon.pm
	{"pve-ha-lrm pve-ha-crm", Routine, "received signal {signal}",
		"the daemon ends, or on HUP restarts"}, // PVE/Daemon.pm
	{"pve-ha-lrm pve-ha-crm", Routine, "server stopped",
		"the daemon ended"}, // PVE/Daemon.pm
	{"pve-ha-lrm", WriteFailed, "unable to write lrm status file - {error}",
		"/etc/pve cannot be written: no quorum, or pmxcfs does not run"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm pve-ha-crm", PmxcfsAbsent, "updating service status from manager failed: {error}",
		"pmxcfs does not run, or does not answer"}, // PVE/HA/LRM.pm
	{"pve-ha-lrm", Routine, "Task '{task}' still active, waiting",
		"a guest takes its time"},
	{"pve-ha-lrm", Guest, "start VM {id}: UPID:{task}",
		"HA starts or stops a guest"},
	{"pve-ha-lrm", Guest, "shutdown VM {id}: UPID:{task}",
		"HA starts or stops a guest"},
	{"pve-ha-lrm", Guest, "starting CT {id}: UPID:{task}",
		"HA starts or stops a guest"},
	{"pve-ha-lrm", Guest, "shutdown CT {id}: UPID:{task}",
		"HA starts or stops a guest"},
	{"pve-ha-crm", Guest, "adding new service '{service}' on node '{node}'",
		"a guest was put under HA"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", Guest, "migrate service '{service}' to node '{node}'{more}",
		"HA moves a guest"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", Guest, "relocate service '{service}' to node '{node}'{more}",
		"HA moves a guest"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", Guest, "moving service '{service}' back to '{node}', node came back from maintenance.",
		"HA moves a guest"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", Guest, "disarm: freezing service '{service}'{more}",
		"HA is disarmed on purpose"}, // PVE/HA/Manager.pm
	{"pve-ha-crm", Routine, "all LRMs disarmed, HA stack is now fully disarmed",
		"HA was disarmed on purpose"}, // PVE/HA/Manager.pm

	// Other daemons.
	{"pvestatd", WriteNoQuorum, "authkey rotation error: {error}no quorum!",
		"this node has no quorum"},
	{"", WriteNoQuorum, "cfs-lock '{lock}' error: no quorum!",
		"this node has no quorum"}, // PVE/Cluster.pm, pve-cluster since 6.4-1
	{"", WriteNoQuorum, "{task}: cfs-lock '{lock}' error: no quorum!",
		"this node has no quorum; pvescheduler logs it every minute"}, // PVE/Cluster.pm, pve-cluster since 6.4-1
	{"", WriteNoQuorum, "error with cfs lock '{lock}': no quorum!",
		"this node has no quorum; pvesr logs it every minute"}, // PVE/Cluster.pm, pve-cluster up to 6.3
	{"", WriteTimeout, "{task}: cfs-lock '{lock}' error: got lock request timeout",
		"the node has quorum, but /etc/pve hangs or cannot be written"}, // PVE/Cluster.pm
	{"", WriteTimeout, "trying to acquire cfs lock '{lock}' ...",
		"/etc/pve hangs or cannot be written"}, // PVE/Cluster.pm
	{"", WriteFailed, "unable to open file '/etc/pve/{file}' - {error}",
		"/etc/pve cannot be written: no quorum, or its disk is full"}, // PVE/Tools.pm
	{"pvestatd", Slow, "status update time ({seconds} seconds)",
		"more than five seconds: storage or network is slow"},
	{"pvestatd", StorageUnreachable, "{storage}: error fetching datastores - 500 Can't connect to {address} ({error})",
		"something outside the cluster cannot be reached either: suspect the shared network"},
	{"pvestatd", WriteTimeout, "authkey rotation error: {error}",
		"/etc/pve cannot be written"},
	{"pve-guests", Shutdown, "all VMs and CTs stopped",
		"the node is shut down cleanly"}, // PVE/API2/Nodes.pm
	{"", Routine, "<{user}> starting task {task}",
		"a task begins"},
	{"", Routine, "<{user}> end task {task}: OK",
		"a task succeeded"},
	{"", TaskFailed, "<{user}> end task {task}: {error}",
		"a task failed"},
	{"", WriteNoQuorum, "{task}cluster not ready - no quorum?",
		"this node has no quorum"}, // PVE/Cluster.pm
}
