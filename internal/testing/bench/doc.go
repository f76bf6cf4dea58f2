// Package bench measures whole agents: their CPU time and memory, in a small cluster with real Corosync daemons and in a
// large one beside other probing tools ('make compare'), and the time of every answer that a user can ask for
// (BenchmarkAnswers). TestVisitors puts the agent of the large cluster under the load of many visitors.
package bench
