package whatif

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Input is a question about a cluster.
type Input struct {
	Cluster  Cluster
	Changes  []Changes    // to compare with, each applied alone
	Trace    *trace.Trace // recorded network; nil: Network describes an assumed one
	Source   string       // of Trace, for the report
	Network  Network
	Surveys  []Survey          // measured parts of Network
	Observer string            // where Cluster.Present is known from, such as "the agent of n1"; "": it is assumed
	Armed    []string          // nodes that HA resets when they lose quorum; nil: all
	Findings []finding.Finding // about this host; some that concern its links are weak points
	Failures bool              // examine all failures, single and in pairs
	Propose  bool              // look for changes that help
	Runs     int               // number of simulations of a record; 0: DefaultRuns. The accuracy of other figures grows with it
	Seed     uint64            // of the phases of Corosync's timers

	// ArmsNewNodes says that Armed was observed, so that it lacks the nodes that a change adds. These count as armed if any node is.
	ArmsNewNodes bool

	// MeasureAgain is the command that repeats the measurement of Surveys, without its length; "" if it is unknown.
	MeasureAgain string

	// KeepsNodes rules out proposals that move nodes to other sites.
	KeepsNodes bool

	// Fault is an incident whose Instruction has a cure for Cluster, or nil. With Propose, that cure is the answer.
	Fault *incident.Incident

	// Cure returns the setting that the agents' search finds for Trace and Cluster, or nil. Propose calls it if the record
	// costs the token, and tries other timers only if there is none. It may return Unfinished, and it may be nil.
	Cure func() *incident.Mitigation

	// Tolerated has a clause for each fault of an agent's Report, if Corosync tolerates all of them with the timers of Cluster.
	// Propose then asks for other timers only if the record costs the token.
	Tolerated []string

	// Jobs has the limits that jobs need. If one of them has filled a line during Trace, Propose tries no timers.
	Jobs []JobLimit

	// HAVersion is that of pve-ha-manager, which the steps of a proposal fit; "" if it is unknown.
	HAVersion string

	// Measuring is true while an agent measures a new setting in corosync.conf. Propose then tries no other timers.
	Measuring bool

	// Recommend asks for the Tolerance of each setting.
	Recommend bool

	// RecallLoss may return the tolerated loss of a cluster from an earlier question, because find takes up to a second. It may be nil.
	RecallLoss func(c *Cluster, find func() float64) float64

	// WithoutDowntimes leaves out the stalls that last longer than the token, as Propose always does.
	WithoutDowntimes bool

	// Checkpoint is called between short pieces of the work on Failures, on the death of a link and on Trace. If it
	// returns an error, Judge ends with that. It may be nil.
	Checkpoint func() error

	// Parallel runs independent simulations, which then call Checkpoint concurrently. If it is nil, they run one by one.
	Parallel Parallel

	repeat bool // repeat a record that is too short for proposals, instead of answering Unknown
}

// checkpoint returns an error if the caller wants no more work.
func (in *Input) checkpoint() error {
	if in.Checkpoint == nil {
		return nil
	}
	return in.Checkpoint()
}

// DefaultRuns is enough for a rough range; 200 runs give an accurate one.
const DefaultRuns = 20

// shortRecord is the length below which one pass over a record is not enough to compare settings.
const shortRecord = 2 * time.Minute

// Judge answers a question. The answer is Good if there are no weak points and the network meets its limits, Change if a change that removes some is proposed, Bad if no
// change does, and Unknown if the record has too little data. It is about the changed cluster if there is a change. With several changes,
// Change means that some of them are good.
func Judge(in Input) (*Report, error) {
	j := &judge{Input: in}
	j.Runs = cmp.Or(j.Runs, DefaultRuns)

	r, err := j.answer(in)
	if err != nil {
		return r, err
	}
	if in.Failures {
		j.addLinkSteps(r)
	}
	if len(in.Surveys) > 0 {
		if err := j.addSiteVerdict(r); err != nil {
			return nil, err
		}
	}
	if !in.Recommend {
		return r, nil
	}
	return r, j.addTolerance(r)
}

// answer returns all of the Report that its Answer rests on.
func (j *judge) answer(in Input) (*Report, error) {
	r := &Report{Schema: Schema, Jobs: in.Jobs}
	if in.Cluster.Conf.Transport != "knet" && (in.Trace != nil || in.Network.impaired()) {
		return nil, refuse("the simulation supports only knet; 'quorumwatch plan' without --loss evaluates votes and failures", "totem.transport is %s",
			in.Cluster.Conf.Transport)
	}
	if in.Trace != nil {
		if err := j.read(r); err != nil {
			return nil, err
		}
	}
	r.Settings = []Setting{{Name: "current", cluster: &in.Cluster}}
	for _, change := range in.Changes {
		c, err := in.Cluster.With(change)
		if err != nil {
			return nil, err
		}
		r.Settings = append(r.Settings, Setting{Name: change.String(), cluster: &c})
	}
	last := r.Last()
	if c := last.cluster; c.DeviceSite != "" && c.Quorum.Device == nil {
		return nil, refuse("--qdevice HOST sets one up", "--qdevice-site %s, but there is no QDevice", c.DeviceSite)
	}
	if err := in.checkAssumptions(r.Settings); err != nil {
		return nil, err
	}
	for _, s := range r.Settings {
		j.Network.sites = append(j.Network.sites, s.cluster.sites()...)
		j.Network.links = append(j.Network.links, s.cluster.Links...)
	}
	if err := j.addSurveys(last.cluster); err != nil {
		return nil, err
	}
	for i := range r.Settings {
		s := &r.Settings[i]
		if err := j.judge(s); err != nil {
			return nil, err
		}
		r.noteLimits(s)
		if i > 0 && reflect.DeepEqual(s.cluster.Cluster, in.Cluster.Cluster) {
			r.Notes = append(r.Notes, s.Name+" has no effect on the simulation")
		}
	}
	r.Guests = last.cluster.AllGuests()
	if in.Trace == nil {
		r.Assumed = j.Network.describe(last.cluster) + j.resets(last.cluster)
	}
	if in.Failures {
		start := last.cluster
		if in.Observer != "" { // A change may remove a faulty part, but not what was observed.
			start = &in.Cluster
		}
		l, err := newLayout(start)
		if err != nil {
			return nil, err
		}
		r.State = l.stateWords(in.Observer)
	}
	if in.Propose && !in.Failures && len(in.Changes) == 0 && in.Cluster.needsWayOut() {
		return r, j.proposeWayOut(r)
	}
	if in.Propose && in.Fault != nil {
		return r, j.proposeCure(r)
	}

	filler := in.filler()
	if in.Propose && filler != nil && !in.Failures {
		r.answerWithLimit(filler)
		return r, nil
	}
	if in.Propose && in.Measuring && !in.tolerates(last) {
		r.awaitMeasurement()
	}
	if r.Answer == Unknown { // the record has too little data
		return r, nil
	}
	if in.Propose && len(last.Weak) > 0 {
		switch {
		case last.needsRepair():
			if err := j.proposeRepaired(r, last); err != nil {
				return nil, err
			}
		case in.Failures:
			if err := j.proposeLayout(r, last); err != nil {
				return nil, err
			}
		}
		if j.record == nil { // a record has no data about new nodes and links
			if err := j.addSideEffects(r.Proposals, last); err != nil {
				return nil, err
			}
		}
		if filler == nil {
			if err := j.proposeTimers(r, last); err != nil {
				return nil, err
			}
		}
	}

	j.addFences(r)

	why := r.decide(&in)
	r.Answer = why.answer()
	r.word(why, &in)
	j.addOutages(r)
	if err := j.addPacketLoss(r); err != nil {
		return nil, err
	}
	if err := j.addLatency(r); err != nil {
		return nil, err
	}
	r.awaitAbsent(&in)
	if err := j.addRestarts(r); err != nil {
		return nil, err
	}

	if in.Failures {
		r.qualify()
	}
	if n := len(in.Changes); n > 0 && len(in.Changes[n-1].Move) > 0 {
		var err error
		if r.Way, err = j.findWay(in.Changes[n-1]); err != nil {
			return nil, err
		}
		r.concludeMove()
	}
	j.askForSurveys(r)
	if in.Trace != nil && r.Answer == Good {
		if names := unmeasured(last.cluster, in.Trace); len(names) > 0 {
			r.Answer, r.Text = Unknown, "not enough data: no weak point was found, but the trace has no data about "+strings.Join(names, ", ")
		}
	}
	r.withholdGood()
	return r, nil
}

// checkAssumptions returns an error if the input refers to nodes, links or sites that none of the settings has.
func (in *Input) checkAssumptions(settings []Setting) error {
	for flag, names := range map[string][]string{"--ha": in.Armed, "--down": in.Cluster.Down} {
		for _, name := range names {
			if !slices.ContainsFunc(settings, func(s Setting) bool { return s.cluster.node(name) != nil }) {
				hint := "the nodes are " + in.Cluster.nodeNames()
				if flag == "--down" {
					hint += "; link0 is a link, and qdevice the QDevice"
				}
				return refuse(hint, "%s: no node is named %q", flag, name)
			}
		}
	}
	for _, shared := range in.Cluster.Shared {
		if shared.Device && !slices.ContainsFunc(settings, func(s Setting) bool { return s.cluster.Quorum.Device != nil }) {
			return refuse("--qdevice adds one", "--shared %s: the cluster has no QDevice", shared.Name)
		}
		for _, link := range shared.Links {
			if !slices.ContainsFunc(settings, func(s Setting) bool { return s.cluster.LinkIndex(link) >= 0 }) {
				return refuse("--links adds links", "--shared %s: the cluster has no link %d", shared.Name, link)
			}
		}
	}
	return in.Network.check(slices.ContainsFunc(settings, func(s Setting) bool { return len(s.cluster.sites()) > 1 }))
}

// judge is the working state of Judge.
type judge struct {
	Input
	record *record // of Trace; nil: none
	whole  *record // It is record with its downtimes.

	periods *past // It is nil until past is called.
}

// past is the periods of a record, and the network that repeats all of them.
type past struct {
	source model.Source
	sample *model.Sample
}

// past reads the periods of Trace when they are first needed.
func (j *judge) past() *past {
	if j.periods == nil {
		source := model.Source{Record: j.Trace, Token: j.Cluster.Timeouts.Token}
		if j.whole != nil {
			source.Periods = j.whole.periods
		}
		if source.Periods == nil {
			source.Periods = period.Of(j.Trace)
		}
		j.periods = &past{source, source.Past(j.Cluster.Paths())}
	}

	return j.periods
}

// read prepares the record. Proposals require one that covers all nodes and is long enough.
func (j *judge) read(r *Report) (err error) {
	if j.record, err = newRecord(&j.Cluster, j.Source, j.Trace); err != nil {
		return err
	}
	j.record.seed, j.record.checkpoint, j.record.parallel, j.whole = j.Seed, j.checkpoint, j.Parallel, j.record
	r.Record = &j.record.Record
	names, absent, renamed := map[uint32]string{}, []string{}, []string{}
	for _, n := range j.Trace.Nodes {
		names[n.ID] = n.Name
	}
	for _, n := range j.Cluster.Nodes {
		if name, ok := names[n.ID]; !ok && len(names) > 0 {
			absent = append(absent, fmt.Sprintf("%s (nodeid %d)", n.Name, n.ID))
		} else if name != "" && name != n.Name {
			renamed = append(renamed, n.Name+" is "+name+" there")
		}
	}
	if len(renamed) > 0 {
		r.Notes = append(r.Notes, "the nodes have other names in the trace: "+strings.Join(renamed, ", ")+". Is it from this cluster?")
	}
	if len(absent) > 0 {
		if j.Propose {
			return fmt.Errorf("%w: %s", ErrOtherNodes, strings.Join(absent, ", "))
		}
		r.Notes = append(r.Notes, "these nodes are not in the trace, so all of their packets count as delivered: "+strings.Join(absent, ", "))
	}
	if j.Propose || j.WithoutDowntimes {
		j.record = j.record.withoutDowntimes()
		r.Record = &j.record.Record
	}
	if !j.Propose {
		return nil
	}
	const known = 0.5
	short := r.Record.Length < format.Seconds(shortRecord)

	// A reboot leaves a gap, which does not devalue what was measured before and after it.
	measured := r.Record.Length.Duration()
	if j.record.measured >= shortRecord {
		measured = j.record.measured
	}
	blind := (1-r.Record.Unknown)*r.Record.Length.Duration().Seconds() < known*measured.Seconds()

	if short && j.repeat {
		j.record.trace = repeated(j.record.trace, 10*time.Minute+10*time.Second)
		j.record.slots.From, j.record.slots.Until = j.record.trace.Span()
		j.record.busy = j.record.disturbances()
	}
	switch {
	case short && !j.repeat:
		r.Answer, r.Text = Unknown, fmt.Sprintf("not enough data: the trace covers %s, and at least %s are needed",
			format.Time(r.Record.Length.Duration()), format.Round(shortRecord))
	case blind:
		r.Answer, r.Text = Unknown, fmt.Sprintf("not enough data: no measurements for %s of the packets. Does an agent run on every node?",
			format.Percent(r.Record.Unknown))
	}
	return nil
}

// judge computes all figures of a setting.
func (j *judge) judge(s *Setting) error {
	if err := j.runRing(s); err != nil {
		return err
	}
	if j.Failures {
		if err := j.checkpoint(); err != nil {
			return err
		}
		if err := s.failAll(s.cluster, j.armedIn(s.cluster), true); err != nil {
			return err
		}
		if err := j.addHealthy(s); err != nil {
			return err
		}
	}
	s.Weak = j.weakPoints(s)
	return j.completeSample(s)
}

// runRing computes the figures of a setting that concern the token.
func (j *judge) runRing(s *Setting) error {
	c := s.cluster
	network, err := j.network(c)
	if err != nil {
		return err
	}
	s.Timers = timersOf(c, network)
	if !s.Timers.circulates() || len(c.Nodes) < 2 {
		return nil
	}

	return j.Parallel.all(
		func() (err error) {
			s.LinkDeath, err = linkDies(c.Cluster, network, max(1, j.Runs/DefaultRuns), j.checkpoint)
			return err
		},
		func() (err error) {
			if j.record != nil {
				s.Ring, err = j.replay(c)
			}
			return err
		},
		func() error {
			j.expect(s, c.Cluster, network)
			return j.checkpoint()
		},
	)
}

// replay runs a cluster over the record with full accuracy.
func (j *judge) replay(c *Cluster) (*Ring, error) {
	return j.record.replay(&c.Cluster, j.Runs, time.Duration(j.Runs)*time.Hour)
}

// network returns the recorded or assumed delays and losses of the paths. Recorded losses are not included, because the record is replayed.
func (j *judge) network(c *Cluster) (paths, error) {
	network, err := j.Network.of(c)
	if j.record != nil {
		for p, usual := range j.record.usual {
			if _, ok := network[p]; ok {
				network[p] = usual
			}
		}
	}
	return network, err
}

// resets describes what resets nodes that lose quorum.
func (j *judge) resets(c *Cluster) string {
	who := "Proxmox VE's HA"
	if c.Watchdog > 0 {
		who = "SBD, after " + format.Round(c.Watchdog) + ","
	}
	switch {
	case j.Armed == nil:
		return who + " fences nodes that lose quorum"
	case len(j.Armed) == 0:
		return "nothing fences nodes that lose quorum"
	}
	return who + " fences " + format.List(c.named(j.armedIn(c))) + " on loss of quorum"
}

// armedIn returns Armed for a cluster that a change has made from the present one.
func (j *judge) armedIn(c *Cluster) []string {
	if !j.ArmsNewNodes || len(j.Armed) == 0 {
		return j.Armed
	}

	armed := slices.Clone(j.Armed)
	for _, n := range c.Nodes {
		if j.Cluster.node(n.Name) == nil {
			armed = append(armed, n.Name)
		}
	}

	return armed
}
