//go:build linux

package battery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// This file lists the settings and the cases.

const (
	timers       = "totem.interface.*.knet_ping_interval=200 totem.interface.*.knet_ping_timeout=2250 totem.miss_count_const=2 "
	smallPackets = "totem.netmtu=1200 totem.window_size=200 totem.max_messages=200 totem.link_mode=active "
)

var (
	defaults = variant{name: "defaults"}

	// candidate adds small packets, a larger window and active links to the timers of release 0.8.
	candidate = variant{"candidate", strings.Fields(timers + smallPackets + "totem.token_retransmit=150 totem.hold=70")}

	// slowReturn also keeps a link down until it has answered many pings, so that a very bad link stays out of the ring.
	slowReturn = variant{"slow-return", strings.Fields(timers + smallPackets + "totem.token_retransmit=50 totem.hold=30 totem.interface.*.knet_pong_count=25")}

	// Release 0.8 recommended these two stages. They show that the battery finds the harm that real Proxmox VE has shown.
	oldTimers = variant{"0.8-timers", strings.Fields(timers + "totem.token_retransmit=100")}
	oldNetMTU = variant{"0.8-netmtu", strings.Fields(timers + "totem.token_retransmit=100 totem.netmtu=1200")}

	// longToken is what advise may propose against short interruptions.
	longToken = variant{"long-token", []string{"totem.token=6000"}}
)

var (
	pair  = cluster{sites: "1+1", device: true, rtt: 5 * time.Millisecond, links: 2, guests: 10, databaseMB: 1}
	room  = cluster{sites: "3", rtt: 200 * time.Microsecond, links: 2, guests: 300, databaseMB: 1}
	far   = cluster{sites: "2+1", rtt: 80 * time.Millisecond, links: 2, guests: 10, databaseMB: 1}
	three = cluster{sites: "2+2+1", rtt: 25 * time.Millisecond, links: 2, guests: 300, databaseMB: 1}
	large = cluster{sites: "9+7", rtt: 5 * time.Millisecond, links: 2, guests: 300, databaseMB: 1}
)

func (c cluster) withOneLink() cluster {
	c.links = 1
	return c
}

func (c cluster) withFile(set ...string) cluster {
	c.file = set
	return c
}

// growing returns a cluster whose last node can join or leave.
func growing(databaseMB int) cluster {
	return cluster{sites: "2+1+1", rtt: 25 * time.Millisecond, links: 2, guests: 10, databaseMB: databaseMB}
}

// trials returns all cases. Each runs with the defaults and the candidate, and with the further settings that it names.
func trials() (all []trial) {
	add := func(c cluster, e event, further ...variant) {
		all = append(all, trial{c, e, append([]variant{defaults, candidate}, further...)})
	}

	// The only working link loses packets.
	add(room.withOneLink(), onlyLink(6))
	for _, percent := range []int{24, 33, 42, 50} {
		add(room.withOneLink(), onlyLink(percent), slowReturn, longToken)
	}
	add(room.withOneLink(), onlyLink(65))
	add(room.withOneLink(), onlyLink(80))
	add(pair, onlyLink(50), slowReturn)
	add(far, onlyLink(50), slowReturn)
	add(three, onlyLink(42), slowReturn)
	add(three, onlyLink(50))
	add(three.withOneLink(), fault("the only link loses 12 % in bursts", bursts(12), 0))
	add(three.withOneLink(), oneWay(fault("the only link loses 20 %", loss(20), 0)))

	// One link loses packets beside another.
	add(room, fault("link 0 loses 20 %", loss(20), 0), oldTimers, longToken)
	add(three, fault("link 0 loses 15 %", loss(15), 0), oldTimers, longToken)
	add(three, fault("link 0 loses 50 %", loss(50), 0))
	add(pair, fault("link 0 loses 80 %", loss(80), 0))
	add(far, fault("link 0 loses 1 %", loss(1), 0))
	add(far, oneWay(fault("link 0 loses 30 %", loss(30), 0)))
	add(room, fault("link 1 loses 30 %", loss(30), 1))
	add(pair, fault("both links lose 25 %", loss(25), 0, 1))

	// With the candidate, sixteen daemons on two cores do not finish their first synchronization.
	all = append(all, trial{large, fault("link 0 loses 15 %", loss(15), 0), []variant{defaults}})

	// Other faults.
	add(three, interruptions("link 0 fails for 20 s", 1, 20*time.Second, 0))
	add(room, interruptions("link 0 flaps", 6, 3*time.Second, 0))
	add(far, fault("link 1 has 1 Mbit/s and 600 ms", impair.Rule{Rate: 1e6, Queue: time.Second, Delay: 300 * time.Millisecond}, 1))
	add(room.withOneLink(), fault("the only link has 1 Mbit/s and a short queue", impair.Rule{Rate: 1e6, Queue: 30 * time.Millisecond}, 0))
	add(room, fault("link 0 drops packets above 1280 bytes", impair.Rule{MTU: 1280}, 0))
	add(room, stalls())
	add(room.withOneLink(), interruptions("the only link fails for 3.5 s, three times", 3, 3500*time.Millisecond, 0), slowReturn, longToken)
	add(three, interruptions("a site is cut off for 18 s", 1, 18*time.Second, 0, 1), slowReturn, longToken)

	// Operations.
	add(three, reboot(), longToken)
	add(growing(1), join())
	add(growing(10), join())
	add(growing(30), join(), oldNetMTU)
	add(growing(1), removal())
	add(room, newLink())
	add(room, thereAndBack())
	add(room, interrupted())

	// Files with tuning of their own.
	add(room.withFile("totem.heartbeat_failures_allowed=3"), interruptions("both links fail for 600 ms, three times", 3, 600*time.Millisecond, 0, 1))
	add(far.withFile("totem.token_coefficient="), interruptions("link 0 fails for 20 s", 1, 20*time.Second, 0))

	return append(all, toleranceTrials()...)
}

// toleranceTrials returns the cases that check the stated tolerance. They run only with the settings that clusters have.
func toleranceTrials() (all []trial) {
	add := func(c cluster, v variant, percents ...int) {
		for _, percent := range percents {
			all = append(all, trial{c.withOneLink(), rebootBesideLoss(percent), []variant{v}})
		}
	}

	add(room, defaults, 2, 3)
	add(three, defaults, 1, 2)
	add(pair, defaults, 4)
	add(room, oldTimers, 5, 6)
	add(three, oldTimers, 4)
	add(pair, oldTimers, 8)
	add(three, oldNetMTU, 20)

	return all
}

func loss(percent int) impair.Rule { return impair.Rule{Loss: float64(percent) / 100} }

// bursts loses all packets for 600 ms on average.
func bursts(percent int) impair.Rule {
	const mean = 600 * time.Millisecond

	return impair.Rule{Burst: &impair.Burst{Bad: mean, Good: mean * time.Duration(100-percent) / time.Duration(percent), LossBad: 1}}
}

// fault impairs some links for a minute.
func fault(text string, effect impair.Rule, links ...int) event {
	return event{text: text, play: func(r *run) {
		r.impair(effect, links...)
		r.wait(time.Minute)
	}}
}

func oneWay(e event) event {
	e.text, e.oneWay = e.text+" in one direction", true
	return e
}

// onlyLink lets link 0 lose packets for long enough that a second watchdog can expire after the first. Any other link is dead.
func onlyLink(percent int) event {
	return event{text: fmt.Sprintf("the only working link loses %d %%", percent), onlyLinkLoss: loss(percent).Loss, play: func(r *run) {
		if r.trial.links > 1 {
			r.impair(impair.Rule{Blackout: true}, 1)
		}
		r.impair(loss(percent), 0)
		r.wait(100 * time.Second)
	}}
}

// rebootBesideLoss has the link for which the tolerance is stated. The reboot makes pmxcfs send its largest messages.
func rebootBesideLoss(percent int) event {
	text := fmt.Sprintf("a node reboots while the only link loses %d %% with 70 ms of jitter", percent)

	return event{text: text, onlyLinkLoss: loss(percent).Loss, play: func(r *run) {
		r.impair(impair.Rule{Loss: loss(percent).Loss, Jitter: 70 * time.Millisecond}, 0)
		r.wait(30 * time.Second)
		reboot().play(r)
		r.wait(100 * time.Second)
	}}
}

// interruptions lets some links fail several times.
func interruptions(text string, times int, length time.Duration, links ...int) event {
	return event{text: text, play: func(r *run) {
		for range times {
			r.impair(impair.Rule{Blackout: true}, links...)
			r.wait(length)
			r.repair()
			r.wait(min(12*time.Second, 40*time.Second/time.Duration(times)))
		}
	}}
}

func stalls() event {
	return event{text: "a host stalls for 1, 2 and 3 s", play: func(r *run) {
		for seconds := range time.Duration(3) {
			r.must(r.last().Corosync().Pause())
			r.wait((seconds + 1) * time.Second)
			r.must(r.last().Corosync().Resume())
			r.wait(8 * time.Second)
		}
	}}
}

func reboot() event {
	return event{text: "a node reboots", play: func(r *run) {
		n := r.last()
		n.away = true

		r.stop(n)
		r.wait(10 * time.Second)
		r.boot(n)
		r.awaitWrite(n)
	}}
}

// join starts the last node with an empty database.
func join() event {
	return event{
		text: "a node joins", busy: true,
		prepare: func(r *run) {
			r.last().away, r.later = true, r.text
			r.install(corosync.RemoveNode(r.text, len(r.nodes)-1))
		},
		play: func(r *run) {
			r.install(r.later)
			r.reload()
			r.boot(r.last())
			r.awaitWrite(r.last())
		},
	}
}

func removal() event {
	return event{text: "a node is removed", play: func(r *run) {
		r.last().away = true
		r.stop(r.last())
		r.install(corosync.RemoveNode(r.text, len(r.nodes)-1))
		r.reload()
		r.wait(15 * time.Second)
	}}
}

// newLink adds link 1 as an administrator would, without timers of its own.
func newLink() event {
	return event{
		text:    "link 1 is added, and link 0 then loses 20 %",
		prepare: func(r *run) { r.write("nodelist.node.*.ring1_addr=", "totem.interface.1=") },
		play: func(r *run) {
			set := []string{"totem.interface.1.knet_link_priority=1"}
			for k, n := range r.nodes {
				set = append(set, fmt.Sprintf("nodelist.node.%d.ring1_addr=%s", k, n.Addr(1)))
			}
			r.write(set...)
			r.reload()
			r.wait(11 * time.Second)
			fault("", loss(20), 0).play(r)
		},
	}
}

// change applies edits with a rolling restart of some nodes. Without edits it does nothing, as the comparison needs.
func (r *run) change(set []string, nodes []*node) {
	if len(set) > 0 {
		r.write(set...)
		r.reload()
		r.restart(nodes...)
	}
}

func thereAndBack() event {
	return event{text: "the settings are applied and removed again", startsWithDefaults: true, disarmed: true, play: func(r *run) {
		back := slices.Clone(r.variant.set)
		for k, edit := range back {
			back[k] = edit[:strings.Index(edit, "=")+1]
		}

		r.change(r.variant.set, r.nodes)
		r.change(back, r.nodes)
		r.wait(5 * time.Second)
	}}
}

func interrupted() event {
	return event{text: "only one node is restarted with the settings, and link 0 then loses 20 %", startsWithDefaults: true, play: func(r *run) {
		r.change(r.variant.set, r.nodes[:1])
		fault("", loss(20), 0).play(r)
	}}
}
