// Package faultlogs holds explain against logs whose truth is known.
//
// Record lets real Corosync, corosync-qdevice and corosync-qnetd play generated faults, and keeps each as a Run. Views
// turns a run into the logs that people would pass on, Journals puts runs together, and Judge compares the answer with
// the truth. Faults of a host need a pmxcfs, which is given with -pmxcfs or found on the PATH, and the build tag
// byhand. Only recording needs the laboratory, so a series can be judged again after each change of a rule:
//
//	NIGHTLY=1 go test -tags byhand ./internal/testing/faultlogs -run TestNewRuns -runs FOLDER -pmxcfs PROGRAM
//	go test ./internal/testing/faultlogs -run TestRecordedRuns -runs FOLDER -v
package faultlogs
