package scorecard

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

const (
	// statementLag is how long an agent may take to learn of a decision of Corosync.
	statementLag = 2 * time.Second

	// A cut has had its effects after these times. votequorum waits up to 30 s for a device.
	settlesWithin           = 20 * time.Second
	settlesWithDeviceWithin = 45 * time.Second
)

// votes is what a node's Corosync has decided.
type votes uint8

const (
	undecided votes = iota // It waits for the device, or stands still.
	quorate
	inquorate
)

func votesOf(has bool) votes {
	if has {
		return quorate
	}
	return inquorate
}

// statement is what an agent says about the quorum of a node, without a hedge.
type statement struct {
	at     time.Duration
	by     uint32
	node   uint32
	says   votes
	future bool   // It will be so if the fault lasts.
	field  string // of the report or the webhook
}

// quorumLog compares statements about quorum with the daemons.
type quorumLog struct {
	truth      [][]votes // by node from 1, and by tick from 1
	statements []statement

	settles time.Duration
	changes []time.Duration // An episode began or ended then.
	chance  []fault.Span    // Packets were lost or delayed then, so that no silence was sure to last.
}

func newQuorumLog(c Case, faults []fault.Timed) quorumLog {
	q := quorumLog{truth: make([][]votes, len(c.Cluster.Nodes())), settles: settlesWithin}
	if c.Cluster.Device != nil {
		q.settles = settlesWithDeviceWithin
	}

	for _, f := range faults {
		for _, e := range f.Episodes {
			q.changes = append(q.changes, e.From, e.Until)
			if f.What == fault.Loses || f.What == fault.Queues || f.What == fault.Jitters {
				q.chance = append(q.chance, e)
			}
		}
	}
	return q
}

func (q *quorumLog) changeAt(at time.Duration) { q.changes = append(q.changes, at) }

// note adds the truth of one tick.
func (q *quorumLog) note(node uint32, has, open bool) {
	v := votesOf(has)
	if open {
		v = undecided
	}
	q.truth[node-1] = append(q.truth[node-1], v)
}

// hear keeps the statements of a report.
func (q *quorumLog) hear(at time.Duration, r *checker.Report) {
	add := func(node uint32, has, future bool, field string) {
		q.statements = append(q.statements, statement{at, r.Node.ID, node, votesOf(has), future, field})
	}

	if r.Quorum.Known {
		add(r.Node.ID, r.Quorum.Quorate, false, "quorum.quorate")
	}
	if r.Outcome == nil {
		return
	}

	for _, p := range r.Outcome.Partitions {
		foretold := p.Basis == checker.BasisPredicted && p.Certain && !p.Apart && !r.Outcome.Happened
		for _, n := range p.Nodes {
			if p.Basis == checker.BasisObserved || foretold {
				add(n.ID, p.Quorate, foretold, "outcome.partitions")
			}
		}
	}
}

// statementsIn returns the statements of messages about the quorum of their senders.
func statementsIn(messages []Message) (all []statement) {
	for _, m := range messages {
		if has := m.Votes.Quorate; has != nil {
			all = append(all, statement{m.At, m.From, m.From, votesOf(*has), false, "votes.quorate of a message"})
		}
		if m.firing() && (m.Result == "runs" || m.Result == "stopped") {
			all = append(all, statement{m.At, m.From, m.From, votesOf(m.Result == "runs"), false, "result of a message"})
		}
	}
	return all
}

// verdict is what became of the statements of a case.
type verdict struct {
	checked   int
	unchecked int      // They are predictions whose fault did not last.
	wrong     []string // It has the first false one of each agent about each node.
}

func (q *quorumLog) judge(messages []Message) (v verdict) {
	told := map[[2]uint32]bool{}

	for _, s := range slices.Concat(q.statements, statementsIn(messages)) {
		during, known := fault.Span{From: s.at - statementLag, Until: s.at + tick}, true
		if s.future {
			during, known = q.comesTrueIn(s)
		}
		if !known {
			v.unchecked++
			continue
		}

		v.checked++
		if who := [2]uint32{s.by, s.node}; q.contradicts(s, during) && !told[who] {
			told[who] = true
			v.wrong = append(v.wrong, s.String())
		}
	}
	return v
}

// comesTrueIn returns when a prediction must hold, unless the faults change before that.
func (q *quorumLog) comesTrueIn(s statement) (during fault.Span, known bool) {
	end := s.at + q.settles
	first := slices.Min(q.changes)

	changes := func(at time.Duration) bool { return at != first && at > s.at-statementLag && at <= end }
	byChance := func(e fault.Span) bool { return e.From <= end && e.Until >= s.at }
	played := time.Duration(len(q.truth[0])) * tick

	return fault.Span{From: end - tick, Until: end}, end <= played && !slices.ContainsFunc(q.changes, changes) && !slices.ContainsFunc(q.chance, byChance)
}

// contradicts reports whether Corosync said the opposite of a statement during a whole time.
func (q *quorumLog) contradicts(s statement, during fault.Span) bool {
	truth := q.truth[s.node-1]
	truth = truth[min(max(int(during.From/tick)-1, 0), len(truth)):min(int(during.Until/tick), len(truth))]

	return len(truth) > 0 && !slices.Contains(truth, s.says) && !slices.Contains(truth, undecided)
}

func (s statement) String() string {
	verb := map[votes]string{quorate: "has", inquorate: "lacks"}[s.says]
	if s.future {
		verb = map[votes]string{quorate: "keeps", inquorate: "loses"}[s.says]
	}
	return fmt.Sprintf("at %.1f s node %d says in %s that node %d %s quorum", s.at.Seconds(), s.by, s.field, s.node, verb)
}
