package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// A secondFault comes on top of a line to node 3 that always loses a little.
type secondFault struct {
	name  string
	links []int // The cluster has one of these numbers of links.
	apply func(direction, *simnet.Link)

	takesLink bool
}

var secondFaults = []secondFault{
	{name: "dead node", links: []int{1, 2}, apply: func(d direction, l *simnet.Link) {
		if d.touches(2) {
			l.Loss = 1
		}
	}},
	{name: "dead link", links: []int{2, 3}, takesLink: true, apply: func(d direction, l *simnet.Link) {
		if d.touches(3) && d.link == 1 {
			l.Loss = 1
		}
	}},
	{name: "backup", links: []int{1, 2}, apply: func(d direction, l *simnet.Link) {
		if d.touches(3) {
			l.Delay += 150 * time.Millisecond
			l.Loss += 0.004
		}
	}},
	{name: "dead port", links: []int{2, 3}, takesLink: true, apply: func(d direction, l *simnet.Link) {
		if d.touches(1) && d.link == 1 {
			l.Loss = 1
		}
	}},
}

func (d direction) touches(node uint32) bool { return d.from == node || d.to == node }

// TestSecondFault plays a fault twice: on a clean line, and on one whose loss is known. The first run is the oracle of the
// second, which must tell the fault as early, page no more often, and be about as quiet.
func TestSecondFault(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 24) {
		rng := rand.New(rand.NewPCG(seed, 9))

		fault := secondFaults[seed%uint64(len(secondFaults))]
		c := secondCourse{
			fault: fault, links: fault.links[rng.IntN(2)], loss: 0.001 * math.Pow(4, rng.Float64()),
			before: 5*time.Minute + time.Duration(rng.Int64N(int64(time.Minute))), lasts: 4 * time.Minute,
		}

		if c.links == 1 && rng.IntN(2) == 0 { // By then the line has had its message.
			c.before += 8 * time.Minute
		}

		t.Run(fmt.Sprint(seed), c.compare)
	}
}

// TestNodeDiesBesideLine is one short course of that series.
func TestNodeDiesBesideLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	secondCourse{fault: secondFaults[0], links: 1, loss: 0.005, before: 2 * time.Minute, lasts: time.Minute}.compare(t)
}

// A secondCourse has a lossy line, and after a while a second fault and its end.
type secondCourse struct {
	fault         secondFault
	links         int
	loss          float64
	before, lasts time.Duration
}

// aboutLine returns how many messages the line itself may send. Its loss is harmless while two links work.
func (c secondCourse) aboutLine() int {
	switch {
	case c.links == 1:
		return 1
	case c.links == 2 && c.fault.takesLink:
		return 2 // That is a worsening, and its end.
	}
	return 0
}

// toldOfFault is what people have seen since a fault began.
type toldOfFault struct {
	first             time.Duration // It is when the first message came.
	earlier           int           // That many came before the fault.
	pages             int
	subjects, changes []string
	timelines         string
}

func (c secondCourse) compare(t *testing.T) {
	t.Parallel()

	var clean, lossy toldOfFault

	t.Run("line", func(t *testing.T) {
		t.Run("lossy", func(t *testing.T) { c.play(t, &lossy) })
		t.Run("clean", func(t *testing.T) {
			secondCourse{fault: c.fault, links: c.links, lasts: c.lasts}.play(t, &clean)
		})
	})

	if len(clean.subjects) > 0 && (len(lossy.subjects) == 0 || lossy.first > clean.first+5*time.Second) {
		t.Error("it is told too late")
	}
	if lossy.pages > clean.pages || lossy.earlier+len(lossy.subjects) > len(clean.subjects)+c.aboutLine() {
		t.Error("it sends too much")
	}
	if len(lossy.changes) > len(clean.changes)+2 {
		t.Error("the state changes too often")
	}

	t.Logf("%s, %d links, %.2f %%", c.fault.name, c.links, 100*c.loss)
	if t.Failed() {
		t.Logf("clean:\n%v\nlossy:\n%v\n%s", clean, lossy, lossy.timelines)
	}
}

func (c secondCourse) play(t *testing.T, told *toldOfFault) {
	const calmsWithin = 100 * time.Second

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: c.links}, func(*node) {}, func(w *world) {
		began := time.Now().Add(c.before)

		w.setWeather(func(d direction) simnet.Link {
			link := simnet.Link{Delay: oneWay}
			if d.touches(3) {
				link.Loss = c.loss
			}
			if since := time.Since(began); since >= 0 && since < c.lasts {
				c.fault.apply(d, &link)
			}
			return link
		})
		w.pass(c.before)

		*told = w.listen(c.lasts + calmsWithin)
		for id := range uint32(3) {
			told.timelines += timelines(w.Report(id + 1))
		}
	})
}

// listen lets some time pass, and returns what people have seen in it.
func (w *world) listen(lasts time.Duration) (told toldOfFault) {
	began := time.Now()
	told.earlier = len(w.Messages())

	state := w.Report(1).Standing.State
	for time.Since(began) < lasts {
		w.pass(time.Second)

		if s := w.Report(1).Standing; s.State != state && s.Diagnosis != checker.DiagnosisChanging {
			state = s.State
			told.changes = append(told.changes, fmt.Sprintf("%v %s: %s", time.Since(began), s.Word(), s.Headline))
		}
	}

	for _, m := range w.Messages()[told.earlier:] {
		told.add(m, m.At.Sub(began))
	}
	return told
}

func (told *toldOfFault) add(m scenario.Message, after time.Duration) {
	if len(told.subjects) == 0 {
		told.first = after
	}

	subject, _, _ := strings.Cut(m.Text, "\n")
	if strings.HasPrefix(subject, "[critical]") {
		told.pages++
	}
	told.subjects = append(told.subjects, fmt.Sprintf("%v %s", after.Round(time.Second), subject))
}

func (told toldOfFault) String() string {
	return strings.Join(slices.Concat(told.subjects, told.changes), "\n")
}

// TestQueueAndLossInTurn: one follows on the other, in the same incident. The last message must have the cure of the second.
func TestQueueAndLossInTurn(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 16) {
		rng := rand.New(rand.NewPCG(seed, 26))

		first := simnet.Link{Delay: time.Duration(120+rng.IntN(200)) * time.Millisecond}
		second, cure := simnet.Link{Delay: oneWay, Loss: 0.01 + 0.025*rng.Float64()}, "knet_ping_interval"
		if seed%2 == 0 {
			first, second, cure = second, first, "stop or limit"
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
				w.setWeather(onLine(func() simnet.Link { return first }))
				before := w.listen(time.Duration(28+rng.IntN(40)) * time.Second)

				w.setWeather(onLine(func() simnet.Link { return second }))
				after, sent := w.listen(2*time.Minute), w.Messages()

				if n := len(after.subjects); n == 0 || n > 2 || !strings.Contains(strings.ToLower(sent[len(sent)-1].Text), cure) {
					w.t.Errorf("want a last message with %q:\n%v\nthen\n%v", cure, before, after)
				}
			})
		})
	}
}
