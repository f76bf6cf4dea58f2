package source

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// firstSite is the name of the site from which nodes move if the cluster has no sites, as in check --peer.
const firstSite = "here"

// placeForMove gives a site to a cluster that has none, if nodes are to leave it, or to join at another site.
func (p *Plan) placeForMove(c *whatif.Cluster) (err error) {
	hasSites := slices.ContainsFunc(c.Nodes, func(n model.Node) bool { return n.Site != "" })
	joinsElsewhere := slices.ContainsFunc(p.Changes.Add, func(text string) bool { return strings.Contains(text, ":") })
	if len(p.Changes.Move) == 0 && !joinsElsewhere || hasSites {
		return nil
	}

	p.notes = append(p.notes, "no sites are known, so all nodes are assumed to start at one site, named "+firstSite+"; --site names them")
	*c, err = c.AtOneSite(firstSite)

	return err
}

// surveys reads the files of --measured.
func (p *Plan) surveys(c *whatif.Cluster) (all []whatif.Survey, err error) {
	if len(p.Measured) == 0 {
		return nil, nil
	}

	changed, err := c.With(p.allChanges(c))
	if err != nil {
		return nil, err
	}

	for _, text := range p.Measured {
		surveys, err := readSurveys(text, &changed)
		if err != nil {
			return nil, err
		}
		all = append(all, surveys...)
	}

	return all, nil
}

// readSurveys reads FILE, in which each peer has the name of its site or of a node, or SITE=FILE, in which all peers are at that site.
func readSurveys(text string, c *whatif.Cluster) (surveys []whatif.Survey, err error) {
	isSite := func(name string) bool {
		return slices.ContainsFunc(c.Nodes, func(n model.Node) bool { return n.Site == name })
	}

	site, file, named := strings.Cut(text, "=")
	if !named || !isSite(site) {
		site, file = "", text
	}

	answer, err := ReadSavedCheck(file)
	if err != nil && named && site == "" {
		return nil, input.Errorf("SITE=FILE needs a site that the cluster has, or that --move or --add-node names", "--measured: %v", err)
	}
	if err != nil {
		return nil, err
	}
	if len(answer.Paths) == 0 {
		return nil, fmt.Errorf("%s: no path was measured", file)
	}
	if site != "" {
		return []whatif.Survey{{Site: site, Source: file, Checked: &answer.Checked}}, nil
	}

	for _, path := range answer.Paths {
		if siteOfPeer(c, path.Peer) == "" {
			return nil, input.Errorf("name the site that it is at: --measured SITE="+file, "%s: its peer %q is not named after a site or a node", file, path.Peer)
		}
	}

	return whatif.SurveysOf(&answer.Checked, file, func(peer string) string { return siteOfPeer(c, peer) }), nil
}

// siteOfPeer returns the site that has a peer's name, or else that of the node with this name, or "".
func siteOfPeer(c *whatif.Cluster, peer string) string {
	for _, n := range c.Nodes {
		if n.Site == peer || n.Name == peer {
			return n.Site
		}
	}

	return ""
}

// PlacePeers returns the planned cluster, and the site of each peer of check in it. A peer that is named after neither a site
// nor a node, such as the host on which reflect runs, is at the site that gains nodes, if there is only one.
func (p *Plan) PlacePeers(ctx context.Context, peers []string) (planned whatif.Cluster, sites map[string]string, err error) {
	in, err := p.Input(ctx)
	if err == nil {
		planned, err = in.Cluster.With(p.allChanges(&in.Cluster))
	}
	if err == nil {
		_, err = whatif.Stand(planned, nil) // It checks the sites of the nodes and of the QDevice.
	}
	if err != nil {
		return planned, nil, err
	}

	var gaining []string
	for _, n := range planned.Nodes {
		if siteOfPeer(&in.Cluster, n.Name) != n.Site && !slices.Contains(gaining, n.Site) {
			gaining = append(gaining, n.Site)
		}
	}

	sites = map[string]string{}
	for _, peer := range peers {
		if sites[peer] = siteOfPeer(&planned, peer); sites[peer] == "" && len(gaining) == 1 {
			sites[peer] = gaining[0]
		}

		switch site := sites[peer]; {
		case site == "":
			return planned, nil, input.Errorf("name each peer after its site, as in --peer SITE=ADDRESS", "--peer %s: its site is unknown", peer)
		case slices.ContainsFunc(planned.Nodes, func(n model.Node) bool { return n.Name == site }):
			return planned, nil, input.Errorf("give the site another name", "%s is the name of both a site and a node", site)
		}
	}

	return planned, sites, nil
}
