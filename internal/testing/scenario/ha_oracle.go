package scenario

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// haOracle compares what the agents say about watchdogs with the simulated ones.
type haOracle struct {
	HAResult
	scenario HAScenario
	world    HAWorld
	pve      *pvesim.Cluster
	began    time.Time

	normal   bool      // the scenario is normal work
	act      Act       // the newest fault
	actAt    time.Time // its start
	harmless bool      // it cannot reset its node
	met      bool      // it was repaired at a deadline
	resets   []trueReset
	wrong    map[[2]uint32]time.Time // by agent and node: since when the agent counts down without reason
	certain  map[uint32]time.Time    // by node: since when an agent has called its reset certain
}

// trueReset is a reset by a watchdog.
type trueReset struct {
	node      uint32
	at, cause time.Time
	kind      ActKind
	guests    int
}

const (
	leastNotice = 30 * time.Second
	maxDelay    = 2 * time.Second

	// wrongFor is how long a countdown may outlast its reason: files are read every 2 s, and a bulletin follows.
	wrongFor = 5 * time.Second
)

// commands prevent the reset after a fault of the node itself.
var commands = map[ActKind]string{
	PmxcfsHangs: "systemctl restart pve-cluster", PmxcfsStops: "systemctl start pve-cluster",
	CorosyncStops: "systemctl start corosync", CorosyncDies: "start corosync", CorosyncHangs: "systemctl restart corosync",
	LRMBlocked: "CONT pve-ha-lrm", CRMBlocked: "CONT pve-ha-crm",
}

func (o *haOracle) name(node uint32) string { return o.scenario.Cluster.list([]uint32{node}) }

func (o *haOracle) line(at time.Time, format string, args ...any) string {
	return fmt.Sprintf("%6.1f s  %s", at.Sub(o.began).Seconds(), fmt.Sprintf(format, args...))
}

func (o *haOracle) tell(format string, args ...any) {
	o.Story = append(o.Story, o.line(o.world.Now(), format, args...))
}

func (o *haOracle) violate(format string, args ...any) {
	o.Violations = append(o.Violations, o.line(o.world.Now(), format, args...))
}

// fault notes the start of a fault.
func (o *haOracle) fault(a Act) {
	o.act, o.actAt, o.met = a, o.world.Now(), false
	o.harmless = (a.Kind == NodeCut || a.Kind == StoppedLRMCut) && !o.pve.State(a.Node).LRMArmed
}

// announces matches a text that announces the reset of a node.
func (o *haOracle) announces(node uint32) *regexp.Regexp {
	return regexp.MustCompile(`\b` + o.name(node) + `((,| and) [a-c]\d+)* ((will|would) be fenced (in|within|about)|(will|may) soon be fenced)`)
}

// reporters returns the nodes whose agents must run at the end.
func (o *haOracle) reporters() []uint32 {
	return slices.DeleteFunc(o.scenario.Cluster.all(), func(node uint32) bool { return !o.pve.State(node).Member })
}

// reset notes that a watchdog has reset a node.
func (o *haOracle) reset(node uint32) {
	o.tell("%s is reset", o.name(node))
	o.resets = append(o.resets, trueReset{node, o.world.Now(), o.actAt, o.act.Kind, o.pve.State(node).Guests})
	delete(o.certain, node)

	if o.met || o.normal {
		o.violate("%s is reset after normal work, or after a repair at the deadline", o.name(node))
	}
}

// watchdogs yields what each running agent says about each node.
func (o *haOracle) watchdogs(yield func(agent, node uint32, n *checker.HANode)) {
	nodes := o.scenario.Cluster.Nodes()
	for _, agent := range nodes {
		r := o.world.Report(agent.ID)
		if r == nil || r.HA == nil || o.world.Now().Sub(r.At) > time.Second {
			continue
		}

		for k := range r.HA.Nodes {
			n := &r.HA.Nodes[k]
			yield(agent.ID, nodes[slices.IndexFunc(nodes, func(x Node) bool { return x.Name == n.Name })].ID, n)
		}
	}
}

// atDeadline reports whether the deadline that a node names for itself is about to pass.
func (o *haOracle) atDeadline() bool {
	o.watchdogs(func(agent, node uint32, n *checker.HANode) {
		if agent == node && n.Deadline != nil && n.Deadline.Duration() <= 3*haTick && !o.met {
			o.met = true
			o.Deadlines++
		}
	})
	return o.met
}

// look checks the present countdowns.
func (o *haOracle) look() {
	now := o.world.Now()

	o.watchdogs(func(agent, node uint32, n *checker.HANode) {
		pair := [2]uint32{agent, node}
		if n.Certain && o.pve.State(node).On && o.certain[node].IsZero() {
			o.certain[node] = now
		}

		switch {
		case n.Counting != checker.Yes || o.justified(node, n):
			delete(o.wrong, pair)
		case o.wrong[pair].IsZero() && !o.normal:
			o.wrong[pair] = now
		case o.normal && o.wrong[pair].IsZero(), now.Sub(o.wrong[pair]) > wrongFor:
			o.violate("%s counts down without reason: %s (%s)", o.name(agent), n.Countdown(), n.Reason)
			o.wrong[pair] = now.Add(time.Hour)
		}
	})

	for node, since := range o.certain {
		if now.Sub(since) > pvesim.DeviceFires+maxDelay {
			o.violate("the reset of %s was called certain, and stayed out", o.name(node))
			o.certain[node] = now.Add(time.Hour)
		}
	}
}

// justified reports whether a countdown for a node is right, or as right as others can know.
func (o *haOracle) justified(node uint32, said *checker.HANode) bool {
	s := o.pve.State(node)
	late := !s.Renewed.IsZero() && (s.Unrenewed(o.world.Now()) > pvesim.Round || !s.Writes)

	switch {
	case o.normal:
		return false
	case o.act.Kind == PowerLost && o.act.Node == node:
		return said.Silent
	}
	return s.On && (s.Expired || late)
}

// calm reports whether all incidents have ended.
func (o *haOracle) calm() bool {
	return !slices.ContainsFunc(o.reporters(), func(node uint32) bool {
		r := o.world.Report(node)
		return r == nil || len(r.Incidents) > 0
	})
}

// allClosed reports whether the last message with each key is its end.
func (o *haOracle) allClosed() bool {
	closed := map[string]bool{}
	for _, m := range o.world.Messages() {
		closed[m.Key] = m.Resolved
	}
	return !slices.Contains(slices.Collect(maps.Values(closed)), false)
}

// finish checks the messages and the records.
func (o *haOracle) finish() HAResult {
	messages := o.world.Messages()
	for _, m := range messages {
		o.Story = append(o.Story, o.line(m.At, "message of %s about %s: %s", o.name(m.From), m.Key, strings.ReplaceAll(m.Text, "\n", " | ")))
	}
	slices.Sort(o.Story)

	if o.normal {
		o.Normal++
		if len(messages) > 0 {
			o.violate("normal work has sent %d messages", len(messages))
		}
		o.checkForecasts()
	}
	for _, m := range messages {
		if o.harmless && m.At.After(o.actAt) && o.announces(o.act.Node).MatchString(m.Text) {
			o.violate("a message announces the reset of %s, which is not armed", o.name(o.act.Node))
		}
	}
	if !o.calm() {
		o.violate("incidents are still open")
	}

	o.Resets = len(o.resets)
	for _, r := range o.resets {
		o.checkNotice(r, messages)
		o.checkClosing(r, messages)
	}
	for _, agent := range o.reporters() {
		o.checkRecords(agent)
	}
	return o.HAResult
}

// checkForecasts checks that no agent has taken normal work for a fault of the network.
func (o *haOracle) checkForecasts() {
	for _, agent := range o.reporters() {
		r := o.world.Report(agent)
		if f := r.Forecast; f != nil && f.Enough && f.TokenLoss.Within(24*time.Hour) {
			o.violate("%s expects a token loss %s", o.name(agent), f.TokenLoss.Text())
		}

		// Corosync itself may wait for its token while two rings merge, but it does not lose it.
		if gap := r.Margin.WorstGap.Duration(); r.Margin.Known && gap >= r.Timeouts.Token.Duration() {
			o.violate("%s has seen a gap of %v", o.name(agent), gap)
		}
	}
}

// checkNotice checks that a reset was announced in time.
func (o *haOracle) checkNotice(r trueReset, messages []Message) {
	announces := o.announces(r.node)
	i := slices.IndexFunc(messages, func(m Message) bool {
		return m.Critical && !m.At.Before(r.cause) && announces.MatchString(m.Text) && strings.Contains(m.Text, commands[r.kind])
	})

	if i < 0 {
		o.violate("no message has announced the reset of %s", o.name(r.node))
		return
	}

	again := func(m Message) bool { return m.Critical && m.At.Sub(r.at) > maxDelay && announces.MatchString(m.Text) }
	if r.cause.Equal(o.actAt) && slices.ContainsFunc(messages, again) {
		o.violate("the reset of %s was announced again after it had happened", o.name(r.node))
	}

	hedges := func(text string) bool { return strings.Contains(text, "may soon") }
	certain := func(m Message) bool {
		return !m.At.Before(r.cause) && m.At.Before(r.at) && len(slices.DeleteFunc(announces.FindAllString(m.Text, -1), hedges)) > 0
	}
	if !slices.ContainsFunc(messages, certain) {
		o.Hedged++
	}

	notice := r.at.Sub(messages[i].At)
	if notice < leastNotice && messages[i].At.Sub(r.cause) > maxDelay {
		o.violate("the reset of %s was announced only %v before", o.name(r.node), notice)
	}
	if r.at.Sub(r.cause) > leastNotice {
		o.Add(HAResult{Notice: notice})
	}
}

// checkClosing checks that a closing message tells of a reset.
func (o *haOracle) checkClosing(r trueReset, messages []Message) {
	tells := regexp.MustCompile(o.name(r.node) + `[\w, ]* (was|were) (most likely )?fenced (at|between) \d\d:\d\d:\d\d(?s:.*)(watchdog of \w+ counted down|by its watchdog at [^,]*), because`)
	if !slices.ContainsFunc(messages, func(m Message) bool { return m.Resolved && m.At.After(r.at) && tells.MatchString(m.Text) }) {
		o.violate("no closing message tells of the reset of %s", o.name(r.node))
	}
}

// checkRecords compares the resets that an agent has recorded with the true ones.
func (o *haOracle) checkRecords(agent uint32) {
	report := o.world.Report(agent)
	if report == nil {
		o.violate("the agent of %s does not run", o.name(agent))
		return
	}

	var records []outage.Reset
	for _, i := range slices.Concat(report.Incidents, report.Past) {
		for _, r := range i.Resets {
			if r.State == outage.ResetHappened || r.State == outage.ResetPresumed {
				records = append(records, r)
			}
		}
	}

	for _, truth := range o.resets {
		i := slices.IndexFunc(records, func(r outage.Reset) bool { return r.Node == truth.node && r.At.Sub(truth.at).Abs() <= 3*time.Second })
		switch {
		case i < 0 && (agent == truth.node || truth.kind != AllCut):
			o.violate("%s has not recorded the reset of %s: %+v", o.name(agent), o.name(truth.node), records)
		case i < 0:
		case records[i].GuestsUnknown && agent != truth.node && truth.kind == AllCut: // It has only heard of that reset.
			records = slices.Delete(records, i, i+1)
		case records[i].Guests != truth.guests:
			o.violate("%s has recorded %d guests of %s, not %d", o.name(agent), records[i].Guests, o.name(truth.node), truth.guests)
			fallthrough
		default:
			records = slices.Delete(records, i, i+1)
		}
	}

	for _, r := range records {
		o.violate("%s has recorded a reset that did not happen: %s", o.name(agent), r.Outcome())
	}
}
