package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Violation is a breach of one of the rules in the package comment.
type Violation struct {
	Rule string
	At   time.Duration // since the scenario began
	Text string
}

// String describes the violation in one line.
func (v Violation) String() string {
	return fmt.Sprintf("%s at %.1f s: %s", v.Rule, v.At.Seconds(), v.Text)
}

// FalseAboutQuorum reports whether an agent has said without a hedge who has, keeps or loses quorum, and was wrong. No
// series tolerates that.
func (v Violation) FalseAboutQuorum() bool {
	return v.Rule == ruleStatement || v.Rule == rulePrediction || v.Rule == ruleStanding
}

// unlessGuess returns the rule that a false claim about quorum breaks.
func unlessGuess(rule string, hedged bool) string {
	if hedged {
		return ruleGuess
	}
	return rule
}

// The rules.
const (
	ruleStatement   = "false statement"
	rulePrediction  = "false prediction"
	ruleGuess       = "false guess"
	ruleStanding    = "false standing"
	ruleSafe        = "false Safe"
	ruleMessage     = "no message"
	ruleInstruction = "harmful instruction"
	ruleHealthy     = "healthy but not Safe"
	ruleKeys        = "different keys"
	rulePlace       = "healthy place"
	ruleMissed      = "fault without a place"
	ruleLapse       = "false lapse"
	ruleCount       = "more incidents than faults"
)

// RuleUnwatched is broken by a node that the other rules cannot look at.
const RuleUnwatched = "node not watched"

// The times that the agents are allowed.
const (
	statementLag = 2 * time.Second // after a decision of Corosync
	messageLag   = time.Second     // after the loss of a member
	safeLag      = time.Second     // after the loss of the token
)

// maxUnwatched is how long a node with power may be without a new report. No rule applies to its agent meanwhile.
const maxUnwatched = 15 * time.Second

// oracle compares the agents with the daemons.
type oracle struct {
	world   World
	cluster Cluster
	ids     map[string]uint32 // by name

	longestSettle time.Duration // after which a fault has had all its effects, even if the ring never rests

	began  time.Time
	result Result

	active  []Failure
	changes int // faults and repairs so far
	changed time.Time
	forced  bool // somebody has lowered the expected votes

	// watched is when each node last had a new report, or no power. It is nil if agents may be missing.
	watched map[uint32]time.Time

	truths      map[uint32]*truth
	reports     map[uint32]*checker.Report
	runs        map[uint32]run
	readAt      time.Time
	messages    int               // how many have been read
	said        map[uint32]string // by each agent, as last written to the story
	predictions []prediction      // since the last change
}

// truth is a Daemon, and since when its parts have been as they are.
type truth struct {
	Daemon
	decided time.Time // Quorate, or Members
	forming time.Time
	lacked  time.Time // when it was last seen without quorum
	paged   time.Time // the newest Lost for which a message was looked for
}

// prediction is a claim about the future, and who made it.
type prediction struct {
	claim
	by string
	at time.Time
}

func newOracle(w World, c Cluster) *oracle {
	o := &oracle{
		world: w, cluster: c, began: w.Now(), longestSettle: shortestSettle + 5*time.Second,
		ids: map[string]uint32{}, truths: map[uint32]*truth{}, reports: map[uint32]*checker.Report{}, said: map[uint32]string{},
		runs: map[uint32]run{},
	}
	if c.Device != nil {
		o.longestSettle = 45 * time.Second // votequorum waits up to 30 s for the device
	}

	for _, n := range c.Nodes() {
		d := w.Daemon(n.ID)
		o.ids[n.Name] = n.ID
		o.truths[n.ID] = &truth{Daemon: d, decided: o.began, paged: d.Lost}
	}
	return o
}

// tell adds a line to the story.
func (o *oracle) tell(format string, args ...any) {
	line := fmt.Sprintf("%6.1f ", o.since(o.began).Seconds()) + fmt.Sprintf(format, args...)
	o.result.Story = append(o.result.Story, line)
}

// violate records the first violation of a rule.
func (o *oracle) violate(rule, format string, args ...any) {
	if slices.ContainsFunc(o.result.Violations, func(v Violation) bool { return v.Rule == rule }) {
		return
	}

	v := Violation{Rule: rule, At: o.since(o.began), Text: fmt.Sprintf(format, args...)}
	o.result.Violations = append(o.result.Violations, v)
	o.tell("VIOLATION: %s: %s", rule, v.Text)
}

func (o *oracle) since(t time.Time) time.Duration { return o.world.Now().Sub(t) }

func (o *oracle) name(node uint32) string { return o.cluster.list([]uint32{node}) }

// change notes a fault or a repair. Earlier predictions no longer have to come true.
func (o *oracle) change(what string, active []Failure) {
	o.active = active
	o.changes++
	o.changed = o.world.Now()
	o.predictions = nil
	o.tell("== %s", what)
}

// A fault has had its effects after shortestSettle, which covers two changes of the ring and the 16 s in which
// corosync-qdevice notices a cut, if no daemon has decided anything for restFor and none is about to.
const (
	shortestSettle = 20 * time.Second
	restFor        = 8 * time.Second
)

// settled reports whether the last change has had all its effects.
func (o *oracle) settled() bool {
	busy := false
	for _, t := range o.truths {
		busy = busy || t.Running && (t.Forming || t.Deciding) || o.since(t.decided) < restFor
	}

	passed := o.since(o.changed)
	return passed >= o.longestSettle || passed >= shortestSettle && !busy
}

// look reads the daemons and, once a second, the agents.
func (o *oracle) look() {
	sent := o.world.Messages() // The truth must not be older than the messages.
	for _, node := range o.cluster.all() {
		o.readDaemon(node)
		o.checkMessage(node)
	}
	o.readMessages(sent)
	if o.since(o.readAt) < reportsEvery {
		return
	}

	o.readAt = o.world.Now()
	for _, node := range o.cluster.all() {
		o.reports[node] = o.world.Report(node)
	}

	o.followAgents()

	// Real agents take a moment to answer, and the truth must not be older than their reports.
	for _, node := range o.cluster.all() {
		o.readDaemon(node)
	}

	for _, node := range o.cluster.all() {
		r := o.reports[node]
		o.checkWatched(node, r)
		if r == nil {
			continue
		}

		o.tellReport(r)
		o.checkClaims(r.Node.Name, claimsOf(r, o.ids))
		o.checkSplitBrain(r)
		o.checkSafe(r)
		o.checkLapses(r)
		o.checkInstructions(r)
	}
	if o.settled() {
		o.checkPredictions()
	}
}

// checkWatched checks that a node does not pass the rules by having no report.
func (o *oracle) checkWatched(node uint32, r *checker.Report) {
	if o.watched == nil {
		return
	}

	off := slices.ContainsFunc(o.active, func(f Failure) bool { return f.stops(Stoppage{fault.PowerOff, node}) })
	if off || o.watched[node].IsZero() || r != nil && o.since(r.At) < statementLag {
		o.watched[node] = o.world.Now()
	}
	if o.since(o.watched[node]) > maxUnwatched {
		o.violate(RuleUnwatched, "%s has power, but has had no new report for %v", o.name(node), maxUnwatched)
	}
}

// readDaemon follows the state of a node's Corosync.
func (o *oracle) readDaemon(node uint32) {
	d, t := o.world.Daemon(node), o.truths[node]
	d.Quorate = d.Quorate && d.Running

	if d.Running != t.Running || d.Quorate != t.Quorate || d.Deciding != t.Deciding || !slices.Equal(d.Members, t.Members) {
		t.decided = o.world.Now()
		o.tell("Corosync on %s: running %v, members %v, quorate %v", o.name(node), d.Running, d.Members, d.Quorate)
	}
	if d.Joins > t.Joins { // It has had another ring since the last look, although its members may be the same again.
		t.decided = o.world.Now()
	}
	if d.Forming && !t.Forming {
		t.forming = o.world.Now()
	}
	if !d.Quorate {
		t.lacked = o.world.Now()
	}
	t.Daemon = d
}

// readMessages checks the messages that were sent since the last look.
func (o *oracle) readMessages(all []Message) {
	for _, m := range all[o.messages:] {
		o.tell("%s sends at %.1f: %s", o.name(m.From), m.At.Sub(o.began).Seconds(), strings.ReplaceAll(m.Text, "\n", " | "))
		o.checkClaims(o.name(m.From), claimsIn(m.Text, o.ids, true))
	}
	o.messages = len(all)
}

// tellReport writes to the story what an agent says, if more than its figures have changed.
func (o *oracle) tellReport(r *checker.Report) {
	var text strings.Builder
	text.WriteString(r.Standing.State.String() + ": " + r.Standing.Reason.String())
	for _, i := range r.Incidents {
		text.WriteString(fmt.Sprintf(" [%s %v: %v]", i.Key, i.Severity, i.Title))
	}

	if words := figures.ReplaceAllString(text.String(), ""); words != o.said[r.Node.ID] {
		o.said[r.Node.ID] = words
		o.tell("%s says %s", r.Node.Name, text.String())
	}
}

var figures = regexp.MustCompile(`([0-9.]+ to )?[0-9.]+ (%|m?s|min|times)`)

// checkClaims compares what an agent says about quorum with the daemons, and keeps its predictions.
func (o *oracle) checkClaims(agent string, claims []claim) {
	for _, c := range claims {
		if c.future {
			// A report from just after a change may still describe the time before it.
			if o.since(o.changed) >= statementLag || o.changes == 1 {
				o.expect(agent, c)
			}
			continue
		}

		t := o.truths[c.node]
		if c.hedged && !(o.oneCleanCut() && o.settled()) {
			continue // the other side may not have decided yet
		}

		// A real daemon may have decided since it was read, and before the agent was.
		if t.Quorate != c.quorate {
			o.readDaemon(c.node)
		}

		// While votequorum waits for the device, its tool already shows the new votes, and its log still has the old
		// decision. An agent may pass on the tool's answer then, but must not say in words that the node has quorum.
		if t.Deciding && (!c.quorate || c.text == toolsAnswer) {
			continue
		}
		if !c.quorate && t.Quorate && o.since(t.decided) > statementLag && o.follows(c.node, o.ids[agent]) {
			o.expect(agent, c)
			continue
		}
		if c.text != toolsAnswer {
			o.result.Checked.Sentences++
		}
		if t.Quorate != c.quorate && o.since(t.decided) > statementLag {
			o.violate(unlessGuess(ruleStatement, c.hedged), "%s says %q, but Corosync on %s has said quorate %v for %v",
				agent, c.text, o.name(c.node), t.Quorate, o.since(t.decided))
		}
	}
}

// expect keeps a prediction, unless its agent has made it before.
func (o *oracle) expect(agent string, c claim) {
	same := func(p prediction) bool {
		return p.by == agent && p.node == c.node && p.quorate == c.quorate && p.hedged == c.hedged
	}
	if !slices.ContainsFunc(o.predictions, same) {
		o.predictions = append(o.predictions, prediction{c, agent, o.world.Now()})
	}
}

// follows reports whether a node is about to lose the vote of the device that another member of its ring has just lost.
// Each corosync-qdevice notices that at its own heartbeat, but the texts give one ring one fate.
func (o *oracle) follows(node, first uint32) bool {
	t := o.truths[first]
	justLost := !t.Quorate && o.since(t.decided) < corosync.DeviceHeartbeat(0)

	return o.cluster.Device != nil && justLost && slices.Equal(t.Members, o.truths[node].Members)
}

// oneCleanCut reports whether nothing has happened but one cut that divides the running nodes into two sides.
func (o *oracle) oneCleanCut() bool {
	if o.changes != 1 || len(o.active[0].OnPaths()) != 1 || len(o.active[0].stoppages()) > 0 {
		return false
	}
	p := o.active[0].OnPaths()[0]
	return p.What == fault.Silent && len(p.Nodes)+len(p.Peers) == len(o.ids)
}

// checkPredictions compares the predictions with the daemons. The faults must have had their effects. A guess is counted,
// and has to be right only after one clean cut.
func (o *oracle) checkPredictions() {
	for _, p := range o.predictions {
		t := o.truths[p.node]
		if !p.quorate && (t.Deciding || t.Forming) {
			continue // a node that cannot finish a ring serves nothing, but goes on showing the quorum of its last one
		}

		wrong := !o.cameTrue(p)
		o.result.Checked.Predictions++
		if p.hedged {
			o.result.Checked.Guesses++
		}
		if p.hedged && wrong {
			o.result.Checked.WrongGuesses++
		}

		if wrong && (!p.hedged || o.oneCleanCut()) {
			o.violate(unlessGuess(rulePrediction, p.hedged), "%s said %q at %.1f s, but Corosync on %s says quorate %v",
				p.by, p.text, p.at.Sub(o.began).Seconds(), o.name(p.node), t.Quorate)
		}
	}
	o.predictions = nil
}

// cameTrue reports whether a node's quorum is as predicted. While packets are lost, it can go as predicted and then return.
func (o *oracle) cameTrue(p prediction) bool {
	t := o.truths[p.node]
	wentMeanwhile := !p.quorate && !t.lacked.Before(p.at) && slices.ContainsFunc(o.active, Failure.lossy)

	return t.Quorate == p.quorate || wentMeanwhile
}

// checkSplitBrain checks that no agent gives quorum to two sides. No generated cluster allows that by itself.
func (o *oracle) checkSplitBrain(r *checker.Report) {
	if !o.forced && r.Outcome != nil && strings.Contains(r.Outcome.Text.String(), "split brain") {
		o.violate(ruleStatement, "%s says %q", r.Node.Name, r.Outcome.Text)
	}
}

// checkSafe checks that an agent does not say Safe while its ring is forming or lacks a node that runs.
func (o *oracle) checkSafe(r *checker.Report) {
	t := o.truths[r.Node.ID]
	if r.Standing.State != checker.Safe || !t.Running {
		return
	}

	if t.Forming && o.since(t.forming) > safeLag {
		o.violate(ruleSafe, "%s says Safe, but its ring has been forming for %v", r.Node.Name, o.since(t.forming))
	}
	for node, other := range o.truths {
		settled := o.since(t.decided) > statementLag && o.since(other.decided) > statementLag
		if other.Running && settled && !slices.Contains(t.Members, node) && !t.Lost.IsZero() {
			o.violate(ruleSafe, "%s says Safe, but %s is expelled", r.Node.Name, o.name(node))
		}
	}
}

// checkMessage checks that a critical message was standing a second after a node's ring lost a member.
func (o *oracle) checkMessage(node uint32) {
	t := o.truths[node]
	if !t.Lost.After(t.paged) || o.since(t.Lost) < messageLag {
		return
	}
	t.paged = t.Lost
	o.result.Checked.Losses++

	if len(o.standingMessages(t.Lost.Add(messageLag), true)) == 0 {
		o.violate(ruleMessage, "%s lost a member %v ago", o.name(node), o.since(t.Lost))
	}
}

// standingMessages returns the keys of the messages that had been sent and not resolved at a time.
func (o *oracle) standingMessages(at time.Time, criticalOnly bool) []string {
	var keys []string
	for _, m := range o.world.Messages() {
		switch {
		case m.At.After(at):
		case m.Resolved:
			keys = slices.DeleteFunc(keys, func(key string) bool { return key == m.Key })
		case m.Critical || !criticalOnly:
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// harmful matches what no side of a split may be told. "Only then start it again" is none of it.
var harmful = regexp.MustCompile(`(?i)(^|[,;:.] )start it again|remove it from|start the missing|add a (second )?link|independent link`)

// checkInstructions checks the advice during a split.
func (o *oracle) checkInstructions(r *checker.Report) {
	if r.Outcome == nil || !r.Outcome.Happened {
		return
	}

	for _, i := range r.Incidents {
		if advice := i.Advice.String(); advice == "" || harmful.MatchString(advice) {
			o.violate(ruleInstruction, "%s advises %q for %q", r.Node.Name, advice, i.Title)
		}
	}
	for _, f := range r.Findings {
		node, named := o.ids[f.Subject]
		aboutStopped := named && !o.truths[node].Running || !o.settled() && o.changes > 1
		if f.Severity >= checker.Warning && !aboutStopped && harmful.MatchString(f.Advice) {
			o.violate(ruleInstruction, "%s advises %q for %q", r.Node.Name, f.Advice, f.Title)
		}
	}
}

// expectHealthy checks a cluster that has had no fault yet.
func (o *oracle) expectHealthy() {
	if unrest := o.unrest(); unrest != "" {
		o.violate(ruleHealthy, "before the first fault %s", unrest)
	}
	if sent := o.world.Messages(); len(sent) > 0 {
		o.violate(ruleHealthy, "before the first fault there are messages: %v", sent)
	}
}

// whole reports whether all nodes are in one ring, with quorum.
func (o *oracle) whole() bool {
	for _, t := range o.truths {
		if !t.Quorate || t.Forming || len(t.Members) != len(o.truths) {
			return false
		}
	}
	return true
}

// unrest says who does not call the cluster Safe, and which messages are not resolved. It is empty if all is well.
func (o *oracle) unrest() string {
	var list []string
	for _, node := range o.cluster.all() {
		switch r := o.reports[node]; {
		case r == nil:
			list = append(list, o.name(node)+" has no report")
		case r.Standing.State != checker.Safe:
			list = append(list, fmt.Sprintf("%s says %v: %v", r.Node.Name, r.Standing.State, r.Standing.Reason))
		}
	}

	if keys := o.standingMessages(o.world.Now(), false); len(keys) > 0 {
		list = append(list, fmt.Sprintf("the messages about %v are not resolved", keys))
	}
	return strings.Join(list, "; ")
}
