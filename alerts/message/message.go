// Package message formats a notification for people: a subject of one line, followed by the facts in the order in which
// the reader needs them. All receivers for people send the same Message, as plain text or HTML.
package message

import (
	"cmp"
	"fmt"
	"html"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// Message is a notification as text.
type Message struct {
	Subject string // one line: severity, cluster and what happened
	Facts   []Fact // the most urgent first
	Runbook string // URL of the page that describes the remedy
}

// Fact is one line of a Message. Commands in Text are enclosed in backticks.
type Fact struct{ Name, Text string }

// New formats a notification. Without full details it leaves out addresses and names of guests, for services outside
// the cluster.
func New(n alerts.Notification, full bool) Message {
	i := n.Incident
	if n.Status == alerts.Resolved && n.Report != nil {
		if k := slices.IndexFunc(n.Report.Past, func(p checker.Incident) bool { return p.Key == i.Key }); k >= 0 {
			i = n.Report.Past[k] // its title describes the whole incident
		}
	}
	what, more, _ := strings.Cut(i.Title.String(), "; ")
	m := Message{Subject: subject(n, what), Runbook: checker.RunbookBase}
	if n.Status == alerts.Resolved {
		m.add("Lasted", "%s, from %s to %s", units.Time(n.At.Sub(n.Since)), clock(n.Since, n.At), clock(n.At, n.At))
		m.add("Result", "%s", more)
		m.reporter(n)
		return m.stripped(full)
	}
	m.add("Since", "%s, for %s", clock(n.Since, n.At), units.Time(n.At.Sub(n.Since)))
	switch r := n.Report; {
	case r != nil && r.Outcome != nil:
		m.outcome(r.Outcome, full)
	case more == "" && len(i.Place.Side) > 0 && i.Place.Link != incident.AllLinks && n.Severity == checker.Warning:
		m.add("Effect", "none yet: Corosync uses its other links")
	default:
		m.add("Effect", "%s", more)
	}
	m.votes(n.Report)
	if i.Key != "" { // a test message has no incident
		m.remedy(i.Cause, n.Report)
	}
	m.reporter(n)
	return m.stripped(full)
}

// subject returns the subject, which begins with the severity.
func subject(n alerts.Notification, what string) string {
	state := n.Severity.String()
	if n.Status == alerts.Resolved {
		state = "over"
	}
	cluster := ""
	if n.Report != nil {
		cluster = n.Report.Cluster.Name
	}
	why := map[alerts.Reason]string{alerts.Worse: "worse: ", alerts.NewCause: "other cause: ", alerts.Repeat: "still: ", alerts.Eased: "better: "}[n.Reason]
	line := fmt.Sprintf("[%s] %s: %s%s", state, cmp.Or(cluster, "cluster"), why, what)
	return strings.Join(strings.Fields(units.Plain(line)), " ")
}

// add appends a line, unless it would be empty.
func (m *Message) add(name, format string, args ...any) {
	if text := strings.TrimSpace(units.Plain(fmt.Sprintf(format, args...))); text != "" {
		m.Facts = append(m.Facts, Fact{name, text})
	}
}

// outcome adds the consequences of the current cut.
func (m *Message) outcome(o *checker.Outcome, full bool) {
	if o.Happened {
		m.add("Now", "%s", o.Text)
	} else {
		m.add("If it lasts", "%s", strings.TrimPrefix(o.Text.String(), "if this lasts: "))
		m.add("Time left", "%s until the token is lost, %s until the cluster splits",
			units.Round(o.TokenLossIn.Duration()), units.Round(o.MembershipIn.Duration()))
	}
	t := o.ResetCost
	if t == nil || len(t.Names) == 0 || !full {
		return
	}
	names := strings.Join(t.Names, ", ")
	if rest := t.Guests - len(t.Names); rest > 0 {
		names += fmt.Sprintf(" and %d more", rest)
	}
	m.add("Guests", "%s", names)
}

func (m *Message) votes(r *checker.Report) {
	if r == nil || !r.Quorum.Known {
		return
	}
	q := r.Quorum
	text := fmt.Sprintf("%d present, %d needed", q.Total, q.Needed)
	switch {
	case !q.Quorate:
		text += ": no quorum on this side"
	case q.SpareKnown:
		text += fmt.Sprintf(", %d may still be lost", q.SpareVotes)
	}
	m.add("Votes", "%s", text)
}

// remedies contains for each cause its name, the finding whose page describes the remedy, and the first command to run.
var remedies = map[incident.Cause]struct{ cause, code, command string }{
	incident.Unknown:   {"unknown: no path or host fault explains it", checker.CodeTokenLost, "journalctl -u corosync -n 50"},
	incident.Knet:      {"probes pass, but Corosync's own link is down", checker.CodeKnetDown, "corosync-cfgtool -n"},
	incident.Cut:       {"nothing passes", checker.CodePeerCut, "corosync-cfgtool -n"},
	incident.Loss:      {"packets are lost", checker.CodePathLoss, "ip -s link"},
	incident.Delay:     {"packets arrive late", checker.CodePathDelay, "ip -s link"},
	incident.MTU:       {"large packets are lost, small ones pass", checker.CodeMTU, "ip link"},
	incident.Flows:     {"some flows are lost, others pass: a member of a bond, or one of several equal-cost paths", checker.CodePathFlows, "cat /proc/net/bonding/*"},
	incident.Stall:     {"the host stalled", checker.CodeHostPause, "cat /proc/pressure/*"},
	incident.Interface: {"the host cannot send", checker.CodeLocalLink, "ip -br addr"},
	incident.Corosync:  {"Corosync is not running", checker.CodeCorosyncStopped, "journalctl -u corosync -b -n 50"},
}

func (m *Message) remedy(c incident.Cause, r *checker.Report) {
	remedy := remedies[c]
	m.add("Cause", "%s", remedy.cause)
	m.add("Next", "`%s`", remedy.command)
	if r != nil && r.Quorum.Known && !r.Quorum.Quorate {
		remedy.code = checker.CodeNotQuorate // this problem is more urgent
	}
	for _, e := range checker.Catalogue() {
		if e.Code == remedy.code {
			m.add("Then", "%s", e.Advice)
			m.Runbook = e.Runbook()
		}
	}
}

func (m *Message) reporter(n alerts.Notification) {
	if n.Report == nil {
		return
	}
	side := ""
	if len(n.Side) > 0 {
		var names []string
		for _, node := range n.Side {
			names = append(names, node.Name)
		}
		side = ", on the side of " + strings.Join(names, ", ") + "; the other side may send a separate message"
	}
	m.add("Seen by", "%s%s", n.Report.Node.Name, side)
}

// clock formats a time, with the date if it is more than twelve hours ago.
func clock(t, now time.Time) string {
	if now.Sub(t) < 12*time.Hour {
		return t.UTC().Format("15:04:05 UTC")
	}
	return t.UTC().Format("2006-01-02 15:04:05 UTC")
}

func (m Message) stripped(full bool) Message {
	if full {
		return m
	}
	m.Subject = WithoutAddresses(m.Subject)
	for i := range m.Facts {
		m.Facts[i].Text = WithoutAddresses(m.Facts[i].Text)
	}
	return m
}

// addressLike matches IP addresses, but also times and numbers.
var addressLike = regexp.MustCompile(`[0-9A-Fa-f]*[.:][0-9A-Fa-f.:]*[0-9A-Fa-f]`)

// WithoutAddresses replaces every IP address in a text.
func WithoutAddresses(text string) string {
	return addressLike.ReplaceAllStringFunc(text, func(s string) string {
		if _, err := netip.ParseAddr(s); err != nil {
			if _, err := netip.ParseAddrPort(s); err != nil {
				return s
			}
		}
		return "(address)"
	})
}

// Text returns the message without its subject, with one line for each fact.
func (m Message) Text() string {
	var b strings.Builder
	for _, f := range m.Facts {
		fmt.Fprintf(&b, "%s: %s\n", f.Name, f.Text)
	}
	fmt.Fprintf(&b, "Runbook: %s\n", m.Runbook)
	return b.String()
}

// command matches text between backticks.
var command = regexp.MustCompile("`([^`]*)`")

// HTML returns the message for mail, with its subject as heading and without styles, scripts or images.
func (m Message) HTML() string {
	var b strings.Builder
	fmt.Fprintf(&b, "<h3>%s</h3>\n<table>\n", html.EscapeString(m.Subject))
	for _, f := range m.Facts {
		text := command.ReplaceAllString(html.EscapeString(f.Text), "<code>$1</code>")
		fmt.Fprintf(&b, "<tr><td valign=\"top\"><b>%s</b></td><td>%s</td></tr>\n", html.EscapeString(f.Name), text)
	}
	fmt.Fprintf(&b, "</table>\n<p><a href=\"%s\">Runbook</a></p>\n", html.EscapeString(m.Runbook))
	return b.String()
}
