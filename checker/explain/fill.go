package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// expand replaces the {placeholders} of a text: by what known has for them, or else by the values of a message, which
// may be nil. What it inserts is not expanded again.
func (l *Logs) expand(text string, s *sign, known func(name string) (string, bool)) string {
	var b strings.Builder
	for {
		before, rest, _ := strings.Cut(text, "{")
		name, after, closed := strings.Cut(rest, "}")
		b.WriteString(before)
		if !closed {
			return b.String()
		}
		text = after

		if known != nil {
			if value, ok := known(name); ok {
				b.WriteString(value)
				continue
			}
		}
		b.WriteString(l.valueOf(s, name))
	}
}

// valueOf returns a value of a message, or something that follows from it.
func (l *Logs) valueOf(s *sign, name string) string {
	value := ""
	switch {
	case s == nil:
	case name == "line":
		value = s.Text
	case name == "program":
		value = s.Program
	case name == "meaning":
		value = s.meaning()
	case name == "reason" && s.Message == nil:
		value = strings.TrimRight(s.Text, ". ")
	case name == "error" && s.Message == nil:
		value = strings.TrimSuffix(strings.TrimSpace(s.Text[strings.LastIndex(s.Text, ":")+1:]), "#010")
	case name == "peer" && s.ID("node") != 0:
		value = format.List(l.names(s.IDs("node")))
	case name == "away":
		value = s.away()
	default:
		value = strings.TrimRight(s.Value(name), ".! ")
	}
	if value == "" {
		return "(not in the line)"
	}
	return value
}

// fill replaces the placeholders in a text from the table of causes.
func (l *Logs) fill(text string, f *fault) string {
	first := f.firstSign()
	text = l.expand(text, first, func(name string) (string, bool) {
		if word, ok := timelessWords[name]; ok && len(l.timeless) > 0 {
			return word, true
		}
		word, ok := l.placeholders(f, first)[name]
		if !ok {
			return "", false
		}
		return word(), true
	})
	return text
}

func (l *Logs) fillAll(texts []string, f *fault) (out []string) {
	for _, text := range texts {
		out = append(out, l.fill(text, f))
	}
	return out
}

// sentence is fill for a text that begins a sentence. Host names keep their spelling.
func (l *Logs) sentence(text string, f *fault) string {
	return format.CapitalIf(l.fill(text, f), "node")
}

// placeholders returns the words that texts can have about a fault.
func (l *Logs) placeholders(f *fault, first *sign) map[string]func() string {
	either := func(condition bool, yes, no string) string {
		if condition {
			return yes
		}
		return no
	}
	return map[string]func() string{
		"nodes":  func() string { return format.List(nodeNames(f.nodes)) },
		"peers":  func() string { return format.List(l.names(f.ids)) },
		"holder": func() string { return first.holder() },
		"notStarted": func() string {
			return either(f.healed, "did not start at first", "does not start")
		},
		"culprit": func() string { return l.culprit(f) },
		"flaps": func() string {
			count := format.Count(mostDowns(f.downs), "time")
			return either(slices.ContainsFunc(f.downs, down.ofLink),
				"knet marks a link as down when its pings go unanswered, and that happened "+count+" on the worst link",
				"The membership is unstable: the same node dropped out "+count) +
				", from " + l.clock(f.from) + " to " + l.clock(f.downs[len(f.downs)-1].At) + "."
		},
		"whyAbsent":   f.whyAbsent,
		"nobodyLeft":  func() string { return either(l.ringHeld(f), "; no node left the cluster", "") },
		"rings":       func() string { return l.howManyRings(l.mostRings(f)) },
		"waits":       f.waits,
		"timeout":     f.stopTimeout,
		"times":       func() string { return l.times(f) },
		"showMembers": func() string { return either(l.pacemaker(), "corosync-quorumtool -s", "pvecm status") },
		"victim":      f.victim,
		"blamed":      func() string { return f.blamed },
		"between":     func() string { return l.place(f) },
		"linkNumber":  func() string { return format.Number(float64(f.link)) },
		"link": func() string {
			return either(f.link == incident.AllLinks, "", " on link "+format.Number(float64(f.link)))
		},
		"at":          func() string { return l.clock(f.from) },
		"clock":       func() string { return l.clock(f.period().first) },
		"for":         f.duration,
		"back":        f.back,
		"stall":       f.stall,
		"did":         f.shutdownVerb,
		"exit":        func() string { return first.exit().reason },
		"remedy":      func() string { return first.remedy() },
		"fenceReason": func() string { return l.fenceReason(f) },
		"ownLog": func() string {
			return either(l.byID(f.ids[0]) == nil, "its own log would show it", "the given part of its log does not show it")
		},
		"lostContact": func() string {
			kinds := slices.Concat(quorumLosses, []logs.Kind{logs.LinkDown, logs.NoLinks, logs.LeaveMissing})
			lost := slices.ContainsFunc(l.signs(f.from.Add(-briefDowntime), f.to.Add(f.reach), kinds...), func(s *sign) bool {
				ofIt := func(id uint32) bool { return slices.Contains(f.ids, id) }
				return f.concerns(s.node) || slices.ContainsFunc(slices.Concat(s.IDs("node"), s.IDs("failed")), ofIt)
			})
			return either(lost, ", so the node lost contact with others", "; the logs do not show that the node lost contact with another one")
		},
		"step": func() string { return first.stepText() },
		"stopped": func() string {
			return either(f.healed && f.to.Sub(f.from) < nearby && len(f.ends) == 0, "restarted", "stopped")
		},
		"secondLink": func() string {
			return either(l.severalLinks(),
				"check that the cluster's links share no card, switch or uplink",
				"add a second Corosync link over another "+either(f.name == CausePacketLoss, "uplink", "switch or uplink")+"; "+corosync.AddLinkHint)
		},
		"unapplied":         func() string { return format.List(f.unappliedKeys()) },
		"restartForKeys":    func() string { return l.restart(f.restartOrder()).String() },
		"restartOneAtATime": func() string { return l.restart(corosync.OneAtATime).String() },
		"restartTogether":   func() string { return l.restart(corosync.AllTogether).String() },
		"restartCaution":    func() string { return l.restart(corosync.OneAtATime).Caution() },
		"restartPmxcfs":     func() string { return either(l.pacemaker(), "", ", then systemctl restart pve-cluster") },
		"setUpDevice": func() string {
			return either(l.pacemaker(), "pcs quorum device add", "on Proxmox VE: pvecm qdevice setup ADDRESS")
		},
	}
}

// period returns the time in which no link worked, or else that of the whole fault.
func (f *fault) period() stretch {
	if f.blackout.first.IsZero() {
		return stretch{f.from, f.to}
	}
	return f.blackout
}

// duration says how long the fault lasted.
func (f *fault) duration() string {
	p := f.period()

	// If contact came back as soon as a node had started again, the network may have worked long before.
	for _, e := range f.ends {
		if e.At.After(p.first) && e.At.Before(p.last) && e.node.has(p.last.Add(-15*time.Second), p.last.Add(clockNoise), logs.CorosyncStart) {
			return "for at least " + format.Whole(e.At.Sub(p.first))
		}
	}

	switch length := p.last.Sub(p.first); {
	case length >= time.Second && (f.healed || f.reconnected):
		return "for " + format.Whole(length)
	case f.healed, f.reconnected:
		return "for a moment"
	case length >= time.Second && !f.fromPattern():
		return "for at least " + format.Whole(length)
	case !f.lateReturn().IsZero():
		return "for " + format.Whole(f.lateReturn().Sub(p.first))
	}
	return "until at least the end of these logs"
}

// times says how often the first line of a fault came, as " (3 times until 12:00:05)", or returns "" for once.
func (l *Logs) times(f *fault) string {
	first := f.firstSign()
	count, last := 0, first.last
	for _, s := range f.signs {
		if s.node == first.node && s.Message == first.Message && s.row == first.row {
			count += s.count
			last = instants.Later(last, s.last)
		}
	}

	if count < 2 || last.Equal(first.At) {
		return ""
	}
	return fmt.Sprintf(" (%d times until %s)", count, l.clock(last))
}

// back says whether what had failed came back.
func (f *fault) back() string {
	switch length := f.to.Sub(f.from); {
	case !f.healed && f.reconnected:
		return "was back after " + format.Whole(f.blackout.last.Sub(f.from))
	case !f.healed && !f.lateReturn().IsZero():
		return "was back after " + format.Whole(f.lateReturn().Sub(f.from))
	case !f.healed:
		return "had not come back by the end of these logs"
	case length < time.Second:
		return "was back within a second"
	default:
		return "was back after " + format.Whole(length)
	}
}

// stall returns the longest stall, as " for 4.6 s", or "" if the lines do not have it.
func (f *fault) stall() string {
	var longest time.Duration
	for _, s := range f.signs {
		longest = max(longest, s.Millis("stall"))
	}
	if longest == 0 {
		return ""
	}
	return " for " + format.Time(longest)
}

// shutdownVerb says what kind of shutdown was requested.
func (f *fault) shutdownVerb() string {
	verb := "shut down or restarted"
	for _, s := range f.signs {
		switch {
		case strings.Contains(s.Text, "power"):
			verb = "switched off"
		case strings.Contains(s.Text, "reboot"):
			verb = "restarted"
		}
	}
	return verb
}

// clock formats a time of day, with the date if the logs cover more than a day.
func (l *Logs) clock(t time.Time) string {
	if len(l.timeless) > 0 {
		return "an unknown time"
	}
	if l.span.last.Sub(l.span.first) > 24*time.Hour && l.gaps.undated == 0 {
		return t.Format("15:04:05 on 2 January")
	}
	return t.Format(time.TimeOnly)
}

// moment formats a time with its date, if the logs have dates.
func (l *Logs) moment(t time.Time) string {
	if l.gaps.undated > 0 {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateTime)
}

// wasWere returns "a was" or "a and b were".
func wasWere(names []string) string {
	return format.List(names) + " " + format.Plural(len(names), "was", "were")
}

func nodeNames(nodes []*node) []string {
	var out []string
	for _, n := range nodes {
		out = append(out, n.name)
	}
	slices.Sort(out)
	return out
}

func endNames(ends []end) []string {
	var out []string
	for _, e := range ends {
		out = append(out, e.node.name)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// appendNew appends the values that a list does not have yet.
func appendNew[T comparable](list []T, more ...T) []T {
	for _, v := range more {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}
