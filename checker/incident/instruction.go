package incident

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Instruction is the recommended action for a fault. It has all that is needed to carry the action out, and to put it into words.
type Instruction struct {
	// Action is what to do.
	Action Action `json:"action"`

	// Target is what to do it to.
	Target Target `json:"target,omitzero"`

	// Command carries the action out. It runs on the nodes of Target, or on its address if it has no nodes.
	Command Command `json:"command,omitempty"`

	// Then is a second command, which runs after the first whether or not that succeeds.
	Then Command `json:"then,omitempty"`

	// Reconnect says that the nodes of Target have lost paths to the others, too, which need repair as well.
	Reconnect bool `json:"reconnect,omitempty"`

	// MayBeOff are unreachable nodes that may have lost power, if ActionRepair finds nothing to repair. If Running is set, they are
	// the nodes that do not answer at their management addresses either.
	MayBeOff []model.NodeRef `json:"may_be_off,omitempty"`

	// MayBeSwitch says that this node has lost all others at once, as each node does when a switch fails.
	MayBeSwitch bool `json:"may_be_switch,omitempty"`

	// Switch has the links whose switch is to be checked, because all nodes are running and none reaches another one.
	Switch []int `json:"switch,omitempty"`

	// SilentOnManagement are the nodes of ActionStartOrRepair that have fallen silent on the management network at the same moment.
	SilentOnManagement []model.NodeRef `json:"silent_on_management,omitempty"`

	// Fenced says that the nodes of ActionStartOrRepair have been fenced, so that they boot by themselves unless they are off.
	Fenced bool `json:"fenced,omitempty"`

	// Running are silent nodes that answer at their management addresses, so that nobody needs to check their power.
	Running []model.NodeRef `json:"running,omitempty"`

	// Down are the other links that are down at Target. ActionRepairOtherLinks repairs them.
	Down []int `json:"down,omitempty"`

	// DownSince is since when all of them are down. It is zero if that is unknown.
	DownSince time.Time `json:"down_since,omitzero"`

	// Port is the reporting node's end of the link to repair, if that node is at an end and knows its port.
	Port LinkPort `json:"port,omitzero"`

	// Queue is the queue that ActionLimitTraffic empties, or the first step of ActionRelieveRing, if it is known.
	Queue Queue `json:"queue,omitzero"`

	// Diversion has the commands of ActionUseBackupLink.
	Diversion *Diversion `json:"diversion,omitempty"`

	// Joined are the new members of ActionAwaitJoin, if the reporting node has seen them join.
	Joined []model.NodeRef `json:"joined,omitempty"`

	// Mitigation is a setting with which Corosync tolerates the fault until the action has ended it.
	Mitigation *Mitigation `json:"cure,omitempty"`

	// Absent are the nodes that must be members again before corosync.conf may change. There is no Mitigation until then.
	Absent []model.NodeRef `json:"absent,omitempty"`

	// Measuring is true just after a change of corosync.conf. Mitigation is nil until the agent has measured the new setting.
	Measuring bool `json:"measuring,omitempty"`

	// Disarm says that the paths are too unreliable for HA, so that it is safer disarmed. HAVersion is then that of
	// pve-ha-manager, if it is known.
	Disarm    bool   `json:"disarm,omitempty"`
	HAVersion string `json:"ha_version,omitempty"`

	// Avoid is what must not be done meanwhile.
	Avoid Caution `json:"avoid,omitempty"`

	// Needed are the nodes that AvoidStopOnThisSide is about.
	Needed []model.NodeRef `json:"needed,omitempty"`

	// Saves are the nodes whose fencing the action prevents.
	Saves []model.NodeRef `json:"saves,omitempty"`

	// Deadline is the time from the Report until the action comes too late for one of them. It is nil if that is unknown.
	Deadline *format.Seconds `json:"deadline,omitempty"`
}

// Diversion moves Corosync's traffic from the link of a Target to a backup link, as corosync.Diversion describes.
type Diversion struct {
	Nodes []model.NodeRef `json:"nodes"` // Both commands run on each of them.
	To    int             `json:"to"`    // the backup link

	// Command and Undo are lines for a root shell.
	Command string `json:"command"`
	Undo    string `json:"undo"`
}

// LinkPort is where a link begins on a node.
type LinkPort struct {
	Node model.NodeRef `json:"node"`
	Name string        `json:"name"` // of the only physical port, or else of the interface
}

// Command is a program and its arguments.
type Command []string

// String returns the command as it is typed into a shell.
func (c Command) String() string {
	words := make([]string, len(c))
	for i, word := range c {
		words[i] = input.ShellWord(word)
	}

	return strings.Join(words, " ")
}

// Action is what an Instruction asks for.
type Action string

// The actions that repair nothing.
const (
	ActionNone      Action = "none"       // the condition has ended
	ActionFindCause Action = "find-cause" // the fault has ended
	ActionReadLog   Action = "read-log"   // nothing explains what the ring has lost
	ActionAwaitRing Action = "await-ring" // the paths work again, and Corosync has yet to take the nodes back
	ActionWatch     Action = "watch"      // something is wrong, and its place is not known yet
	ActionAwaitHA   Action = "await-ha"   // HA has yet to start the guests of fenced nodes
)

// The actions on paths.
const (
	ActionRepair           Action = "repair"             // make them carry packets again
	ActionRepairOrDevice   Action = "repair-or-device"   // repair them, or this side's path to the quorum device
	ActionStartOrRepair    Action = "start-or-repair"    // start Nodes if they are off, or else repair the paths by the deadline
	ActionRepairLostLinks  Action = "repair-lost-links"  // only Corosync knows which they are
	ActionRepairOtherLinks Action = "repair-other-links" // the target's link is the last that works there
	ActionRemoveFilter     Action = "remove-filter"      // let Corosync's packets pass
	ActionStopLoss         Action = "stop-loss"          // find the port that drops packets
	ActionLimitTraffic     Action = "limit-traffic"      // stop what fills them
	ActionAlignMTU         Action = "align-mtu"          // set one MTU on all hops
	ActionRemoveBondMember Action = "remove-bond-member" // take the faulty member out
	ActionUseBackupLink    Action = "use-backup-link"    // they are too unreliable for HA: move Corosync's traffic off them, and then repair them
)

// The actions on nodes.
const (
	ActionReduceLoad     Action = "reduce-load"
	ActionRaiseAddress   Action = "raise-address" // repair what keeps it from sending
	ActionReviveCorosync Action = "revive-corosync"
	ActionCheckGuests    Action = "check-guests" // after a countdown
	ActionKeepOff        Action = "keep-off"     // after a forced quorum, keep them off until the network is repaired; if they run, Across instead
	ActionBringBack      Action = "bring-back"   // let missing nodes vote again
)

// The actions on a node whose watchdog counts down.
const (
	ActionRestoreQuorum   Action = "restore-quorum" // reconnect it to the other nodes, and start those that are off
	ActionRestoreRing     Action = "restore-ring"   // repair its paths to all other nodes
	ActionStartCorosync   Action = "start-corosync"
	ActionRestartCorosync Action = "restart-corosync"
	ActionStartPmxcfs     Action = "start-pmxcfs"
	ActionRestartPmxcfs   Action = "restart-pmxcfs"
	ActionContinueLRM     Action = "continue-lrm" // the command ends a wait for /etc/pve, and the next one a stop by a signal
	ActionContinueCRM     Action = "continue-crm"
	ActionRepairServices  Action = "repair-services" // the command shows which has failed
	ActionWait            Action = "wait"            // the watchdog is about to be renewed
	ActionAwaitJoin       Action = "await-join"      // pmxcfs is probably sending its database to a new member
	ActionExpectReset     Action = "expect-reset"    // it is most likely too late
	ActionAcceptReset     Action = "accept-reset"    // it is too late
)

// The actions on the quorum device, and on the paths from the nodes of the target to it.
const (
	ActionRepairDevice     Action = "repair-device"
	ActionStartDeviceHost  Action = "start-device-host"
	ActionRestartQnetd     Action = "restart-qnetd"
	ActionReadQnetdLog     Action = "read-qnetd-log"
	ActionRepairDevicePath Action = "repair-device-path"
	ActionOpenDevicePort   Action = "open-device-port"
	ActionStopDeviceLoss   Action = "stop-device-loss"
	ActionStartQdevice     Action = "start-qdevice"
	ActionRepairHeuristics Action = "repair-heuristics"
)

// The actions on the daemons and the guests of HA.
const (
	ActionStartLRM       Action = "start-lrm"
	ActionReviveHA       Action = "revive-ha" // free a daemon that waits for /etc/pve, or start it
	ActionReadManagerLog Action = "read-manager-log"
	ActionOfferNode      Action = "offer-node"   // bring the nodes back, or let the rules allow another one
	ActionRelieveRing    Action = "relieve-ring" // the paths of the target are the last ones, and too unreliable for HA: repair the others first
	ActionClearError     Action = "clear-error"  // disable the guest, repair it, and start it
)

// The actions that restore protection.
const (
	ActionArmHA      Action = "arm-ha" // the command runs on any node
	ActionStartAgent Action = "start-agent"

	ActionEndMaintenance    Action = "end-maintenance" // the command runs on any node, with the name of each node of the target
	ActionEndRelief         Action = "end-relief"      // undo the emergency timers
	ActionRepairReplication Action = "repair-replication"
)

// The actions on the hardware of nodes.
const (
	ActionRepairPort       Action = "repair-port"        // check its cable, its transceiver and its switch port
	ActionFreeSpace        Action = "free-space"         // delete files on the system disk, and then run the commands, if there are any
	ActionThawDisk         Action = "thaw-disk"          // if the command does not help, the disk itself hangs
	ActionRestartAfterDisk Action = "restart-after-disk" // pmxcfs writes nothing more after an error
	ActionRestoreStorage   Action = "restore-storage"    // the command lists the mounted storages
)

// Caution is what an Instruction forbids.
type Caution string

// The cautions.
const (
	AvoidForcedQuorum    Caution = "forced-quorum"    // pvecm expected
	AvoidStopOnThisSide  Caution = "stop-on-side"     // stopping a node on the side of the reporting one
	AvoidStopOfAnyNode   Caution = "stop-any-node"    // stopping a node before the device votes again
	AvoidOtherLinks      Caution = "other-links"      // work on a link other than that of the target
	AvoidCorosyncRestart Caution = "corosync-restart" // restarting Corosync
	AvoidKillingHA       Caution = "kill-ha"          // killing pve-ha-lrm or pve-ha-crm
)
