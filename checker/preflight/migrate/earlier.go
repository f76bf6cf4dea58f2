package migrate

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// What a load may do to Corosync's paths.
const (
	// Noticeable is the rise of a round trip that shows a queue in common with the load.
	Noticeable = 5 * time.Millisecond

	// Harmful is the rise of a round trip at which a load is too high. It is what one burst of QEMU takes on a full line.
	Harmful = 100 * time.Millisecond
)

// MarginFloor returns the lowest margin that counts as intact: 75 %, or ten points below a usual margin under 85 %.
// usual is 0 if it is unknown.
func MarginFloor(usual float64) float64 {
	const floor, drop = 0.75, 0.1
	if usual == 0 {
		return floor
	}

	return min(floor, usual-drop)
}

// Harmed reports whether Corosync suffered during the job.
func (j Job) Harmed() bool {
	e := j.Effect
	if e == nil {
		return false
	}

	suffered := func(l LinkEffect) bool { return l.Lossy || l.Delay.Duration() > Harmful }

	return e.TokenLosses > 0 || e.Margin < MarginFloor(e.Before) || slices.ContainsFunc(e.Links, suffered)
}

// harmless reports whether the job is evidence that its rate does no harm.
func (j Job) harmless() bool {
	return j.Rate > 0 && j.Effect != nil && len(j.Effect.Links) > 0 && !j.Harmed()
}

func (l LinkEffect) noticed() bool { return l.Lossy || l.Delay.Duration() > Noticeable }

// sameWay returns the earlier migrations from this node to the target over the present network, if this node is a source.
// A rehearsal takes the place of those before it.
func (c *Case) sameWay() []Job {
	if !has(c.from, c.report.Node.ID) {
		return nil
	}

	var since time.Time
	if r := c.rehearsed(); r != nil {
		since = r.At
	}

	return slices.DeleteFunc(slices.Clone(c.facts.Jobs), func(j Job) bool {
		toTarget := slices.ContainsFunc(c.to, func(n checker.Node) bool { return n.Name == j.Target })

		sameNetwork := j.Address.IsValid() && j.Address == c.facts.Hosts[j.Target]
		if network := c.facts.Settings.Network; network.IsValid() {
			sameNetwork = network.Contains(j.Address)
		}

		return j.Load != proxmox.Migration || !toTarget || !sameNetwork || j.End.Before(since)
	})
}

// delayedBefore reports whether an earlier migration or a rehearsal on the same way delayed a link.
func (c *Case) delayedBefore(link int) bool {
	delayed := func(l LinkEffect) bool { return l.Link == link && l.noticed() }
	if r := c.rehearsed(); r != nil && slices.Contains(r.Delayed, link) {
		return true
	}

	return slices.ContainsFunc(c.sameWay(), func(j Job) bool {
		return j.Effect != nil && slices.ContainsFunc(j.Effect.Links, delayed)
	})
}

// provenRate returns the highest rate on the same way that did no harm, while no lower one did; 0 if there is none.
// Harm at an unknown rate disproves all earlier jobs.
func (c *Case) provenRate() Rate {
	jobs := c.sameWay()

	harmless := slices.DeleteFunc(slices.Clone(jobs), func(j Job) bool { return !j.harmless() })
	if r := c.rehearsed(); r != nil {
		harmless = append(harmless, Job{Start: r.At, Rate: r.Rate})
	}

	var proven Rate
	for _, good := range harmless {
		disproves := func(bad Job) bool {
			if bad.Rate == 0 {
				return bad.Harmed() && bad.End.After(good.Start)
			}

			return bad.Harmed() && bad.Rate <= good.Rate
		}

		if !slices.ContainsFunc(jobs, disproves) {
			proven = max(proven, good.Rate)
		}
	}

	return proven
}

// limitProven reports whether a rate as high as a limit did no harm on the same way, or a harmless migration used up a
// limit that was at least as high, and none did harm within that limit.
func (c *Case) limitProven(limit Rate) bool {
	proven := c.provenRate()

	proves := func(j Job) bool {
		asHigh := j.Limit+j.Limit/32 >= limit // The log rounds the limit.
		usedUp := j.Rate >= j.Limit*3/4

		return j.harmless() && j.Rate <= proven && asHigh && usedUp
	}
	disproves := func(j Job) bool { return j.Harmed() && j.Rate > 0 && j.Rate <= limit }

	return (limit <= proven || slices.ContainsFunc(c.sameWay(), proves)) && !slices.ContainsFunc(c.sameWay(), disproves)
}

// unnoticedRate returns the highest rate of a load without a limit that did no harm on the same way, while none there did;
// 0 if there is none.
func (c *Case) unnoticedRate() (rate Rate) {
	if r := c.rehearsed(); r != nil && r.Free {
		rate = r.Rate
	}

	for _, j := range c.sameWay() {
		if j.Harmed() {
			return 0
		}
		if j.Limit == 0 && j.harmless() {
			rate = max(rate, j.Rate)
		}
	}

	return rate
}

// filledPorts reports whether such a load has filled this node's ports towards the targets, so that no number of
// connections can send more. Any other load proves only its rate: ssh or the window of TCP may have held it back.
func (c *Case) filledPorts() bool {
	const full = 0.85 // Headers take a twentieth, and the rate in a log is a lower bound.

	rate := c.unnoticedRate()
	unfilled := func(n checker.Node) bool {
		ports, megabits := c.facts.Ways[n.Name].Migration.Ports, 0
		for _, p := range ports {
			if p.Speed == 0 {
				return true
			}
			megabits += p.Speed
		}

		return len(ports) == 0 || float64(rate.Bytes(time.Second)) < full*float64(megabits)*1e6/8
	}

	return has(c.from, c.report.Node.ID) && !slices.ContainsFunc(c.to, unfilled)
}
