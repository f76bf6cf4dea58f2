package scorecard

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// A line that gets worse is played for this long after the first fence, or else after the first split. With HA, a
// split may yet lead to a fence.
const (
	afterFence       = 30 * time.Second
	afterSplit       = 90 * time.Second
	afterSplitWithHA = 4 * time.Minute
)

// countsDownAfter is how long a watchdog must go without a renewal to deserve a page. That is half of its time.
const countsDownAfter = 30 * time.Second

// level is how bad things are, or how bad a message says that they are.
type level uint8

const (
	fine    level = iota
	warning       // A line that still gets worse has cost a token.
	page          // The cluster is split, a node lacks quorum or was fenced, or a watchdog counts down.
)

func (m Message) level() level {
	switch {
	case m.pages():
		return page
	case m.firing():
		return warning
	}
	return fine
}

// moment is one tick of a line that gets worse.
type moment struct {
	truth level
	calm  bool // Some node shows Safe or Recovering.
	alert bool // Some node shows At risk or Not safe.
}

// fallen reports whether a line that gets worse has shown its outcome.
func (p *recorder) fallen() bool {
	r, wait := p.record, afterSplit
	if p.c.Armed {
		wait = afterSplitWithHA
	}

	if r.Fenced > 0 {
		return p.Now() >= r.Fenced+afterFence
	}
	return r.Split > 0 && p.Now() >= r.Split+wait
}

// noteMoment adds the present tick to the record.
func (p *recorder) noteMoment(split bool) {
	var m moment
	if p.record.FirstLoss > 0 {
		m.truth = warning
	}

	for k, s := range p.seen {
		if split || p.record.Fenced > 0 || !s.daemon.Quorate || s.unrenewed > countsDownAfter {
			m.truth = page
		}
		if p.Nodes[k].Agent() != nil {
			m.calm = m.calm || s.state == checker.Safe || s.state == checker.Recovering
			m.alert = m.alert || s.state == checker.AtRisk || s.state == checker.NotSafe
		}
	}
	p.record.moments = append(p.record.moments, m)
}
