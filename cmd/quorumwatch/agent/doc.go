// Package agent monitors the cluster from one node. It connects the sources (corosync.conf, the running Corosync, probes)
// to the judge, and the judge's Report to the views (HTTP, metrics, alerts).
//
// Only agent.go and handler.go know all parts. Each part is a task with a type and a file of its own. It owns one value,
// which others read with its method Latest, and it gets the parts that it reads when it is made. The main ones are:
//
//	planner          corosync.conf or a list of hosts -> plan; keeps the last good one in force
//	probes           plan -> a prober, which sends, answers and counts probes
//	judge            all sources -> judge.Step -> one immutable Report, in latestReport
//	notifier         Report -> notifications -> receivers
//	traces           what the paths did around incidents -> files
//	memoryStore      incidents -> a file, for the next run
//	historyWriter    paths and ring -> history
//	livenessChecker  finds the tasks that are stuck
//
// A Corosync, file or receiver that does not respond never delays probes or the judge. Values pass between tasks through
// atomic pointers, and are immutable.
package agent
