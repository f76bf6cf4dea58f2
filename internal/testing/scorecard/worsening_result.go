package scorecard

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Worsening is what the table needs of a case of the WorseningSet, besides its Result. Times are seconds, and zero means never.
type Worsening struct {
	Line Line    `json:"line"`
	Fell float64 `json:"fell,omitempty"` // It is the first split or fence.

	Reference float64 `json:"reference,omitempty"` // It is when the reference rule first fired.

	// Some node showed Safe or Recovering for so long, after the first sign of the fault and after the first message.
	CalmAfterSign    float64 `json:"calm_after_sign,omitempty"`
	CalmAfterWarning float64 `json:"calm_after_warning,omitempty"`

	Ends    int     `json:"ends,omitempty"`     // These messages ended an alert while the fault grew.
	TooGood float64 `json:"too_good,omitempty"` // The last message was better than the truth for so long.

	Countdown   float64 `json:"countdown,omitempty"`    // It is the last renewal of the first watchdog that fired.
	FenceCalled float64 `json:"fence_called,omitempty"` // A message first called a fence possible then.

	// These are about twins.
	FalseAlarms          int `json:"false_alarms,omitempty"`
	ReferenceFalseAlarms int `json:"reference_false_alarms,omitempty"`
}

// judgeWorsening compares the agents and the reference rule with the truth.
func judgeWorsening(r *Record) *Worsening {
	c := r.Case
	w := &Worsening{Line: c.Line, Fell: seconds(r.fell()), Countdown: seconds(r.Countdown)}

	alarms := referenceAlarms(c, c.network(c.timeline()...), r.Lasts)
	if len(alarms) > 0 {
		w.Reference = seconds(alarms[0])
	}

	if c.Kind == HarmlessTwin {
		w.countFalseAlarms(r.Messages, len(alarms))
		return w
	}

	w.CalmAfterSign, w.TooGood = seconds(r.calmAfter(r.firstSign())), seconds(r.tooGood())
	if len(r.Messages) > 0 {
		w.CalmAfterWarning = seconds(r.calmAfter(r.Messages[0].At))
	}

	for _, m := range r.Messages {
		if !m.firing() && m.At < r.grewUntil() {
			w.Ends++
		}
		if m.callsFencePossible() {
			w.FenceCalled = cmp.Or(w.FenceCalled, seconds(m.At))
		}
	}
	return w
}

// countFalseAlarms counts the messages that fire. One warning is none, unless the line has never changed.
func (w *Worsening) countFalseAlarms(messages []Message, ofReference int) {
	allowed, warnings := 1, 0
	if w.Line == AlwaysJitters {
		allowed = 0
	}

	for _, m := range messages {
		switch m.level() {
		case page:
			w.FalseAlarms++
		case warning:
			warnings++
		}
	}

	w.FalseAlarms += max(warnings-allowed, 0)
	w.ReferenceFalseAlarms = max(ofReference-allowed, 0)
}

// grewUntil returns until when the agents could see the fault grow. After a fence the line may have only one end.
func (r *Record) grewUntil() time.Duration { return cmp.Or(r.Fenced, r.Lasts) }

// calmAfter returns for how long some node showed Safe or Recovering after a time, once all could have heard of it.
func (r *Record) calmAfter(since time.Duration) (calm time.Duration) {
	for k, m := range r.moments {
		if at := time.Duration(k+1) * tick; since > 0 && at > since+statementLag && at <= r.grewUntil() && m.calm {
			calm += tick
		}
	}
	return calm
}

// tooGood returns for how long the last message of any agent was better than the truth, which was the same 2 s before.
func (r *Record) tooGood() (total time.Duration) {
	const lag = int(statementLag / tick)

	sent := 0
	for k := lag; k < len(r.moments); k++ {
		for sent < len(r.Messages) && r.Messages[sent].At <= time.Duration(k+1)*tick {
			sent++
		}
		if sent > 0 && r.Messages[sent-1].level() < min(r.moments[k].truth, r.moments[k-lag].truth) {
			total += tick
		}
	}
	return total
}

// fell returns when the cluster was first split or a node fenced, or zero.
func (r *Record) fell() time.Duration {
	return cmp.Or(min(r.Split, r.Fenced), r.Split, r.Fenced)
}

// firstSign returns when the line first cost a token, or an agent first showed or told its fault. Zero means never.
func (r *Record) firstSign() time.Duration {
	var sign time.Duration

	begin := min(int(r.Case.Faults[0].From/tick), len(r.moments))
	if k := slices.IndexFunc(r.moments[begin:], func(m moment) bool { return m.alert || m.truth > fine }); k >= 0 {
		sign = time.Duration(begin+k+1) * tick
	}
	if len(r.Messages) > 0 {
		sign = min(cmp.Or(sign, fault.Never), r.Messages[0].At)
	}
	return sign
}
