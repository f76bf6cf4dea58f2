package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Event is an entry of the timeline.
type Event struct {
	At     time.Time `json:"at"`              // by the clock that most nodes agree on
	Logged time.Time `json:"logged,omitzero"` // by the node's own clock, if it differs
	Node   string    `json:"node"`            // "all": every node whose log was given
	Event  string    `json:"event"`           // stable identifier, the same in all versions
	Text   string    `json:"text"`
	Peers  []string  `json:"peers,omitempty"` // other nodes that the event concerns
	Count  int       `json:"count,omitempty"` // number of occurrences, if more than one
	Until  time.Time `json:"until,omitzero"`  // time of the last occurrence, if Count is set

	nodes  []*node
	peers  []uint32
	paths  []incident.Path // of links
	always bool
}

// eventKind describes how a message appears in the timeline.
type eventKind struct {
	event  string
	text   string // with {nodes}, {peers} and the values of the message
	always bool   // shown even if it is far from the fault
}

var eventKinds = map[logs.Kind]eventKind{
	logs.Retransmit:        {"retransmits", "{nodes} requested missing messages again", false},
	logs.TokenLate:         {"token-late", "the nodes' regular sign of life, the token, was late", false},
	logs.TokenLost:         {"token-lost", "the token was lost; the nodes looked for each other", false},
	logs.NewMembership:     {"membership-formed", "the cluster formed again, with the same nodes", false},
	logs.QuorumLost:        {"quorum-lost", "{nodes} lost quorum (no contact with a majority)", true},
	logs.PmxcfsNoQuorum:    {"quorum-lost", "{nodes} lost quorum (no contact with a majority)", true},
	logs.QuorumGained:      {"quorum-gained", "{nodes} gained quorum", false},
	logs.PmxcfsQuorum:      {"quorum-gained", "{nodes} gained quorum", false},
	logs.LinkDown:          {"links-down", "{one} lost contact with {other}", false},
	logs.LinkUp:            {"link-up", "{one} reached {other} again", false},
	logs.CorosyncStops:     {"corosync-stopped", "Corosync was stopped on {nodes}, on request", false},
	logs.CorosyncStop:      {"corosync-stopped", "Corosync exited on {nodes}", false},
	logs.CorosyncStart:     {"corosync-started", "Corosync started on {nodes}", false},
	logs.CorosyncCrash:     {"corosync-crash", "Corosync crashed on {nodes}", true},
	logs.ConfigVersion:     {"corosync-exit", "Corosync exited on {nodes}: its configuration has version {own}, that of the others {theirs}", true},
	logs.AuthKey:           {"packets-rejected", "{nodes} rejected packets that could not be decrypted", true},
	"config-written":       {"config-changed", "the cluster's configuration was changed: version {version}", true},
	"config-error":         {"config-error", "Corosync on {nodes} rejected its configuration: {reason}", true},
	logs.LockLost:          {"ha-lock-lost", "HA on {nodes} could not renew its lock: the countdown to a reset had begun", false},
	logs.WatchdogWarning:   {"watchdog-warning", "HA on {nodes} did not renew the watchdog: its timeout of " + watchdogTimeout + " was about to expire", true},
	logs.WatchdogAverted:   {"watchdog-averted", "HA on {nodes} recovered in time: no reset", true},
	logs.WatchdogExpired:   {"watchdog-expired", "the HA watchdog on {nodes} ran out: it resets the node within " + resetDelay, true},
	logs.WatchdogAbandoned: {"watchdog-abandoned", "an HA daemon on {nodes} exited without releasing the watchdog: it resets the node within " + resetDelay, true},
	logs.WatchdogArmed:     {"watchdog-armed", "HA on {nodes} armed the watchdog", false},
	logs.WatchdogDisarmed:  {"watchdog-disarmed", "HA on {nodes} released the watchdog: from here on HA will not reset the node", true},
	logs.HATakeover:        {"ha-recovery", "HA on {nodes} began to start the guests of {node} elsewhere", true},
	logs.GuestFailed:       {"guest-start-failed", "HA on {nodes} could not start {service}", true},
	logs.Shutdown:          {"shutdown-requested", "a shutdown or restart of {nodes} was requested", true},
	"power-key":            {"power-key", "the power button of {nodes} was pressed", true},
	logs.OnBattery:         {"on-battery", "the mains power of {nodes} failed", true},
	logs.Segfault:          {"process-crash", "{process} crashed on {nodes}", true},
	logs.HardwareError:     {"hardware-error", "{nodes} reported a hardware error: {error}", true},
	logs.ResetReason:       {"reset-reason", "the processor of {nodes} reported why it was reset: {reason}", true},
	logs.CPUStuck:          {"cpu-stuck", "a processor of {nodes} hung", true},
	logs.Panic:             {"kernel-panic", "the kernel of {nodes} crashed: {reason}", true},
	"out-of-memory":        {"out-of-memory", "{nodes} ran out of memory and killed {process}", true},
	"task-hangs":           {"task-hangs", "{process} on {nodes} hung, usually because of a disk or storage", true},
	"ha-slow":              {"ha-slow", "HA on {nodes} hung", false},
	"card-hangs":           {"nic-hang", "the network card of {nodes} hung", true},
	"carrier-down":         {"carrier-lost", "the network card {card} of {nodes} lost its carrier", false},
	"carrier-up":           {"carrier-back", "the network card {card} of {nodes} regained its carrier", false},
	"loop":                 {"own-address-seen", "packets that {nodes} had sent came back to the sender", true},
	"storage-unreachable":  {"storage-unreachable", "{nodes} could not reach the storage {storage} at {address}", false},
	"pmxcfs-disk":          {"pmxcfs-write-failed", "/etc/pve could not be written on {nodes}: {error}", true},
	"pmxcfs-start":         {"pmxcfs-restarted", "the cluster file system (/etc/pve) started on {nodes}", false},
	"disk-nearly-full":     {"service-stopped", "the Ceph monitor of {nodes} exited because the disk was nearly full", true},
	"clock-stepped":        {"clock-stepped", "the clock of {nodes} was set", true},
	logs.DeviceLost:        {"device-lost", "{nodes} lost contact with the quorum device", true},
}

// timeline returns the events around the given faults, and important events before and after them up to the next other incident.
func (l *Logs) timeline(faults, known []*fault) []Event {
	var after, before time.Time
	for _, o := range incidents(known, faults...) {
		if o.to.Before(faults[0].from) {
			after = maxTime(after, o.to.Add(quietPeriod))
		}
		if o.from.After(faults[len(faults)-1].to) && (before.IsZero() || o.from.Before(before)) {
			before = o.from
		}
	}
	var all []Event
	for _, n := range l.nodes {
		for _, s := range n.signs {
			all = append(all, s.events()...)
		}
		for _, e := range n.ends {
			all = append(all, Event{At: e.At, Event: "log-ends", Text: "the log of {nodes} ends", nodes: []*node{n}, always: true})
			if !e.Back.IsZero() {
				all = append(all, Event{At: e.Back, Event: "boot", Text: "{nodes} started again", nodes: []*node{n}, always: true})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Event) int { return a.At.Compare(b.At) })
	out := merge(slices.DeleteFunc(all, func(e Event) bool {
		return !e.At.After(after) || !before.IsZero() && !e.At.Before(before) || !e.always && !near(faults, e.At)
	}))
	out = append(out, l.quorumKept(out)...)
	for i := range out {
		switch e := &out[i]; {
		case e.Event == "links-down" && e.Count > 1:
			e.Event, e.Text = "link-flap", "{one} lost contact with {other} again and again"
		case e.Event == "link-up": // only the last return of the link counts
			e.At, e.Count = e.Until, 1
		}
	}
	slices.SortStableFunc(out, func(a, b Event) int { return a.At.Compare(b.At) })
	out = shorten(merge(out), faults)
	for i := range out {
		l.finish(&out[i])
	}
	return out
}

// quorumKept returns events for the nodes that kept quorum when others lost it.
func (l *Logs) quorumKept(all []Event) (out []Event) {
	for _, e := range all {
		if e.Event != "quorum-lost" {
			continue
		}
		kept := Event{At: e.At, Until: e.At, Event: "quorum-kept", Text: "{nodes} kept quorum"}
		for _, n := range l.nodes {
			left := slices.ContainsFunc(n.between(e.At.Add(-clockNoise), e.At.Add(clockNoise), logs.NewMembership), func(s *sign) bool { return len(s.IDs("left")) > 0 })
			if left && !slices.Contains(e.nodes, n) && !n.has(e.At.Add(-nearby), e.At.Add(nearby), logs.QuorumLost) {
				kept.nodes = append(kept.nodes, n)
			}
		}
		if len(kept.nodes) > 0 {
			out = append(out, kept)
		}
	}
	return out
}

// events converts a sign into events of the timeline.
func (s *sign) events() []Event {
	h, ok := eventKinds[s.Kind]
	e := Event{At: s.At, Event: h.event, Text: h.text, Count: s.count, Until: s.last, nodes: []*node{s.node}, always: h.always}
	switch s.Kind {
	case logs.LinkDown, logs.LinkUp:
		e.peers = s.IDs("node")
		e.paths = []incident.Path{incident.PathOf(s.node.id, s.ID("node"), 0)}
	case logs.NewMembership:
		joined, left := s.IDs("joined"), s.IDs("left")
		switch {
		case len(left) > 0:
			e.Event, e.Text, e.peers = "node-left", "{peers} left the cluster", left
			for _, id := range left {
				e.paths = append(e.paths, incident.PathOf(s.node.id, id, 0))
			}
		case len(joined) == 1 && joined[0] == s.node.id: // Corosync has just started
			return nil
		case len(joined) > 0:
			e.Event, e.Text, e.peers = "node-joined", "{peers} joined the cluster", slices.DeleteFunc(joined, func(id uint32) bool { return id == s.node.id })
		}
	case logs.NotScheduled, logs.ProcessPause:
		begin := e
		begin.At, begin.Event, begin.Text = s.At.Add(-s.Millis("stall")), "stall-begins", "{nodes} stalled"
		e.Event, e.Text = "stall-ends", "{nodes} continued after "+units.Time(s.Millis("stall"))
		begin.always, e.always = true, true
		return []Event{begin, e}
	case logs.CorosyncStop:
		if s.node.has(s.At.Add(-clockNoise), s.At, logs.ConfigVersion) { // already shown as corosync-exit
			return nil
		}
	case logs.WatchdogDisarmed:
		if armed, _ := s.node.armed(s.At); armed { // only the CRM closed its connection
			return nil
		}
	default:
		if !ok {
			return nil
		}
	}
	e.Text = values(e.Text, s)
	return []Event{e}
}

// values replaces the placeholders that name a value of the message. {nodes} and {peers} stay.
func values(text string, s *sign) string {
	var b strings.Builder
	for {
		before, rest, ok := strings.Cut(text, "{")
		b.WriteString(before)
		name, after, closed := strings.Cut(rest, "}")
		if !ok || !closed {
			return b.String()
		}
		if v := s.Value(name); v != "" && name != "nodes" && name != "peers" {
			b.WriteString(v)
		} else {
			b.WriteString("{" + name + "}")
		}
		text = after
	}
}

// near reports whether a time is close to the beginning or end of a fault, or within a short one.
func near(faults []*fault, at time.Time) bool {
	const around = 10 * time.Minute
	return len(faults) == 0 || slices.ContainsFunc(faults, func(f *fault) bool {
		return at.Sub(f.from).Abs() < around || at.Sub(f.to).Abs() < around || f.to.Sub(f.from) < time.Hour && at.After(f.from) && at.Before(f.to)
	})
}

// merge combines equal events: those of several nodes at the same moment, and repetitions within a minute.
func merge(all []Event) (out []Event) {
	for _, e := range all {
		if !mergeInto(out, e) {
			out = append(out, e)
		}
	}
	return out
}

// mergeInto adds e to an equal event in out, and reports whether there is one.
func mergeInto(out []Event, e Event) bool {
	for i := len(out) - 1; i >= 0 && e.At.Sub(out[i].At) < quietPeriod; i-- {
		o := &out[i]
		if o.Event != e.Event || e.Event == "log-ends" || e.Event == "boot" {
			continue
		}
		same := slices.Contains(o.nodes, e.nodes[0])
		flap := e.Event == "links-down" || e.Event == "link-up"
		switch {
		case e.At.Sub(o.At) <= clockNoise:
			o.nodes = appendNew(o.nodes, e.nodes...)
		case same && (flap || e.At.Sub(o.Until) < nearby):
			if e.nodes[0] == o.nodes[0] && slices.Equal(e.peers, o.peers[:min(1, len(o.peers))]) || !flap {
				o.Count++
			}
		default:
			continue
		}
		o.peers = appendNew(o.peers, e.peers...)
		o.paths = append(o.paths, e.paths...)
		o.Until = maxTime(o.Until, e.Until)
		o.always = o.always || e.always
		return true
	}
	return false
}

// maxEvents limits the length of a timeline, so that people can read it.
const maxEvents = 40

// shorten keeps the most important events, and of these the closest to the last fault.
func shorten(all []Event, faults []*fault) []Event {
	if len(all) <= maxEvents || len(faults) == 0 {
		return all[:min(len(all), maxEvents)]
	}
	distance := func(e Event) time.Duration {
		const far = 100 * 365 * 24 * time.Hour
		d := e.At.Sub(faults[len(faults)-1].from).Abs()
		if !e.always {
			d = far + min(d, far)
		}
		return d
	}
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(distance(a), distance(b)) })
	all = all[:maxEvents]
	slices.SortStableFunc(all, func(a, b Event) int { return a.At.Compare(b.At) })
	return all
}

// finish writes the final text of an event.
func (l *Logs) finish(e *Event) {
	slices.SortFunc(e.nodes, func(a, b *node) int { return strings.Compare(a.name, b.name) })
	names := nodeNames(e.nodes)
	e.Node = units.List(names)
	if len(e.nodes) == len(l.nodes) && len(e.nodes) > 1 {
		e.Node = "all"
		names = []string{"all nodes"}
	}
	if len(e.nodes) == 1 && e.nodes[0].ahead != 0 {
		e.Logged = e.nodes[0].own(e.At)
	}
	e.Peers = l.names(e.peers)
	one, other := "all nodes", "each other"
	if a, b := sides(e.paths); a != nil {
		if slices.ContainsFunc(e.nodes, func(n *node) bool { return slices.Contains(b, n.id) }) {
			a, b = b, a
		}
		one, other = units.List(l.names(a)), units.List(l.names(b))
		if !slices.ContainsFunc(e.nodes, func(n *node) bool { return slices.Contains(b, n.id) }) { // only one side logged it
			one = units.List(names)
		}
	}
	if len(e.nodes) > 1 && slices.ContainsFunc(e.nodes, func(n *node) bool { return slices.Contains(e.peers, n.id) }) {
		switch e.Event {
		case "node-left":
			if e.Text = "the cluster split in two: {one} on one side, {other} on the other"; other == "each other" {
				e.Text = "the cluster fell apart: each node was alone"
			}
		case "node-joined":
			e.Text = "the nodes were one cluster again"
		}
	}
	e.Text = strings.NewReplacer("{nodes}", units.List(names), "{peers}", units.List(e.Peers), "{one}", one, "{other}", other).Replace(e.Text)
	if slices.Contains([]string{"shutdown-requested", "watchdog-disarmed", "corosync-stopped"}, e.Event) || e.Count < 2 || e.Until.Sub(e.At) < clockNoise {
		e.Count, e.Until = 0, time.Time{}
	}
}

func nodeNames(nodes []*node) []string {
	var out []string
	for _, n := range nodes {
		out = append(out, n.name)
	}
	slices.Sort(out)
	return out
}
