package whatif

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// JobLimit is the bandwidth limit that a kind of job needs. Package joblimit finds it.
type JobLimit struct {
	Load proxmox.Load `json:"load"`
	Jobs []string     `json:"jobs,omitempty"` // the ids of those that lack it

	// Limit is in KiB/s. It is known once such a job has filled a line, which it last did at the time Filled.
	Limit  int64     `json:"bwlimit,omitempty"`
	Filled time.Time `json:"filled,omitzero"`

	// Set is true if all jobs of this kind have the limit now.
	Set bool `json:"set,omitempty"`

	Text    string `json:"text"`
	Step    string `json:"step"`
	Command string `json:"command,omitempty"`
}

// filler returns the limit of a job that has filled a line during the record, or nil.
func (in *Input) filler() *JobLimit {
	if in.Trace == nil {
		return nil
	}

	first, _ := in.Trace.Span()
	began := in.Trace.Start.Add(in.Trace.At(first))

	k := slices.IndexFunc(in.Jobs, func(l JobLimit) bool { return l.Filled.After(began) && !l.Set })
	if k < 0 {
		k = slices.IndexFunc(in.Jobs, func(l JobLimit) bool { return l.Filled.After(began) })
	}
	if k < 0 {
		return nil
	}

	return &in.Jobs[k]
}

// answerWithLimit answers for a record in which a job has filled a line. No timer helps against that queue.
func (r *Report) answerWithLimit(l *JobLimit) {
	r.Reasons, r.Next = nil, nil

	if l.Set {
		r.Answer, r.Text = Unknown, "the trace includes a "+string(l.Load)+" that saturated a link before its bandwidth limit was set"
		r.Next = []string{"change nothing now, and run quorumwatch advise again in an hour"}
		return
	}

	r.Answer, r.Text = Change, "give each "+string(l.Load)+" a bandwidth limit; no Corosync setting helps against a saturated link"
}
