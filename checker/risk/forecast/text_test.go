package forecast

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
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
			"at this rate, expect a link flap every 4 min (3 min to 5 min), a token timeout every 2 h (1 h to 5 h), a cluster split less than once in 2 h",
		},
		{
			Forecast{LinkFlap: rarely, TokenLoss: rarely, Split: rarely, QuorumLoss: rarely},
			"at this rate, expect a link flap less than once in 2 h; the network is changing",
		},
		{
			Forecast{Steady: true, LinkFlap: rarely, Paths: 20, Guessed: 10, Blind: 2},
			"at this rate, expect a link flap less than once in 2 h; 12 of 20 paths were not measured: 10 are assumed to be like others, 2 to lose nothing",
		},
		{
			Forecast{LinkFlap: rarely, Paths: 20, Guessed: 10},
			"at this rate, expect a link flap less than once in 2 h; the network is changing; 10 of 20 paths were not measured and are assumed to be like others",
		},
		{
			Forecast{Steady: true, LinkFlap: rarely, Paths: 20, Blind: 6},
			"at this rate, expect a link flap less than once in 2 h; 6 of 20 paths were not measured and are assumed to lose nothing",
		},
		{
			Forecast{Steady: true, LinkFlap: weekly, TokenLoss: rarely},
			"at this rate, expect a link flap now and then, a token timeout less than once in 2 h",
		},
	} {
		if got := tt.f.sentence(); got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
	}
}

func TestLinesOf(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 2, 2, 1)
	onLink := func(link int) []trace.Path {
		return in(c, func(p trace.Path) bool { return crossing(c)(p) && p.Link == link })
	}
	network := model.Lines{
		{Paths: onLink(0), Process: model.Process{Bursts: []model.Burst{{Every: time.Minute, Mean: 400 * time.Millisecond}}}},
		{Paths: onLink(1), Process: model.Process{Loss: 0.02}},
	}

	rec := record(c, network, time.Hour, all, 0, rand.New(rand.NewPCG(1, 1)))
	got := linesOf(c, present(c, rec))
	if len(got) != 2 || got[0].Text() != "a - b, link 1: loses 2.0 %" || got[0].Paths != 4 || len(got[1].Bursts) != 1 {
		t.Fatalf("got %+v", got)
	}

	gaps := rec.Paths[onLink(0)[0]].Where(trace.Lost, []trace.Stretch{{Until: rec.SlotOf(time.Hour)}})
	_, lost := rec.Paths[onLink(0)[0]].Count(0, rec.SlotOf(time.Hour))
	near(t, "time between the gaps", got[1].Bursts[0].Every.Duration().Seconds(), 3600/float64(len(gaps)), 1.1)
	near(t, "length of the gaps", got[1].Bursts[0].Mean.Duration().Seconds(), rec.At(lost).Seconds()/float64(len(gaps)), 1.1)
}
