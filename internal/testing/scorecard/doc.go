// Package scorecard measures what people are told: it plays generated faults to whole agents, and compares their messages
// and reports with what Corosync did. A seed is a sample. No single case is an order for a rule; the rates are.
//
// # Cases
//
// Generate makes a Case from a seed, and seeds that follow each other go through all kinds: harmless lines, planned work,
// slow faults, stalls, and cuts with and without fences. A case is plain data, and prints as one line. It lasts minutes,
// and ends 90 s after its alerts have, or with its Tail. Stories are cases that are written out, for the tests of each commit.
// OpenCases are written out, too, and join every run that chooses neither kinds nor a seed.
//
// Each case is played a second time with agents that are starved: all stand still for 0.2 s of each second.
//
// Play runs a case with package player. The simulated HA renews a watchdog when the simulated ring has delivered its write,
// so it can fence nodes that have quorum; TestSimulatedHA compares it with real daemons. A host that stands still stops its probes, its
// judge and its messages. A Corosync that stands still counts that in stats.schedmiss, and its agent sees it hang after 5 s.
// The agents have no counters of a kernel, and no tasks of Proxmox VE that would name a load.
//
// # What is read
//
// The scorecard reads the JSON of each agent's webhook, and its report every 100 ms, so the same cases can be played to
// any two commits. It reads no words, except the first figure in a subject, and whether nodes may be fenced. A message in
// which it finds no figure is counted. One rule is no rate, and fails the case: see scenario.FalseRecovery.
// The oracle of package agree looks on, and each of its rules is a row.
//
// # The truth
//
// A fault is costly if the simulated Corosync lost its token. If it did not, the case may only have been too short. The
// model of the ring then runs the fault for up to an hour, with short pauses and with loss raised to 1 %, and its rate is
// scaled back. The fault is costly if the whole interval is above a token a week. It is harmless if it was generated as
// such and the estimate is below that rate; for gaps, that only means that some hundred of them cost nothing. Other faults
// are unclear, and only their messages count. A cure helps if the model loses the token ten times as seldom with it. The
// agents use the same model, so these figures cannot show its errors.
//
// A statement about quorum is certain if a report calls it observed or certain, or a message has it in its votes or its
// result. It is false if the daemon has said the opposite for 2 s. A prediction is checked after 20 s, or 45 s with a
// quorum device, if the faults have stayed as they were. Package scenario checks the sentences.
//
// A deadline has held if no node is fenced after a repair at the latest deadline that any agent gave.
//
// # Lines that get worse
//
// GenerateWorsening makes a set of its own, with its own rows and testdata/worsening.jsonl. Jitter, loss, gaps or a mix of
// them grow on link 0 between two sites, and in a third of the cases a spare link dies near the end. Such a case ends soon
// after the first fence or split. The time to that fall, not the kind, decides whether it counts as slow. A twin that costs a
// token is left out. On the others every page is a false alarm, and so is every warning after the first; on a line that
// has always jittered, the first is one too. A reference rule on one ping a second is played beside the agents.
//
// A fence was called possible if any earlier message was about
// a countdown, or had the words that nodes may, will or would be fenced. Its countdown began with the last renewal.
//
// The truth deserves a warning from the first lost token on. It deserves a page while the cluster is split, a node lacks quorum
// or is fenced, or a watchdog has waited for 30 s. The last message of any agent is compared with that. The first sign of a
// fault is its first lost token, message, or state of At risk. Safe and Recovering count on any node, until the first fence.
//
// # Outages
//
// GenerateOutage makes a third set, with testdata/outage.jsonl: a cut with fences, a line that is too bad for HA, and
// overloaded hosts. Each is played to its end. A statement about a fence is false unless that node was reset within 15 s of
// the stated time; a denial is false if it was reset before.
//
// # The table
//
// Report prints each figure with its interval of 95 %: Wilson's for a share of cases, and otherwise a bootstrap over the
// cases. It compares two builds on the same cases by swapping the results of each case at random, and on new seeds by
// dealing all cases out anew. A row is worse beyond chance if less than 1 try in 400 gives so large a difference; that takes
// at least nine cases that differ. Times, quantiles and costs only inform. The scorecard fails on a worse row, and on any
// false statement. Its rows under "Not checked" count what it could not check.
//
// testdata has a file of results for each Set. After a change of the generator, or one of the product that is accepted,
// `make scorecard STORE=1` replaces them.
package scorecard
