package slowfault

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// UnevenLoss returns a line whose loss follows its load. Even seeds give Pulses, and odd ones give Swings.
func UnevenLoss(seed uint64, lasts time.Duration) Line {
	rng := rand.New(rand.NewPCG(seed, 0x756e6576656e))
	between := func(least, most float64) float64 { return least * math.Pow(most/least, rng.Float64()) }
	seconds := func(least, most float64) time.Duration {
		return time.Duration(1000*between(least, most)) * time.Millisecond
	}

	like := Generate(seed, 8*time.Minute) // The length of a line affects its distance.
	l := Line{Seed: seed, Cluster: like.Cluster, Links: like.Links, Distance: like.Distance, Lasts: lasts}

	if seed%2 == 0 {
		l.Kind, l.Loss = Pulses, between(0.03, 0.25)
		l.Length, l.Every = seconds(3, 12), seconds(25, 120)
		l.interruptions = l.drawInterruptions(rng, fault.Never, lasts+time.Hour)

		return l
	}

	l.Kind, l.Loss = Swings, between(0.0007, 0.005)
	for range 3 {
		l.waves = append(l.waves, fault.Wave{Period: seconds(90, 600), Phase: rng.Float64(), Height: between(0.5, 1.1)})
	}
	return l
}

// WithEvenPulses returns a line of Pulses whose pulses all have its Length, and begin after pauses of Every.
func (l Line) WithEvenPulses() Line {
	l.Kind, l.interruptions = Pulses, nil
	for at := l.Every; at < l.Lasts+time.Hour; at += l.Length + l.Every {
		l.interruptions = append(l.interruptions, fault.Span{From: at, Until: at + l.Length})
	}
	return l
}
