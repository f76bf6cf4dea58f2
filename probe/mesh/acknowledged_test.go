package mesh

import (
	"reflect"
	"strings"
	"testing"
)

func TestAcknowledgedTravel(t *testing.T) {
	sent := []Ack{
		{Key: strings.Repeat("k", MaxAckKey), Stamp: 7, Reason: strings.Repeat("ü", MaxAckReason/2), Level: 2, Harm: 1},
		{Key: "3@1", Stamp: 6, Off: true},
	}

	got, err := Decode(Encode(nil, PeerStatus{Node: 1, Acknowledged: sent}))
	if err != nil || !reflect.DeepEqual(got.Acknowledged, sent) {
		t.Errorf("%+v, %v", got.Acknowledged, err)
	}
}
