package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// haWrites says on which paths writes to /etc/pve would be too slow for HA, according to package writes. It is zero unless a node is
// armed.
type haWrites struct {
	links []writes.Link

	// Armed are the names of the nodes that may be fenced.
	Armed []string

	// TooBad are the paths that are too unreliable to be the only link of HA. Last are those of them without a better alternative.
	TooBad, Last []incident.Path

	// InUse are those of TooBad that carry Corosync's traffic although their nodes have a better one.
	InUse []incident.Path

	// stalling are the paths that a countdown has proved too unreliable, whatever the model says.
	stalling []incident.Path
}

// readWrites finds the paths that are too unreliable for HA. It does not wait for a stable ring, because on such a link there is
// none.
func readWrites(f *Facts, prev *haWrites) haWrites {
	w := haWrites{stalling: readStalling(f, prev.stalling)}

	candidates := stillTooBad(f, prev.TooBad)
	if answer := f.In.Writes; answer != nil && f.Ago(answer.At) <= writes.Window {
		w.links = answer.Links
		for _, link := range answer.Links {
			for _, x := range link.TooBad {
				candidates = append(candidates, incident.PathOf(x.From, x.To, x.Link))
			}
		}
	} else if len(w.stalling)+len(candidates) == 0 {
		return haWrites{}
	}

	if w.Armed = armedNodes(f); len(w.Armed) == 0 {
		return haWrites{}
	}

	for _, p := range append(candidates, w.stalling...) {
		if f.sharesWrites(p.A) && f.sharesWrites(p.B) && !f.isCut(p) && !slices.Contains(w.TooBad, p) {
			w.TooBad = append(w.TooBad, p)
		}
	}

	for _, p := range w.TooBad {
		switch {
		case len(w.Spares(f, p)) == 0:
			w.Last = append(w.Last, p)
		case f.staysInUse(p, slices.Contains(prev.InUse, p)):
			w.InUse = append(w.InUse, p)
		}
	}

	return w
}

// Endangering returns the paths that are too unreliable for HA and carry Corosync's traffic, first those without a backup link.
func (w *haWrites) Endangering() []incident.Path { return slices.Concat(w.Last, w.InUse) }

// sharesWrites reports whether a write to /etc/pve may have to wait for a node. The result of package writes is based on the last
// seconds, so it may still include a node that has been fenced or cut off since.
func (f *Facts) sharesWrites(node uint32) bool {
	if p := f.Peer(node); p != nil && p.Member == checker.No && (p.Reachability == Silent || p.Reachability == CutOff) {
		return false
	}

	if slices.Contains(f.Rebooting, node) { // After its boot, the record still ends with the time before the fence.
		return false
	}

	return f.Node(node) != nil && !f.Departed(node) && !f.corosyncStoppedOn(node)
}

// Spares returns the links between the ends of a path that are neither down nor too unreliable.
func (w *haWrites) Spares(f *Facts, p incident.Path) (links []int) {
	for _, l := range f.In.Cluster.Links {
		if other := incident.PathOf(p.A, p.B, l.Number); !slices.Contains(w.TooBad, other) && !f.IsDown(other) {
			links = append(links, l.Number)
		}
	}

	return links
}

// IsDown reports whether one end of a path finds it down.
func (f *Facts) IsDown(p incident.Path) bool {
	return slices.ContainsFunc(f.Grades, func(g grade) bool { return g.Path == p && g.Health == LinkDown })
}

// isCut reports whether a path is down, and passes no probes either. knet also takes a path down that only loses some.
// The bulletins of others may lag behind the silence of an end that this node sees itself.
func (f *Facts) isCut(p incident.Path) bool {
	silent := func(node uint32) bool {
		peer := f.Peer(node)
		return peer != nil && peer.Out && peer.Gap >= BulletinLag/2
	}

	return (f.Damage[p] == CarriesNothing || silent(p.A) || silent(p.B)) && f.IsDown(p)
}

// pausesOf returns the figures of the links that have failing paths.
func (w *haWrites) pausesOf(failing []whatif.Pairs) (pauses []whatif.WritePause) {
	for _, l := range w.links {
		if slices.ContainsFunc(failing, func(p whatif.Pairs) bool { return p.Link == l.Number }) {
			pauses = append(pauses, whatif.WritePause{Link: l.Number, Pause: checker.Seconds(l.Pause)})
		}
	}

	return pauses
}

// armedNodes returns the names of the nodes that are known to be armed.
func armedNodes(f *Facts) (names []string) {
	if f.HA == nil {
		return nil
	}

	for k := range f.HA.Nodes {
		if n := &f.HA.Nodes[k]; n.Armed == checker.Yes {
			names = append(names, n.Name)
		}
	}

	return names
}

// LastLinkUnjudged reports whether armed nodes depend on a faulty link, and package writes has yet to judge the time since an alarm.
func LastLinkUnjudged(f *Facts, alarm time.Time) bool {
	answer := f.In.Writes
	judged := answer != nil && f.Ago(answer.At) <= writes.Window && answer.At.Sub(alarm) >= writes.Window

	return f.FaultyLastLink && !judged && len(armedNodes(f)) > 0
}
