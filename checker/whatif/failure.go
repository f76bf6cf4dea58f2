package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Failure is the failure of one part of the cluster, and its effect.
type Failure struct {
	Kind      FailureKind         `json:"kind"`
	Name      string              `json:"name"` // "site a", "path a-b"
	Impact    Impact              `json:"impact"`
	Text      string              `json:"text"`                // the impact in words
	Keep      []string            `json:"keep,omitempty"`      // running nodes with quorum
	Lose      []string            `json:"lose,omitempty"`      // running nodes without quorum; they reset if HA is armed
	Unsettled []string            `json:"unsettled,omitempty"` // running nodes of a ring that does not settle
	Then      map[Impact][]string `json:"then,omitempty"`      // other failures that make it worse, by the impact of both together
	Spare     int                 `json:"spare_nodes"`         // number of arbitrary nodes that may be lost at once afterwards
	Doubt     Doubt               `json:"doubt,omitempty"`     // why the impact is not certain; Text then says so
	Healthy   string              `json:"healthy,omitempty"`   // Text in the healthy cluster, if the present state changes it
	Worse     bool                `json:"worse,omitempty"`     // the present state makes it cost more quorum
	Ceph      CephQuorum          `json:"ceph,omitempty"`      // for the nodes of Keep
	fail      func(*connectivity) // applies the failure
	unplaced  bool                // see Cost.DeviceUnplaced
}

// TakesTwo reports whether a failure needs several links to fail together, so that it is no weak point: a cut between two
// sites that a third one still reaches. It is listed with the single failures, because it has one name.
func (s *Setting) TakesTwo(f *Failure) bool {
	return f.Kind == PathCut && f.Impact == Unstable && s.Layout != nil && len(s.Layout.Links) > 1
}

// FailureKind is the kind of thing that fails.
type FailureKind string

// The kinds of failures.
const (
	SiteDown   FailureKind = "site"
	SiteCutOff FailureKind = "site cut off"
	PathCut    FailureKind = "path"         // between two sites, on all links
	PathOnLink FailureKind = "path on link" // between two sites, on one of several links
	LinkDown   FailureKind = "link"
	SharedDown FailureKind = "shared" // links that fail together
	NodeDown   FailureKind = "node"
	NodeCutOff FailureKind = "node cut off"
	DeviceDown FailureKind = "qdevice"
	ColdStart  FailureKind = "start" // after all nodes were down
)

// Impact is the effect of a failure on the running nodes, in order of increasing harm.
type Impact = format.Enum[impacts]

// The impacts.
const (
	Nothing    Impact = iota // neither the membership nor the traffic changes
	Failover                 // knet moves to another link; the token waits for it
	Freeze                   // the membership changes; all running nodes keep quorum
	Partial                  // some running nodes lose quorum, the others keep it
	Unstable                 // not all nodes reach each other: the ring re-forms again and again
	Stopped                  // no partition has quorum
	SplitBrain               // more than one partition has quorum, so guests may run twice
)

type impacts struct{}

func (impacts) Words() []string {
	return []string{"nothing", "failover", "freeze", "partial", "unstable", "stopped", "split-brain"}
}

// failures returns all single failures.
func (l *layout) failures() (out []Failure) {
	add := func(kind FailureKind, name string, fail func(*connectivity)) {
		out = append(out, Failure{Kind: kind, Name: name, fail: fail})
	}
	places, device := l.places, l.quorum.Device != nil
	if len(places) > 1 {
		for s, name := range places {
			add(SiteDown, "site "+name, func(w *connectivity) { l.failSite(w, s) })
		}
		for s, name := range places {
			if len(places) == 2 && !device && !l.Ceph.hasOutside() {
				break // the same as cutting the path
			}
			add(SiteCutOff, "site "+name+" cut off", func(w *connectivity) {
				for t := range w.routes {
					if t != s {
						w.clear(s, t, ^uint16(0))
					}
				}
			})
		}
	}
	for a := range places {
		for b := a + 1; b < len(places); b++ {
			add(PathCut, "path "+places[a]+"-"+places[b], func(w *connectivity) { w.clear(a, b, ^uint16(0)) })
		}
	}
	for i, link := range l.Links {
		add(LinkDown, fmt.Sprintf("link %d", link.Number), func(w *connectivity) { w.clearAll(1 << i) })
	}
	for _, s := range l.Shared {
		add(SharedDown, s.Name, func(w *connectivity) { l.failShared(w, s) })
	}
	for _, p := range l.Ports {
		add(SharedDown, l.portName(p), func(w *connectivity) { l.failPort(w, p) })
	}
	for i, link := range l.Links {
		for a := range places {
			for b := a + 1; b < len(places) && len(l.Links) > 1; b++ {
				add(PathOnLink, fmt.Sprintf("path %s-%s on link %d", places[a], places[b], link.Number), func(w *connectivity) { w.clear(a, b, 1<<i) })
			}
		}
	}
	for i, n := range l.Nodes {
		if l.whole.down>>i&1 == 0 {
			add(NodeDown, "node "+n.Name, func(w *connectivity) { w.down |= 1 << i })
		}
	}
	for i, n := range l.Nodes {
		if l.whole.down>>i&1 == 0 {
			add(NodeCutOff, "node "+n.Name+" cut off", func(w *connectivity) { w.cut |= 1 << i })
		}
	}
	if device {
		add(DeviceDown, "qdevice", func(w *connectivity) { w.device = false })
	}
	return out
}

// failAll computes the effect of all single failures of a cluster and, with pairs, of all combinations of two. HA resets the armed nodes
// when they lose quorum; nil: all.
func (s *Setting) failAll(c *Cluster, armed []string, pairs bool) error {
	l, err := newLayout(c)
	if err != nil {
		return err
	}
	if armed != nil {
		armed = c.named(armed)
		l.deviceHostUnarmed = !slices.Contains(armed, l.deviceHostName())
	}
	s.cluster, s.Layout, s.Notes = c, l.describe(), l.notes()
	s.Failures = l.failures()
	for i := range s.Failures {
		f, w := &s.Failures[i], l.whole
		f.fail(&w)
		parts := l.partitions(&w)
		f.Impact = l.impact(&w, parts)
		for _, p := range parts {
			switch names := l.names(p.nodes); {
			case !p.Quorate:
				f.Lose = append(f.Lose, names...)
			case p.unstable:
				f.Unsettled = append(f.Unsettled, names...)
			default:
				f.Keep = append(f.Keep, names...)
				f.Spare = l.spare(p)
			}
		}
		f.Text = l.text(f, parts, armed)
		if c.Present != nil {
			l.hedge(f, w, armed)
		}

		ceph := l.cephAfter(&w, keepersOf(parts))
		f.Ceph = ceph.quorum
		f.unplaced = l.needsUnplacedDevice(&w, parts)
		f.Text += l.deviceLossWords(&w, parts) + ceph.words
	}
	s.Failures = append(s.Failures, l.starts()...)
	if !pairs {
		return nil
	}
	for i := range s.Failures {
		for k := range s.Failures[:i] {
			a, b, w := &s.Failures[k], &s.Failures[i], l.whole
			if a.fail == nil || b.fail == nil || a.Kind == NodeCutOff || b.Kind == NodeCutOff {
				continue // a node that is cut off is covered by the failure of that node
			}
			a.fail(&w)
			b.fail(&w)
			parts := l.partitions(&w)
			if len(parts) == 0 {
				continue
			}
			impact := l.impact(&w, parts)
			a.then(impact, b.Name)
			b.then(impact, a.Name)
		}
	}
	return nil
}

// starts returns the starts after a power cut whose results differ from those of failures in a running cluster.
func (l *layout) starts() (out []Failure) {
	if alone := l.quorum.Alone(); len(alone) > 1 {
		f := Failure{Kind: ColdStart, Name: "start without network", Impact: SplitBrain, Text: "several nodes will have quorum on their own (split brain), so guests may run twice"}
		for _, n := range l.Nodes {
			if slices.Contains(alone, n.ID) {
				f.Keep = append(f.Keep, n.Name)
			} else {
				f.Lose = append(f.Lose, n.Name)
			}
		}
		out = append(out, f)
	}
	for i, n := range l.Nodes {
		rest := l.ids((1<<len(l.Nodes) - 1) &^ (1 << i))
		if len(rest) == 0 || !l.quorum.WaitForAll {
			continue
		}
		if l.quorum.Split(votequorum.History{}, [][]uint32{rest})[0].Quorate && !l.quorum.Outcome(votequorum.History{Waiting: true}, rest, false).Quorate {
			out = append(out, Failure{Kind: ColdStart, Name: "start without node " + n.Name, Impact: Stopped, Lose: l.names((1<<len(l.Nodes) - 1) &^ (1 << i)),
				Text: "the cluster will have no quorum until all nodes have joined once (wait_for_all)"})
		}
	}
	return out
}

// then records the impact of the failure together with another one, if that is worse than the failure alone.
func (f *Failure) then(impact Impact, other string) {
	if impact <= max(f.Impact, Freeze) {
		return
	}
	if f.Then == nil {
		f.Then = map[Impact][]string{}
	}
	f.Then[impact] = append(f.Then[impact], other)
}

// text returns the impact in words. If a node fails, the others are counted instead of named, so that equal failures have equal texts.
func (l *layout) text(f *Failure, parts []part, armed []string) string {
	who := func(nodes []string) string {
		n, named := len(nodes), format.List(nodes)
		if n > 4 || f.Kind == NodeDown || f.Kind == NodeCutOff {
			named = format.Count(n, "node")
		}
		return named
	}
	spare, losers := ", and can then tolerate the failure of "+format.Count(f.Spare, "more node"), ""
	if f.Spare == 0 {
		spare = ", with no tolerance for another node failure"
	}
	resets := func(name string) bool { return armed == nil || slices.Contains(armed, name) }
	if reset := slices.DeleteFunc(slices.Clone(f.Lose), func(name string) bool { return !resets(name) }); len(reset) > 0 {
		losers = "; " + who(reset) + " will be fenced"
	}
	if unarmed := slices.DeleteFunc(slices.Clone(f.Lose), resets); len(unarmed) > 0 {
		losers += "; " + who(unarmed) + " will keep running without quorum"
	}
	switch f.Impact {
	case Nothing:
		if f.Kind == DeviceDown {
			return "all nodes will keep quorum" + spare
		}
		return "nothing will change, because Corosync is not using it"
	case Failover:
		return "Corosync will fail over to another link"
	case Freeze:
		return "the other nodes will keep quorum after a stall of up to " + format.Time(l.Freeze()) + spare
	case Partial:
		return who(f.Keep) + " will keep quorum" + losers
	case Unstable:
		if l.Present != nil && len(l.Present.Down) > 0 {
			return "the cluster may keep splitting and rejoining, because some nodes cannot reach each other directly"
		}
		return "the cluster will keep splitting and rejoining, because a third site still reaches both"
	case SplitBrain:
		return "both sides will keep quorum (split brain), so guests may run twice"
	}
	if len(parts) == 0 {
		return "no node will be left"
	}
	best := slices.MaxFunc(parts, func(a, b part) int { return a.Votes - b.Votes })
	return fmt.Sprintf("the cluster will lose quorum (%s, %d needed)%s", format.Count(best.Votes, "vote"), best.Needed, losers)
}

// Alike groups failures of the same kind and text, the worst first.
func Alike(all []Failure) (out [][]Failure) {
	for _, f := range all {
		i := slices.IndexFunc(out, func(g []Failure) bool {
			return g[0].Kind == f.Kind && g[0].Text == f.Text && g[0].Worse == f.Worse && (!f.Worse || g[0].Healthy == f.Healthy)
		})
		if i < 0 {
			i, out = len(out), append(out, nil)
		}
		out[i] = append(out[i], f)
	}
	slices.SortStableFunc(out, func(a, b []Failure) int {
		return cmp.Or(cmp.Compare(b[0].Impact, a[0].Impact), cmp.Compare(b[0].Ceph.harm(), a[0].Ceph.harm()))
	})
	return out
}

// ifFails returns the result of some failures that are alike as a conditional sentence: "if site a fails, ...".
func ifFails(some, all []Failure) string {
	name := NameOf(some, all)
	condition := name + " fails"

	switch some[0].Kind {
	case SiteCutOff, NodeCutOff:
		condition = strings.ReplaceAll(name, " cut off", "") + " is cut off"
	case PathCut, PathOnLink:
		condition = "the connection between two sites fails (" + name + ")"
	case DeviceDown:
		condition = "the QDevice fails"
	case ColdStart:
		condition = "the nodes " + strings.Replace(name, "any start", "start without a network or a node", 1)
	}

	return "if " + condition + ", " + some[0].Text
}

// NameOf returns a name for some failures of one kind, out of all failures: "any node", "site a or site b".
func NameOf(some, all []Failure) string {
	kind, of, names := some[0].Kind, 0, []string{}
	for _, f := range all {
		if f.Kind == kind {
			of++
		}
	}
	for _, f := range some {
		names = append(names, f.Name)
	}
	switch {
	case len(some) == 1:
		return names[0]
	case len(some) == of:
		return "any " + string(kind)
	case len(some) > 4:
		names = append(names[:2], fmt.Sprintf("%d more", len(some)-2))
	}
	return strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
}
