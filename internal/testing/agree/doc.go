// Package agree is the oracle of agreement: it checks that the agents of a simulated cluster, their views and their messages
// agree with the truth and with each other. It reads values, and no sentence. It looks at the truth ten times in each
// simulated second, at every report once a second, and at every message.
//
//   - True: what a new message or a view says of a link, a node or a guest was true at some moment of the last 5 s.
//   - QuietAfterRepair: once the last fault has ended, only a fence that really comes is news. The step is to wait, or to
//     undo something. The agents have 5 s to notice, and the views 5 s more. After a loss they also have the time in which ten more probes would be
//     lost, and after a fault with pauses two of its periods. The views, but no page, may expect such a fault back for as long
//     as docs/incidents.md says: for its recovery period, and for 10 min if gaps or a stall have caused a token timeout.
//   - NoEarlyAllClear: no good news is followed within 20 s by a page, unless the world got worse in between.
//   - TakenBack: a page is followed by its end within 15 s of the true one, which is when the ring is whole and each pair of
//     nodes has a sound link. When the guests of fenced nodes run again, a message follows within 30 s.
//   - Steady: the state and the step of a node change at most twice for each change of the world. Corosync's rings and
//     token timeouts, fences and guests belong to the world. That the step disappears at Safe is no change.
//   - OneFigure: the headlines of all nodes and the table of paths give a lossy line the same figure, within a quarter. The
//     sheet and the month say which time theirs cover, and are not read.
//   - OneAnswer: a view with a danger has one step, and the state explains the exit status.
//
// The scorecard has a row for each rule, and the golden files of the stories and the demos list each breach.
package agree
