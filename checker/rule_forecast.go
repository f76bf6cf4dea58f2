package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// An expected token loss is a warning if even the longest estimate of its interval is below lossSoon, and information if the interval is
// below lossSomeTime. A forecast older than forecastAge is ignored.
const (
	lossSoon     = 4 * time.Hour
	lossSomeTime = 7 * 24 * time.Hour
	forecastAge  = time.Hour // in a large cluster with much loss a new one takes half of that
)

// ruleForecast reports token losses that are expected from the measurements of the probes.
func ruleForecast(j *judge) {
	f := j.in.Forecast
	if f == nil || !f.Enough || j.ago(f.At) > forecastAge {
		return
	}
	loss := f.TokenLoss
	if !loss.Within(lossSomeTime) {
		return
	}
	d := Finding{
		Code: CodeLossForecast, Severity: finding.Grade(loss.Most > 0 && loss.Most.Duration() < lossSoon), Subject: "cluster",
		Title: units.Textf("if the network stays as it is, a token loss is expected %s", loss.Text()),
		Evidence: units.Values{
			"link_flap": f.LinkFlap.Text(), "token_loss": loss.Text(), "split": f.Split.Text(), "quorum_loss": f.QuorumLoss.Text(),
			"rests_on": units.Rough(f.Window.Duration()) + " of probes" + f.Assumed(),
		},
	}
	if len(f.Network) > 0 {
		d.Evidence["worst"] = f.Network[0].Text()
	}
	j.add(d)
}
