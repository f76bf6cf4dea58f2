package explain

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const (
	systemd  = "systemd"
	journald = "systemd-journald"
)

// hostCauses are the faults of a host that its messages prove.
var hostCauses = []*cause{
	{
		name: CauseNICHang, confidence: Certain, kinds: []logs.Kind{logs.CardHangs}, reach: time.Minute, recurs: 2 * time.Hour,
		what:    "The network card of {nodes} hung: it had a carrier but sent nothing{lostContact}.",
		why:     []string{"Its driver reported it: {line}"},
		unknown: []string{"whether the card, its driver or its firmware is at fault"},
		advice: []string{
			"disable segmentation offload on the card (ethtool -K CARD tso off gso off), or use another card",
			changeMark + "add a second Corosync link over another card and switch; " + corosync.AddLinkHint,
		},
	},
	{
		name: CauseLoop, confidence: Likely, kinds: []logs.Kind{logs.Loop}, reach: time.Minute, everywhere: true,
		what: "The local network has a loop or an echo: packets that {nodes} had sent came back.",
		reasons: func(l *Logs, f *fault) []statement {
			return f.say(l.signs(f.from, f.to.Add(nearby), logs.LinkDown), "Corosync's links went down and came back each time this happened.")
		},
		unknown: []string{"where the loop is"},
		advice: []string{
			"look for a device with two connections to the network (an access point with both Ethernet and Wi-Fi, a second patch cable), and enable loop protection or STP",
			changeMark + "add a dedicated Corosync link on another switch; " + corosync.AddLinkHint,
		},
	},
	{
		name: CauseKernelPanic, confidence: Certain, kinds: []logs.Kind{logs.Panic}, reach: time.Hour, stopsHost: true,
		what:   "The kernel of {nodes} crashed ({reason}).",
		advice: []string{"look at the lines around the panic, and in /var/lib/systemd/pstore", "install the newest kernel, or boot the previous one"},
	},
	{
		name: CauseKernelPanic, confidence: Likely, kinds: []logs.Kind{logs.Oops}, reach: quietPeriod, stopsHost: true, harm: serious,
		when:    func(_ *Logs, s *sign) bool { return !s.node.has(s.At, s.At.Add(quietPeriod), logs.Panic) },
		what:    "The kernel of {nodes} crashed at {clock} with an oops: \"{line}\".",
		why:     []string{"After an oops the kernel may keep running, but it is unstable, and often freezes."},
		unknown: []string{"which driver or hardware is at fault: the RIP and Call Trace lines that follow name the code"},
		advice:  []string{"restart {nodes} if it still runs; install the newest kernel, or boot the previous one", "if the crash location differs each time, test the memory"},
	},
	{
		name: CauseClockStep, confidence: Likely, kinds: []logs.Kind{logs.ClockStepped}, local: true, provesReset: true,
		when:   func(_ *Logs, s *sign) bool { return s.expiresWatchdog() },
		what:   "The clock of {nodes} jumped forward, and HA's watchdog mistook the jump for " + watchdogTimeout + " without a renewal.",
		advice: []string{"let chrony correct the clock early at boot, and slowly afterwards (makestep 1 3)", "check the BIOS clock and its battery"},
	},
	{
		name: CauseClockStep, confidence: Likely, kinds: []logs.Kind{logs.ClockStepped}, local: true,
		when:   func(_ *Logs, s *sign) bool { return stepOf(s.Event).Abs() >= largeStep && !s.expiresWatchdog() },
		what:   "The clock of {nodes} was {step}, and was corrected at {clock}.",
		why:    []string{"Programs interpret such a step as a pause, or as time running backwards."},
		advice: []string{"check the BIOS clock and its battery, and that chrony reaches its servers early at boot"},
	},
	{
		name: CauseHostHang, confidence: Possible, kinds: []logs.Kind{bootsEarly}, reach: time.Minute, harm: serious,
		when: func(_ *Logs, s *sign) bool {
			return !s.node.has(s.At.Add(-quietPeriod), s.At, slices.Concat(lastWords, []logs.Kind{logs.Shutdown, logs.Panic})...)
		},
		what:    "{nodes} stopped suddenly after {clock}: the cause was a freeze, a power failure or the reset button.",
		because: "Its next boot began with a clock that was behind.",
		why:     []string{"There is no shutdown, no watchdog and no panic in the log before it ends."},
		unknown: []string{"when {nodes} was back: the times of the next boot are wrong, and the logs do not show by how much"},
		advice: []string{
			"read the event log of the node's management board (BMC, iDRAC, iLO): it shows power and hardware events",
			"check the BIOS clock and its battery: without it, a power failure sets the clock back",
		},
	},
	{
		name: CausePowerLoss, confidence: Certain, kinds: []logs.Kind{logs.OnBattery}, reach: time.Hour, stopsHost: true, shutsDown: true,
		when: func(_ *Logs, s *sign) bool {
			return s.node.endIn(s.At, s.At.Add(time.Hour)) != nil || s.node.until().Sub(s.At) < time.Hour
		},
		what:    "The mains power failed: the UPS of {nodes} went on battery.",
		reasons: (*Logs).stopReasons,
		advice:  []string{"check the circuit and the battery of the UPS, not the cluster"},
	},
	{
		name: CauseHostStall, confidence: Certain, kinds: []logs.Kind{logs.NotScheduled, logs.ProcessPause}, reach: 5 * time.Second,
		complete:  func(_ *Logs, f *fault) { f.healed = true },
		momentary: true, ofHost: true,
		what:    "{nodes} stalled{stall} and then continued.",
		reasons: (*Logs).stallReasons,
		unknown: []string{"why {nodes} stalled: overload, swapping, firmware, a paused or migrated virtual machine"},
		advice:  []string{"check {nodes} at {at} for high load, lack of memory and slow disks, and its hypervisor if it is a virtual machine; raising the token timeout, as Corosync's message suggests, only hides the fault"},
	},
	starved,
	{
		name: CauseAdminShutdown, kinds: []logs.Kind{logs.Shutdown}, reach: time.Minute, shutsDown: true,
		grade: func(_ *Logs, f *fault) Confidence { // the last line of the journal does not show who asked for it
			if slices.ContainsFunc(f.signs, func(s *sign) bool { return s.Program != journald }) {
				return Certain
			}
			return Likely
		},
		when: func(_ *Logs, s *sign) bool {
			return !s.node.has(s.At.Add(-quietPeriod), s.At, logs.WatchdogOtherFired) && !s.node.has(s.At.Add(-time.Hour), s.At, logs.OnBattery)
		},
		what:      "Somebody {did} {nodes} on purpose.",
		why:       []string{"The services were stopped on request.", "\"watchdog did not stop!\" is logged at every shutdown."},
		unknown:   []string{"who did it"},
		pveAdvice: []string{"next time, use maintenance mode (ha-manager crm-command node-maintenance enable NODE), or set the HA shutdown policy to freeze"},
	},
}

// Faults of a host that follow from how its log ends.
var (
	freeze = &cause{
		name: CauseHostHang, confidence: Possible, reach: time.Hour, stopsHost: true, ofHost: true,
		what:    "{nodes} stopped suddenly: the cause was a freeze, a power failure or the reset button.",
		because: "Its log ends without showing which of these it was.",
		why:     []string{"There is no shutdown, no watchdog and no panic in the log before it ends."},
		reasons: (*Logs).stopReasons,
		unknown: []string{"whether it was a freeze, a power failure or the reset button: they look the same in a log"},
		advice: []string{
			"read the event log of the node's management board (BMC, iDRAC, iLO): it shows power and hardware events",
			"check memory, temperatures and power supply; update BIOS and microcode",
			"make the next freeze leave a trace: the sysctl settings kernel.panic=10 and kernel.hardlockup_panic=1, and netconsole or a serial console",
		},
	}
	stopInShutdown = &cause{
		name: CauseHostHang, confidence: Possible, reach: time.Hour, stopsHost: true,
		what:    "{nodes} stopped suddenly in the middle of a shutdown: the cause was a power failure, the reset button or a freeze.",
		because: "Its log ends without showing which of these it was.",
		why:     []string{"The shutdown had begun, but the log ends before Corosync was stopped."},
		reasons: (*Logs).stopReasons,
		unknown: []string{"whether somebody cut the power or pressed the reset button, because the shutdown took long"},
		advice: []string{
			"read the event log of the node's management board (BMC, iDRAC, iLO): it shows power and hardware events",
			"the last lines of {nodes} before {at} show what the shutdown was waiting for",
		},
	}
	downtime = &cause{
		name: CausePowerLoss, confidence: Likely, reach: time.Hour, stopsHost: true,
		what:    "{nodes} stopped suddenly, most likely because the power failed.",
		why:     []string{"There is no shutdown, no watchdog and no panic in the log before it ends."},
		reasons: (*Logs).stopReasons,
		unknown: []string{"whether the power supply, the socket or a fuse failed, or somebody pulled the plug; a freeze until somebody cut the power looks the same in a log"},
		advice: []string{
			"read the event log of the node's management board (BMC, iDRAC, iLO); if the board itself was off during that time, standby power was lost too",
			"check the circuit and the power supply, not the cluster",
		},
	}
	commonDowntime = &cause{
		name: CausePowerLoss, confidence: Likely, reach: time.Hour, stopsHost: true,
		grade:   gradeCommonDowntime,
		what:    "{nodes} stopped suddenly, most likely because the power failed.",
		because: "They stopped together, without a shutdown, a watchdog or a panic in their logs, so a component that they share has failed.",
		reasons: (*Logs).stopReasons,
		unknown: []string{"whether a circuit, a power strip or a UPS failed, or the host of these nodes if they are virtual machines"},
		advice: []string{
			"check the circuit that {nodes} share, and put them behind a UPS",
			"read the event logs of their management boards (BMC, iDRAC, iLO) around {at}",
		},
	}
	otherWatchdog = &cause{
		name: CauseOtherWatchdog, stopsHost: true,
		grade: func(_ *Logs, f *fault) Confidence {
			switch s := f.signs[0]; {
			case s.Kind == logs.WatchdogOtherFired:
				return Certain
			case s.Kind == logs.WatchdogLeftArmed && !s.node.daemons[logs.WatchdogMux]:
				return Possible
			}
			return Likely
		},
		what:    "The evidence is a message from {program}: \"{line}\".",
		why:     []string{"The log does not show the HA watchdog expiring. Any program that opens /dev/watchdog and then does not feed it resets the node, with or without quorum."},
		reasons: (*Logs).stopReasons,
		unknown: []string{"which program held the watchdog device, unless a log line names it"},
		advice: []string{
			"find the program that holds the device: fuser -v /dev/watchdog*; look at the watchdog package (/etc/watchdog.conf), RuntimeWatchdogSec of systemd, the server vendor's agents, and privileged containers",
			"read the event log of the node's management board (ipmitool sel list; ipmitool mc watchdog get)",
		},
	}
)

// gradeCommonDowntime doubts a power failure if HA may have reset the nodes: its last lines often do not reach the disk.
// HA resets each node by its own timer, so not all in the same second.
func gradeCommonDowntime(_ *Logs, f *fault) Confidence {
	for _, e := range f.ends {
		armed, _ := e.node.armed(e.At)
		if armed && e.Back.Sub(e.At) < quietPeriod && e.At.Sub(f.from) > longerThanAMoment {
			return Possible
		}
	}
	return Likely
}

// largeStep is a step of the clock that no drift explains.
const largeStep = time.Minute

// stepOf returns by how much a line says that the clock was set forward, or 0.
func stepOf(e logs.Event) time.Duration {
	const century = 100 * 365 * 24 * 3600

	seconds, err := strconv.ParseFloat(e.Value("seconds"), 64)
	if e.Kind != logs.ClockStepped || err != nil || !(math.Abs(seconds) < century) {
		return 0
	}
	return time.Duration(seconds * float64(time.Second))
}

// expiresWatchdog reports whether HA's watchdog ran out right after a step of the clock that can have caused this.
func (s *sign) expiresWatchdog() bool {
	const shortest = 10 * time.Second

	forward := stepOf(s.Event) >= shortest || strings.HasPrefix(s.Text, "Forward")
	return forward && s.node.has(s.At, s.At.Add(2*time.Minute), logs.WatchdogExpired)
}

// stepText says how wrong a clock was before it was set.
func (s *sign) stepText() string {
	step := stepOf(s.Event)
	if step < 0 {
		return format.Whole(-step) + " ahead"
	}
	return format.Whole(step) + " behind"
}
