package checker

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// ruleMTU reports paths on which full-size packets are lost and small ones pass. The finding lasts until full-size packets are answered
// again: silence does not clear it.
func ruleMTU(j *judge) {
	for p, l := range j.links {
		l.memo.hole = j.hole(l)
		if l.memo.hole && l.excused == notExcused {
			j.add(j.holeFinding(p, l))
		}
	}
}

// hole reports whether a path loses full-size packets only. The search for the largest packet shows that before enough of them are lost,
// even if this host stalls meanwhile.
func (j *judge) hole(l *path) bool {
	f, largest := l.obs.Summary.Full, l.obs.Largest
	small := j.clean(l, 10*time.Second)
	switch {
	case f.Size == 0, largest.Both > 0 && !largest.Limited() && l.obs.FullErr != "": // they are only too long for the interface
		return false
	case largest.Sharp():
		return l.memo.hole || !l.out
	case float64(f.Received) > 0.1*float64(f.Sent):
		return false
	}
	return l.memo.hole || !l.out && f.Sent >= 5 && small != nil && lossRatio(small.Counters) <= 0.3
}

func (j *judge) holeFinding(p *peer, l *path) Finding {
	f, r := l.obs.Summary.Full, l.obs.Largest
	d := Finding{
		Code: CodeMTU, Severity: Warning, Subject: subject(p, l), Path: j.edge(l), Cause: incident.MTU,
		Title: units.Textf("%s link %d: packets of %d bytes are lost, small ones pass: some hop has a smaller MTU and does not report it",
			p.node.Name, l.obs.Link, f.Size),
		Evidence: units.Values{"bytes": f.Size, "sent": f.Sent, "received": f.Received},
	}
	if r.Both == 0 {
		return d
	}
	d.Title = units.Textf("%s link %d: %s", p.node.Name, l.obs.Link, r.Text(l.obs.Remote))
	if l.obs.MTU > 0 && l.obs.Hop.IsValid() {
		d.Title.Addf("; %s reports an MTU of %d", l.obs.Hop, l.obs.MTU) // anybody can forge that, so it decides nothing
	}
	if l.obs.Routing.Now.Bytes > 0 {
		d.Explain(j.lastHop(l))
	}
	if r.Sharp() {
		d.Advice = MTUAdvice(r.Packet(l.obs.Remote), l.obs.Interface)
		d.Evidence["passes"] = r.Packet(l.obs.Remote)
		if set := j.in.Cluster.KnetMTU; set > r.Packet(l.obs.Remote) {
			d.Title.Addf("; totem.knet_mtu (%d) is too large for that", set)
		} else if set > 0 {
			d.Title.Addf("; totem.knet_mtu (%d) is within that limit", set)
		}
	}
	if l.obs.Interface > 0 {
		d.Evidence["interface"] = l.obs.Interface
	}
	if link, _ := findLink(j.in.Status.Links, 0, l.obs.Node, l.obs.Link); link != nil && link.MTU > 0 {
		d.Evidence["knet"] = link.MTU
	}
	return d
}

// MTUAdvice returns what it usually means that a path carries IP packets of up to mtu bytes, and what to do. ifaceMTU is the MTU of the
// interface, or 0 if it is unknown.
func MTUAdvice(mtu, ifaceMTU int) string {
	fix := fmt.Sprintf("set the MTU of this link's interfaces to %d on all nodes, or totem.knet_mtu (Corosync 3.1.7 and later), until the path carries more", mtu)
	if usual := size.Meaning(mtu, ifaceMTU); usual != "" {
		return usual + "; " + fix
	}
	return fix
}
