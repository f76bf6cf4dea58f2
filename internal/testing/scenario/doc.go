// Package scenario generates scenarios of faults, plays them on a cluster with agents, and compares what the agents say with
// what Corosync did. It is for tests only.
//
// Generate makes a Scenario from a seed: a cluster, one or two faults, and their repairs. Play runs it in a World, which
// package player simulates for the tests of package agent, and which has real daemons in the tests of this package. Once a second the oracle
// reads every agent's Report as an operator would, by its words, and returns each Violation of these rules:
//
//   - A statement about who has quorum does not contradict Corosync for more than 2 s after it has decided on that node.
//   - A prediction without a hedge comes true, unless a further fault or a repair follows. After a single clean cut the
//     hedged ones come true, too; the others are counted. This also holds while packets are lost.
//   - If the standing says that something may fail, quorum holds when it does. If it says that it may not, quorum is lost.
//   - No agent says Safe while its ring is forming or a node is expelled.
//   - A message has left at most 1 s after a fault cost a member.
//   - No side of a split is told to start or remove the other side, or to add a link.
//   - A healthy cluster is Safe and sends nothing, also again after the repair.
//
// Once the faults have settled, and again after the repairs, it checks the incidents:
//
//   - All agents that hear each other have the same keys.
//   - No place consists of healthy nodes only.
//   - Every faulty node and path is in some place, unless another fault hides it.
//   - There are no more incidents than faults.
//
// A Drill adds an administrator, up to three faults, forced quorum and watchdogs. PlayDrill has its rules, which are about
// what people are told: it follows each instruction, and does what is forbidden. A promise that is not kept is a
// violation, unless a fault remains that the agent could not see: that is an Excuse. A Tally has the limits of a series.
package scenario
