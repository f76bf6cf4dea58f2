package proxmox

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	start := time.Unix(1700000000, 0)

	for state, want := range map[string]ReplicationRun{
		`"last_try":1700000000,"duration":2.5`:            {Start: start, Took: 2500 * time.Millisecond},
		`"last_try":"1700000000","duration":"3","pid":77`: {Start: start, Took: 3 * time.Second, Running: true},
		`"duration":"long"`:                               {},
	} {
		want.Guest, want.Target = "100", "local/pve2"

		runs, err := ParseReplication([]byte(`{"100":{"local/pve2":{` + state + `}}}`))
		if err != nil || len(runs) != 1 || runs[0] != want {
			t.Errorf("%s: got %+v, %v; want %+v", state, runs, err, want)
		}
	}

	if _, err := ParseReplication([]byte(`{"100":`)); err == nil {
		t.Error("half a file is accepted")
	}
}
