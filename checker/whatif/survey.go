package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Survey is what Check has measured on the paths to a site that nodes will join or move to.
type Survey struct {
	Site    string
	Source  string // where it is from, for messages
	Checked *Checked
}

// SurveysOf splits a measurement by the sites of its peers.
func SurveysOf(checked *Checked, source string, siteOf func(peer string) string) (surveys []Survey) {
	for _, path := range checked.Paths {
		site := siteOf(path.Peer)
		if slices.ContainsFunc(surveys, func(s Survey) bool { return s.Site == site }) {
			continue
		}

		part := *checked
		part.Paths = slices.DeleteFunc(slices.Clone(checked.Paths), func(other Path) bool { return siteOf(other.Peer) != site })
		surveys = append(surveys, Survey{Site: site, Source: source, Checked: &part})
	}

	return surveys
}

// addSurveys makes the measured round trips and losses those of the assumed network. c has the sites of the surveys.
// Each link counts with its worst path. A measurement replaces what is assumed about the same paths.
func (j *judge) addSurveys(c *Cluster) error {
	var measured Network

	for _, s := range j.Surveys {
		if !slices.Contains(c.sites(), s.Site) || c.node(s.Site) != nil {
			return refuse("the sites are: "+strings.Join(c.sites(), ", "), "%s: %q is not a site, or is also the name of a node", s.Source, s.Site)
		}

		for _, link := range c.Links {
			rtt, loss, probed := s.figures(link.Number)
			if probed && rtt > 0 {
				measured.RTT = append(measured.RTT, fmt.Sprintf("%s/%d=%dns", s.Site, link.Number, min(rtt, maxRTT)))
			}
			if loss > 0 {
				measured.Loss = append(measured.Loss, fmt.Sprintf("%s/%d=%g", s.Site, link.Number, min(loss, maxLoss)))
			}
		}
	}

	j.Network.RTT = slices.Concat(j.Network.RTT, measured.RTT)
	j.Network.Loss = slices.Concat(j.Network.Loss, measured.Loss)

	return nil
}

// figures returns the median round trip of a link, and its loss in the worse direction, over the paths that answered.
func (s *Survey) figures(link int) (rtt time.Duration, loss float64, answered bool) {
	for _, p := range s.Checked.Paths {
		if p.Link != link || p.Received == 0 || p.Received > p.Sent {
			continue
		}

		lost := max(float64(p.LostThere), float64(p.LostBack), float64(p.Lost())/2)
		loss = max(loss, lost/float64(p.Sent))
		rtt = max(rtt, p.P50.Duration())
		answered = true
	}

	return rtt, loss, answered
}

// summary describes the measurement in words, or returns "" if none of the links has answered.
func (s *Survey) summary(c *Cluster) string {
	var figures []string
	for _, link := range c.Links {
		if rtt, loss, answered := s.figures(link.Number); answered {
			figures = append(figures, fmt.Sprintf("link %d: latency %s, packet loss %s", link.Number, format.Time(rtt), format.Percent(loss)))
		}
	}
	if len(figures) == 0 {
		return ""
	}

	return fmt.Sprintf("the links to site %s, from %s of %s UTC (%s)", s.Site, s.Source, s.Checked.At.UTC().Format("2006-01-02 15:04"), strings.Join(figures, "; "))
}

// unsurveyed returns the sites that a change adds to the cluster, and to which nothing was measured.
func (j *judge) unsurveyed(changed *Cluster) []string {
	return slices.DeleteFunc(changed.sites(), func(site string) bool {
		return slices.Contains(j.Cluster.sites(), site) || slices.ContainsFunc(j.Surveys, func(s Survey) bool { return s.Site == site })
	})
}

// askForSurveys asks to measure the path to each new site of which nothing is measured.
func (j *judge) askForSurveys(r *Report) {
	for _, site := range j.unsurveyed(r.Last().cluster) {
		r.Next = append(r.Next, fmt.Sprintf("the latency and packet loss to site %s are only assumed: for a GO or NO-GO, start 'quorumwatch reflect' there, "+
			"and run the command that it prints with these flags: %s", site, r.Last().Name))
	}
}
