// Package legacy recovers typed fields from the sentences of older agents, and of the files that they have stored. No
// other package takes the program's sentences apart. The words here are those of the releases, so they do not follow a
// rewording. Each function returns a value that has its fields as it is.
package legacy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// separator divides the clauses of a title.
const separator = "; "

// Incident returns an incident with its kind, its fault, its effects and the kinds of its events. outcome is that of its report,
// and may be nil. The instruction and the target of the fault cannot be recovered.
func Incident(i checker.Incident, outcome *checker.Outcome) checker.Incident {
	i.Kind = cmp.Or(i.Kind, i.Traits().Kind)
	i.Timeline = timeline(i.Timeline)
	if i.MutedBy == "" {
		i.MutedBy, _, _ = strings.Cut(i.Muted, ": ")
	}
	if !i.Fault.Text.IsZero() {
		return i
	}

	title := i.Title.String()
	if i.Reason != "" {
		title = strings.Replace(title, separator+i.Reason, "", 1)
	}
	fault, rest, _ := strings.Cut(title, separator)

	i.Fault = incident.Fault{Text: format.TextOf(fault), Past: format.TextOf(pastTense.Replace(fault))}
	i.Effects = effects(rest, outcome)

	// That programs waited explains a stall. An earlier version also gave it as the reason for a loss.
	if i.Cause != incident.Stall {
		reasons := slices.DeleteFunc(strings.Split(i.Reason, separator), func(c string) bool { return strings.Contains(c, waited) })
		i.Reason = strings.Join(reasons, separator)
	}

	return i
}

var pastTense = strings.NewReplacer(
	" is down", " was down", " has failed", " failed", " loses ", " lost ", " delays ", " delayed ", " drops ", " dropped ",
	" does not ", " did not ", " cannot ", " could not ", " is not running", " was not running",
	", and now nothing passes", ", and then nothing passed", " probes pass", " probes passed", " has lost ", " lost ",
)

// effects divides what follows the fault in a title into the outcome and all else.
func effects(text string, o *checker.Outcome) (all []incident.Effect) {
	add := func(kind incident.EffectKind, text string) {
		if text = strings.Trim(text, separator); text != "" {
			all = append(all, incident.Effect{Kind: kind, Text: format.TextOf(text)})
		}
	}

	if o != nil && !o.Text.IsZero() {
		if before, after, found := strings.Cut(text, o.Text.String()); found {
			add(incident.EffectOther, before)
			add(incident.EffectOutcome, o.Text.String())
			text = after
		}
	}
	add(incident.EffectOther, text)

	return all
}

// timeline gives each event a kind. An incident that began before an update has events with and without one.
func timeline(events []incident.Event) []incident.Event {
	if !slices.ContainsFunc(events, func(e incident.Event) bool { return e.Kind == "" }) {
		return events
	}

	events = slices.Clone(events)
	for k, anonymous := range incident.WithoutGuests(events) {
		e := &events[k]
		if e.Kind != "" {
			continue
		}

		e.Kind = kindOf(anonymous.What)
		if anonymous.What != e.What {
			e.Anonymous = anonymous.What
		}
	}

	return events
}

const waited = " waited "

// eventWords are words that show the kind of an event. The first that match count.
var eventWords = []struct {
	words string
	kind  incident.EventKind
}{
	{"first sign", incident.EventFirstSign},
	{"the cause is now", incident.EventCause},
	{waited, incident.EventPressure},
	{"nothing was measured", incident.EventUnmeasured},
	{"the token must pass", incident.EventDanger},
	{"the last working link", incident.EventDanger},
	{"lost the token", incident.EventTokenLost},
	{"the ring lost", incident.EventMemberLost},
	{"out of the ring", incident.EventMemberLost},
	{"is a member again", incident.EventMemberBack},
	{"lost quorum", incident.EventQuorumLost},
	{"has quorum again", incident.EventQuorumBack},
	{"began to count down", incident.EventCountdown},
	{"can no longer be prevented", incident.EventResetCertain},
	{" reset", incident.EventResetOutcome},
	{" went down", incident.EventGuestsDown},
	{" elsewhere", incident.EventGuestsStarted},
	{"packets to ", incident.EventRoute},
	{"packets from ", incident.EventRoute},
	{"traceroute to ", incident.EventRoute},
}

// kindOf returns the kind of an event. Only a reason has no fixed words.
func kindOf(what string) incident.EventKind {
	if slices.Contains([]string{"ok", "info", "warning", "critical"}, what) {
		return incident.EventSeverity
	}
	for _, e := range eventWords {
		if strings.Contains(what, e.words) {
			return e.kind
		}
	}

	return incident.EventReason
}

// Finding returns a finding with its headline and its details. Those of package lint still need this, too.
func Finding(f checker.Finding) checker.Finding {
	if f.Headline.IsZero() {
		headline, details, more := strings.Cut(f.Title.String(), separator)
		if f.Headline = format.TextOf(headline); more {
			f.Details = []format.Text{format.TextOf(details)}
		}
	}

	return f
}

// Outcome returns an outcome with its effect.
func Outcome(o checker.Outcome) checker.Outcome {
	if o.Effect.IsZero() {
		effect := strings.TrimPrefix(o.Text.String(), "if this lasts: ")
		o.Effect = format.TextOf(strings.TrimPrefix(effect, "the cluster has split: "))
	}

	return o
}
