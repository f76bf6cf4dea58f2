package judge_test

import (
	"encoding/json"
	"math"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/caps"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// FuzzBulletin lets a peer say anything that can be decoded, before and during a cut. The commands must still be able to
// read the Report.
func FuzzBulletin(f *testing.F) {
	const long, word = time.Duration(math.MaxInt64 / 2), math.MaxUint8

	f.Add(mesh.Encode(nil, mesh.PeerStatus{Corosync: true, Quorate: true, Members: 5, Paths: []mesh.Path{{Node: 1, State: mesh.Up}}}))
	f.Add(mesh.Encode(nil, mesh.PeerStatus{
		Corosync: true, Members: math.MaxInt16, Interval: long, Token: long, Pause: long, ConfigVersion: math.MaxUint64,
		Paths:     []mesh.Path{{Node: 3, State: mesh.Down, Gap: long, SilentFor: long, LossRatio: 1}, {Node: 99, Link: 7}},
		Troubles:  []mesh.Trouble{{Node: 3, Cause: word}, {Node: 99, Link: word}},
		Incidents: []mesh.Incident{{Side: []uint32{4, 5, 99}, Link: 200, Cause: word, Age: long, RecoveryPeriod: long}, {Host: true}},
		Device:    mesh.Device{Known: true, Daemon: word, Path: word, Reaches: word, Vote: word, Problem: word, ProblemFor: long},
		Watchdog:  mesh.Watchdog{Known: true, Armed: 3, Counting: 1, Cause: word, Timed: true, Deadline: -long, ResetAgo: long},
	}))

	f.Fuzz(func(t *testing.T, data []byte) {
		said, err := mesh.Decode(data)
		if err != nil {
			return
		}
		said.Node = 2

		s := newScene(t, 3*time.Second, 2, "a1", "a2", "a3", "b1", "b2")
		s.edit = func(in *checker.Input) {
			for i := range in.Views {
				if in.Views[i].Node == said.Node {
					in.Views[i].PeerStatus = said
				}
			}
		}

		caps.Run(t, "five seconds", 256<<20, func() {
			s.run(time.Second)
			s.cutSite()
			s.run(4 * time.Second)
		})

		var read checker.Report
		text, err := json.Marshal(s.last)
		if err == nil {
			err = json.Unmarshal(text, &read)
		}
		if e := checker.CheckBounds(&read); err != nil || e != nil {
			t.Errorf("the report cannot be read: %v, %v", err, e)
		}
	})
}
