package preflight

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Action returns what a question means in this cluster, and the same in words, such as "stop n2".
func (s *State) Action(q Question) (a whatif.Action, words string, err error) {
	switch {
	case q.Device && s.cluster.Quorum.Device == nil:
		return a, "", fmt.Errorf("cluster %s has no QDevice", s.name)
	case q.Device:
		return whatif.Action{Device: true}, "stop the QDevice", nil
	case q.Link != "":
		return s.linkAction(q)
	case q.Site != "":
		return s.siteAction(q.Site)
	}

	for _, name := range q.Nodes {
		id, err := s.nodeID(name)
		if err != nil {
			return a, "", err
		}
		if !slices.Contains(a.Stop, id) {
			a.Stop = append(a.Stop, id)
		}
	}
	if len(a.Stop) == 0 {
		return a, "", fmt.Errorf("the question names nothing in cluster %s", s.name)
	}

	// Who names all nodes of the site near the device's server may well mean the site.
	if p := s.cluster.Present; p != nil && p.DeviceNear != "" {
		site, _, err := s.siteAction(p.DeviceNear)
		if err == nil && len(site.Stop) > 1 && len(without(site.Stop, a.Stop)) == 0 {
			a.Site = site.Site
		}
	}

	return a, "stop " + s.names(a.Stop), nil
}

// Stopping returns the names of the nodes that a question would stop.
func (s *State) Stopping(q Question) (names []string, err error) {
	action, _, err := s.Action(q)
	for _, id := range action.Stop {
		names = append(names, s.cluster.Name(id))
	}

	return names, err
}

// Nodes returns the names of all nodes.
func (s *State) Nodes() (names []string) {
	for _, n := range s.cluster.Nodes {
		names = append(names, n.Name)
	}

	return names
}

func (s *State) linkAction(q Question) (a whatif.Action, words string, err error) {
	number, err := strconv.Atoi(q.Link)
	if err != nil || s.cluster.LinkIndex(number) < 0 {
		var links []string
		for _, l := range s.cluster.Links {
			links = append(links, fmt.Sprint("link ", l.Number))
		}

		return a, "", fmt.Errorf("no link has the number %q; the cluster has %s", q.Link, format.Few(links))
	}

	a.Links = []int{number}
	words = fmt.Sprintf("take link %d down", number)

	if q.At != "" {
		if a.At, err = s.nodeID(q.At); err != nil {
			return a, "", err
		}
		words += " at " + s.cluster.Name(a.At)
	}
	s.unplug(&a)

	return a, words, nil
}

func (s *State) siteAction(site string) (a whatif.Action, words string, err error) {
	var sites []string
	for _, n := range s.cluster.Nodes {
		if n.Site == site {
			a.Stop = append(a.Stop, n.ID)
		}
		if n.Site != "" && !slices.Contains(sites, n.Site) {
			sites = append(sites, n.Site)
		}
	}

	switch {
	case len(sites) == 0:
		return a, "", fmt.Errorf("no site is named %q: no sites are known, so ask about its nodes", site)
	case len(a.Stop) == 0:
		return a, "", fmt.Errorf("no site is named %q; the cluster has %s", site, format.Few(sites))
	}

	a.Site = site

	return a, "stop site " + site, nil
}

// nodeID returns the node with a name, or else with an id.
func (s *State) nodeID(text string) (uint32, error) {
	var names []string
	for _, n := range s.cluster.Nodes {
		if n.Name == text {
			return n.ID, nil
		}
		names = append(names, n.Name)
	}

	if id, err := strconv.ParseUint(text, 10, 32); err == nil && s.cluster.Index(uint32(id)) >= 0 {
		return uint32(id), nil
	}

	return 0, fmt.Errorf("no node is named %q; the cluster has %s", text, format.Few(names))
}

// names lists nodes for a sentence.
func (s *State) names(ids []uint32) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = s.cluster.Name(id)
	}

	return format.Few(names)
}
