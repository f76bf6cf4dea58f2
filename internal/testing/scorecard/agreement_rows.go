package scorecard

import "github.com/quorumwatch/quorumwatch/internal/testing/agree"

// agreementSections has a row for each rule of package agree, with and without agents that are starved.
var agreementSections = []section{agreementSection("Cases with a breach of agreement", false), agreementSection("The same, with starved agents", true)}

func agreementSection(title string, starved bool) section {
	s := section{title: title}

	for _, rule := range agree.Rules() {
		s.rows = append(s.rows, row{string(rule), share, lower, func(r Result) sample {
			return whether(r.Starved == starved && r.Agreement[rule].Checked > 0, r.Agreement[rule].Broken > 0)
		}})
	}

	for _, rule := range []agree.Rule{agree.True, agree.OneFigure, agree.OneAnswer} {
		s.rows = append(s.rows, row{"share of the seconds: " + string(rule), timeShare, lower, func(r Result) sample {
			return per(r.Starved == starved, float64(r.Agreement[rule].Broken), float64(r.Agreement[rule].Checked))
		}})
	}
	return s
}
