// Package battery compares Corosync settings with the defaults on real daemons, above all in the situations that the settings
// were not made for. No setting is recommended against packet loss unless it passes here.
//
// Each case runs on real Corosync in the laboratory. testdata/traffic.c sends what pmxcfs and HA send, and a node whose
// watchdog would have expired is fenced. Settings pass a case if they fence no more nodes and lose no more members than the
// defaults, and if the longest pause of the writes is at most 15 s or no longer than with the defaults.
//
//	make full PART=battery
//	NIGHTLY=full go test -v -timeout 2h -run TestBattery ./internal/testing/battery -runs 'joins, candidate' -results new.csv
//
// The whole battery needs root and about an hour. testdata/results.csv has the stored results, which the quick tests
// compare with the conclusions in docs/figures.md and with the tolerance that quorumwatch states.
package battery
