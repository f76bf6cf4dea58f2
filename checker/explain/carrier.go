package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// This file is about ports that lose their carrier. Such a line places a fault of the network at its node.

var carrierLosses = []logs.Kind{logs.CarrierDown, logs.BondDown}

// carrierAlone is the cause for a port that lost its carrier while no line shows a fault of the cluster.
var carrierAlone = &cause{
	name: CauseNetworkCut, detail: detailCarrier, confidence: Possible, kinds: carrierLosses, local: true, recurs: time.Hour,
	when:     func(_ *Logs, s *sign) bool { return !s.nearFault && !s.atBoot() },
	complete: func(_ *Logs, f *fault) { f.carriers = f.signs },
	what:     "The logs do not show that Corosync lost a link at that time.",
	unknown:  []string{"whether Corosync uses that port: compare corosync-cfgtool -s with ip address"},
}

// carrierFirst is the cause for trouble of the ring that no line about a link places, after a port lost its carrier.
var carrierFirst = &cause{
	name: CauseNetworkCut, confidence: Possible,
	what:    "At {clock}, {nodes} then logged \"{line}\": {meaning}.",
	unknown: carrierAlone.unknown,
}

// The times by which a lost link follows a lost carrier, and a driver's line may follow a lost link.
const (
	linkFollows = 30 * time.Second
	driverTakes = 10 * time.Second
)

// atBoot reports whether a line is one of a start. Drivers log a lost carrier then.
func (s *sign) atBoot() bool {
	return s.weight == normal || s.node.has(s.At.Add(-quietPeriod), s.At, logs.Boot, logs.KernelStart)
}

// blamePort makes a lost carrier the cause of trouble in the ring that has no other.
func blamePort(f *fault) {
	ofRing := f.cause == unexplainedTrouble && f.signs[0].telling() <= 0
	if !ofRing && !slices.Contains([]*cause{isolated, lostByName, noQuorum, tokenOnly, unsettled, takesNoMessages}, f.cause) {
		return
	}

	for _, n := range f.nodes {
		for _, s := range n.between(f.from.Add(-linkFollows), f.from.Add(clockNoise), carrierLosses...) {
			if !s.atBoot() {
				s.nearFault = true
				f.carriers = append(f.carriers, s)
				f.cause, f.confidence = carrierFirst, carrierFirst.confidence
			}
		}
	}
}

// carriersAt returns the lines of ports at either end of some links that lost their carrier when these went down. It
// returns none if most of the links went down without that.
func (l *Logs) carriersAt(downs []down) (lines []*sign) {
	if len(downs) == 0 {
		return nil
	}

	// A node that is cut off has a down for each peer and link, so the logs of all nodes are searched only once.
	byTime := func(a, b down) int { return a.At.Compare(b.At) }
	all := l.signs(slices.MinFunc(downs, byTime).At.Add(-linkFollows), slices.MaxFunc(downs, byTime).At.Add(driverTakes), carrierLosses...)

	explained := 0
	for _, d := range downs {
		near := slices.DeleteFunc(slices.Clone(signsBetween(all, d.At.Add(-linkFollows), d.At.Add(driverTakes))), func(s *sign) bool {
			atAnEnd := s.node == d.node || s.node.id == d.peer || s.node.guessed || s.node.id >= noID
			back := s.carrierBack()
			return !atAnEnd || d.ofLink() && back != nil && d.At.Sub(back.At) > driverTakes
		})
		lines = appendNew(lines, near...)
		explained += min(1, len(near))
	}

	if 2*explained < len(downs) {
		return nil
	}
	return lines
}

// portExplains reports whether a lost carrier shows that a node whose Corosync logged nothing did not fail: the port is
// its own, or that of the only node that lost it, and no third node is known. Between more nodes, a port that loses
// only one of them has a direct cable, and also loses its carrier when that node goes off.
func (l *Logs) portExplains(id uint32, downs []down) bool {
	return slices.ContainsFunc(l.carriersAt(downs), func(s *sign) bool {
		return s.node.id == id || len(witnessesOf(downs)) == 1 && len(peersOf(downs)) == 1 && len(l.allIDs()) <= 2
	})
}

// port returns the interface that a line of a driver is about.
func (s *sign) port() string {
	words := strings.Fields(cmp.Or(strings.TrimSpace(s.Value("more")), s.Value("card"), s.Value("bond")))
	if len(words) == 0 {
		return ""
	}
	return words[len(words)-1]
}

func (s *sign) otherPort(o *sign) bool { return s.Kind == logs.CarrierDown && s.port() != o.port() }

// carrierBack returns the line with which a port regained the carrier that it lost in this one, or nil.
func (s *sign) carrierBack() *sign {
	later := s.node.between(s.At, s.At.Add(longestDowntime))
	for _, o := range later[slices.Index(later, s)+1:] {
		if o.Kind == logs.CarrierUp && o.port() == s.port() {
			return o
		}
	}
	return nil
}

// atPort reports whether the answer places the fault at a port.
func (f *fault) atPort() bool { return len(f.carriers) > 0 && f.name != CauseUnknown }

// portsOf names the ports and the nodes of some lines, as in "eno1 and eno2 of elm".
func portsOf(lines []*sign) (text string, ports int, nodes []*node) {
	byNode := map[*node][]string{}
	for _, s := range lines {
		ofItsPort := func(o *sign) bool { return o.node == s.node && o.Kind == logs.CarrierDown }
		if s.Kind == logs.BondDown && slices.ContainsFunc(lines, ofItsPort) { // A bond only follows its ports.
			continue
		}
		nodes = appendNew(nodes, s.node)
		byNode[s.node] = appendNew(byNode[s.node], s.port())
	}
	slices.SortFunc(nodes, func(a, b *node) int { return strings.Compare(a.name, b.name) })

	var parts []string
	for _, n := range nodes {
		parts = append(parts, format.List(byNode[n])+" of "+n.name)
		ports += len(byNode[n])
	}
	return strings.Join(parts, ", and "), ports, nodes
}

// lostCarriers says which ports lost their carrier, how often, and for how long.
func (l *Logs) lostCarriers(f *fault) []statement {
	names, ports, _ := portsOf(f.carriers)
	text := fmt.Sprintf("The %s %s lost %s carrier at %s", format.Plural(ports, "port", "ports"), names,
		format.Plural(ports, "its", "their"), l.clock(f.carriers[0].At))

	var (
		lines   = slices.Clone(f.carriers)
		times   = map[string]int{}
		most    int
		back    []string
		longest time.Duration
		last    time.Time
	)
	for _, s := range f.carriers {
		times[s.node.name+" "+s.port()]++
		most = max(most, times[s.node.name+" "+s.port()])
		last = instants.Later(last, s.At)
		if up := s.carrierBack(); up != nil {
			lines = append(lines, up)
			back = appendNew(back, s.port())
			longest = max(longest, up.At.Sub(s.At))
		}
	}

	if most > 1 {
		text += fmt.Sprintf(", %d times until %s", most, l.clock(last))
	}
	switch {
	case len(back) == 0:
		text += "; the logs do not show that the carrier came back"
	case most > 1 || len(back) > 1:
		text += fmt.Sprintf("; %s back after at most %s", wasWere(back), format.Whole(max(longest, time.Second)))
	default:
		text += fmt.Sprintf("; %s back after %s", wasWere(back), format.Whole(max(longest, time.Second)))
	}
	return f.say(lines, "%s.", text)
}

// together reports whether several ports lost their carrier at one moment.
func together(carriers []*sign) bool {
	_, ports, _ := portsOf(slices.DeleteFunc(slices.Clone(carriers), func(s *sign) bool {
		return s.At.Sub(carriers[0].At).Abs() > clockNoise
	}))
	return ports > 1
}

var portSpeed = lazyregexp.New(`([0-9]+) ?Mbps`)

// carrierReasons says what the lost carriers of a fault mean.
func (l *Logs) carrierReasons(f *fault) (out []statement) {
	const gigabit = 1000

	names, _, nodes := portsOf(f.carriers)
	switch {
	case len(nodes) == 0:
	case !f.atPort():
		out = f.say(f.carriers, "The carrier of %s was lost at that time. On a direct cable, that also happens when the other node is powered off.", names)
	case together(f.carriers):
		out = f.say(f.carriers, "Several ports lost their carrier at the same time, so the device that they are connected to most likely failed or was restarted.")
	case len(nodes) == 1:
		out = f.say(f.carriers, "The network card of %s lost its carrier. The cause is the cable, the card or the switch port; on a direct cable, it can also be the other node.", nodes[0].name)
	}

	for _, s := range f.carriers {
		up := s.carrierBack()
		if up == nil {
			continue
		}
		if m := portSpeed.FindStringSubmatch(up.Text); m != nil {
			if speed, _ := strconv.Atoi(m[1]); speed < gigabit {
				out = append(out, f.say(one(up), "%s of %s came back with only %d Mbit/s. If it is usually faster, suspect its cable.", s.port(), s.node.name, speed)...)
			}
		}
	}
	return out
}

// carrierAdvice says where to look for the reason of a lost carrier.
func (l *Logs) carrierAdvice(f *fault) []statement {
	if !f.atPort() {
		return nil
	}

	names, _, _ := portsOf(f.carriers)
	if together(f.carriers) {
		return f.say(f.carriers, "check the switch behind %s, its power supply, and its log around %s", names, l.clock(f.carriers[0].At))
	}
	return f.say(f.carriers, "check the cable and the switch port of %s (ethtool %s), and the switch's log around %s",
		names, f.carriers[0].port(), l.clock(f.carriers[0].At))
}
