// Package explain finds out from the logs of a cluster's nodes what happened and why: "why did my nodes reboot?"
//
// Logs keeps the relevant messages of logs of any size. The catalogue of package logs and the table of meanings
// (meanings*.go) give each its kind. Explain analyses them in these steps:
//
//   - Assign node ids to host names: log lines have host names, Corosync's messages have node ids (identify.go).
//   - Align the clocks: all members log a new ring at the same moment (align.go).
//   - Find out how each boot ended: by a watchdog, by fencing, by a shutdown, or suddenly (reset.go, fence.go).
//   - Find the faults: messages that prove a cause, stops without a visible reason, and links that went down for neither
//     of these reasons (faults.go, network.go). New causes belong in the tables of causes (causes_*.go).
//   - Give each reset and each time without quorum to one fault (impact.go).
//   - Make incidents of the trouble that is left (strays.go), and give each incident its lines (statement.go).
//   - Count equal faults (series.go), and choose the one with the worst consequences (choose.go).
//   - Write the Report from the account of that fault, in which each statement has its lines (account.go), and list the
//     others (report.go). What it says did not happen needs lines that show it (claims.go, quiet.go).
//   - Add the migrations that failed, from the logs of their tasks and from the journal (migration.go).
//
// The confidence in a cause depends on the given lines. Loss of power, a freeze and the reset button look alike in a log. A missing line
// proves nothing, because the extract may be incomplete.
package explain
