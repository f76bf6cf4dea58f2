package judge_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestDurationsOfPartlySeenCut cuts site b off for 40 s. The closing message has an exact duration only for what the agent has seen.
func TestDurationsOfPartlySeenCut(t *testing.T) {
	const s = time.Second

	stopAgent := func(scene *scene, d time.Duration) {
		time.Sleep(d)
		scene.now += d
		scene.restart()
	}
	toolsHang := func(in *checker.Input) { in.Status.Daemon, in.Status.Stale = corosync.DaemonHanging, true }

	for _, test := range []struct {
		name           string
		cut            func(scene *scene, pass func(time.Duration))
		quorum, lasted string
	}{
		{"all of it is seen", func(scene *scene, pass func(time.Duration)) {
			pass(40 * s)
			scene.healSite()
		}, `3\d s`, `(39|40)\.\d s`},
		{"the tools hang", func(scene *scene, pass func(time.Duration)) {
			scene.edit = toolsHang
			pass(39 * s)
			scene.edit = nil
			pass(s)
			scene.healSite()
		}, `an unknown time`, `(39|40)\.\d s`},
		{"the agent is off in the middle", func(scene *scene, pass func(time.Duration)) {
			pass(12 * s)
			stopAgent(scene, 20*s)
			pass(8 * s)
			scene.healSite()
		}, `at least 1\d s`, `(39|40)\.\d s`},
		{"the agent is off at the end", func(scene *scene, pass func(time.Duration)) {
			pass(15 * s)
			scene.now += 25 * s
			time.Sleep(25 * s)
			scene.healSite()
			stopAgent(scene, 30*s)
		}, `at least \d s`, `at least 1\d s`},
	} {
		t.Run(test.name, func(t *testing.T) {
			sent := messagesOf(t, func(scene *scene, pass func(time.Duration)) {
				scene.cutSite()
				test.cut(scene, pass)
				pass(80 * s)
			})

			last := message.New(sent[len(sent)-1], true)
			want := regexp.MustCompile(`(?s)had no quorum for ` + test.quorum + `.*It lasted ` + test.lasted + `,`)
			if text := last.Subject + "\n" + last.Text(); !want.MatchString(text) {
				t.Errorf("the last message does not match %s:\n%s", want, text)
			}
		})
	}
}

// Tools that hang say nothing about the membership, so a lost node has not returned.
func TestNoReturnWhileToolsHang(t *testing.T) {
	messagesOf(t, func(scene *scene, pass func(time.Duration)) {
		count := func(kind incident.EventKind) (n int) {
			for _, i := range scene.last.Incidents {
				for _, e := range i.Timeline {
					if e.Kind == kind {
						n++
					}
				}
			}
			return n
		}

		scene.cutSite()
		pass(15 * time.Second)
		scene.edit = func(in *checker.Input) { in.Status.Daemon, in.Status.Stale = corosync.DaemonHanging, true }
		pass(3 * time.Second)

		if lost, back := count(incident.EventMemberLost), count(incident.EventMemberBack); lost == 0 || back > 0 {
			t.Errorf("the timeline has %d lost members and %d that returned, want some and none", lost, back)
		}
	})
}
