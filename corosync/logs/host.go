package logs

// hostMessages are the messages of systemd, the kernel and the clock.
var hostMessages = []Message{
	// Boots, shutdowns and services.
	{"journalctl", Boot, "-- Boot {id} --",
		"another boot begins; the line before shows how the last one ended"},
	{"journalctl", Boot, "-- Reboot --",
		"another boot begins; the line before shows how the last one ended"}, // older versions
	{"systemd-logind", Shutdown, "The system will {action} now!",
		"requested by a user or a program"},
	{"systemd-logind", Shutdown, "System is {action}.",
		"requested by a user or a program"},
	{"systemd-logind", Shutdown, "Powering off...",
		"requested by a user or a program"},
	{"systemd-logind", PowerKey, "Power key pressed short.",
		"the power button, or a soft off of the BMC"},
	{"systemd-logind", PowerKey, "Power key pressed.",
		"the power button, or a soft off of the BMC"}, // older versions
	{"systemd", Shutdown, "Shutting down.",
		"the node shut down cleanly"},
	{"systemd", Shutdown, "Reached target shutdown.target{more}",
		"the node shut down cleanly"},
	{"systemd", Shutdown, "Reached target poweroff.target{more}",
		"the node shut down cleanly to power off"},
	{"systemd", Shutdown, "Reached target reboot.target{more}",
		"the node shut down cleanly to reboot"},
	{"systemd", Routine, "Reached target {target}",
		"a group of services is done"},
	{"systemd-journald", Shutdown, "Journal stopped",
		"the node shut down cleanly"},
	{"systemd-journald", UncleanEnd, "File {file} corrupted or uncleanly shut down, renaming and replacing.",
		"the previous boot did not end cleanly"},
	{"systemd-fsck", UncleanEnd, "{device}: recovering journal",
		"the previous boot did not end cleanly"},
	{"systemd", CorosyncFailed, "corosync.service: Main process exited, code=exited, status={status}",
		"Corosync ended by itself; 8: configuration, 18: already running, 20: a service failed, 21: the ring id could not be stored"},
	{"systemd", CorosyncFailed, "Failed to start corosync.service{more}",
		"Corosync did not start"},
	{"systemd", CorosyncFailed, "Failed to start Corosync Cluster Engine.",
		"Corosync did not start"}, // up to 248
	{"systemd", PmxcfsFailed, "pve-cluster.service: Main process exited, code=exited, status={status}",
		"pmxcfs ended by itself, with an error"},
	{"systemd", PmxcfsCrash, "pve-cluster.service: Main process exited, code={code}, status={status}",
		"pmxcfs died; systemd starts it again"},
	{"systemd", PmxcfsUnstopped, "pve-cluster.service: State 'stop-sigterm' timed out. Killing.",
		"pmxcfs was told to stop, and did not within 10 s"},
	{"systemd", CorosyncKilled, "corosync.service: Sent signal SIGKILL to main process {pid} ({name}) on client request.",
		"somebody ran systemctl kill"},
	{"systemd", PmxcfsFailed, "Failed to start pve-cluster.service{more}",
		"pmxcfs did not start"},
	{"systemd", PmxcfsFailed, "Failed to start The Proxmox VE cluster filesystem.",
		"pmxcfs did not start"}, // up to 248
	{"systemd", DeviceFailed, "Failed to start corosync-qdevice.service{more}",
		"corosync-qdevice did not start"},
	{"systemd", DeviceFailed, "Failed to start Corosync Qdevice daemon.",
		"corosync-qdevice did not start"}, // up to 248
	{"systemd", CorosyncCrash, "corosync.service: Main process exited, code={code}, status={status}",
		"Corosync died: dumped or killed 11/SEGV, 6/ABRT, 9/KILL; systemd does not start it again"},
	{"systemd", ServiceDied, "{unit}: Main process exited, code={code}, status={status}",
		"killed 9/KILL, killed 11/SEGV, dumped 6/ABRT, exited 1/FAILURE"},
	{"systemd", OutOfMemory, "{unit}: A process of this unit has been killed by the OOM killer.",
		"no memory left; the effect depends on the process that was killed"},
	{"systemd", OutOfMemory, "{unit}: Failed with result 'oom-kill'.",
		"no memory left; the effect depends on the process that was killed"},
	{"systemd", ServiceFailed, "{unit}: Control process exited, code={code}, status={status}",
		"a command for the service's start or stop failed"},
	{"systemd", ServiceFailed, "{unit}: Failed with result '{result}'.",
		"signal, core-dump, exit-code, timeout, oom-kill or watchdog"},
	{"systemd", ServiceStopped, "{unit}: Deactivated successfully.",
		"the service ended cleanly"},
	{"systemd", CorosyncStops, "Stopping corosync.service{more}",
		"Corosync was stopped by a user or an update"},
	{"systemd", CorosyncStops, "Stopping Corosync Cluster Engine...",
		"Corosync was stopped by a user or an update"}, // up to 248
	{"systemd", ServiceStops, "Stopping {unit}...",
		"the service is being stopped"},
	{"systemd", ServiceStopped, "Stopped {unit}.",
		"the service ended"},
	{"systemd", ServiceStarts, "Starting {unit}...",
		"the service starts"},
	{"systemd", ServiceStarted, "Started {unit}.",
		"the service runs"},

	// The kernel.
	{"kernel", WatchdogLeftArmed, "watchdog: {device}: watchdog did not stop!",
		"the watchdog was closed but not disarmed; every orderly shutdown logs it too"}, // drivers/watchdog/watchdog_dev.c, since 4.x
	{"kernel", WatchdogFired, "softdog: Initiating system reboot",
		"the software watchdog resets the node; seldom reaches the journal"}, // drivers/watchdog/softdog.c
	{"kernel", KernelStart, "Linux version {version}",
		"the node boots"}, // init/version.c
	{"kernel", Routine, "Command line: {options}",
		"the node boots"}, // init/main.c
	{"kernel", UncleanEnd, "EXT4-fs ({device}): recovery complete",
		"the previous boot did not end cleanly"}, // fs/ext4/super.c
	{"kernel", Panic, "Kernel panic - not syncing: {reason}",
		"the kernel gave up; seldom reaches the journal"}, // kernel/panic.c
	{"kernel", Oops, "BUG: kernel NULL pointer dereference{more}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // arch/x86/mm/fault.c
	{"kernel", Oops, "BUG: unable to handle {more}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // arch/x86/mm/fault.c
	{"kernel", Oops, "Oops: {more}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // arch/x86/kernel/dumpstack.c
	{"kernel", Oops, "general protection fault{more}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // arch/x86/kernel/traps.c
	{"kernel", Oops, "kernel BUG at {place}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // lib/bug.c
	{"kernel", Oops, "Unable to handle kernel {access} at virtual address {more}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // arch/arm64/mm/fault.c
	{"kernel", Oops, "Fixing recursive fault but reboot is needed!",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // kernel/exit.c
	{"kernel", Oops, "{trap}: {code} [#{number}]{more}",
		"the kernel hit an error of its own (an oops); the node often freezes afterwards"}, // arch/x86/kernel/dumpstack.c, arch/arm64/kernel/traps.c
	{"kernel", CPUStuck, "NMI watchdog: BUG: soft lockup{more}",
		"a processor hung; in virtual machines also after a pause"}, // kernel/watchdog.c
	{"kernel", DiskError, "WARNING: Pool '{device}' has encountered an uncorrectable I/O failure{more}",
		"ZFS has suspended a pool: all that uses it hangs"}, // module/zfs/zio.c
	{"kernel", DiskError, "nvme {device}: controller is down; will reset: {more}",
		"a disk has stopped answering"}, // drivers/nvme/host/pci.c
	{"kernel", KernelWarning, "BUG: {more}",
		"the kernel found its own state damaged, and went on"},
	{"kernel", KernelWarning, "WARNING: CPU: {more}",
		"the kernel found something that should not happen, and went on"}, // kernel/panic.c
	{"kernel", KernelWarning, "WARNING: {place}, CPU#{more}",
		"the kernel found something that should not happen, and went on"}, // kernel/panic.c, newer versions
	{"kernel", DiskError, "{layer}I/O error, dev {device}, sector {more}",
		"a disk could not be read or written"}, // block/blk-mq.c
	{"kernel", DiskError, "EXT4-fs error (device {device}){more}",
		"a file system is damaged"}, // fs/ext4/super.c
	{"kernel", OutOfMemory, "{caller} invoked oom-killer: {more}",
		"no memory left: the kernel looks for a process to kill"}, // mm/oom_kill.c
	{"kernel", HardwareError, "EDAC {error} memory {more}",
		"the memory controller reports an error"}, // drivers/edac/edac_mc.c
	{"kernel", HardwareError, "EDAC {controller}: {count} UE {error}",
		"the memory controller reports an error that it could not correct"}, // drivers/edac/edac_mc.c
	{"kernel", HardwareError, "EDAC {controller}: {count} CE {error}",
		"the memory controller reports an error that it corrected"}, // drivers/edac/edac_mc.c
	{"kernel", HardwareError, "mce: Uncorrected hardware memory error {error}",
		"the memory had an error that could not be corrected"}, // arch/x86/kernel/cpu/mce/core.c
	{"kernel", HardwareError, "Memory failure: {error}",
		"the kernel took a faulty page of memory out of use"}, // mm/memory-failure.c
	{"mcelog", HardwareError, "Hardware event. {error}",
		"the processor or memory reports an error"},
	{"rasdaemon", HardwareError, "{task} mce_record: {error}",
		"the processor or memory reports an error"},
	{"rasdaemon", HardwareError, "{task} mc_event{error} error{more}",
		"the memory controller reports an error"},
	{"rasdaemon", HardwareError, "{prefix}mce_record store: {record}",
		"the processor or memory reports an error"}, // ras-record.c
	{"rasdaemon", HardwareError, "{prefix}mc_event store: {record}",
		"the memory controller reports an error"}, // ras-record.c
	{"kernel", HardwareError, "thermal {zone}critical temperature {error}",
		"the node is too hot, and switches itself off"}, // drivers/thermal/thermal_core.c
	{"kernel", CPUStuck, "NMI watchdog: {more} LOCKUP on cpu {cpu}",
		"a processor hung"}, // kernel/watchdog.c
	{"kernel", CPUStuck, "watchdog: BUG: soft lockup - CPU#{cpu} stuck for {seconds}s! [{process}]",
		"a processor hung; in virtual machines also after a pause"}, // kernel/watchdog.c
	{"kernel", CPUStuck, "{prefix}Watchdog detected hard LOCKUP on cpu {cpu}",
		"a processor hung"}, // kernel/watchdog.c
	{"kernel", CPUStuck, "{prefix}INFO: {flavor} detected stalls on CPUs/tasks:{more}",
		"a processor hung; in virtual machines also after a pause"}, // kernel/rcu/tree_stall.h
	{"kernel", CPUStuck, "{prefix}INFO: {flavor} self-detected stall on CPU{more}",
		"a processor hung; in virtual machines also after a pause"}, // kernel/rcu/tree_stall.h
	{"kernel", TaskHangs, "INFO: task {process} blocked for more than {seconds} seconds.",
		"a disk or network storage hangs"}, // kernel/hung_task.c
	{"kernel", TaskHangs, "INFO: task {process} blocked {state} for more than {seconds} seconds.",
		"a disk or network storage hangs"}, // kernel/hung_task.c
	{"kernel", Routine, "hrtimer: interrupt took {ns} ns",
		"harmless by itself"}, // kernel/time/hrtimer.c
	{"kernel", Routine, "perf: interrupt took too long ({ns} > {limit}), lowering kernel.perf_event_max_sample_rate to {rate}",
		"harmless by itself"}, // kernel/events/core.c
	{"kernel", ClockUnstable, "clocksource: timekeeping watchdog on CPU{cpu}: Marking clocksource '{source}' as unstable because the skew is too large:",
		"trouble with the clock, often after a pause"}, // kernel/time/clocksource.c
	{"kernel", CorosyncCrash, "Out of memory: Killed process {pid} (corosync) total-vm:{more}",
		"no memory left: the kernel killed Corosync"}, // mm/oom_kill.c
	{"kernel", OutOfMemory, "Out of memory: Killed process {pid} ({process}) total-vm:{more}",
		"no memory left; the effect depends on the process that was killed"}, // mm/oom_kill.c
	{"kernel", OutOfMemory, "Out of memory: Kill process {pid} ({process}) score {more}",
		"no memory left; the effect depends on the process that was killed"}, // mm/oom_kill.c, older versions
	{"kernel", OutOfMemory, "oom-kill:constraint={more}",
		"no memory left; the effect depends on the process that was killed"}, // mm/oom_kill.c
	{"systemd-oomd", OutOfMemory, "Killed {unit} due to memory {more}",
		"no memory left; the effect depends on the process that was killed"},
	{"kernel", OutOfMemory, "Memory cgroup out of memory: Killed process {pid} ({process}) total-vm:{more}",
		"a container or service used up its memory"}, // mm/oom_kill.c
	{"kernel", CorosyncCrash, "corosync[{pid}]: segfault at {address} ip {ip} sp {sp} error {error} in {file}",
		"Corosync crashed"}, // arch/x86/mm/fault.c
	{"kernel", Segfault, "{process}[{pid}]: segfault at {address} ip {ip} sp {sp} error {error} in {file}",
		"the program crashed; always on the same core: suspect the processor"}, // arch/x86/mm/fault.c
	{"kernel", HardwareError, "mce: [Hardware Error]: {error}",
		"the processor or memory reports an error"}, // arch/x86/kernel/cpu/mce
	{"kernel", HardwareError, "{source}[Hardware Error]: {error}",
		"the firmware reports a hardware error"}, // drivers/acpi/apei/ghes.c
	{"kernel", ResetReason, "x86/amd: Previous system reset reason [{code}]: {reason}",
		"why the processor was last reset, as recorded by the processor"}, // arch/x86/kernel/cpu/amd.c, since 6.16
	{"kernel", CarrierDown, "{card}: Link is down",
		"a network card lost its carrier; if on all nodes at once, suspect the switch"}, // drivers/net, tg3, r8169
	{"kernel", CarrierDown, "{card}: {more}NIC Link is Down",
		"a network card lost its carrier; if on all nodes at once, suspect the switch"}, // drivers/net, e1000e, igb, ixgbe, i40e, ice, bnxt_en, bnx2x
	{"kernel", CarrierDown, "{card}: Link down",
		"a network card lost its carrier; if on all nodes at once, suspect the switch"}, // drivers/net, mlx5_core
	{"kernel", CarrierDown, "{card}: Link is Down",
		"a network card lost its carrier; if on all nodes at once, suspect the switch"}, // drivers/net/phy, r8169
	{"kernel", CarrierDown, "{card}: {more}NIC Copper Link is Down",
		"a network card lost its carrier; if on all nodes at once, suspect the switch"}, // drivers/net, bnx2
	{"kernel", CarrierUp, "{card}: Link is Up - {speed}",
		"a network card has a carrier"}, // drivers/net/phy, r8169
	{"kernel", CarrierUp, "{card}: {more}NIC Copper Link is Up{speed}",
		"a network card has a carrier"}, // drivers/net, bnx2
	{"kernel", CarrierUp, "{card}: Link is up at {speed}",
		"a network card has a carrier"}, // drivers/net, tg3, r8169
	{"kernel", CarrierUp, "{card}: {more}NIC Link is Up{speed}",
		"a network card has a carrier"}, // drivers/net, e1000e, igb, ixgbe, i40e, ice, bnxt_en, bnx2x
	{"kernel", CarrierUp, "{card}: Link up",
		"a network card has a carrier"}, // drivers/net, mlx5_core
	{"kernel", Routine, "tg3 {card}: Tigon3 {details}",
		"the node boots"}, // drivers/net/ethernet/broadcom/tg3.c
	{"kernel", CardHangs, "e1000e {card}: Detected Hardware Unit Hang:",
		"the network card has stopped sending, although it has a carrier"}, // drivers/net/ethernet/intel/e1000e/netdev.c
	{"kernel", CardHangs, "{card}Detected Hardware Unit Hang:",
		"the network card has stopped sending, although it has a carrier"}, // the same, as people shorten it
	{"kernel", CardHangs, "{card}: NETDEV WATCHDOG: CPU: {cpu}: transmit queue {queue} timed out {ms} ms",
		"the network card has stopped sending, although it has a carrier"}, // net/sched/sch_generic.c, 6.x
	{"kernel", CardHangs, "NETDEV WATCHDOG: {card} ({driver}): transmit queue {queue} timed out",
		"the network card has stopped sending, although it has a carrier"}, // net/sched/sch_generic.c, up to 5.x
	{"kernel", BondPortDown, "{bond}: (slave {port}): link status definitely down, disabling slave",
		"a port of a bond is down"}, // drivers/net/bonding/bond_main.c
	{"kernel", BondDown, "{bond}: now running without any active interface!",
		"all ports of a bond are down"}, // drivers/net/bonding/bond_main.c
	{"kernel", BridgePort, "{bridge}: port {number}({port}) entered {state} state",
		"disabled: no carrier, or removed; normal for the tap and veth ports of guests"}, // net/bridge/br_stp.c
	{"kernel", Loop, "{bridge}: received packet on {port} with own address as source address{more}",
		"a loop or an echo in the network"}, // net/bridge/br_fdb.c
	{"kernel", Suppressed, "net_ratelimit: {count} callbacks suppressed",
		"repetitions of the previous line were suppressed"}, // net/core

	// What quorumwatch measured, from its traces.
	{"quorumwatch", LinkDown, "no packet from node {node} arrives on link {link}",
		"measured by quorumwatch; after such a silence Corosync marks the link as down"},
	{"quorumwatch", LinkUp, "packets from node {node} arrive again on link {link}",
		"measured by quorumwatch"},
	{"quorumwatch", NoLinks, "no packet from node {node} arrives on any link",
		"measured by quorumwatch"},
	{"quorumwatch", TokenLate, "Corosync: token has not been received",
		"three quarters of the token timeout passed without the token"},
	{"quorumwatch", TokenLost, "Corosync: a processor failed, forming new configuration",
		"the token timeout expired on this node; this does not mean that a node failed"},

	// Watchdogs of other programs.
	{"systemd", WatchdogOther, "Using hardware watchdog {details}",
		"systemd has the watchdog device: with RuntimeWatchdogSec, and during every reboot"}, // src/shared/watchdog.c
	{"systemd", WatchdogOther, "Hardware watchdog '{driver}', version {version}",
		"systemd has the watchdog device: with RuntimeWatchdogSec, and during every reboot"}, // older versions
	{"watchdog", WatchdogOtherFired, "shutting down the system because of error {reason}",
		"a check of the watchdog daemon failed: it restarts the node"}, // src/shutdown.c
	{"watchdog wd_keepalive", WatchdogOther, "watchdog now set to {seconds} seconds",
		"the watchdog daemon has the watchdog device"},

	// Power.
	{"upsmon nut-monitor", OnBattery, "UPS {ups} on battery",
		"the mains failed"}, // clients/upsmon.c
	{"apcupsd", OnBattery, "Power failure.",
		"the mains failed"}, // src/action.c

	// Ceph, which gives up before pmxcfs does.
	{"ceph-mon", DiskNearlyFull, "{monitor} reached critical levels of available space on local monitor storage -- shutdown!",
		"less than 5 % of the disk is free: the monitor ends"}, // mon/DataHealthService.cc

	// The clock.
	{"chronyd", ClockStepped, "System clock was stepped by {seconds} seconds",
		"times before and after are not comparable; a step forward by more than a minute makes HA fence the node"}, // local.c
	{"chronyd", ClockWrong, "System clock wrong by {seconds} seconds",
		"the clock of this node was wrong"}, // reference.c
	{"chronyd", ClockStepped, "Backward time jump detected!",
		"the clock was set; times before and after are not comparable"},
	{"ntpd ntpdate ntpdig", ClockStepped, "CLOCK: time stepped by {seconds}",
		"the clock was set; times before and after are not comparable"},
	{"ntpdate", ClockStepped, "step time server {address} offset {seconds} sec",
		"the clock was set; times before and after are not comparable"},
	{"systemd", ClockStepped, "Time has been changed",
		"the clock was set; times before and after are not comparable"},
	{"systemd-journald", ClockStepped, "Time jumped backwards, rotating.",
		"the clock was set; times before and after are not comparable"},
	{"systemd-resolved", ClockStepped, "Clock change detected. Flushing caches.",
		"the clock was set; times before and after are not comparable"},
	{"systemd-timedated", ClockStepped, "Changed local time to {time}",
		"the clock was set; times before and after are not comparable"},
	{"chronyd", ClockStepped, "Forward time jump detected!",
		"the host was suspended"},
}
