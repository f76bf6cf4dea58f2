package agent

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// sites has the sites that count if none are configured: those of Proxmox VE's locations, or else those found from round trips.
type sites struct {
	located map[string]string // by node name

	places topology.Places
	at     time.Time
	found  []topology.Site
}

// named returns the sites that an administrator has named, by node. The locations stay while /etc/pve cannot be read.
func (s *sites) named(configured map[string]string, locations proxmox.Locations) map[string]string {
	if locations != nil {
		s.located = locations.Sites(whatif.MaxSites)
	}
	if len(configured) > 0 {
		return configured
	}
	return s.located
}

// sitesEvery is how often round trips are recorded.
const sitesEvery = time.Second

// step records the round trips of a Report: those of this node, and those in the bulletins of others.
func (s *sites) step(
	now time.Time, configured map[string]string, nodes []topology.Node, rep *checker.Report, log *zerolog.Logger,
) {
	if now.Sub(s.at) < sitesEvery {
		return
	}
	s.at = now

	if len(configured)+len(s.located) > 0 {
		*s = sites{at: now, located: s.located}
		return
	}

	before := s.names(rep)
	s.found = s.places.Step(now, nodes, roundTrips(now, rep))
	if after := s.names(rep); before != after {
		log.Info().Str("sites", after).Str("before", before).
			Msg("sites detected from round-trip times; the setting 'sites' overrides them")
	}
}

// recall continues with sites that were found earlier.
func (s *sites) recall(now time.Time, found []topology.Site, trips []topology.RoundTrip) {
	s.found = found
	s.places.Recall(now, found, trips)
}

// roundTrips returns the round trips of working paths.
func roundTrips(now time.Time, rep *checker.Report) []topology.RoundTrip {
	out := make([]topology.RoundTrip, 0, len(rep.Paths)+len(rep.Mesh))
	for i := range rep.Paths {
		p := &rep.Paths[i]
		if p.RTT.Known && carries(p.State) {
			out = append(out, topology.RoundTrip{A: rep.Node.ID, B: p.Peer.ID, RTT: p.RTT.Smoothed.Duration()})
		}
	}
	for i := range rep.Mesh {
		r := &rep.Mesh[i]
		if carries(r.State) && now.Sub(r.At) < freshView {
			out = append(out, topology.RoundTrip{A: r.From.ID, B: r.To.ID, RTT: r.RTT.Duration()})
		}
	}
	return out
}

func carries(s checker.PathState) bool { return s == checker.PathUp || s == checker.PathDegraded }

// names lists the sites and their nodes for the log.
func (s *sites) names(rep *checker.Report) string {
	var all []string
	for _, site := range s.found {
		var nodes []string
		for _, n := range rep.Cluster.Nodes {
			if slices.Contains(site.Nodes, n.ID) {
				nodes = append(nodes, n.Name)
			}
		}
		all = append(all, fmt.Sprintf("%s (%s)", site.Name, strings.Join(nodes, " ")))
	}
	return strings.Join(all, ", ")
}
