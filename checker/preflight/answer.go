// Package preflight answers whether an operator may take something out of service now.
//
// A State is what is known about the cluster, from an agent or from Corosync alone. Ask puts a Question to it. Package
// whatif computes who keeps quorum; this package weighs the evidence and words the Answer. It is pure.
package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Verdict is an answer in one word. Its number is the exit status.
type Verdict = format.Enum[verdictWords]

// The verdicts.
const (
	Yes Verdict = iota
	Conditional
	No
	Unknown
)

type verdictWords struct{}

func (verdictWords) Words() []string { return []string{"yes", "conditional", "no", "unknown"} }

// Answer is the answer to a Question. docs/preflight.md describes its JSON.
type Answer struct {
	Verdict  Verdict      `json:"verdict"`
	Headline string       `json:"headline"`
	Reason   string       `json:"reason"`
	Cost     *whatif.Cost `json:"cost,omitempty"` // nil: it could not be computed
	Checks   []Check      `json:"checks"`

	MustHold []string `json:"must_hold,omitempty"` // what may not fail meanwhile, the worst first
	Repair   string   `json:"repair,omitempty"`    // what to repair first
	Next     string   `json:"next,omitempty"`      // the command to begin with
	Incident string   `json:"incident,omitempty"`  // the key of the worst open incident, after a no or an unknown
	Page     string   `json:"page,omitempty"`      // the URL of that incident

	// First is what to do before any guest migrates. The answer may then have a further step.
	First string `json:"first,omitempty"`

	// Commands migrate the guests that Next does not.
	Commands []NodeCommand `json:"commands,omitempty"`

	// Returns migrate those of them back that Afterwards does not. The way back is not examined.
	Returns []NodeCommand `json:"returns,omitempty"`

	// Stays has the guests of the stopping nodes that no command is known to move.
	Stays []string `json:"stays,omitempty"`

	// ShutDown has those of them that stop running. The others may move, or hold up the shutdown.
	ShutDown []string `json:"shut_down,omitempty"`

	// Afterwards is the command that undoes Next when the nodes are back.
	Afterwards string `json:"afterwards,omitempty"`

	// Guests says what happens to each guest of the stopping nodes.
	Guests []placement.Prospect `json:"guests,omitempty"`

	// Steps shut the whole cluster down and start it again, if the question names all its members.
	Steps []Step `json:"steps,omitempty"`

	// Idle says that no member runs a guest or can be fenced, as before the last step of the shutdown of the whole cluster.
	Idle bool `json:"-"`

	// All makes the text whole: it then has every guest, and the commands although something else comes first.
	All bool `json:"-"`

	// withheld is true if no guest may migrate now.
	withheld bool

	// names has those of the guests, by their ids.
	names map[string]string

	// HAVersion is that of pve-ha-manager on the node that answers, which the Steps fit. It is empty if that is unknown.
	HAVersion string `json:"ha_version,omitempty"`
}

// Check is one piece of evidence.
type Check struct {
	Topic string `json:"topic"`
	Mark  Mark   `json:"mark"`
	Text  string `json:"text"`
}

// Mark says how a Check bears on the verdict.
type Mark string

// The marks.
const (
	Fine      Mark = "ok"
	Note      Mark = "note"      // it does not change the verdict
	Unseen    Mark = "unseen"    // there is no data
	Condition Mark = "condition" // it makes a yes conditional
	Refusal   Mark = "refusal"   // it makes the answer a no
)

// Symbol returns the mark in a text.
func (m Mark) Symbol() string {
	return map[Mark]string{Fine: "ok", Note: "-", Unseen: "?", Condition: "!", Refusal: "X"}[m]
}

// Obstacle returns in one sentence why the answer is not a plain yes.
func (a *Answer) Obstacle() string {
	for _, c := range a.Checks {
		if a.Verdict == Conditional && c.Mark == Condition {
			return c.Text
		}
	}
	if i := slices.IndexFunc(a.Checks, func(c Check) bool { return c.Topic == topicUnknown }); i >= 0 && a.Verdict == Conditional {
		return a.Checks[i].Text
	}

	return a.Reason
}

// sentence ends a clause with a period, and begins it with a capital if it begins with an article.
func sentence(clause string) string {
	return format.CapitalIf(clause, "the") + "."
}

// Dependence names what must not fail during the work. Semicolons divide the list, because a name may contain "and".
func (a *Answer) Dependence() string {
	named := a.MustHold
	if len(named) > format.MaxNames {
		named = named[:format.MaxNames-1]
	}

	text := format.Element(strings.Join(named, "; "))
	if more := len(a.MustHold) - len(named); more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}

	return "During the work, the cluster will depend on: " + text + "."
}
