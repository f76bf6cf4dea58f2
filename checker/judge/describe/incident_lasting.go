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

// describeLasting words the faults that have outlasted their alerts, with the figures of their whole time. It changes after in
// place, unless that is the list of the last Step. The last message still needs the words of the alert, and an outage keeps its own.
func describeLasting(f *facts.Facts, before, after []checker.Incident) {
	if facts.SliceIdentity(before) == facts.SliceIdentity(after) {
		return
	}

	for k := range after {
		i := &after[k]
		same := func(was checker.Incident) bool {
			return was.Period.Lasts && was.Key == i.Key && was.Opened.Equal(i.Opened)
		}
		repaired := !i.Period.Lasts && i.Ended.Equal(f.Now) && slices.ContainsFunc(before, same)
		if waits := i.Period.Lasts && !f.Within(i.Ended, policy.OverWithin); !waits && !repaired || i.Alarm.Raised() {
			continue
		}

		a := account{Fault: wholeFault(i, i.Fault.Where), reason: i.Reason}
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

// wholeFault describes a slow fault by the worst that it has done, and not by its present state.
func wholeFault(i *checker.Incident, where incident.Target) incident.Fault {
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
		Text:  format.Textf("%s %s", name, lineHabit{line: line}),
		Past:  format.Textf("%s %s", name, lineHabit{line: line, past: true}),
	}
}
