package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// Capture is a run of real Proxmox VE software on nodes pve1, pve2 and so on.
type Capture struct {
	Truth   string // lines of a Unix time, a local time, and what was done or happened
	Journal string // of all nodes
}

// cue is a line of a Capture.
type cue struct {
	at   time.Time
	text string     // of the truth
	line logs.Event // or of the journal
}

const (
	// leadIn is how long a replay runs before the first line of the truth.
	leadIn = 25 * time.Second

	// maxApart is how far a simulated reset may be from the real one.
	maxApart = 1500 * time.Millisecond
)

// cues returns the lines by time, with the names of a Cluster of one site, and shifted by whole seconds to follow start.
func (c Capture) cues(start time.Time) []cue {
	rename := strings.NewReplacer("pve1", "a1", "pve2", "a2", "pve3", "a3", "pve4", "a4")

	var all []cue
	for line := range strings.Lines(rename.Replace(c.Truth)) {
		fields := strings.SplitN(strings.TrimSpace(line), " ", 3)
		seconds, _ := strconv.ParseFloat(fields[0], 64)
		all = append(all, cue{at: time.UnixMilli(int64(seconds * 1000)), text: fields[2]})
	}
	shift := time.Duration(start.Add(leadIn).Unix()-all[0].at.Unix()) * time.Second

	for line := range strings.Lines(rename.Replace(c.Journal)) {
		if e, ok := logs.Parse(strings.TrimSpace(line), time.Time{}); ok {
			all = append(all, cue{at: e.At, line: e})
		}
	}

	for k := range all {
		all[k].at = all[k].at.Add(shift)
		all[k].line.At = all[k].at
	}
	slices.SortStableFunc(all, func(a, b cue) int { return a.at.Compare(b.at) })
	return all
}

// Replay plays a capture under the rules of PlayHA. The only Act of the scenario says what kind of run it is.
//
// Agents get the real lines at their real times. Corosync and the files are simulated, with renewals in the rhythm that the
// lines show. Each simulated reset must match a real one, which checks the simulation as well.
func Replay(w HAWorld, pve *pvesim.Cluster, c HAScenario, capture Capture) HAResult {
	p := newPlay(w, pve, c)
	cues := capture.cues(w.Now())
	act := c.Acts[0]

	pve.Mute(true)
	for _, n := range c.Cluster.Nodes() {
		p.keepTime(n, cues)
	}
	p.replays = true
	p.oracle.normal = slices.Contains(normalWork, act.Kind)

	var real []trueReset
	for _, x := range cues {
		p.pass(x.at.Sub(w.Now()))

		if x.text == "" {
			p.follow(x.line)
			continue
		}
		if node := p.named(x.text); strings.Contains(x.text, "RESET") {
			real = append(real, trueReset{node: node, at: x.at})
		}
		p.oracle.tell("%s", x.text)
		p.obey(x.text, act)
	}

	pve.Mute(false)
	p.oracle.compare(real)
	return p.end()
}

// compare checks the simulated resets against the real ones.
func (o *haOracle) compare(real []trueReset) {
	if len(real) != len(o.resets) {
		o.violate("%d nodes were reset, but %d in the simulation", len(real), len(o.resets))
	}

	for _, r := range real {
		matches := func(s trueReset) bool { return s.node == r.node && s.at.Sub(r.at).Abs() <= maxApart }
		if !slices.ContainsFunc(o.resets, matches) {
			o.violate("the simulation has no reset of %s near %s", o.name(r.node), o.line(r.at, ""))
		}
	}
}

// keepTime gives the daemons of a node the rhythm of the real ones.
func (p *haPlay) keepTime(n Node, cues []cue) {
	var renewed, warned time.Time
	for _, x := range cues {
		switch {
		case x.line.Host != n.Name:
		case x.line.Kind == logs.LockAcquired && x.at.Sub(p.world.Now()) < leadIn:
			renewed = x.at
		case x.line.Kind == logs.WatchdogWarning:
			warned = cmp.Or(warned, x.at)
		}
	}
	p.pve.KeepTime(n.ID, p.world.Now(), renewed, warned)
}

// named returns the node that a line of the truth is about, or 0.
func (p *haPlay) named(text string) uint32 {
	for _, n := range p.Cluster.Nodes() {
		if strings.Contains(text, n.Name) || text == fmt.Sprint("CUT ", n.ID) {
			return n.ID
		}
	}
	return 0
}

// obey does what a line of the truth says, unless the journal shows it.
func (p *haPlay) obey(text string, act Act) {
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(text, w) })
	}
	node := p.named(text)

	switch {
	case has("CUT", "SIGSTOP", "pve-ha-lrm SIGKILL", "POWER-OFF"):
		p.oracle.fault(act)
		p.inject(act)
	case has("stop corosync"):
		p.oracle.fault(act)
	case has("HEAL"):
		p.cuts = nil
		p.setNetwork()
	case has("pmxcfs SIGKILL"):
		p.pve.Stop(node, pvesim.Pmxcfs)
	case has("systemctl reboot", "poweroff"):
		p.world.StopAgent(node)
	case has("down rc=0"):
		p.powerOff(node)
	case has(" boot") && !p.pve.State(node).On:
		p.bootAgent(node)
	case has("delnode"):
		p.configure(Cluster{Sites: []int{int(node) - 1}, Links: 1}, node, false)
	}
}

// follow hands a real line to the agent of its node, and lets the simulated daemons do what it says.
func (p *haPlay) follow(e logs.Event) {
	node := p.named(e.Host)
	if node == 0 || !p.pve.State(node).On {
		return
	}
	says := func(words string) bool { return strings.Contains(e.Text, words) }

	switch {
	case e.Program == "corosync" && says("shut down"):
		p.world.Stop(Stoppage{fault.CorosyncStopped, node})
	case e.Program == "corosync":
		p.world.Start(Stoppage{fault.CorosyncStopped, node})
	}

	p.pve.Follow(node, e)
}
