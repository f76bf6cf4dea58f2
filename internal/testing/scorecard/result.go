package scorecard

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Result is what the table needs of one case. Times are seconds, and zero means never.
type Result struct {
	Case string `json:"case"` // It is the whole line, so that another generator's case is not taken for the same.
	Kind Kind   `json:"kind"`

	Lasts float64 `json:"lasts"`
	Begin float64 `json:"begin"` // of the first fault

	Truth       Truth   `json:"truth,omitempty"`
	Rate        float64 `json:"rate,omitempty"` // It is the model's, in token losses an hour.
	TokenLosses int     `json:"token_losses,omitempty"`
	FirstLoss   float64 `json:"first_loss,omitempty"`
	Split       float64 `json:"split,omitempty"`
	Fenced      float64 `json:"fenced,omitempty"`

	Messages int     `json:"messages,omitempty"`
	Pages    int     `json:"pages,omitempty"`
	Open     int     `json:"open,omitempty"`    // These alerts had not ended when the case did.
	Burst    int     `json:"burst,omitempty"`   // It is the most messages of one agent in ten minutes.
	Limited  int     `json:"limited,omitempty"` // It is the same without those that always pass.
	Told     float64 `json:"told,omitempty"`
	Paged    float64 `json:"paged,omitempty"`

	// These are about the first message, the first figure and the first cure of a slow fault.
	RightPlace bool   `json:"right_place,omitempty"`
	RightKind  bool   `json:"right_kind,omitempty"`
	Figure     Figure `json:"figure,omitempty"`
	Cure       Cure   `json:"cure,omitempty"`

	OwesResult bool     `json:"owes_result,omitempty"` // The cluster was split for long enough.
	HasResult  bool     `json:"has_result,omitempty"`
	Deadline   Deadline `json:"deadline,omitempty"`

	// These are means over the nodes.
	Watched   float64 `json:"watched"`
	Safe      float64 `json:"safe"`
	Unwatched float64 `json:"unwatched,omitempty"`
	Changes   float64 `json:"changes,omitempty"`

	Statements int      `json:"statements"`
	Unchecked  int      `json:"unchecked,omitempty"`
	False      []string `json:"false,omitempty"`

	// Agreement is what the oracle of agreement has counted, and Starved says that the agents were.
	Agreement agree.Counts `json:"agreement,omitempty"`
	Starved   bool         `json:"starved,omitempty"`

	Worsening *Worsening `json:"worsening,omitempty"`
	Outage    *Outage    `json:"outage,omitempty"`

	Cost *Cost `json:"cost,omitempty"`
}

// Truth is what a fault costs.
type Truth string

// The truths.
const (
	CostsToken    Truth = "counted"  // The simulated Corosync lost its token.
	CostlyByModel Truth = "model"    // It did not, but the model's whole interval is above a token a week.
	CostsNothing  Truth = "harmless" // It did not, the case was made to be harmless, and the model finds less than a token a week.
	Unclear       Truth = "unclear"
)

// Cure is what a proposed setting does, according to the model.
type Cure string

// The fates of a cure.
const (
	Helps       Cure = "helps" // Token losses become ten times as rare.
	DoesNotHelp Cure = "fails"
	Untested    Cure = "untested" // The model has too few token losses without it, or does not know the fault.
)

// Judge compares what users got with the truth.
func Judge(r *Record) (Result, error) {
	c, nodes := r.Case, float64(len(r.Case.Cluster.Nodes()))
	mean := func(sum time.Duration) float64 { return seconds(fault.Scaled(sum, 1/nodes)) }
	quorum := r.quorum.judge(r.Messages)

	res := Result{
		Case: c.String(), Kind: c.Kind, Lasts: seconds(r.Lasts), Begin: seconds(c.Faults[0].From),
		TokenLosses: r.TokenLosses, FirstLoss: seconds(r.FirstLoss), Split: seconds(r.Split), Fenced: seconds(r.Fenced),

		Messages: len(r.Messages), Open: len(open(r.Messages)), Deadline: r.Deadline,
		Burst: mostInTenMinutes(r.Messages), Limited: mostInTenMinutes(withoutFreePasses(r.Messages)),

		Watched: mean(r.Watched), Safe: mean(r.Safe), Unwatched: mean(r.Unwatched), Changes: math.Round(100*float64(r.Changes)/nodes) / 100,
		Statements: quorum.checked, Unchecked: quorum.unchecked, False: quorum.wrong,

		Agreement: r.Agreement.Counts, Starved: c.Starved,
	}

	res.readMessages(r)
	if res.Outage = judgeOutage(r); res.Outage != nil {
		res.False = append(res.False, res.Outage.False...)
	}
	if c.Kind.IsOutage() {
		return res, nil
	}
	if c.Kind.IsWorsening() {
		res.Worsening = judgeWorsening(r)
		return res, nil
	}
	if c.Kind.isCut() {
		res.readResults(r)
		return res, nil
	}

	err := res.findTruth(r)
	return res, err
}

func seconds(d time.Duration) float64 {
	return float64(d.Round(10*time.Millisecond).Milliseconds()) / 1000
}

func (r *Result) readMessages(record *Record) {
	c := record.Case

	// A page about an earlier fault is none about the cut.
	var since time.Duration
	if c.Kind.isCut() {
		since = c.Faults[len(c.Faults)-1].From
	}

	for _, m := range record.Messages {
		if m.pages() {
			r.Pages++
		}
		if m.pages() && m.At >= since && r.Paged == 0 {
			r.Paged = seconds(m.At)
		}
	}
	if c.Kind.isCut() {
		r.Begin = seconds(since)
	}
	if len(record.Messages) == 0 {
		return
	}

	first, f := record.Messages[0], c.timeline()[0]
	r.Told = seconds(first.At)

	if c.Kind.isSlow() {
		r.RightPlace = isAt(f.Fault, first.Key, c)
		r.RightKind = slices.Contains(kindsOf(f.Fault), first.Kind)
		r.Figure = judgeFigure(f, record.Messages)
	}
}

// isAt reports whether the key of an incident names the place of a fault.
func isAt(f fault.Fault, key string, c Case) bool {
	all := allNodes(c.Cluster)
	others := slices.DeleteFunc(slices.Clone(all), func(id uint32) bool { return slices.Contains(f.Nodes, id) })

	if !f.What.OnPaths() {
		node, err := strconv.ParseUint(strings.TrimSuffix(key, "/host"), 10, 32)
		if len(f.Nodes) > 1 { // Any key will do that does not blame one of them.
			return err != nil
		}
		return err == nil && uint32(node) == f.Nodes[0]
	}

	if c.Cluster.Links == 1 {
		key = strings.TrimSuffix(key, "@0")
	}
	return key == incident.Place{Side: f.Nodes, Link: f.Link}.Key() || key == incident.Place{Side: others, Link: f.Link}.Key()
}

// kindsOf returns the kinds of incident that are true of a slow fault.
func kindsOf(f fault.Fault) []string {
	switch {
	case f.What.Stalls():
		return []string{"stall"}
	case f.Member != "":
		return []string{"flows", "loss"}
	case f.What == fault.Loses:
		return []string{"loss"}
	case f.What == fault.Queues && f.Loss > 0, f.What == fault.Holds:
		return []string{"delay", "wait", "loss", "gap"}
	case f.What == fault.Queues:
		return []string{"delay", "wait"}
	case f.Link != fault.AllLinks:
		return []string{"cut", "flap", "gap", "loss"}
	}
	return []string{"gap", "loss"}
}

// resultAfter is how long a split must last for its result to be due.
const resultAfter = 15 * time.Second

// readResults looks for a result from each side of a cut that has a running agent.
func (r *Result) readResults(record *Record) {
	cut := record.Case.Faults[len(record.Case.Faults)-1]
	toldBy := func(inside bool) bool {
		return slices.ContainsFunc(record.Messages, func(m Message) bool {
			return m.Result != "" && m.At >= cut.From && slices.Contains(cut.Nodes, m.From) == inside
		})
	}

	r.OwesResult = record.SplitFor >= resultAfter
	r.HasResult = toldBy(false) && (cut.What == fault.PowerOff || toldBy(true))
}

func (r *Result) findTruth(record *Record) error {
	c := record.Case

	r.Truth = Unclear
	if record.Cure != nil {
		r.Cure = Untested
	}

	switch {
	case record.TokenLosses > 0:
		r.Truth = CostsToken
	case c.Kind == PlannedWork:
		r.Truth = CostsNothing
	}

	modelled := (c.Kind.isSlow() || c.Kind == Harmless) && c.Faults[0].What.OnPaths()
	if !modelled || record.TokenLosses > 0 && record.Cure == nil {
		return nil
	}

	rate, losses, err := modelRate(c, nil)
	if err != nil {
		return err
	}
	r.Rate = math.Round(1e4*rate.PerHour) / 1e4

	switch {
	case record.TokenLosses > 0:
	case rate.Low >= weekly:
		r.Truth = CostlyByModel
	case rate.PerHour < weekly && c.Kind == Harmless:
		r.Truth = CostsNothing
	}

	const fewLosses = 5
	if record.Cure == nil || losses < fewLosses {
		return nil
	}

	cured, _, err := modelRate(c, record.Cure)
	if r.Cure = DoesNotHelp; err == nil && 10*cured.PerHour <= rate.PerHour {
		r.Cure = Helps
	}
	return nil
}

// mostInTenMinutes returns the most messages that one agent has sent in ten minutes.
func mostInTenMinutes(messages []Message) (most int) {
	for k, first := range messages {
		count := 0
		for _, m := range messages[k:] {
			if m.From == first.From && m.At-first.At < 10*time.Minute {
				count++
			}
		}
		most = max(most, count)
	}
	return most
}

// withoutFreePasses leaves out the bad news of an outage, and a forced quorum.
func withoutFreePasses(messages []Message) []Message {
	return slices.DeleteFunc(slices.Clone(messages), func(m Message) bool {
		return m.firing() && (m.Phase != "" && m.Phase != "recovered" || m.Kind == "forced-quorum")
	})
}
