package facts

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// TestStoredGuests reads the guests of a fenced node as release 0.8 has stored them in the state of an agent.
func TestStoredGuests(t *testing.T) {
	var r ResetState
	if err := json.Unmarshal([]byte(`{"node":2,"state":"happened","guests":2,"Down":[{"ID":101,"Managed":true},{"ID":103}]}`), &r); err != nil {
		t.Fatal(err)
	}

	if want := []outage.Guest{{ID: 101, Managed: true}, {ID: 103}}; !slices.Equal(r.Down, want) {
		t.Errorf("got %+v", r.Down)
	}
}
