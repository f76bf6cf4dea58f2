package checker

// The codes of findings about the quorum device.
const (
	CodeDeviceUnreachable = "device-unreachable"
	CodeDeviceLoss        = "device-loss"
	CodeDeviceStopped     = "device-stopped"
	CodeDeviceRefused     = "device-refused"
	CodeDeviceHeuristics  = "device-heuristics"
)

// deviceEntries is the part of the catalogue about the quorum device.
var deviceEntries = []Entry{
	{Code: CodeDeviceUnreachable, Severity: Critical, Advice: "repair the path to the QDevice's host, or start corosync-qnetd there"},
	{Code: CodeDeviceLoss, Severity: Warning, Advice: "find the hop that drops packets on the way to the QDevice's host"},
	{Code: CodeDeviceStopped, Severity: Critical, Advice: "on that node, run `systemctl restart corosync-qdevice`"},
	{Code: CodeDeviceRefused, Severity: Critical, Advice: "`journalctl -u corosync-qnetd` on the QDevice's host shows why it refuses the node"},
	{Code: CodeDeviceHeuristics, Severity: Warning, Advice: "run the commands of quorum.device.heuristics on that node, and repair what they test"},
}

// The codes of findings about HA's own health.
const (
	codeHAManager = "ha-manager-dead"
	codeHALRM     = "ha-lrm-dead"
	codeHAGuest   = "ha-guest-stuck"
)

// haEntries is the part of the catalogue about HA's own health.
var haEntries = []Entry{
	{Code: codeHAManager, Severity: Critical, Advice: "on one node, run `systemctl restart pve-cluster; systemctl start pve-ha-crm`"},
	{Code: codeHALRM, Severity: Critical, Advice: "on that node, run `systemctl restart pve-cluster; systemctl start pve-ha-lrm`"},
	{Code: codeHAGuest, Severity: Critical, Advice: "`ha-manager status` shows the guests, and `journalctl -u pve-ha-crm` on the manager's node the reason"},
}

// The codes of findings about the nodes' hardware.
const (
	codePort    = "port-degraded"
	codeDisk    = "system-disk"
	codeStorage = "status-stale"
)

// hostEntries is the part of the catalogue about the nodes' hardware.
var hostEntries = []Entry{
	{Code: codePort, Severity: Warning, Advice: "check the port's cable, transceiver and switch port"},
	{Code: codeDisk, Severity: Critical, Advice: "on that node, run `df -h /var/lib` and `dmesg`"},
	{Code: codeStorage, Severity: Critical, Advice: "on that node, run `grep /mnt/pve /proc/mounts` and `systemctl status pvestatd`"},
}

// The codes of findings about guests.
const (
	CodeLowReserve  = "low-reserve"
	CodeReplication = "replication-failing"
)

// guestEntries is the part of the catalogue about guests.
var guestEntries = []Entry{
	{Code: CodeLowReserve, Severity: Info, Advice: "give the other nodes what the guest needs, or restrict it to suitable nodes with a strict HA rule"},
	{Code: CodeReplication, Severity: Warning, Advice: "on that node, `pvesr status` shows the error; if the node is fenced, the guest will lose all data written since its last replication"},
}
