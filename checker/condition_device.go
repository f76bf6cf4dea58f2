package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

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
	{Code: CodeDeviceStopped, Severity: Critical, Advice: "on that node: `systemctl restart corosync-qdevice`"},
	{Code: CodeDeviceRefused, Severity: Critical, Advice: "`journalctl -u corosync-qnetd` on the QDevice's host shows why it refuses the node"},
	{Code: CodeDeviceHeuristics, Severity: Warning, Advice: "run the commands of quorum.device.heuristics on that node, and repair what they test"},
}

// deviceKind is how one DeviceProblem is reported.
type deviceKind struct {
	problem DeviceProblem
	code    string

	// key is that of its incident. It has no place: nodes notice one fault at different times, and the key must not
	// change.
	key string

	cause incident.Cause
	delay time.Duration // The time until its incident opens.
}

// deviceKinds is in order of precedence: an incident describes the first kind with its key that some node has. The
// delays let the other nodes notice the same fault, and let a daemon restart.
var deviceKinds = []deviceKind{
	{DeviceUnreachable, CodeDeviceUnreachable, "device", incident.DeviceUnreachable, 2 * time.Second},
	{DeviceClosed, CodeDeviceUnreachable, "device", incident.DeviceUnreachable, 2 * time.Second},
	{DeviceLossy, CodeDeviceLoss, "device", incident.DeviceLoss, 2 * time.Second},
	{DeviceStopped, CodeDeviceStopped, "device/daemon", incident.DeviceStopped, 10 * time.Second},
	{DeviceRefused, CodeDeviceRefused, "device/daemon", incident.DeviceRefused, 0},
	{DeviceHeuristics, CodeDeviceHeuristics, "device/heuristics", incident.DeviceHeuristics, 2 * time.Second},
}

const (
	// devicePagedAfter is how long a node may lack the device before that is critical. Its host can reboot in that
	// time.
	devicePagedAfter = 2 * time.Minute

	// A path to the device that fails within sameFault of a cut between nodes has failed with it.
	sameFault = 30 * time.Second

	// rejoinFor is how long after such a cut the nodes may need to get the device back.
	rejoinFor = 30 * time.Second
)

// deviceFault is one problem, with all nodes that have it.
type deviceFault struct {
	deviceKind
	nodes []uint32
	since time.Time // When the first node had it.
	seen  time.Time // When this agent first saw it.
	loss  float64   // The highest loss of any of the nodes.
}

// deviceFaults returns the present problems, in the order of deviceKinds.
func deviceFaults(f *facts) []deviceFault {
	if f.device == nil {
		return nil
	}

	var faults []deviceFault
	for _, kind := range deviceKinds {
		fault := deviceFault{deviceKind: kind, since: f.now, seen: f.now}

		for i, n := range f.device.Nodes {
			if n.Problem == kind.problem {
				fault.nodes = append(fault.nodes, n.ID)
				fault.since = instants.Earlier(fault.since, n.Since)
				fault.seen = instants.Earlier(fault.seen, cmp.Or(f.deviceStates[i].seen, f.started))
				fault.loss = max(fault.loss, n.LossRatio)
			}
		}

		if len(fault.nodes) > 0 {
			faults = append(faults, fault)
		}
	}

	return faults
}

// deviceConditions reports the problems with the quorum device, as findings and as conditions.
func deviceConditions(f *facts, prev *incident.Conditions, ofPaths []Incident) ([]condition, []Finding) {
	var conditions []condition
	var findings []Finding

	for _, fault := range deviceFaults(f) {
		where := deviceTarget(f, fault.nodes)
		c := condition{
			Condition:   incident.Condition{Key: fault.key, Cause: fault.cause, Severity: Warning, Since: fault.since, Nodes: fault.nodes},
			account:     deviceAccount(f, fault, where),
			instruction: deviceInstruction(f, fault.problem, where),
		}
		if fault.problem >= DeviceUnreachable && f.ago(fault.since) >= devicePagedAfter {
			c.Severity = Critical
		}

		var key string
		before := prev.Find(fault.key)
		open := before != nil && lasts(f, before) // One in its calm period does not take a new fault from its cut.
		same := slices.IndexFunc(conditions, func(other condition) bool { return other.Key == fault.key })

		switch cut := cutWithDevice(f, fault, ofPaths); {
		case same >= 0:
			key = fault.key
			conditions[same].Severity = max(conditions[same].Severity, c.Severity)
			conditions[same].account.add(incident.EffectSecondFault, c.account.fault.Text)
		case !open && cut != nil:
			key = cut.Key
		case open, f.ago(fault.seen) >= fault.delay:
			key = fault.key
			conditions = append(conditions, c)
		}

		findings = append(findings, Finding{
			Code:     fault.code,
			Severity: c.Severity,
			Subject:  Names(f.refs(fault.nodes)),
			Since:    fault.since,
			Title:    c.account.fault.Text,
			Details:  c.account.effectTexts(),
			Advice:   worded(c.instruction).String(),
			Incident: key,
			Evidence: format.Values{"host": f.device.Host, "problem": fault.problem},
		})
	}

	return conditions, findings
}

// deviceInstruction returns the one thing to do about a problem that some nodes have with the device.
func deviceInstruction(f *facts, problem DeviceProblem, nodes incident.Target) incident.Instruction {
	in := incident.Instruction{Target: nodes}

	switch all := nodes.Kind == incident.TargetAllNodes || everyPathDown(f, problem); {
	case problem == DeviceUnreachable && all:
		in.Action, in.Target = incident.ActionStartDeviceHost, deviceHost(f)
	case problem == DeviceUnreachable:
		in.Action = incident.ActionRepairDevicePath
	case problem == DeviceClosed && (all || !someNodeReachesPort(f)):
		in.Action, in.Target, in.Command = incident.ActionRestartQnetd, deviceHost(f), systemctl("restart", "corosync-qnetd")
	case problem == DeviceClosed:
		in.Action = incident.ActionOpenDevicePort
	case problem == DeviceLossy:
		in.Action = incident.ActionStopDeviceLoss
	case problem == DeviceStopped:
		in.Action, in.Command = incident.ActionStartQdevice, systemctl("enable", "--now", "corosync-qdevice")
	case problem == DeviceRefused:
		in.Action, in.Target, in.Command = incident.ActionReadQnetdLog, deviceHost(f), incident.Command{"journalctl", "-u", "corosync-qnetd"}
	default:
		in.Action = incident.ActionRepairHeuristics
	}

	prospect := f.standing.prospect
	if (problem == DeviceUnreachable || problem == DeviceClosed) && prospect != nil && prospect.SpareNodes == 0 {
		in.Avoid = incident.AvoidStopOfAnyNode
	}

	return in
}

// cutWithDevice returns the incident that explains a fault of the path to the device: a cut between nodes that began at
// the same time. The device is a fault of its own if this node has quorum and the nodes still lack it after a while.
func cutWithDevice(f *facts, fault deviceFault, open []Incident) *Incident {
	if fault.problem != DeviceUnreachable {
		return nil
	}

	for k := range open {
		i := &open[k]
		if i.Place.Link != incident.AllLinks || i.Began().Sub(fault.since).Abs() > sameFault {
			continue
		}

		cutOff := !slices.ContainsFunc(fault.nodes, func(n uint32) bool { return !slices.Contains(i.Lost, n) })
		if i.NoQuorum || cutOff || f.ago(lastChange(i)) < rejoinFor {
			return i
		}
	}

	return nil
}

// lastChange returns the time of the newest line in the timeline of an incident, such as a member that is lost or
// returns.
func lastChange(i *Incident) time.Time { return i.Timeline[len(i.Timeline)-1].At }
