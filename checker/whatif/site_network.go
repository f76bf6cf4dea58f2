package whatif

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file has the criteria for a site that are measured. Each holds for every link, because a backup link may have to
// carry the token alone.

// Approach is what check has found out about the way to a site, besides the results of its probes.
type Approach struct {
	Interfaces []nic.Interface `json:"interfaces"`        // through which the probes of each link have left
	Sizes      []PathSize      `json:"sizes"`             // of the paths on which the search had a clear result
	Detours    []string        `json:"detours,omitempty"` // a clause for each link whose probes have not left from its address
	Device     *DevicePath     `json:"qdevice,omitempty"`
}

// PathSize is the largest IP packet that passes to a peer and back.
type PathSize struct {
	Node    uint32 `json:"nodeid"`
	Link    int    `json:"link"`
	Largest int    `json:"largest"`
	Limited bool   `json:"limited"` // Larger packets were tried, and lost.
}

// DevicePath is the measurement of the path to the server of a QDevice.
type DevicePath struct {
	Host     string         `json:"host"`
	Port     uint16         `json:"port"`
	Answered bool           `json:"answered"`        // The server has accepted a connection.
	Error    string         `json:"error,omitempty"` // why it has not
	RTT      format.Seconds `json:"rtt"`             // 0: unknown
	Outages  int            `json:"outages"`         // how often it stopped answering
	Loss     float64        `json:"loss"`            // in the worst minute
	Lossy    bool           `json:"lossy"`           // The agents would have reported that loss.
}

// The sources of the limits.
const (
	sourceNetwork = "Proxmox VE administration guide, Network Requirements"
	sourceModel   = "quorumwatch's model of Corosync"
)

// leg is a path to a site, with the survey that has it.
type leg struct {
	Path
	*Survey
}

func (l leg) String() string { return fmt.Sprintf("link %d to %s", l.Link, l.Peer) }

// answered returns the paths on the planned links that have answered.
func (s *site) answered() (legs []leg) {
	for i, survey := range s.surveys {
		for _, p := range survey.Checked.Paths {
			if p.Received > 0 && p.Received <= p.Sent && s.planned.LinkIndex(p.Link) >= 0 {
				legs = append(legs, leg{p, &s.surveys[i]})
			}
		}
	}

	return legs
}

// onEachPath examines all paths that have answered. A path or link without answers leaves the criterion open.
func (s *site) onEachPath(c Criterion, examine func(c *Criterion, l leg)) Criterion {
	for _, l := range s.answered() {
		examine(&c, l)
	}

	for _, survey := range s.surveys {
		for _, link := range s.planned.Links {
			probed := false
			for _, p := range survey.Checked.Paths {
				probed = probed || p.Link == link.Number
				if p.Link == link.Number && (p.Received == 0 || p.Received > p.Sent) {
					c.add(NotKnown, leg{Path: p}.String()+": no answer",
						manual.Do("run 'quorumwatch reflect' at the other end, use its code or key, and open its UDP port"))
				}
			}
			if !probed {
				c.add(NotKnown, fmt.Sprintf("link %d to site %s: not measured", link.Number, survey.Site),
					manual.Do(fmt.Sprintf("measure link %d too: add --peer NAME/%[1]d=ADDRESS to check", link.Number)))
			}
		}
	}

	for _, name := range s.unsurveyed {
		c.add(NotKnown, "site "+name+": not measured", manual.Do("start 'quorumwatch reflect' at site "+name+" too, and add its addresses with --peer"))
	}

	return c
}

// limit returns one of the limits that Check has examined on the paths of a survey.
func (s *Survey) limit(name string) Limit {
	if i := slices.IndexFunc(s.Checked.Limits, func(l Limit) bool { return l.Name == name }); i >= 0 {
		return s.Checked.Limits[i]
	}

	return Limit{}
}

// isBeyondCure reports whether the paths have failed a limit that no change of the configuration makes pass.
func (s *Survey) isBeyondCure() bool {
	return slices.ContainsFunc([]Limit{s.limit(LimitLoss), s.limit(LimitOneWay)}, func(l Limit) bool { return l.Status == Fail && l.Cure == "" })
}

// byProbes records a figure of a path, unless too few probes are behind it.
func (s *site) byProbes(c *Criterion, l leg, figure string, exceeds bool, step string) {
	switch text := l.String() + ": " + figure; {
	case l.Received < leastProbes:
		c.add(NotKnown, fmt.Sprintf("%s, from only %s", text, format.Count(int(l.Received), "probe")), s.measureLonger())
	case exceeds:
		c.add(Fail, text, manual.Do(step))
	default:
		c.add(Pass, text)
	}
}

func (s *site) latency() Criterion {
	c := Criterion{Name: CriterionLatency, Source: sourceNetwork,
		Limit: fmt.Sprintf("a median round-trip time below %d ms", proxmox.SupportedRTT.Milliseconds())}

	measuredExcess := false
	c = s.onEachPath(c, func(c *Criterion, l leg) {
		exceeds := l.P50.Duration() >= proxmox.SupportedRTT
		measuredExcess = measuredExcess || exceeds
		s.byProbes(c, l, format.Time(l.P50.Duration()), exceeds, latencyCure)
	})
	if s.excess != "" && !measuredExcess {
		c.add(Fail, s.excess, manual.Do(latencyCure))
	}
	s.addWeak(&c, "increase the token timeout", LimitDelay)

	return c
}

// MostJitter is the share of the token timeout by which slow round trips may exceed the median. From there on, the agents report a path.
const MostJitter = 0.05

// jitter uses the 99.9th percentile, because the 99th would hide a quarter of an hour of congestion in a day.
func (s *site) jitter() Criterion {
	limit := time.Duration(MostJitter * float64(s.planned.Timeouts.Token))
	c := Criterion{Name: CriterionJitter, Source: "the threshold of quorumwatch's agents; Proxmox VE warns of jitter, but gives no figure",
		Limit: fmt.Sprintf("99.9 %% of the round trips within %s of the median (%.0f %% of the token timeout)", format.Time(limit), 100*MostJitter)}

	return s.onEachPath(c, func(c *Criterion, l leg) {
		spread := max(0, l.P999-l.P50).Duration()
		s.byProbes(c, l, format.Time(spread), spread >= limit, "find out what fills the link's queues, and move or limit that traffic")
	})
}

// mostLoss returns the upper limit of a 99 % confidence interval for the packet loss: Wilson's, for a small ratio.
func mostLoss(p *Probes) float64 {
	const z = 2.326
	lost := float64(p.Lost())

	return min(1, (lost+z*z/2+z*math.Sqrt(lost+z*z/4))/float64(p.Sent))
}

func (s *site) loss() Criterion {
	repair := manual.Do("find out where the packets are lost, and repair the link; no Corosync setting replaces that")
	c := Criterion{Name: CriterionLoss, Source: sourceModel + "; Proxmox VE requires a reliable network, but gives no figure",
		Limit: "below " + format.Percent(highLoss) + " of the round trips with 99 % confidence, and no token timeout in the simulation"}

	lost := uint64(0)
	c = s.onEachPath(c, func(c *Criterion, l leg) {
		probes, name := &l.Probes, "probes"
		isBurst := l.Full != nil && 2*l.Full.Sent > l.Sent && l.Full.Received <= l.Full.Sent
		if isBurst && l.Full.Loss() > l.Loss() && l.limit(LimitMTU).Status != Fail {
			probes, name = l.Full, "full-size probes"
		}
		lost += probes.Lost()

		switch text := fmt.Sprintf("%s: %s (%d of %d %s)", l, format.Percent(probes.Loss()), probes.Lost(), probes.Sent, name); {
		case probes.Loss() >= highLoss && probes.Lost() >= minLost:
			c.add(Fail, text, repair)
		case mostLoss(probes) >= highLoss:
			c.add(NotKnown, text+", which does not rule out "+format.Percent(mostLoss(probes)), s.measureLonger())
		default:
			c.add(Pass, text)
		}
	})
	if c.Status == Fail {
		return c
	}

	// The simulation repeats a short measurement, so a few packets that were lost by chance would look like a lasting fault.
	status, step := Fail, repair
	if lost < minLost && s.length().Status != Pass {
		status, step = NotKnown, s.measureLonger()
	}
	for _, survey := range s.surveys {
		for _, name := range []string{LimitLoss, LimitOneWay} {
			if l := survey.limit(name); l.Status == Fail || l.Status == Warn {
				c.add(status, l.Text, step)
			}
		}
	}
	for _, w := range s.Last().Weak {
		if w.Limit == LimitLoss {
			c.add(status, w.Sentence(), step)
		}
	}

	return c
}

func (s *site) gaps() Criterion {
	limit := s.planned.Timeouts.Token / safety
	c := Criterion{Name: CriterionGaps, Source: sourceModel, Limit: "shorter than " + format.Time(limit) + " (half of the token timeout)"}

	return s.onEachPath(c, func(c *Criterion, l leg) {
		switch gap := l.Gap.Duration(); {
		case gap == 0:
			c.add(Pass, l.String()+": none")
		case gap < limit:
			c.add(Pass, l.String()+": up to "+format.Time(gap))
		default:
			c.add(Fail, l.String()+": up to "+format.Time(gap), manual.Do("find out what has interrupted the link, remove the cause, and measure again"))
		}
	})
}

// approach returns the Approach of a survey. It is empty in the answer of an older release.
func (s *Survey) approach() *Approach { return cmp.Or(s.Checked.Approach, &Approach{}) }

// exit returns the interface through which the probes of a link have left. It is zero if that is unknown.
func (s *Survey) exit(link int) nic.Interface {
	all := s.approach().Interfaces
	if i := slices.IndexFunc(all, func(x nic.Interface) bool { return x.Link == link }); i >= 0 {
		return all[i]
	}

	return nic.Interface{}
}

// mtu compares the largest packet that passes with the largest that knet will try to send.
func (s *site) mtu() Criterion {
	c := Criterion{Name: CriterionMTU, Source: "quorumwatch: Corosync stalls if its large packets are lost; knet_mtu in corosync.conf(5)",
		Limit: "packets as large as the MTU of the interface pass in both directions"}
	if size := s.planned.Conf.NetMTU; size > 0 {
		c.Limit = fmt.Sprintf("packets of %d bytes (totem.knet_mtu) pass in both directions", size)
	}

	return s.onEachPath(c, func(c *Criterion, l leg) {
		needed, sizes := cmp.Or(s.planned.Conf.NetMTU, l.exit(l.Link).MTU, l.FullBytes), l.approach().Sizes
		lower := manual.Do(fmt.Sprintf("make link %d carry packets of %d bytes, or lower the MTU of its interfaces on all nodes", l.Link, needed))

		var found PathSize
		if i := slices.IndexFunc(sizes, func(x PathSize) bool { return x.Node == l.Node && x.Link == l.Link }); i >= 0 {
			found = sizes[i]
		}

		// The size is searched once, but full-size probes are sent all the time.
		fullSize := l.Full != nil && l.Full.Sent >= 3
		dropped := fullSize && l.FullBytes <= needed && 2*l.Full.Received <= l.Full.Sent && l.limit(LimitMTU).Status == Fail

		switch text := fmt.Sprintf("%s: %d bytes pass, and %d are needed", l, found.Largest, needed); {
		case found.Limited && found.Largest < needed:
			c.add(Fail, text, lower)
		case dropped:
			c.add(Fail, fmt.Sprintf("%s: %d of %d packets of %d bytes were lost", l, l.Full.Lost(), l.Full.Sent, l.FullBytes), lower)
		case found.Largest > 0:
			c.add(Pass, fmt.Sprintf("%s: %d bytes pass", l, found.Largest))
		case fullSize && l.Full.Received >= 3 && l.FullBytes >= needed:
			c.add(Pass, fmt.Sprintf("%s: %d bytes pass", l, l.FullBytes))
		default:
			c.add(NotKnown, l.String()+": the largest size was not found", s.measureAgain())
		}
	})
}

// measureAgain returns the step for something that a measurement of any length shows.
func (s *site) measureAgain() manual.Step {
	return manual.Do("measure again from a node, while 'quorumwatch reflect' runs at the other end")
}

// device examines the path to the QDevice. Proxmox VE sets no limit for its latency.
func (s *site) device() Criterion {
	host, port := s.planned.Quorum.Device.Host, s.planned.Conf.DevicePort()
	c := Criterion{Name: CriterionDevice, Source: "Proxmox VE administration guide, Corosync External Vote Support; the threshold of quorumwatch's agents",
		Limit: fmt.Sprintf("the server answers on TCP port %d without interruption, and with less than 10 %% packet loss in every minute; any latency", port)}

	for _, survey := range s.surveys {
		switch d := survey.approach().Device; {
		case d == nil || d.Host != host || d.Port != port:
		case !d.Answered:
			c.add(NotKnown, host+": "+d.Error,
				manual.Do(fmt.Sprintf("install corosync-qnetd on the QDevice's server, open its TCP port %d, and measure again. It need not be set up for the cluster yet", port)))
		default:
			text := host + " answers"
			if d.RTT > 0 {
				text += " in " + format.Time(d.RTT.Duration())
			}
			text += fmt.Sprintf("; %s, and %s packet loss in the worst minute", format.Count(d.Outages, "interruption"), format.Percent(d.Loss))

			status := Pass
			if d.Outages > 0 || d.Lossy {
				status = Fail
			}
			c.add(status, text, manual.Do("repair the path to the QDevice, or choose another server"))
		}
	}

	if c.Status == "" {
		c.add(NotKnown, "the path to "+host+" was not measured", manual.Do("measure the path to the QDevice too: add --qdevice with its address to check"))
	}

	return c
}

// lasts reports whether a measurement has some length, apart from the few probes that its ends may lack.
func lasts(m *Checked, length time.Duration) bool { return m.Length.Duration() >= length-length/50 }

// length examines whether the measurement is long enough, and whether it is one of Corosync's networks.
func (s *site) length() Criterion {
	needed := s.need()
	c := Criterion{Name: CriterionLength, Source: "quorumwatch: the least that its simulation needs", Limit: "at least " + format.Round(needed) + " on Corosync's own networks"}
	if needed >= wholeDay {
		c.Limit += ", including a backup, migration or replication"
		c.Source = "quorumwatch: links are at their worst during such jobs, and HA can then fence nodes"
	}

	for _, survey := range s.surveys {
		m := survey.Checked
		text, lacksLoad := format.Round(m.Length.Duration()), false
		if needed >= wholeDay && m.HA != NoProxmox {
			text, lacksLoad = text+", with "+format.Count(len(m.Load), "job"), len(m.Load) == 0
		}

		if !lasts(m, needed) || lacksLoad {
			c.add(NotKnown, text, s.measureLonger())
		} else {
			c.add(Pass, text)
		}

		for _, detour := range survey.approach().Detours {
			c.add(NotKnown, detour, manual.Do("use the addresses that the new site will have on Corosync's links, and route them through the interfaces of these links"))
		}
	}

	for _, l := range s.answered() {
		if l.Unknown > mostUnmeasured {
			c.add(NotKnown, fmt.Sprintf("%s was not measured for %s of the time", l, format.Percent(l.Unknown)),
				manual.Do("find out why one of the two hosts stalls, and measure again"))
		}
	}

	return c
}
