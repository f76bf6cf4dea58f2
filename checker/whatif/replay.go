package whatif

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Ring is the result of simulated rings on a recorded network.
type Ring struct {
	Runs      int            `json:"runs"`         // each with different phases of Corosync's timers
	Lost      int            `json:"runs_lost"`    // number of runs in which the token was lost
	Losses    forecast.Rate  `json:"token_losses"` // how often the ring re-formed, with or without all nodes
	Splits    forecast.Rate  `json:"splits"`       // of those: nodes left
	LinkDowns forecast.Rate  `json:"link_downs"`   // each end counts
	WorstGap  format.Seconds `json:"worst_gap"`    // longest time without the token, at any node; the token timeout if it was lost
	Stop      format.Seconds `json:"longest_stop"` // longest time from a node's last token until its services answered again
	Broken    float64        `json:"broken"`       // share of the time in which not all nodes were in service in one ring
	Events    []Event        `json:"events,omitempty"`
	// for each token loss that Corosync logged: in how many runs the token was lost within a token timeout of it
	Logged []int `json:"logged_losses,omitempty"`

	// A run has covered that much of the time in which packets were lost or late. workForAll is an estimate for all of that time.
	covered, disturbed time.Duration
	workForAll         float64

	cutShort bool // The budget has ended the simulation.
}

// Event is a token loss that occurred in one or more runs at about the same time.
type Event struct {
	At    format.Seconds `json:"at"`   // when the token timer expired, in the first of them
	Runs  int            `json:"runs"` // number of runs
	Split bool           `json:"split"`
	Stop  format.Seconds `json:"longest_stop"`
	Where string         `json:"where"` // paths that lost packets in the time before
}

// loss is a token loss in one run. Its instants are in the time of the trace.
type loss struct {
	model.Loss
	run int
}

// replay is replayOf for the time that costs as much as most does with five nodes.
func (r *record) replay(c *model.Cluster, runs int, most time.Duration) (*Ring, error) {
	return r.replayOf(c, runs, ringTime(len(c.Nodes), most))
}

// replayOf simulates rings of a cluster on the record, at most runs times and for at most this time in total. If the disturbances last longer,
// it samples evenly spaced blocks.
func (r *record) replayOf(c *model.Cluster, runs int, most time.Duration) (*Ring, error) {
	allowed := budget(runs, r.checkpoint)
	blocks, length := r.busy, func(blocks []trace.Stretch) (d time.Duration) {
		for _, b := range blocks {
			d += r.trace.At(b.Len())
		}
		return d
	}
	if len(blocks) == 0 { // nothing was lost, so one minute shows the normal rotation of the token
		blocks = []trace.Stretch{{From: r.slots.From, Until: min(r.slots.Until, r.slots.From+r.trace.SlotOf(time.Minute))}}
		runs = min(runs, 4)
	}
	total, represented := length(blocks), r.trace.At(r.slots.Len())
	if total > most {
		var all []trace.Stretch
		size := r.trace.SlotOf(3 * time.Minute)
		for _, b := range blocks {
			for from := b.From; from < b.Until; from += size {
				all = append(all, trace.Stretch{From: from, Until: min(from+size, b.Until)})
			}
		}
		blocks = nil
		for i, n := 0, max(1, int(float64(len(all))*float64(most)/float64(total))); i < n; i++ {
			blocks = append(blocks, all[(2*i+1)*len(all)/(2*n)])
		}
		represented = time.Duration(float64(represented) * float64(length(blocks)) / float64(total))
	}
	runs = min(runs, max(1, int(most/max(length(blocks), 1))))

	// A large cluster that loses packets all the time gets fewer runs. Each of them has as many losses as many runs of a small one.
	const leastRuns, packetsPerRun = 4, 150_000

	out, losses, packets := &Ring{}, []loss{}, uint64(0)
	out.disturbed = min(total, r.Length.Duration()) // A short record is repeated, and any block has all of it.
	disruptions, splits, downs, broken := 0, 0, 0, time.Duration(0)
	calms := model.CalmsOf(r.trace)

	var simulated time.Duration
	var work, used uint64
	var failed error
	r.parallel.run(runs*len(blocks), func(i int) func() bool {
		run, b := i/len(blocks), blocks[i%len(blocks)]

		limited := *c
		limited.Budget = new(*allowed) // A piece cannot know what the earlier ones use.
		o, sent, err := r.simulate(limited, b, run, calms)

		return func() bool {
			if failed = err; err != nil {
				return false
			}

			out.Runs, simulated = run+1, simulated+r.trace.At(b.Len())-o.Skipped
			if len(o.Losses) > 0 && (len(losses) == 0 || losses[len(losses)-1].run < run) {
				out.Lost++
			}
			disruptions, splits, downs, broken = disruptions+o.Disruptions, splits+o.Splits, downs+o.LinkDowns, broken+o.Broken
			out.WorstGap, packets = max(out.WorstGap, format.Seconds(o.Worst)), packets+sent
			for _, l := range o.Losses {
				losses = append(losses, loss{l, run})
				out.Stop = max(out.Stop, format.Seconds(l.Freeze))
			}
			work, used = work+limited.Budget.Work, used+limited.Budget.Used

			enough := (i+1)%len(blocks) == 0 && (out.Runs == runs || out.Runs >= leastRuns && packets >= uint64(runs)*packetsPerRun)
			out.cutShort = o.Skipped > 0 || !enough && used >= allowed.Limit

			return !enough && !out.cutShort
		}
	})
	if failed != nil {
		return nil, failed
	}

	out.covered, out.workForAll = min(simulated, length(blocks)), float64(work)*float64(total)/float64(max(simulated, 1))
	done := float64(out.Runs)
	if out.cutShort { // The last run counts as far as it has come.
		share := float64(simulated) / float64(length(blocks))
		done, represented = max(share, 1), time.Duration(min(share, 1)*float64(represented))
	}

	measured := min(represented, r.Length.Duration()) // copies of a record add no evidence
	passes := done * (float64(represented) / float64(measured))
	rate := func(n int) forecast.Rate { return forecast.RateOf(float64(n)/passes, measured) }
	out.Losses, out.Splits, out.LinkDowns, out.Broken = rate(disruptions), rate(splits), rate(downs), float64(broken)/done/float64(max(represented, 1))
	out.Events = r.events(c, losses)
	for _, m := range r.Record.Logged {
		if m.Kind == trace.KindTokenLost {
			seen := map[int]bool{}
			for _, l := range losses {
				if (l.At - m.At.Duration()).Abs() <= c.Timeouts.Token {
					seen[l.run] = true
				}
			}
			out.Logged = append(out.Logged, len(seen))
		}
	}
	return out, nil
}

// simulate runs one ring over a block, and counts its packets. The instants of its losses are in the time of the trace.
func (r *record) simulate(c model.Cluster, b trace.Stretch, run int, calms model.Calms) (o model.Outcome, packets uint64, err error) {
	net, begin := model.NewRecorded(c, r.trace), r.trace.At(b.From)
	net.Begin = begin

	rng := rand.New(rand.NewPCG(r.seed+uint64(run), uint64(b.From))) // equal phases for all settings
	o, err = model.Run(c, net.Skipping(calms), model.Settings{Rand: rng}, r.trace.At(b.Len()))
	for k := range o.Losses {
		l := &o.Losses[k]
		l.At, l.Since, l.End = l.At+begin, l.Since+begin, l.End+begin
	}

	return o, net.Packets, cmp.Or(err, r.checkpoint())
}

// events combines losses that follow each other within a token retransmit timeout: they are from different runs and have the same cause.
func (r *record) events(c *model.Cluster, losses []loss) (out []Event) {
	slices.SortStableFunc(losses, func(a, b loss) int { return cmp.Compare(a.At, b.At) })
	for i := 0; i < len(losses); {
		e, first, seen := Event{At: format.Seconds(losses[i].At)}, i, map[int]bool{}
		for ; i < len(losses) && (i == first || losses[i].At <= losses[i-1].At+c.Timeouts.TokenRetransmit); i++ {
			l := losses[i]
			seen[l.run] = true
			e.Split, e.Stop = e.Split || l.Split, max(e.Stop, format.Seconds(l.Freeze))
		}
		middle := losses[(first+i)/2]
		e.Runs, e.Where = len(seen), r.where(middle.Since, middle.At)
		out = append(out, e)
	}
	return out
}

// where describes the losses between two instants: the nodes that were cut off, on all links or on some, or else the worst path of a link.
func (r *record) where(from, to time.Duration) string {
	if text, _ := r.cut(r.cluster.Links, from, to); text != "" {
		return text
	}
	var out []string
	for _, l := range r.cluster.Links {
		text, worst := r.cut([]model.Link{l}, from, to)
		if text != "" {
			out = append(out, fmt.Sprintf("%s on link %d", text, l.Number))
		} else if worst.Loss >= 0.01 {
			out = append(out, fmt.Sprintf("%.0f %% packet loss on link %d from %s to %s", 100*worst.Loss, l.Number, worst.From, worst.To))
		}
	}
	if len(out) == 0 {
		return "no path lost packets at that time; they were delayed, or not measured"
	}
	return strings.Join(out, "; ")
}

// cut names the groups of nodes that did not reach each other on these links between two instants, or returns "". It also returns the loss
// of the worst path.
func (r *record) cut(links []model.Link, from, to time.Duration) (text string, worst Loss) {
	nodes, first, end := r.cluster.Nodes, r.trace.SlotOf(from)+1, r.trace.SlotOf(to)+1 // the token still arrived in the first slot
	group := topology.Groups(len(nodes), func(i, k int) (connected bool) {
		a, b := nodes[i].ID, nodes[k].ID
		for _, l := range links {
			works := true
			for _, p := range []trace.Path{{From: a, To: b, Link: l.Number}, {From: b, To: a, Link: l.Number}} {
				if s := r.trace.Paths[p]; s != nil {
					known, lost := s.Count(first, end)
					loss := float64(lost) / float64(max(known, 1))
					if works = works && loss < 0.5; loss > worst.Loss {
						worst = Loss{r.cluster.Name(p.From), r.cluster.Name(p.To), l.Number, loss}
					}
				}
			}
			connected = connected || works
		}
		return connected
	})
	names, all := map[int][]string{}, []string{}
	for i, n := range nodes {
		names[group[i]] = append(names[group[i]], n.Name)
	}
	if len(names) == 1 {
		return "", worst
	}
	for _, n := range names {
		all = append(all, strings.Join(n, ", "))
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	return strings.Join(all[:len(all)-1], " and ") + " cut off from " + all[len(all)-1], worst
}
