package faultlogs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// Verdict compares an answer with the truth.
type Verdict struct {
	// Right is true if the summary has the cause and the whole place of a fault, and no incident is wrong.
	Right bool

	// Wrongs are the statements that no view may get.
	Wrongs []string
}

var (
	troubleLine = regexp.MustCompile(`is down|has not been received|processor failed|not scheduled|Process pause|left: |non-primary|` +
		`shut down|Unloading all|qnetd host|Connect timeout|echo reply|Disconnecting|disk is full|Failed to start|Out of memory|process exited`)
	lostSomebody = regexp.MustCompile(`is down|left: `)
)

// Judge compares the answer to a view of a run with its faults.
func Judge(run Run, v View, r *explain.Report) (verdict Verdict, err error) {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(run.Conf))
	if err != nil {
		return verdict, err
	}
	wrong := func(format string, args ...any) {
		verdict.Wrongs = append(verdict.Wrongs, fmt.Sprintf(format, args...))
	}

	for name, text := range v.Files {
		if line := troubleLine.FindString(text); line != "" && r.Cause == explain.CauseNone {
			wrong("an all-clear, although %s has %q", name, line)
		}
	}

	for i, incident := range r.Incidents {
		c, err := read(incident, conf)
		if err != nil {
			return verdict, err
		}
		sure := c.Confidence == explain.Certain || c.Confidence == explain.Likely
		if sure && !run.supports(c) {
			wrong("%s (%s): %s", c.Cause, c.Confidence, c.Text)
		}
		for _, node := range c.nodes {
			if !run.involves(node) {
				wrong("%s lost nobody: %s", node, c.Text)
			}
		}
		if i == 0 {
			verdict.Right = run.supports(c) && run.complete(c)
		}
	}
	verdict.Right = verdict.Right && len(verdict.Wrongs) == 0
	return verdict, nil
}

// causes are the right answers to each kind of fault. The laboratory has neither a kernel's log nor systemd's, and
// Corosync's lines do not show what killed it: there it is right to name the node, and to leave the cause unknown. The
// other nodes cannot tell a stopped Corosync from a shutdown, and the sentence of admin-shutdown names both.
var causes = map[Kind][]explain.Cause{
	CutNode:    {explain.CauseNetworkCut},
	CutSite:    {explain.CauseNetworkCut},
	CutPair:    {explain.CauseNetworkCut},
	CutOneWay:  {explain.CauseNetworkCut},
	CutLink:    {explain.CauseNetworkCut},
	Loss:       {explain.CausePacketLoss},
	Kill:       {explain.CauseCorosyncCrash, explain.CauseUnknown},
	Stop:       {explain.CauseCorosyncStopped, explain.CauseAdminShutdown},
	Pause:      {explain.CauseHostStall},
	KillServer: {explain.CauseQuorumDevice},
	CutServer:  {explain.CauseQuorumDevice},

	// For a fault of a host only the first cause is complete. The second is true, and all that some of its lines show.
	MemoryCorosync: {explain.CauseCorosyncCrash, causeMemory},
	MemoryPmxcfs:   {explain.CausePmxcfsCrash, causeMemory},
	FullDisk:       {explain.CauseDiskFull, explain.CausePmxcfsHang},
	NoStart:        {explain.CausePmxcfsStopped},
	PowerLoss:      {explain.CausePowerLoss, explain.CauseHostHang},
}

// causeMemory stands for the cause of an incident whose first words are that a node ran out of memory.
const causeMemory explain.Cause = "memory"

// reason returns the words that a complete answer to a fault of a host has besides its cause.
func (f Fault) reason() string {
	if f.Kind == MemoryCorosync || f.Kind == MemoryPmxcfs {
		return "out of memory"
	}
	return string(f.Obstacle)
}

func (f Fault) pairs() [][2]string { return pairsOf(f.Nodes, f.Peers) }

// supports reports whether a fault has the cause of a claim, and all that the claim blames was hit.
func (r Run) supports(c claim) bool {
	// The log of the last node that runs is that of a node that is cut off, so it is right to name both.
	if f := r.Faults[0]; f.Kind == PowerLoss && strings.Contains(c.Text, "would look the same if all other nodes had lost power") {
		return len(f.Nodes) == len(r.Logs)-1
	}

	var hit [][2]string
	for _, f := range r.Faults {
		if len(f.Links) == 0 || c.link == fmt.Sprint(f.Links[0]) {
			hit = append(hit, f.pairs()...)
		}
	}

	return within(c.pairs, hit) && slices.ContainsFunc(r.Faults, func(f Fault) bool {
		switch {
		case !slices.Contains(causes[f.Kind], c.Cause):
			return false
		case f.ofDevice():
			return f.Kind == KillServer || within(c.nodes, f.Nodes)
		case f.ofDaemon(), f.ofHost():
			return len(c.nodes) > 0 && within(c.nodes, f.Nodes)
		}
		onOneLink := len(f.Links) > 0
		return onOneLink == (c.link != "") && slices.ContainsFunc(c.pairs, func(p [2]string) bool { return slices.Contains(f.pairs(), p) })
	})
}

// complete reports whether a claim that is true names the whole place of a fault. A path to a node whose daemon did not
// run may be missing. So may paths with losses, because losses need not take a link down.
func (r Run) complete(c claim) bool {
	return slices.ContainsFunc(r.Faults, func(f Fault) bool {
		switch {
		case !slices.Contains(causes[f.Kind], c.Cause):
			return false
		case f.ofHost():
			return c.Cause == causes[f.Kind][0] && within(f.Nodes, c.nodes) && strings.Contains(c.Text, f.reason())
		case f.Kind == Loss, f.ofDaemon():
			return true
		case f.ofDevice():
			return len(c.nodes) > 0 && within(f.Nodes, c.nodes)
		}
		return within(slices.DeleteFunc(f.pairs(), func(p [2]string) bool { return r.halted(p[0]) || r.halted(p[1]) }), c.pairs)
	})
}

// halted reports whether the daemon of a node was hit.
func (r Run) halted(node string) bool {
	return slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.ofDaemon() && f.Nodes[0] == node })
}

// involves reports whether a fault hit a node, or its whole log shows that it lost another one.
func (r Run) involves(node string) bool {
	hit := func(f Fault) bool {
		return f.Kind == KillServer || slices.Contains(f.Nodes, node) || slices.Contains(f.Peers, node)
	}
	return slices.ContainsFunc(r.Faults, hit) ||
		slices.ContainsFunc(r.Logs[node], func(line Line) bool { return lostSomebody.MatchString(line.Text) })
}

func within[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(v T) bool { return !slices.Contains(whole, v) })
}
