package alerts

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// TestPublishTakesNoLock checks that a receiver that hangs with its mutex still shows its last state, with current ages.
func TestPublishTakesNoLock(t *testing.T) {
	sent := time.Unix(1e9, 0)
	r := &Receiver{}
	r.ledger.Sent = map[string]Entry{"3": {At: sent, By: 1, Stamp: 1}}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.show(sent.Add(time.Second))

	var v mesh.PeerStatus
	r.Publish(sent.Add(time.Minute), &v)
	if len(v.Notices) != 1 || v.Notices[0].Ago != time.Minute {
		t.Errorf("notices %+v, want one of a minute ago", v.Notices)
	}
	if since, err := r.Undelivered(); !since.IsZero() || err != nil {
		t.Errorf("undelivered since %v: %v", since, err)
	}
}
