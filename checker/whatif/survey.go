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

// addSurvey adds what a measurement shows beyond round trips and independent losses, and what it lacks.
func (r *Report) addSurvey(s Survey) {
	var figures, lacks []string
	for _, link := range r.Last().cluster.Links {
		rtt, loss, answered := s.figures(link.Number)
		if answered {
			figures = append(figures, fmt.Sprintf("link %d: latency %s, packet loss %s", link.Number, format.Time(rtt), format.Percent(loss)))
		} else {
			lacks = append(lacks, fmt.Sprintf("has no answers on link %d", link.Number))
		}
	}
	if c := s.Checked; c.Length < c.Need {
		lacks = append(lacks, fmt.Sprintf("lasted %s, and %s are needed", format.Time(c.Length.Duration()), format.Round(c.Need.Duration())))
	}

	if len(figures) > 0 {
		r.Measured = append(r.Measured, fmt.Sprintf("the links to site %s, from %s of %s UTC (%s)",
			s.Site, s.Source, s.Checked.At.UTC().Format("2006-01-02 15:04"), strings.Join(figures, "; ")))
	}

	if len(lacks) > 0 {
		gap := "the measurement of site " + s.Site + " " + strings.Join(lacks, ", and ")
		r.Next = append(r.Next, "measure again: "+gap)
		if r.Answer == Good {
			r.Answer = Unknown
			r.Text = "not enough data: " + gap
		}
	}

	r.addFailedLimits(s)
}

// addFailedLimits makes each limit of the path that a measurement did not meet a reason of the answer.
func (r *Report) addFailedLimits(s Survey) {
	for _, limit := range s.Checked.Limits {
		ofPath := slices.Contains([]string{LimitMTU, LimitOneWay, LimitLoss, LimitDelay}, limit.Name)
		isLatency := limit.Name == LimitDelay && limit.Status == Warn // addLatency has judged the measured round trips.
		if !ofPath || isLatency || (limit.Status != Fail && limit.Status != Warn) {
			continue
		}

		r.Reasons = append(r.Reasons, fmt.Sprintf("the connection to site %s, %s: %s", s.Site, limit.Title(), limit.Text))
		if r.Answer == Good || r.Answer == Unknown {
			r.Answer = Change
			r.Text = "the connection to site " + s.Site + " does not meet the requirements of Corosync"
		}
		if limit.Status == Fail && limit.Cure == "" {
			r.Answer = Bad
		}
	}
}

// askForSurveys asks to measure the path to each new site of which nothing is measured.
func (j *judge) askForSurveys(r *Report) {
	for _, site := range r.Last().cluster.sites() {
		surveyed := slices.ContainsFunc(j.Surveys, func(s Survey) bool { return s.Site == site })
		if !surveyed && !slices.Contains(j.Cluster.sites(), site) {
			r.Next = append(r.Next, fmt.Sprintf("the latency and packet loss to site %s are only assumed: measure them with "+
				"'quorumwatch check --peer %[1]s=ADDRESS --for 10m --json > %[1]s.json', and add --measured %[1]s.json", site))
		}
	}
}
