package forecast

import (
	"reflect"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func TestText(t *testing.T) {
	rarely, weekly := newRate(0, 0, 0.5, true), newRate(0.01, 0, 0.02, false)
	for _, tt := range []struct {
		f    Forecast
		want string
	}{
		{
			Forecast{Steady: true, LinkFlap: newRate(15, 12, 20, false), TokenLoss: newRate(0.5, 0.2, 1, false), Split: rarely, QuorumLoss: rarely},
			"at this rate a link flap every 4 min (3 min to 5 min), a token loss every 2 h (1 h to 5 h), a split less than once in 2 h",
		},
		{
			Forecast{LinkFlap: rarely, TokenLoss: rarely, Split: rarely, QuorumLoss: rarely},
			"at this rate a link flap less than once in 2 h; the network is changing",
		},
		{
			Forecast{Steady: true, LinkFlap: rarely, Paths: 20, Guessed: 10, Blind: 2},
			"at this rate a link flap less than once in 2 h; 12 of 20 paths were not measured: 10 are assumed to be like others, 2 to lose nothing",
		},
		{
			Forecast{LinkFlap: rarely, Paths: 20, Guessed: 10},
			"at this rate a link flap less than once in 2 h; the network is changing; 10 of 20 paths were not measured and are assumed to be like others",
		},
		{
			Forecast{Steady: true, LinkFlap: rarely, Paths: 20, Blind: 6},
			"at this rate a link flap less than once in 2 h; 6 of 20 paths were not measured and are assumed to lose nothing",
		},
		{
			Forecast{Steady: true, LinkFlap: weekly, TokenLoss: rarely},
			"at this rate a link flap now and then, a token loss less than once in 2 h",
		},
	} {
		if got := tt.f.sentence(); got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
	}
}

func TestLinesOf(t *testing.T) {
	got := linesOf(model.Lines{
		{Name: "a to b, link 0", Paths: make([]trace.Path, 6)},
		{Name: "b to a, link 0", Paths: make([]trace.Path, 6), Process: model.Process{Loss: 0.0004}},
		{
			Name: "a - b, link 0", Paths: make([]trace.Path, 12),
			Process: model.Process{Bursts: []model.Burst{{Every: 7 * time.Minute, Mean: 320 * time.Millisecond, Loss: 0.6, Seen: 50.7, Longest: 1250 * time.Millisecond}, {Every: 3 * time.Hour, Mean: 4 * time.Second}}},
		},
	})
	want := []Line{
		{Name: "a - b, link 0", Paths: 12, Bursts: []Burst{
			{Every: format.Seconds(7 * time.Minute), Mean: format.Seconds(320 * time.Millisecond), Loss: 0.6, Seen: 51, Longest: format.Seconds(1250 * time.Millisecond)},
			{Every: format.Seconds(3 * time.Hour), Mean: format.Seconds(4 * time.Second), Loss: 1},
		}},
		{Name: "b to a, link 0", Paths: 6, Loss: 0.0004},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
	if text := got[0].Text(); text != "a - b, link 0: out for 320 ms every 7 min (60 %) out for 4.00 s every 3 h" {
		t.Error(text)
	}
}
