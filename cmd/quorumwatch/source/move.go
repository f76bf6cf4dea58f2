package source

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// firstSite is the name of the site from which nodes move if the cluster has no sites, as in check --peer.
const firstSite = "here"

// placeForMove gives a site to a cluster that has none, if nodes are to leave it.
func (p *Plan) placeForMove(c *whatif.Cluster) (err error) {
	hasSites := slices.ContainsFunc(c.Nodes, func(n model.Node) bool { return n.Site != "" })
	if len(p.Changes.Move) == 0 || hasSites {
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

// readSurveys reads FILE, in which each peer has the name of its site, or SITE=FILE, in which all peers are at that site.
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
		if !isSite(path.Peer) {
			return nil, input.Errorf("name the site that it is at: --measured SITE="+file, "%s: its peer %q is not named after a site", file, path.Peer)
		}
		if slices.ContainsFunc(surveys, func(s whatif.Survey) bool { return s.Site == path.Peer }) {
			continue
		}

		checked := answer.Checked
		checked.Paths = slices.DeleteFunc(slices.Clone(answer.Paths), func(other whatif.Path) bool { return other.Peer != path.Peer })
		surveys = append(surveys, whatif.Survey{Site: path.Peer, Source: file, Checked: &checked})
	}

	return surveys, nil
}
