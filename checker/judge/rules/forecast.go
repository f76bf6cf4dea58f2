package rules

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const (
	// An expected token loss is a warning if even the longest estimate of its interval is below policy.LossSoon, and
	// information if the interval is below lossSomeTime.
	lossSomeTime = 7 * 24 * time.Hour

	// forecastAge is the greatest age of a usable forecast. In a large cluster with much loss, one takes half of that.
	forecastAge = time.Hour
)

// Forecast reports token losses that are expected from the measurements of the probes.
func Forecast(f *facts.Facts) []checker.Finding {
	expected := usableForecast(f)
	if expected == nil {
		return nil
	}

	loss := expected.TokenLoss
	if !loss.Within(lossSomeTime) {
		return nil
	}

	found := checker.Finding{
		Code:     checker.CodeLossForecast,
		Severity: finding.Grade(comesSoon(loss)),
		Subject:  "cluster",
		Title:    format.Textf("if the network stays as it is, a token loss is expected %s", loss.Text()),
		Evidence: format.Values{
			"link_flap":   expected.LinkFlap.Text(),
			"token_loss":  loss.Text(),
			"split":       expected.Split.Text(),
			"quorum_loss": expected.QuorumLoss.Text(),
			"rests_on":    format.Rough(expected.Window.Duration()) + " of probes" + expected.Assumed(),
		},
	}
	if len(expected.Network) > 0 {
		found.Evidence["worst"] = expected.Network[0].Text()
	}
	return []checker.Finding{found}
}

// usableForecast returns the forecast if it has figures and is recent, or else nil.
func usableForecast(f *facts.Facts) *checker.Forecast {
	expected := f.In.Forecast
	if expected == nil || !expected.Enough || f.Ago(expected.At) > forecastAge {
		return nil
	}

	return expected
}

// comesSoon reports whether even the longest estimate of the time between token losses is below policy.LossSoon.
func comesSoon(loss checker.Rate) bool {
	return loss.Most > 0 && loss.Most.Duration() < policy.LossSoon
}
