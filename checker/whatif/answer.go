package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ground is why a Report has its answer.
type ground int

const (
	noWeakPoint     ground = iota
	onlyTolerated          // There is no weak point, but a fault that Corosync tolerates.
	recordTooShort         // There is no weak point, but the record cannot show that.
	someChangesHelp        // Some of the changes that were asked about leave no weak point, and others do.
	onlyMistakes           // All weak points are mistakes in corosync.conf.
	curable
	incurable
)

// answer returns the answer that follows from the ground.
func (g ground) answer() Answer {
	switch g {
	case noWeakPoint:
		return Good
	case recordTooShort:
		return Unknown
	case incurable:
		return Bad
	}
	return Change
}

// leastRecord is how long a record must be to show that no setting needs a change.
const leastRecord = 10 * time.Minute

// decide returns the ground of the answer.
func (r *Report) decide(in *Input) ground {
	weak := r.Last().Weak
	helpful := len(r.helpfulChanges())
	cureIsKnown := !slices.ContainsFunc(weak, func(w WeakPoint) bool {
		return w.Limit != LimitConfig && w.Limit != LimitCeph
	})

	switch {
	case helpful > 0 && helpful < len(r.asked()):
		return someChangesHelp
	case len(weak) == 0 && !in.Failures && in.tolerates(r.Last()):
		return onlyTolerated
	case len(weak) == 0 && in.Propose && r.Record != nil && r.Record.Length < format.Seconds(leastRecord):
		return recordTooShort
	case len(weak) == 0:
		return noWeakPoint
	case !in.Failures && len(weakOf(weak, false)) == 0:
		return onlyMistakes
	case len(r.Proposals) > 0, cureIsKnown:
		return curable
	}
	return incurable
}

// addObstacle adds a fault of the network that no setting of Corosync removes. It becomes the answer unless the Report
// has found something else, and is otherwise one more reason.
func (r *Report) addObstacle(answer Answer, text, next string) {
	switch r.Answer {
	case Good:
		r.Reasons = append(r.Reasons, "otherwise, "+r.Text)
		r.Answer, r.Text = answer, text
	case Unknown:
		r.Reasons = append(r.Reasons, r.Text)
		r.Answer, r.Text = answer, text
	default:
		r.Reasons = append(r.Reasons, text)
	}
	r.Next = append(r.Next, next)
}

// asked returns the settings that the question is about: the changed ones, or else the present one.
func (r *Report) asked() []Setting { return r.Settings[min(1, len(r.Settings)-1):] }

// helpfulChanges returns the names of the asked settings that have no weak point.
func (r *Report) helpfulChanges() []string {
	var names []string
	for _, s := range r.asked() {
		if len(s.Weak) == 0 {
			names = append(names, s.Name)
		}
	}
	return names
}

// word puts the answer into sentences.
func (r *Report) word(g ground, in *Input) {
	var names, texts []string
	for _, w := range r.Last().Weak {
		if w.Limit == LimitConfig && !in.Failures {
			w.Text = w.Name + ": " + w.Text
			r.Next = []string{"correct corosync.conf; 'quorumwatch lint' shows how"}
		}
		names = append(names, w.Name)
		texts = append(texts, w.Text)
	}

	switch {
	case g == someChangesHelp:
		r.Text = "there is no weak point with " + strings.Join(r.helpfulChanges(), ", or with ")
	case g == onlyMistakes:
		r.Text = "corosync.conf has " + format.Count(len(names), "mistake")
		r.Reasons = texts
	case g == onlyTolerated:
		r.Text = "repair the network; there is nothing to change in corosync.conf"
		r.Reasons, r.Next = []string{toleratedText(in.Tolerated)}, []string{repairTolerated}
	case g == recordTooShort:
		r.Text = fmt.Sprintf("not enough data: no weak point was found, "+
			"but the trace covers only %s, and at least %s are needed",
			format.Time(r.Record.Length.Duration()), format.Round(leastRecord))
	case in.Failures:
		r.wordFailures(g, names)
	case in.Propose:
		r.wordAdvice(g, texts)
	default:
		r.wordReplay(g, texts)
	}
}

// wordFailures words the answer about what may fail. names are those of the weak points.
func (r *Report) wordFailures(g ground, names []string) {
	if g == noWeakPoint {
		freeze := format.Time(r.Last().Timers.Freeze.Duration())
		r.Text = "a single failure would affect only the failed or isolated nodes, apart from a stall of up to " + freeze
		return
	}

	r.Text = "the cluster has " + format.Count(len(names), "weak point") + ": " + WeakTitles(names)
}

// wordAdvice words the answer about which settings to change. texts are those of the weak points.
func (r *Report) wordAdvice(g ground, texts []string) {
	if g == noWeakPoint {
		r.Text = "there is nothing to change"
		return
	}
	r.Reasons = texts

	switch {
	case g == curable:
		r.Text = r.Proposals[0].Text
		if r.Record != nil && slices.ContainsFunc(r.Record.Links, func(l Loss) bool { return l.Loss >= highLoss }) {
			r.Next = append(r.Next,
				"this setting only limits the damage, so also repair the link that loses packets; 'quorumwatch check' shows the loss on each path")
		}
	case r.Record != nil && r.Record.Lost > 0 && slices.Contains(r.Limited, searchShortened):
		r.Text = "repair the network; none of the tested settings helps against this packet loss"
	case r.Record != nil && r.Record.Lost > 0:
		r.Text = "repair the network; no Corosync setting helps against this packet loss"
	default:
		r.Text = "none of the tested settings helps"
	}
}

// wordReplay words the answer about whether the token is lost. texts are those of the weak points.
func (r *Report) wordReplay(g ground, texts []string) {
	if g == noWeakPoint {
		r.Text = "the simulation had no token timeout"
		if r.Record != nil && len(r.Record.Downtimes) > 0 {
			r.Text += ", apart from " + format.Count(len(r.Record.Outages()), "network partition") + " that it left out"
		}
		return
	}

	r.Text = texts[0]
	r.Reasons = texts[1:]
	if len(r.asked()) > 1 {
		r.Text = "none of the changes is enough; with the last one, " + r.Text
	}
}
