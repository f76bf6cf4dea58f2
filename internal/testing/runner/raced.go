package main

// raced has the tests that the gate runs with the race detector, by the folder of their package: a short one for each
// task of the programs. make race has all quick tests.
var raced = map[string]string{
	"alerts":                     "TestReceiverRemembers TestReceiverFarewell",
	"checker/history":            "TestWriteHangs",
	"corosync/ctl":               "TestLife TestExecStream TestSlowJournal",
	"cmd/quorumwatch/agent":      "TestEveryTask TestControl TestExposure TestHosts",
	"cmd/quorumwatch/server":     "TestRequests TestBusy TestRefusedServesLoopback",
	"cmd/quorumwatch/host":       "TestReadHangs",
	"cmd/quorumwatch/hub":        "TestHub",
	"cmd/quorumwatch/config":     "TestEditorsAndHangs",
	"checker/preflight/rehearse": "TestStops",
	"cmd/quorumwatch/top":        "TestKeysOnSlowTerminal",
	"probe":                      "TestTargetsComeAndGo TestBulletins",
	"proxmox":                    "TestFollower TestFollowerHang",
	"proxmox/pmxcfs":             "TestHanging",
}
