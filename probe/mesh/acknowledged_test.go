package mesh

import (
	"reflect"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/base/ack"
)

func TestAcknowledgedTravel(t *testing.T) {
	sent := []ack.Entry{
		{Key: strings.Repeat("k", ack.MaxKey), Stamp: 7, Reason: strings.Repeat("ü", ack.MaxReason/2), Extent: ack.Extent{Level: 2, Harm: 1}},
		{Key: "3@1", Stamp: 6, Off: true},
	}

	got, err := Decode(Encode(nil, View{Node: 1, Acknowledged: sent}))
	if err != nil || !reflect.DeepEqual(got.Acknowledged, sent) {
		t.Errorf("%+v, %v", got.Acknowledged, err)
	}
}
