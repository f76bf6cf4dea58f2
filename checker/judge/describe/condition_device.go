package describe

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// deviceKind is how one DeviceProblem is reported.
type deviceKind struct {
	problem checker.DeviceProblem
	code    string

	// key is the key of its incident. It names no nodes, because nodes notice the same fault at different times, and
	// the key must not change meanwhile.
	key string

	cause incident.Cause
	delay time.Duration // The time until its incident opens.
}

// deviceKinds is in order of precedence: an incident describes the first kind with its key that some node has. The
// delays let the other nodes notice the same fault, and let a daemon restart.
var deviceKinds = []deviceKind{
	{checker.DeviceUnreachable, checker.CodeDeviceUnreachable, "device", incident.DeviceUnreachable, 2 * time.Second},
	{checker.DeviceClosed, checker.CodeDeviceUnreachable, "device", incident.DeviceUnreachable, 2 * time.Second},
	{checker.DeviceLossy, checker.CodeDeviceLoss, "device", incident.DeviceLoss, 2 * time.Second},
	{checker.DeviceStopped, checker.CodeDeviceStopped, "device/daemon", incident.DeviceStopped, 10 * time.Second},
	{checker.DeviceRefused, checker.CodeDeviceRefused, "device/daemon", incident.DeviceRefused, 0},
	{checker.DeviceHeuristics, checker.CodeDeviceHeuristics, "device/heuristics", incident.DeviceHeuristics, 2 * time.Second},
}

const (
	// devicePagedAfter is how long a node may lack the device before that is critical. Its host can reboot in that
	// time.
	devicePagedAfter = 2 * time.Minute

	// sameFault is the time within which the path to the QDevice must fail, before or after a network partition, to count as part of
	// the same fault.
	sameFault = 30 * time.Second

	// rejoinFor is how long after such a partition the nodes may need to reconnect to the QDevice.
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
func deviceFaults(f *facts.Facts) []deviceFault {
	if f.Device == nil {
		return nil
	}

	var faults []deviceFault
	for _, kind := range deviceKinds {
		fault := deviceFault{deviceKind: kind, since: f.Now, seen: f.Now}

		for i, n := range f.Device.Nodes {
			if n.Problem == kind.problem && !facts.StoppedForShutdown(f, f.DeviceStates[i]) {
				fault.nodes = append(fault.nodes, n.ID)
				fault.since = instants.Earlier(fault.since, n.Since)
				fault.seen = instants.Earlier(fault.seen, cmp.Or(f.DeviceStates[i].Seen, f.Started))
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
func deviceConditions(f *facts.Facts, prev *incident.Conditions, ofPaths []checker.Incident) ([]Condition, []checker.Finding) {
	var conditions []Condition
	var findings []checker.Finding

	for _, fault := range deviceFaults(f) {
		where := deviceTarget(f, fault.nodes)
		c := Condition{
			Key: fault.key, Cause: fault.cause, Severity: checker.Warning, Since: fault.since, Nodes: fault.nodes,
			Account:     deviceAccount(f, fault, where),
			instruction: deviceInstruction(f, fault.problem, where),
			Everywhere:  everyNode(f, fault.nodes) || (fault.cause == incident.DeviceUnreachable && everyPathDown(f, fault.problem)),
		}
		if fault.problem >= checker.DeviceUnreachable && f.Ago(fault.since) >= devicePagedAfter {
			c.Severity = checker.Critical
		}

		var key string
		before := prev.Find(fault.key)
		// An incident in its recovery period does not count as open. Otherwise it would claim a new fault that belongs to a network
		// partition.
		open := before != nil && facts.FaultLasts(f, before)
		same := slices.IndexFunc(conditions, func(other Condition) bool { return other.Key == fault.key })

		switch cut := cutWithDevice(f, fault, ofPaths); {
		case same >= 0:
			// A problem of higher precedence already has this key. Two conditions must not share a key, so add this one as a second
			// fault.
			key = fault.key
			conditions[same].Severity = max(conditions[same].Severity, c.Severity)
			conditions[same].Account.add(incident.EffectSecondFault, c.Account.Fault.Text)
		case !open && cut != nil:
			// The QDevice was lost together with other nodes. A separate incident would alert twice about one network fault.
			key = cut.Key
		case open, f.Ago(fault.seen) >= fault.delay:
			// A new problem waits for its delay, so that a restart of a daemon opens no incident.
			key = fault.key
			conditions = append(conditions, c)
		}

		findings = append(findings, checker.Finding{
			Code:     fault.code,
			Severity: c.Severity,
			Subject:  checker.Names(f.Refs(fault.nodes)),
			Since:    fault.since,
			Title:    c.Account.Fault.Text,
			Details:  c.Account.effectTexts(),
			Advice:   checker.InstructionWords(c.instruction).String(),
			Incident: key,
			Evidence: format.Values{"host": f.Device.Host, "problem": fault.problem},
		})
	}

	return conditions, findings
}

// deviceInstruction returns the recommended action for a problem that some nodes have with the QDevice.
func deviceInstruction(f *facts.Facts, problem checker.DeviceProblem, nodes incident.Target) incident.Instruction {
	in := incident.Instruction{Target: nodes}

	switch all := nodes.Kind == incident.TargetAllNodes || everyPathDown(f, problem); {
	case problem == checker.DeviceUnreachable && all:
		in.Action, in.Target = incident.ActionStartDeviceHost, deviceHost(f)
	case problem == checker.DeviceUnreachable:
		in.Action = incident.ActionRepairDevicePath
	case problem == checker.DeviceClosed && (all || !someNodeReachesPort(f)):
		// No node has evidence that corosync-qnetd listens. If one had, a firewall would be the cause, and a restart of the server
		// would only interrupt the vote of the other nodes.
		in.Action, in.Target, in.Command = incident.ActionRestartQnetd, deviceHost(f), checker.Systemctl("restart", "corosync-qnetd")
	case problem == checker.DeviceClosed:
		in.Action = incident.ActionOpenDevicePort
	case problem == checker.DeviceLossy:
		in.Action = incident.ActionStopDeviceLoss
	case problem == checker.DeviceStopped:
		in.Action, in.Command = incident.ActionStartQdevice, checker.Systemctl("enable", "--now", "corosync-qdevice")
	case problem == checker.DeviceRefused:
		in.Action, in.Target, in.Command = incident.ActionReadQnetdLog, deviceHost(f), incident.Command{"journalctl", "-u", "corosync-qnetd"}
	default:
		in.Action = incident.ActionRepairHeuristics
	}

	prospect := f.Standing.Prospect
	if (problem == checker.DeviceUnreachable || problem == checker.DeviceClosed) && prospect != nil && prospect.SpareNodes == 0 {
		in.Avoid = incident.AvoidStopOfAnyNode
	}

	return in
}

// cutWithDevice returns the incident of a network partition that began when the path to the QDevice failed, or nil. The QDevice counts
// as a separate fault if this node has quorum and nodes that are still members cannot reach the QDevice after rejoinFor.
func cutWithDevice(f *facts.Facts, fault deviceFault, open []checker.Incident) *checker.Incident {
	if fault.problem != checker.DeviceUnreachable {
		return nil
	}

	for k := range open {
		i := &open[k]
		if i.Place.Link != incident.AllLinks || i.Began().Sub(fault.since).Abs() > sameFault {
			continue
		}

		cutOff := !slices.ContainsFunc(fault.nodes, func(n uint32) bool { return !slices.Contains(i.Lost, n) })
		if i.NoQuorum || cutOff || f.Ago(lastChange(i)) < rejoinFor {
			return i
		}
	}

	return nil
}

// lastChange returns the time of the newest event in the timeline of an incident, such as the loss or the return of a member.
func lastChange(i *checker.Incident) time.Time { return i.Timeline[len(i.Timeline)-1].At }
