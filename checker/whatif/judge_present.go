package whatif

import (
	"slices"
	"strings"
)

// This file has the steps of Judge that concern the state which failures start from.

// SitesUnknown qualifies a good answer about a cluster whose nodes have no sites.
const SitesUnknown = "the sites are unknown, so the failure of a whole site was not checked"

// sitesUnknown reports whether the cluster could span sites that were not examined.
func (c *Cluster) sitesUnknown() bool { return len(c.Nodes) > 1 && c.sites()[0] == "" }

// hedge words a failure anew if its result is not certain. w is what works after it.
func (l *layout) hedge(f *Failure, w connectivity, armed []string) {
	p := l.predict(w)
	if p.doubt == "" || p.doubt == DoubtRing {
		return
	}

	var resets uint64
	for i, n := range l.Nodes {
		if armed == nil || slices.Contains(armed, n.Name) {
			resets |= 1 << i
		}
	}

	f.Doubt = p.doubt
	f.Text = l.sentences(&p, resets, 0)
}

// addHealthy adds to each failure its result in the healthy cluster, if that is another one.
func (j *judge) addHealthy(s *Setting) error {
	if len(s.Layout.Faults)+len(s.Layout.Missing) == 0 {
		return nil
	}

	var healthy Setting
	if err := healthy.failAll(s.cluster.healthy(), j.armedIn(s.cluster), false); err != nil {
		return err
	}

	for i := range s.Failures {
		f := &s.Failures[i]
		k := slices.IndexFunc(healthy.Failures, func(usual Failure) bool { return usual.Name == f.Name })
		if k >= 0 && healthy.Failures[k].Text != f.Text {
			f.Healthy = healthy.Failures[k].Text
			f.Worse = f.Impact > max(healthy.Failures[k].Impact, Freeze) || f.Doubt == DoubtFailing ||
				f.Ceph.harm() > healthy.Failures[k].Ceph.harm()
		}
	}

	return nil
}

// needsRepair reports whether a setting has faults for which a repair is the answer, not another layout. Nodes of
// Cluster.Down are not among them: they may be gone for good.
func (s *Setting) needsRepair() bool {
	faults := len(s.cluster.Ceph.down()) + len(s.cluster.Ceph.degraded())
	if p := s.cluster.Present; p != nil {
		faults += len(p.Absent) + len(p.Down) + len(p.Failing) + len(p.NoDevice)
	}

	return faults > 0 && s.Layout != nil && len(s.Layout.Faults) > 0
}

// proposeRepaired proposes changes of the layout for the cluster as it will be after the repair of its present faults.
func (j *judge) proposeRepaired(r *Report, now *Setting) error {
	repaired := *j
	repaired.Cluster.Present = j.Cluster.repairedPresent()
	repaired.Cluster.Ceph = j.Cluster.Ceph.healthy()

	cluster := *now.cluster
	cluster.Present = now.cluster.repairedPresent()
	cluster.Ceph = repaired.Cluster.Ceph

	s := Setting{Timers: now.Timers}
	if err := s.failAll(&cluster, j.armedIn(&cluster), false); err != nil {
		return err
	}
	s.Weak = repaired.weakPoints(&s)

	return repaired.proposeLayout(r, &s)
}

// qualify makes the answer say what it does not cover, and what to repair first.
func (r *Report) qualify() {
	last := r.Last()

	if last.needsRepair() && r.Answer != Good {
		if last.Layout.Stopped == "" {
			r.Answer = Change
		}

		r.Next = slices.Insert(r.Next, 0, last.repairStep().sentence())
	}

	if slices.ContainsFunc(last.Weak, func(w WeakPoint) bool { return w.Limit == LimitCeph }) && !last.needsRepair() {
		r.Next = append(r.Next, cephAdviceFor(last.Failures)...)
	}

	undecided := slices.ContainsFunc(last.Failures, func(f Failure) bool { return f.Doubt != "" && f.Impact <= Freeze })
	switch {
	case r.Answer != Good:
	case undecided && len(last.Layout.Missing) > 0:
		r.Answer = Unknown
		r.Text = "not enough data: no weak point was found, but " + strings.Join(last.Layout.Missing, ", and ")
		r.Next = append(r.Next, "run an agent on every node, or use --healthy to assume that everything works")
	case last.cluster.Ceph != nil && !last.cluster.Ceph.examined():
		r.Answer = Unknown
		r.Text = "not enough data: no weak point was found for Corosync, but " + last.cluster.Ceph.String()
		r.Next = append(r.Next, "name the nodes with monitors with --ceph NODE,NODE,NODE, or leave Ceph out with --ceph none")
	case last.cluster.Ceph != nil && last.cluster.Ceph.Data != nil && !last.cluster.Ceph.DataExamined():
		r.Answer = Unknown
		r.Text = "not enough data: no weak point was found, but " + last.cluster.Ceph.Unexamined()
		r.Next = append(r.Next, "check whether 'ceph pg stat' responds, or leave Ceph out with --ceph none")
	case slices.ContainsFunc(last.Failures, func(f Failure) bool { return f.unplaced }):
		r.Answer = Unknown
		r.Text = "not enough data: no weak point was found, but " + DeviceUnplaced
		r.Next = append(r.Next, "if the QDevice's server is not a guest of this cluster, "+PlaceDeviceAdvice)
	case last.cluster.sitesUnknown():
		r.Text += ", provided that all nodes are at one site; " + SitesUnknown
		r.Next = append(r.Next, "name the sites with --site a=NODE,NODE, or with `sites` in quorumwatch.yaml")
	}
}
