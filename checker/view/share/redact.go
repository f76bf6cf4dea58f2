package share

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/redact"
)

// Redact replaces names, addresses and unknown words, each always with the same stand-in. It removes free text from people
// and other programs: comments, reasons, answers of receivers and names of routers.
func (d *Document) Redact() {
	d.removeFreeText()

	conf := d.Config
	d.Config = ""

	r := redact.New()
	r.LearnAddresses(d)
	r.Learn(d.Report.Cluster) // The stand-ins follow the order of the nodes.
	r.Learn(d)
	r.LearnConf(conf)
	for _, id := range d.ids() {
		r.ID(id)
	}

	var general []string
	for _, e := range checker.Catalogue() {
		general = append(general, e.Advice)
	}
	r.Value(d, general...)
	d.Config = r.Conf(conf)
}

// ids returns the ids of the nodes and the switches, in ascending order.
func (d *Document) ids() (all []uint32) {
	for _, n := range d.Report.Cluster.Nodes {
		all = append(all, n.ID)
	}
	if s := d.Report.Standing; s != nil && s.Cabling != nil {
		for _, uplink := range s.Cabling.Switches {
			all = append(all, uplink.ID)
		}
	}

	slices.Sort(all)
	return all
}

// removeFreeText removes text that people or other programs have written. It could consist of ordinary words.
func (d *Document) removeFreeText() {
	d.Report.Page = ""
	if s := d.Report.Silence; s != nil {
		s.Reason = ""
	}

	for _, incidents := range [][]checker.Incident{d.Report.Incidents, d.Report.Noted, d.Report.Past, d.Report.Lasting} {
		for k := range incidents {
			i := &incidents[k]
			i.Muted = i.MutedBy
			i.Timeline = incident.WithoutGuests(i.Timeline)
		}
	}
	for k, f := range d.Report.Findings {
		delete(f.Evidence, "answers")
		if f.Acknowledged != "" {
			d.Report.Findings[k].Acknowledged = "yes"
		}
	}

	if list := d.Report.Improvements; list != nil {
		for _, t := range slices.Concat(list.Open, list.Accepted) {
			if t.Acceptance != nil {
				t.Acceptance.Reason = ""
			}
		}
	}

	for _, h := range d.Hosts {
		for _, p := range h.Peers {
			for i := range p.Hops {
				p.Hops[i].Name = ""
			}
		}
	}
}
