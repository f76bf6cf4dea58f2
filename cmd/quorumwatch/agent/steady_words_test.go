package agent_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// An uplinkCourse lets link 0 of site b go through some faults, one after the other. Link 1 works.
type uplinkCourse struct {
	sites  []int
	faults []simnet.Link
}

const (
	// Each fault lasts for faultLasts. Until faultKnown the agents may still be measuring it.
	faultLasts = 45 * time.Second
	faultKnown = 20 * time.Second
)

// TestSteadyWords: while a fault stays the same, its figure and its instruction stay for ten seconds on every node, and the
// instruction names all paths that have it. The map has the figure of the headline.
func TestSteadyWords(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	t.Run("a lossy link dies", uplinkCourse{[]int{1, 2, 1}, []simnet.Link{{Loss: 0.03}, {Down: true}}}.run)
	t.Run("a link with jitter dies", uplinkCourse{[]int{2, 1}, []simnet.Link{{Jitter: 490 * time.Millisecond}, {Down: true}}}.run)
	t.Run("a slow link dies", uplinkCourse{[]int{2, 1}, []simnet.Link{{Delay: 180 * time.Millisecond}, {Down: true}}}.run)
	t.Run("jitter", uplinkCourse{[]int{2, 1}, []simnet.Link{{Jitter: 400 * time.Millisecond}, {Jitter: 400 * time.Millisecond, Loss: 0.06}}}.run)
	t.Run("a queue turns into jitter and loss", uplinkCourse{[]int{2, 1}, []simnet.Link{{Delay: 138 * time.Millisecond}, {Jitter: 75 * time.Millisecond, Loss: 0.047}}}.run)
	t.Run("a dead link returns with jitter and loss", uplinkCourse{[]int{2, 2}, []simnet.Link{{Down: true}, {Jitter: 86 * time.Millisecond, Loss: 0.072}}}.run)
	t.Run("heavy jitter turns into loss", uplinkCourse{[]int{2, 2, 1}, []simnet.Link{{Jitter: 405 * time.Millisecond}, {Jitter: 85250 * time.Microsecond, Loss: 0.093}}}.run)

	// With a little jitter beside the loss, a new measurement may correct the diagnosis just after a new figure.
	const correctionRate = 0.04

	var corrected atomic.Int32
	seeds := tier.NewSeries(t, 0, 0, 40)
	most := tier.MostMisses(len(seeds), correctionRate)
	t.Cleanup(func() {
		if t.Logf("words changed too soon in %d of %d courses", corrected.Load(), len(seeds)); int(corrected.Load()) > most {
			t.Errorf("chance explains only %d", most)
		}
	})

	for _, seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 0))
		course := uplinkCourse{sites: [][]int{{2, 1}, {2, 2}, {2, 2, 1}}[random.IntN(3)]}

		for range 2 {
			loss := 0.02 + 0.1*random.Float64()
			wait := time.Duration(200+random.IntN(300)) * time.Millisecond
			all := []simnet.Link{{Down: true}, {Loss: loss}, {Loss: loss, Jitter: wait / 4}, {Jitter: wait}, {Delay: wait / 2}}

			course.faults = append(course.faults, all[random.IntN(len(all))])
		}
		t.Run(fmt.Sprint("seed ", seed), func(seeded *testing.T) {
			course.play(seeded, func(hasty string) {
				corrected.Add(1)
				t.Logf("seed %d: %s", seed, hasty) // The log of a subtest that passes is not shown.
			})
		})
	}
}

func (u uplinkCourse) run(t *testing.T) { u.play(t, func(hasty string) { t.Error(hasty) }) }

// play calls tooSoon with the first text that stays for less than ten seconds. Every other flaw fails the test.
func (u uplinkCourse) play(t *testing.T, tooSoon func(string)) {
	hasty := false
	layout := scenario.Cluster{Sites: u.sites, Links: 2}
	atB := func(node uint32) bool { return int(node) > u.sites[0] && int(node) <= u.sites[0]+u.sites[1] }

	inWorld(t, layout, nil, func(w *world) {
		for _, fault := range u.faults {
			fault.Delay += oneWay
			w.t.Logf("sites %v: loss %.3f, delay %v, jitter %v, down %v", u.sites, fault.Loss, fault.Delay, fault.Jitter, fault.Down)

			w.setWeather(func(d direction) simnet.Link {
				if d.link == 0 && atB(d.from) != atB(d.to) {
					return fault
				}
				return simnet.Link{Delay: oneWay}
			})
			w.Sleep(faultKnown)

			said, compared, flaws := wordsSeen{}, 0, map[string]bool{}
			w.watch(faultLasts-faultKnown, func(name string, r *checker.Report) {
				for k := range r.Incidents {
					i := &r.Incidents[k]
					compared++

					changed := cmp.Or(
						said.note(name+" fault "+i.Key, i.Fault.Text.String(), r.At),
						said.note(name+" instruction "+i.Key, i.Advice.String(), r.At),
					)
					if changed != "" && !hasty {
						hasty = true
						tooSoon(fmt.Sprintf("%s: %s\n%s\n%s", name, changed, i.Fault.Text, i.Advice))
					}

					for _, flaw := range []string{flawOfPlace(i, atB, u.sites[1]), flawOfWords(i, fault), flawOfMap(i)} {
						if flaw != "" && !flaws[name] {
							flaws[name] = true
							w.t.Errorf("%s: %s\n%s\n%s", name, flaw, i.Fault.Text, i.Advice)
						}
					}
				}
			})

			if compared == 0 && (fault.Down || fault.Loss > 0) {
				w.t.Error("there was no incident")
			}
			for _, i := range w.Report(1).Incidents {
				if got := i.Figure.Loss.Ratio(); fault.Loss > 0 && (got < fault.Loss/1.5 || got > 1.5*fault.Loss) {
					w.t.Errorf("in the end the figure is %+v: %s", i.Figure.Loss, i.Fault.Text)
				}
			}
			w.t.Log(w.Report(1).Standing.Headline, "|", w.Report(1).Standing.Advice)
		}
	})
}

// wordsSeen has the last text at each place of a screen.
type wordsSeen map[string]seenText

type seenText struct {
	text  string
	since time.Time // It is zero for the first text, whose age is unknown.
}

// note returns a flaw if a text replaces another too soon. An instruction that gains a second step is not replaced.
func (s wordsSeen) note(place, text string, now time.Time) string {
	const tolerance = 300 * time.Millisecond

	last, known := s[place]
	switch {
	case !known:
		s[place] = seenText{text: text}
	case text != last.text:
		s[place] = seenText{text, now}

		gainsStep := strings.HasPrefix(strings.ToLower(text), strings.ToLower("1. "+last.text+". 2. "))
		if stayed := now.Sub(last.since); stayed < incident.FigureStays-tolerance && !gainsStep {
			return fmt.Sprintf("%q stayed for only %v", last.text, stayed)
		}
	}
	return ""
}

// flawOfPlace checks that an instruction names link 0, and all nodes of site b.
func flawOfPlace(i *checker.Incident, atB func(uint32) bool, nodes int) string {
	where := i.Instruction.Target
	named := slices.DeleteFunc(slices.Concat(where.Nodes, where.Across), func(n checker.NodeRef) bool { return !atB(n.ID) })

	if where.Link != 0 || len(named) != nodes {
		return fmt.Sprintf("the instruction is about %+v", where)
	}
	return ""
}

// flawOfWords checks that nothing is called full, because nothing loads the line, and that only jitter is called so.
func flawOfWords(i *checker.Incident, fault simnet.Link) string {
	text := i.Fault.Text.String()

	switch {
	case strings.Contains(text, " congested"), strings.Contains(i.Advice.String(), "saturates"):
		return "there is no load"
	case fault.Jitter == 0 && strings.Contains(text, "has high jitter"):
		return "there is no jitter"
	case fault.Down && strings.Contains(i.Advice.String(), "a load"):
		return "no load explains a dead link"
	case fault.Jitter >= 300*time.Millisecond && i.Cause == incident.Delay && !strings.Contains(text, "high jitter"):
		return "its jitter has another name"
	}
	return ""
}

var lossInWords = regexp.MustCompile(`loses ([\d.]+ %)`)

// flawOfMap checks that the map has the loss of an incident's words.
func flawOfMap(i *checker.Incident) string {
	loss := lossInWords.FindStringSubmatch(i.Fault.Text.String())
	if loss != nil && !strings.HasSuffix(view.Figure(i), " "+loss[1]+" packet loss") {
		return "the map says that it " + view.Figure(i)
	}
	return ""
}
