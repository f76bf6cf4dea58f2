package webhook

import (
	"maps"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// Body is the JSON object for a receiver. Durations are in seconds, ratios in [0,1], times in RFC 3339. Unknown values
// are null, never zero.
type Body struct {
	Version  int               `json:"version"`
	Key      string            `json:"key"`    // of the incident, the same from its start to its end
	Status   alerts.Status     `json:"status"` // firing or resolved
	Reason   alerts.Reason     `json:"reason"` // new, worse, cause, repeat, eased, update or over
	Severity checker.Severity  `json:"severity"`
	Worst    checker.Severity  `json:"worst"` // the highest severity that the incident has had
	Cause    checker.Cause     `json:"cause"`
	Title    string            `json:"title"`          // what happened, in one sentence
	Subject  string            `json:"subject"`        // severity, cluster and what happened, in one line
	Text     string            `json:"text"`           // all other facts, in several lines
	Runbook  string            `json:"runbook"`        // URL of the page that describes the remedy
	Page     string            `json:"page,omitempty"` // URL of the incident's page, if other hosts can reach it
	Since    time.Time         `json:"since"`
	At       time.Time         `json:"at"`
	Timeline []incident.Event  `json:"timeline"`
	Findings []checker.Finding `json:"findings"` // the current evidence, worst first

	Cluster  string          `json:"cluster"`
	Labels   alerts.Labels   `json:"labels"`   // the user's own; never null
	Reporter checker.NodeRef `json:"reporter"` // the node that sends the message
	Token    Token           `json:"token"`
	Votes    Votes           `json:"votes"`
	Outcome  *Outcome        `json:"outcome"` // of the current cut; null without one

	// Kind is what the incident is about. Cause is the nearest word of a list that cannot grow.
	Kind incident.Kind `json:"kind"`

	// Result is what a cut has come to on this side, in the message that first tells it.
	Result outage.QuorumResult `json:"result,omitempty"`

	// Clear says that the danger is over. The incident stays open, with its severity, for the calm period.
	Clear bool `json:"clear,omitempty"`

	// Phase is the news of a message about an outage, and Fenced are the nodes that this has fenced so far.
	Phase  outage.Phase `json:"phase,omitzero"`
	Fenced []Fence      `json:"fenced,omitempty"`

	Code       string            `json:"code"`        // of the finding that explains the incident
	Advice     string            `json:"advice"`      // what to do about that finding
	Evidence   map[string]string `json:"evidence"`    // the figures behind that finding
	Symptoms   []checker.Finding `json:"symptoms"`    // Findings without that finding
	MergedInto string            `json:"merged_into"` // always empty: merged incidents end together
}

// Fence is the reset of a node by its watchdog.
type Fence struct {
	Node    string    `json:"node"`
	At      time.Time `json:"at"`
	Certain bool      `json:"certain"` // otherwise its time has passed, and the node is silent or has started again

	Guests       int `json:"guests"`        // that went down
	RunningAgain int `json:"running_again"` // of those, as far as the sender has seen

	GuestsUnknown bool `json:"guests_unknown,omitempty"` // the sender could not count them
}

// BodyVersion is the version of Body.
const BodyVersion = 1

// Token describes how much of the token timeout is used.
type Token struct {
	Timeout  *checker.Seconds `json:"timeout"`   // the effective token timeout
	WorstGap *checker.Seconds `json:"worst_gap"` // worst delivery gap of the last 10 min
	Share    *float64         `json:"share"`     // worst_gap / timeout
}

// Votes describes the distance to the loss of quorum. Unknown values are null.
type Votes struct {
	Quorate *bool `json:"quorate"`
	Total   *int  `json:"total"`
	Needed  *int  `json:"needed"`
	Spare   *int  `json:"spare"` // votes that can still be lost
}

// Outcome describes the consequences of the current cut if it lasts, or those it had.
type Outcome struct {
	Happened     bool            `json:"happened"`
	Text         string          `json:"text"`
	Keeps        []string        `json:"keeps"` // nodes that keep quorum
	Loses        []string        `json:"loses"`
	TokenLossIn  checker.Seconds `json:"token_loss_in"`
	MembershipIn checker.Seconds `json:"membership_in"`
}

// NewBody converts a notification. Without full details it leaves out names of guests.
func NewBody(n alerts.Notification, full bool) Body {
	m := message.New(n, full)
	b := Body{
		Version: BodyVersion, Key: keyOf(n), Status: n.Status, Reason: n.Reason, Severity: n.Severity, Worst: n.Worst,
		Cause: n.Incident.Cause, Title: n.Incident.Title.String(), Subject: m.Subject, Text: m.Text(), Runbook: m.Runbook,
		Page: m.Page, Kind: n.Incident.Traits().Kind, Clear: n.Clear(), Phase: n.Phase,
		Since: n.Since.UTC(), At: n.At.UTC(), Timeline: n.Incident.Timeline, Findings: []checker.Finding{}, Labels: alerts.Labels{},
	}
	maps.Copy(b.Labels, n.Labels)
	if n.Result {
		b.Result = n.Incident.Result.Fate
	}
	if n.Outage != nil {
		for _, r := range n.Outage.Fences {
			b.Fenced = append(b.Fenced, Fence{r.Name, r.At.UTC(), r.State == outage.ResetHappened, r.Guests, len(r.Again), r.GuestsUnknown})
		}
	}
	if !full {
		b.Timeline = incident.WithoutGuests(b.Timeline)
	}
	if n.Report != nil {
		b.addReport(n.Report, n.Incident.Key)
	}
	b.addExplanation(n)
	return b
}

func (b *Body) addReport(r *checker.Report, incident string) {
	b.Cluster, b.Reporter = r.Cluster.Name, r.Node
	for _, f := range findingsOf(r, incident) {
		b.Findings = append(b.Findings, checker.Finding{Code: f.Code, Severity: f.Severity, Subject: f.Subject, Title: f.Title})
	}
	if r.Timeouts.Token > 0 {
		b.Token.Timeout = new(r.Timeouts.Token)
	}
	if r.Margin.Known {
		b.Token.WorstGap = new(r.Margin.WorstGap)
		if r.Timeouts.Token > 0 {
			b.Token.Share = new(r.Margin.WorstGap.Duration().Seconds() / r.Timeouts.Token.Duration().Seconds())
		}
	}
	if q := r.Quorum; q.Known {
		b.Votes = Votes{Quorate: &q.Quorate, Total: &q.Total, Needed: &q.Needed}
		if q.SpareKnown {
			b.Votes.Spare = &q.SpareVotes
		}
	}
	if o := r.Outcome; o != nil {
		b.Outcome = &Outcome{
			Happened: o.Happened, Text: o.Text.String(), Keeps: names(o.Keeps), Loses: names(o.Loses),
			TokenLossIn: o.TokenLossIn, MembershipIn: o.MembershipIn,
		}
	}
}

func names(nodes []checker.NodeRef) []string {
	out := []string{}
	for _, n := range nodes {
		out = append(out, n.Name)
	}
	return out
}
