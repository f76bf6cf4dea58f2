package judge_test

import (
	"errors"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestRulesInAnyOrder checks that the order of the rules changes neither the Report nor the next State.
func TestRulesInAnyOrder(t *testing.T) {
	tier.Long(t)

	rng := rand.New(rand.NewPCG(1, 2))

	forManySteps(t, func(prev judge.State, in checker.Input) {
		wantState, want := judge.Step(prev, in)
		gotState, got := judge.Read(prev, in).Conclude(rng)

		if fingerprint(got) != fingerprint(want) {
			t.Fatalf("another order gives another Report:\n%+v\nwant\n%+v", got, want)
		}
		if fingerprint(gotState) != fingerprint(wantState) {
			t.Fatalf("another order gives another State:\n%+v\nwant\n%+v", gotState, wantState)
		}
	})
}

// TestOnlyReadersWrite checks that no rule and no later stage changes the facts or anything that they point to, and
// that no stage changes the last State. Each rule must have had something to report.
func TestOnlyReadersWrite(t *testing.T) {
	tier.Long(t)

	rng := rand.New(rand.NewPCG(3, 4))
	reported := map[int]int{} // The number of findings, by rule.

	forManySteps(t, func(prev judge.State, in checker.Input) {
		state := fingerprint(prev)
		stages := judge.Read(prev, in)
		facts := fingerprint(stages.Facts())

		for i, rule := range stages.Rules() {
			reported[i] += len(rule())
		}
		if fingerprint(stages.Facts()) != facts {
			t.Fatalf("rule %d of the table changed the facts", firstWriter(judge.Read(prev, in)))
		}

		stages.Conclude(rng)
		if fingerprint(stages.Facts()) != facts {
			t.Fatal("a stage after the rules changed the facts")
		}
		if fingerprint(prev) != state {
			t.Fatal("the last State has changed")
		}
	})

	for i, n := range reported {
		if n == 0 {
			t.Errorf("rule %d of the table never reported anything: add its cause to troubles", i)
		}
	}
}

// firstWriter returns the index of the first rule that changes the facts, or -1.
func firstWriter(stages judge.Stages) int {
	before := fingerprint(stages.Facts())
	for i, rule := range stages.Rules() {
		rule()
		if fingerprint(stages.Facts()) != before {
			return i
		}
	}
	return -1
}

// forManySteps plays generated scenes with several troubles at once, and calls check with a sample of their Steps.
// Every trouble is the first one of a scene. The others are chosen at random.
func forManySteps(t *testing.T, check func(judge.State, checker.Input)) {
	first := tier.NewSeed(t, 0)

	for seed := range tier.Pick(t, 2, 2, 40) * len(troubles) {
		rng := rand.New(rand.NewPCG(first+uint64(seed), 0))
		s := newScene(t, time.Second, 1+rng.IntN(2), stretched...)
		addWindows(s)
		if rng.IntN(3) == 0 {
			withHA(s, proxmox.HAArmed, "a1 b1")
		}

		advance := func(d time.Duration) {
			for end := s.now + d; s.now < end; {
				s.now += 4 * frame
				in := s.nextInput()
				if rng.IntN(16) == 0 {
					check(s.state, in)
				}
				s.state, s.last = judge.Step(s.state, in)
			}
		}

		advance(time.Second)
		troubles[seed%len(troubles)](s)
		advance(12 * time.Second)

		for range 3 {
			troubles[rng.IntN(len(troubles))](s)
		}
		advance(5 * time.Second)

		s.healSite()
		advance(3 * time.Second)
	}
}

// troubles make each rule report something.
var troubles = []func(*scene){
	(*scene).cutSite,
	func(s *scene) { s.cut("b1", 0) },
	func(s *scene) { s.cut("a2 a3 b1 b2") },
	func(s *scene) { s.node("a2").agentDead = s.now },
	func(s *scene) { s.node("a3").left = true },
	func(s *scene) { s.node("b2").noCorosync = true },
	func(s *scene) { s.node("b1").pause = 700 * time.Millisecond },
	func(s *scene) { s.lines[1].windows, s.lines[1].loses = windows(1200, 90), every(13, 1) },
	func(s *scene) { s.lines[2].full = stats.Full{Size: 1472, Sent: 20} },
	func(s *scene) {
		s.lines[0].windows = windows(1200, 0)
		for i := range s.lines[0].windows {
			s.lines[0].windows[i].RTT.P50 = 30 * time.Millisecond
			s.lines[0].windows[i].RTT.P99 = 400 * time.Millisecond
		}
	},
	func(s *scene) {
		s.stride(70 * time.Second) // The path gets its usual round trips.
		s.lines[0].windows = windows(1200, 0)
		for i := range s.lines[0].windows {
			s.lines[0].windows[i].RTT.Mean = 40 * time.Millisecond
		}
		s.stride(100 * time.Second)
	},
	func(s *scene) {
		for _, l := range s.linesTo("a2 a3 b1 b2", []int{0}) {
			l.err = "network is unreachable"
		}
	},
	func(s *scene) {
		withHA(s, proxmox.HAArmed, "a1 b1")
		s.cutSite()
	},
	func(s *scene) { withHA(s, proxmox.HADisarmed, "") },
	func(s *scene) { withMargin(s, 900*time.Millisecond, time.Second, margin.Window{Spells: 3}) },
	func(s *scene) {
		change(s, func(in *checker.Input) {
			in.ManagementPeers = map[uint32]checker.ManagementPeer{2: {Since: s.start}}
			for k := range in.Views {
				in.Views[k].UsesManagement = true
			}
		})
		s.stride(40 * time.Second)
	},

	editing(func(in *checker.Input) {
		in.Reserves = []checker.Reserve{{Name: "site b", Holds: checker.No, Stranded: 1, Guest: "vm:100"}}
		in.FailingReplications = []checker.FailingReplication{{Source: "a1", Jobs: 1, Guest: "vm:100"}}
	}),
	editing(func(in *checker.Input) {
		in.Paths[0].Flows = stats.FlowLoss{Faulty: 1, Of: 4, Loss: 1}
		in.Paths[1].Flows = stats.FlowLoss{Faulty: 3, Of: 4, Loss: 1, Filtered: true}
	}),
	editing(func(in *checker.Input) {
		in.Status.Links = append([]corosync.LinkStatus(nil), in.Status.Links...)
		for i := range in.Status.Links {
			in.Status.Links[i].Connected = in.Status.Links[i].Node != 2
		}
	}),
	editing(func(in *checker.Input) {
		in.Status.SRP.TimeSinceToken = 2 * time.Second
		in.Status.SRP.JoinsSent = uint64(in.Now.UnixMilli())
	}),
	editing(func(in *checker.Input) { in.Status = corosync.Status{Daemon: corosync.DaemonStopped} }),
	editing(func(in *checker.Input) {
		in.Status = corosync.Status{Daemon: corosync.DaemonStopped}
		in.Cluster.Nodes = nil
		in.NoConfig = true
	}),
	editing(func(in *checker.Input) {
		in.Host = checker.HostPauses{Pause: 600 * time.Millisecond, At: in.Now}
		in.Forecast = forecastScene(in.Now)
		in.Proxmox.Faults = []proxmox.Fault{{Kind: proxmox.Hanging, Where: "/etc/pve"}}
	}),
	editing(func(in *checker.Input) {
		in.ConfigErr = "line 3: unexpected }"
		in.KeyErr = "permission denied"
		in.Disagreements = []checker.Finding{{Code: "config-version", Severity: checker.Warning, Subject: "a2"}}
		in.Probing.Drops = []checker.Drop{{Reason: "bad_mac", Count: uint64(in.Now.Unix())}}
		in.Undelivered.Since = in.Now.Add(-time.Hour)
		in.Self.Stuck = []checker.StuckTask{{Name: "history", Since: in.Now}}
		in.Self.Failed = []checker.FailedDelivery{{Receiver: "hook", Since: in.Now, Error: "refused"}}
	}),
}

// editing returns a trouble that changes every later Input.
func editing(edit func(*checker.Input)) func(*scene) {
	return func(s *scene) { change(s, edit) }
}

var fingerprintSeed = maphash.MakeSeed()

// fingerprint returns a hash of all that can be reached from v, including unexported fields.
func fingerprint(v any) uint64 { return hashes{}.of(reflect.ValueOf(v)) }

// hashes has the hash of each pointer's target, because many are shared.
type hashes map[target]uint64

type target struct {
	address uintptr
	kind    reflect.Type
}

func (known hashes) of(v reflect.Value) uint64 {
	sum := uint64(v.Kind())
	add := func(n uint64) { sum = maphash.Comparable(fingerprintSeed, [2]uint64{sum, n}) }

	switch kind := v.Kind(); {
	case v.CanInt():
		add(uint64(v.Int()))
	case v.CanUint():
		add(v.Uint())
	case v.CanFloat():
		add(math.Float64bits(v.Float()))
	case kind == reflect.Bool:
		add(maphash.Comparable(fingerprintSeed, v.Bool()))
	case kind == reflect.String:
		add(maphash.String(fingerprintSeed, v.String()))

	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			add(known.of(field))
		}
	case kind == reflect.Slice, kind == reflect.Array:
		for i := range v.Len() {
			add(known.of(v.Index(i)))
		}
	case kind == reflect.Map:
		for key, value := range v.Seq2() {
			sum += maphash.Comparable(fingerprintSeed, [2]uint64{known.of(key), known.of(value)})
		}

	case v.IsNil():
	case kind == reflect.Interface:
		add(known.of(v.Elem()))
	case kind == reflect.Pointer:
		at := target{v.Pointer(), v.Type()}
		if _, seen := known[at]; !seen {
			known[at] = 0 // This ends a cycle.
			known[at] = known.of(v.Elem())
		}
		add(known[at])
	default:
		panic("no fingerprint for a " + kind.String())
	}
	return sum
}

// TestFingerprint checks that a fingerprint shows a write to each kind of place.
func TestFingerprint(t *testing.T) {
	type inner struct{ n int }
	v := struct {
		flag    bool
		pointer *inner
		list    []inner
		table   map[string]float64
		boxed   error
	}{pointer: &inner{}, list: make([]inner, 2), table: map[string]float64{"a": 1}}

	for i, write := range []func(){
		func() { v.flag = true },
		func() { v.pointer.n++ },
		func() { v.list[1].n++ },
		func() { v.list[0], v.list[1] = v.list[1], v.list[0] },
		func() { v.table["a"] = 2 },
		func() { v.boxed = errors.New("x") },
	} {
		before := fingerprint(&v)
		write()
		if fingerprint(&v) == before {
			t.Errorf("write %d does not show", i)
		}
	}
}
