package main

// raced has the tests that the gate runs with the race detector, by the folder of their package: a short one for each
// task of the programs. make race has all quick tests.
var raced = map[string]string{
	"alerts":                       "TestReceiverRemembers TestReceiverFarewell",
	"checker/history":              "TestWriteHangs",
	"corosync/ctl":                 "TestLife TestExecStream TestSlowJournal",
	"internal/agent":               "TestEveryTask TestControl TestExposure TestHosts",
	"internal/agent/server":        "TestRequests TestBusy TestRefusedServesLoopback",
	"internal/host":                "TestReadHangs",
	"internal/hub":                 "TestHub",
	"internal/inputs/sharedconfig": "TestEditorsAndHangs",
	"internal/preflight/rehearse":  "TestStops",
	"internal/ui/top":              "TestKeysOnSlowTerminal",
	"probe":                        "TestTargetsComeAndGo TestBulletins",
	"proxmox":                      "TestFollower TestFollowerHang",
	"proxmox/pmxcfs":               "TestHanging",
}
