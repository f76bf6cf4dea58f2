package agent

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

func TestJobTraffic(t *testing.T) {
	var perPort uint64
	traffic := jobTraffic{sent: func(name string) (uint64, bool) { return perPort, name != "bond0" }}
	bond := []nic.Interface{{Link: 1, Name: "bond0", Ports: []nic.Port{{Name: "eno1"}, {Name: "eno2"}}}}

	now := time.Now()
	for k, reading := range []struct {
		rate uint64 // of each port, in KiB/s
		busy bool
		want int64
	}{
		{900, true, 0}, {900, true, 0}, // The rate without a job is unknown.
		{500, false, 0}, {100, false, 0},
		{400, true, 0}, // The job ran for a part of that time.
		{1100, true, 2000},
		{700, false, 0},
	} {
		now, perPort = now.Add(countEvery), perPort+reading.rate*1024*uint64(countEvery/time.Second)
		if traffic.read(now, bond, reading.busy); traffic.Latest()[1] != reading.want {
			t.Errorf("reading %d: %v, want %d", k, traffic.Latest(), reading.want)
		}
	}
}
