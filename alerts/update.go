package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// A slow fault gets one message. This file decides when that message is outdated, because the fault or its cure has changed.

// faultUntold reports whether the fault of an incident is another than in its last message.
func faultUntold(now time.Time, i *checker.Incident, e Entry, r *checker.Report) bool {
	memberFound := memberUntold(now, i, e) && !awaitsMoreFlows(now, i, r)

	return queueUntold(now, i, e) || otherFaultUntold(now, i, e) || memberFound || deadLinkUntold(i, e)
}

// queueUntold reports whether a queue has filled since a message about something else. One that fills at once begins like a cut.
// And an incident of loss stays open, so no new one would announce it.
func queueUntold(now time.Time, i *checker.Incident, e Entry) bool {
	afterLoss := e.Cause == incident.Loss && now.Sub(e.At) >= onset.Judged

	return (e.Cause == incident.Cut || afterLoss) && !e.calms(i) && queueIsDue(now, i)
}

// noteQueue notes that the queue of an incident is full, if this node has sent a message about that incident.
func (l *ledger) noteQueue(now time.Time, i *checker.Incident, name string) {
	if own, known := l.said[name]; known && i.Queue.Full() {
		own.fullAt = now
		l.said[name] = own
	}
}

// lossUntold reports whether costly loss has outlasted a queue that this node has announced, and no message has named its setting.
func (l *ledger) lossUntold(now time.Time, i *checker.Incident, name string) bool {
	own, e := l.said[name], l.Sent[name]
	aboutQueue := e.By == l.node && !own.fullAt.IsZero()
	drained := now.Sub(own.fullAt) >= onset.Judged && !i.Recurs(now)
	costly := i.Cause == incident.Loss && i.Usual(now) && i.Line.Hurts() && i.Line.Spells.Count == 0
	newSetting := i.Instruction.Cure != nil && !own.setting

	return aboutQueue && drained && costly && newSetting
}

// otherFaultUntold reports whether loss has followed on the bouts of a queue since a message, or a queue on those of loss.
func otherFaultUntold(now time.Time, i *checker.Incident, e Entry) bool {
	changed := i.Recurrence.Changed
	ready := i.Queue.Full() || i.Instruction.Cure != nil || now.Sub(changed) >= cureWithin

	return changed.After(e.At) && ready
}

// memberUntold reports whether a fault has turned out to be one member of a bond. It first looks like a filter or a lossy line.
func memberUntold(now time.Time, i *checker.Incident, e Entry) bool {
	lasts := now.Sub(i.Warned) < time.Second && !e.calms(i)

	return i.Cause == incident.Flows && e.Cause != incident.Flows && lasts && now.Sub(e.At) >= onset.Steady
}

// deadLinkUntold reports whether a link that was announced as flapping has stayed down since.
func deadLinkUntold(i *checker.Incident, e Entry) bool {
	return i.Outages.Changed.After(e.At)
}

// cureUntold reports whether this node has announced a line before its cure was found. Nothing else would tell that.
func (l *ledger) cureUntold(now time.Time, i *checker.Incident, name string) bool {
	own, known := l.said[name]
	spokeLast := known && l.Sent[name].By == l.node
	cureFound := i.Steady && i.Instruction.Cure != nil

	// The signs from before the survey fade within seconds, and the message then has its figure.
	lacksFigure := i.Outgrown(now) && (i.Cause == incident.Delay || !i.Split.IsZero() || i.Line.Uneven())

	return spokeLast && cureFound && !lacksFigure && !own.cure
}

// helpIsDue reports whether the severity of a line has had time to follow the setting that has helped it. Good news should
// page nobody, and the last trouble may have come some seconds after that setting.
func helpIsDue(now time.Time, i *checker.Incident) bool {
	wait := i.Calm.Duration()
	if i.Recurs(now) { // Its calm period includes the next bout.
		wait = time.Minute
	}
	if i.Severity == checker.Critical {
		wait *= 2
	}

	return now.Sub(i.Helped) > wait && !i.Tolerated // The closing message of a tolerated line is about to follow.
}

// calms reports whether the message was an all-clear, and the incident is still critical. An update would repeat that all-clear.
func (e Entry) calms(i *checker.Incident) bool { return e.Clear && i.Severity == checker.Critical }
