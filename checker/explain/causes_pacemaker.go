package explain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// fenceCauses are fencing by Pacemaker and SBD. They are the cause only if the logs show no fault that led to them.
var fenceCauses = []*cause{fencing, selfFenced, sbdWithoutDisk}

var fencing = &cause{
	name: CauseFencing, kinds: []logs.Kind{logs.FencePlanned, logs.FenceResult, logs.FenceReceived},
	harm: serious, symptom: true, fences: true,
	when: func(_ *Logs, s *sign) bool { return s.Kind != logs.FenceResult || s.stops() },
	complete: func(l *Logs, f *fault) { // the line with the reason says most
		if i := slices.IndexFunc(f.signs, func(s *sign) bool { return s.Value("reason") != "" }); i > 0 {
			f.signs[0], f.signs[i] = f.signs[i], f.signs[0]
		}
		for _, s := range f.signs {
			if stops := l.failedStops(s); len(stops) > 0 {
				f.cause, f.blamed = fencedForStop, shortName(s.Value("target"))
				f.signs = slices.Concat(stops, f.signs)
				break
			}
		}
	},
	grade:   gradeFencing,
	what:    "{fenceReason}",
	why:     []string{"Pacemaker fences a node whose state it cannot know, or on which a resource does not stop, so that its resources can start elsewhere."},
	unknown: []string{"what led to it, unless the reason names it: the messages of Corosync and the resource agents before {at} would show it"},
	advice:  []string{"look at the fencing history and at failed actions: stonith_admin --history '*' --verbose; crm_mon -1 --failcounts"},
}

var fencedForStop = &cause{
	name: CauseFencing, detail: detailStop, kinds: []logs.Kind{logs.StopFailed}, harm: serious, symptom: true, fences: true,
	grade:   gradeFencing,
	what:    "Pacemaker fences {blamed} because the resource {resource} did not stop there{timeout}.",
	because: "That is a fault of the resource, not of the cluster: Pacemaker cannot start it elsewhere while it may still be running.",
	reasons: func(l *Logs, f *fault) []statement {
		i := slices.IndexFunc(f.signs, (*sign).ownReason)
		if i < 0 {
			return nil
		}
		return f.say(one(f.signs[i]), "%s", l.expand(reasonOfPacemaker, f.signs[i], nil))
	},
	unknown: []string{"why {resource} did not stop: the messages of its resource agent and its service would show it"},
	advice: []string{
		"find in the log of {resource} on {blamed} why it did not stop at {at}; if it only needs longer, raise the timeout of its stop operation",
		"look at the failed actions: crm_mon -1 --failcounts",
	},
}

func gradeFencing(_ *Logs, f *fault) Confidence {
	if slices.ContainsFunc(f.signs, (*sign).ownReason) {
		return Certain
	}
	return Likely
}

// failedStops returns the lines about resources that did not stop on a node just before a line asks to fence it.
func (l *Logs) failedStops(request *sign) []*sign {
	target := shortName(request.Value("target"))
	return slices.DeleteFunc(l.signs(request.At.Add(-nearby), request.At.Add(clockNoise), logs.StopFailed), func(s *sign) bool {
		return !strings.EqualFold(shortName(cmp.Or(s.Value("node"), s.node.name)), target)
	})
}

// stopTimeout returns the time in which a resource did not stop, as " within 5 min", or "".
func (f *fault) stopTimeout() string {
	for _, s := range f.signs {
		if timeout := s.Millis("timeout"); timeout > 0 {
			return " within " + format.Whole(timeout)
		}
	}
	return ""
}

var selfFenced = &cause{
	name: CauseSBD, confidence: Likely, kinds: []logs.Kind{logs.SBDWarning, logs.SBDReset}, symptom: true, local: true, fences: true,
	when: func(_ *Logs, s *sign) bool {
		return !s.around(nearby, logs.FenceReceived) && (s.daemon() == logs.SBD || !s.around(nearby, logs.QuorumLost))
	},
	what:    "SBD on {nodes} reported at {clock}: \"{line}\" ({meaning}).",
	why:     []string{"SBD fences its own node when it can rely neither on its shared disks nor on Pacemaker with quorum."},
	unknown: []string{"why SBD lost its disks or Pacemaker"},
	advice:  []string{"check the paths to the SBD disks (sbd -d DEVICE dump; multipath -ll), and that SBD's timeouts are longer than a path failover"},
}

var sbdWithoutDisk = &cause{
	name: CauseSBD, confidence: Certain, kinds: []logs.Kind{logs.SBDNoDisk}, local: true, harm: serious,
	what:   "SBD does not start on {nodes}, because it can open none of its shared disks, and Pacemaker does not start without it.",
	advice: []string{"connect the disks of SBD_DEVICE on {nodes} (iSCSI, multipath), check them with sbd -d DEVICE dump, and start the cluster again"},
}

const reasonOfPacemaker = "Pacemaker's reason for fencing {target}: {reason}."

// fenceReason says why Pacemaker fenced a node.
func (l *Logs) fenceReason(f *fault) string {
	if s := f.signs[0]; s.Value("reason") != "" {
		return l.expand(reasonOfPacemaker, s, nil)
	}
	for _, s := range f.signs {
		if program, _, _ := strings.Cut(s.Value("client"), "."); program != "" && logs.DaemonOf(program) != logs.Pacemaker {
			return program + " asked for the fencing, not Pacemaker itself; these logs do not show who ran it, or why."
		}
	}
	return "These logs do not show why Pacemaker, or somebody who used it, asked for fencing."
}
