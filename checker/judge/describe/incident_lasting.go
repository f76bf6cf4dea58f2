package describe

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Lasting describes the faults that continue after their alerts have ended, with figures for their whole duration. It changes
// after in place, unless after is still the list of the previous Step, which published Reports share.
func Lasting(f *facts.Facts, before, after []checker.Incident) {
	if facts.SliceIdentity(before) == facts.SliceIdentity(after) {
		return
	}

	for k := range after {
		i := &after[k]
		same := func(was checker.Incident) bool {
			return was.Period.Lasts && was.Key == i.Key && was.Opened.Equal(i.Opened)
		}
		repaired := !i.Period.Lasts && i.Ended.Equal(f.Now) && slices.ContainsFunc(before, same)
		if waits := i.Period.Lasts && !f.Within(i.Ended, policy.OverWithin); (!waits && !repaired) || i.Alarm.Raised() {
			// Leave the text alone while the closing notification may still need it, and in the incident that records an outage.
			continue
		}

		a := account{Fault: worstOfFault(i, i.Fault.Where), reason: i.Reason}
		switch {
		case repaired:
			a.Fault.Text = a.Fault.Past
		case i.Tolerated:
			a.Fault.Text = format.Textf("%s, which Corosync tolerates", a.Fault.Text)
		}
		if i.TokenLosses > 0 {
			a.add(incident.EffectTokenLost, format.Textf("Corosync lost the token %s", rules.TimesText(i.TokenLosses)))
		}
		describe(i, a)
	}
}

// worstOfFault describes packet loss or interruptions by their worst period instead of their present state.
func worstOfFault(i *checker.Incident, where incident.Target) incident.Fault {
	line := &incident.PersistentFault{Loss: cmp.Or(i.Period.WorstLoss, i.Period.Loss)}
	if i.Line != nil {
		line.Interruptions, line.Loss = i.Line.Interruptions, cmp.Or(line.Loss, i.Line.Loss)
	}
	if line.Loss.Lost == 0 && line.Interruptions.Count == 0 {
		return i.Fault
	}

	name := checker.PathsText(where)

	return incident.Fault{
		Where: where,
		Text:  format.Textf("%s %s", name, faultBehavior{line: line}),
		Past:  format.Textf("%s %s", name, faultBehavior{line: line, past: true}),
	}
}
