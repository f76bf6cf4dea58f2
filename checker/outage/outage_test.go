package outage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

func at(second int) time.Time { return time.Unix(1_800_000_000+int64(second), 0) }

// A span is a threat from one second to another.
type span struct {
	Threat
	from, until int
}

// course is what happens to one side. Its times are seconds.
type course struct {
	threats []span
	cause   Cause

	// Corosync has decided from the first second to the second, with this result.
	decided [2]int
	result  QuorumResult

	fences   []int // Each has guests, which run two minutes later.
	unjudged int   // until then

	// Until these seconds, the ring has not settled, a watchdog or quorum is still in question, and the entry divides the cluster.
	unsettled, near, divides int
}

// news plays a course, and returns each piece of news with its second.
func (c course) news() string {
	var o Outage
	var toll Impact
	var alarms policy.Alarms
	var all []string

	for second := range 900 {
		in := c.input(second, &toll)
		if !o.Open() && len(in.Danger.Threats) == 0 {
			continue
		}
		if !o.Open() || o.Superseded(in.Now, &in.Danger) {
			o = Begin(in.Now, &in.Danger)
		}

		before := o
		if o, alarms = o.Step(in, alarms); !o.Lasts() {
			o = o.End(in.Now)
		}
		if o.Phase != before.Phase || o.At != before.At {
			all = append(all, fmt.Sprint(second, " ", o.Phase))
		}
	}

	return strings.Join(all, ", ")
}

func (c course) input(second int, toll *Impact) Input {
	in := Input{Now: at(second), Impact: toll, Cause: c.cause, Unjudged: second < c.unjudged}
	d := &in.Danger

	for _, s := range c.threats {
		if s.from <= second && second < s.until {
			s.Since, in.Cause.Since = at(s.from), at(s.from)
			d.Threats = append(d.Threats, s.Threat)
		}
	}
	d.Settled, d.FaultyLastLink = !d.Has(CutOff) && !d.Has(NoQuorum) && second >= c.unsettled, d.Has(BadLink)
	d.Near, in.Cause.Divides = second < c.near, second < c.divides

	if d.Decided = c.decided[0] <= second && second < c.decided[1]; d.Decided {
		toll.Result = Result{Fate: c.result, At: at(c.decided[0])}
	}
	for k, fenced := range c.fences {
		if r := (Reset{Node: uint32(3 + k), State: ResetHappened, Since: at(fenced - 60), At: at(fenced)}); second >= fenced {
			r.Awaited = max(min(fenced+120-second, 1), 0)
			toll.Put(r)
		} else if second >= fenced-60 {
			r.State = ResetExpected
			toll.Put(r)
		}
	}

	return in
}

func TestNews(t *testing.T) {
	cutOff, lost, quorum, lastLink := Threat{Kind: CutOff}, Threat{Kind: Lost, Node: 3}, Threat{Kind: NoQuorum}, Threat{Kind: BadLink}
	own, ofRing := Threat{Kind: Countdown, Node: 2, Own: true}, Threat{Kind: Countdown, Node: 2}

	for name, c := range map[string]struct {
		course
		want string
	}{
		"a gap": {course{threats: []span{{cutOff, 10, 12}}}, "10 danger, 15 recovered, 71 ended"},
		"a cut with two fences": {
			course{threats: []span{{cutOff, 10, 14}, {lost, 14, 300}}, decided: [2]int{14, 300}, result: ResultRuns, fences: []int{72, 78}},
			"10 danger, 14 split, 78 fenced, 198 restarted, 303 recovered, 359 ended",
		},
		"the countdown of a node that was reported lost is no further page": {
			course{threats: []span{{cutOff, 10, 14}, {lost, 14, 300}, {Threat{Kind: Countdown, Node: 3}, 16, 72}}, decided: [2]int{14, 300}, result: ResultRuns, fences: []int{72}},
			"10 danger, 14 split, 72 fenced, 192 restarted, 303 recovered, 359 ended",
		},
		"the guests keep it open": {
			course{threats: []span{{cutOff, 10, 14}, {lost, 14, 90}}, decided: [2]int{14, 90}, result: ResultRuns, fences: []int{72}},
			"10 danger, 14 split, 72 fenced, 93 recovered, 252 ended",
		},
		"the all-clear waits for the last threat": {
			course{threats: []span{{cutOff, 10, 12}, {own, 11, 40}}}, "10 danger, 11 danger, 43 recovered, 99 ended",
		},
		"the third alarm stands for further ones": {
			course{threats: []span{{cutOff, 10, 12}, {cutOff, 30, 32}, {cutOff, 50, 52}, {cutOff, 70, 72}}},
			"10 danger, 15 recovered, 30 danger, 35 recovered, 50 unstable, 131 ended",
		},
		"but not for a quorum that stays lost": {
			course{threats: []span{{cutOff, 10, 12}, {cutOff, 30, 32}, {cutOff, 50, 52}, {quorum, 70, 100}}},
			"10 danger, 15 recovered, 30 danger, 35 recovered, 50 unstable, 90 danger, 103 recovered, 159 ended",
		},
		"the rings of a bad line are no news": {
			course{threats: []span{{cutOff, 10, 12}, {cutOff, 25, 27}}, cause: Cause{BadLine: true, Urgent: true}}, "10 danger, 56 recovered, 86 ended",
		},
		"the last link has announced its countdowns": {
			course{threats: []span{{lastLink, 10, 100}, {ofRing, 20, 70}, {quorum, 30, 60}}}, "10 last-link, 109 recovered, 159 ended",
		},
		"a cut after the last link pages again": {
			course{threats: []span{{lastLink, 10, 20}, {cutOff, 50, 52}}}, "10 last-link, 29 recovered, 50 danger, 55 recovered, 111 ended",
		},
		"no all-clear until the ring has settled":               {course{threats: []span{{cutOff, 10, 12}}, unsettled: 30}, "10 danger, 33 recovered, 71 ended"},
		"no all-clear while a watchdog is in question":          {course{threats: []span{{cutOff, 10, 12}}, near: 30}, "10 danger, 30 recovered, 71 ended"},
		"no all-clear after a reboot while the partition lasts": {course{threats: []span{{cutOff, 10, 12}}, divides: 30}, "10 danger, 30 recovered, 71 ended"},
		"no all-clear until the model of HA has answered":       {course{threats: []span{{cutOff, 10, 12}}, unjudged: 30}, "10 danger, 30 recovered, 71 ended"},
		"a threat beside a node that stays away is another outage": {
			course{threats: []span{{lost, 10, 900}, {own, 200, 220}}},
			"10 danger, 200 danger, 223 recovered, 279 ended, 280 danger",
		},
	} {
		if got := c.news(); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

// TestResumedOutageIsNoNews: the outage of a node that stays away goes on after a later one, with the time of its old news.
func TestResumedOutageIsNoNews(t *testing.T) {
	d := Danger{Threats: []Threat{{Kind: Lost, Node: 3, Since: at(10)}}, Decided: true}

	o, _ := Begin(at(500), &d).Step(Input{Now: at(500), Danger: d, Impact: &Impact{}, Cause: Cause{Since: at(5)}}, policy.Alarms{})
	if o.Phase != PhaseSplit || !o.At.Equal(at(10)) {
		t.Errorf("%v at %v", o.Phase, o.At)
	}
}
