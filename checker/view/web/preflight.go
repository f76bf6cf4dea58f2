package web

import (
	"html/template"
	"net/http"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// Question names what an operator wants to do now. Exactly one of these is set: Nodes, which stop at once; Site; Link, the
// number of a link that goes down everywhere or At one node; Device, whose server stops; From and To, the nodes or sites
// between which all guests migrate, or some Guests.
type Question preflight.Question

// Verdict is the answer to a Question.
type Verdict struct {
	Mark     view.Mark // Fine is yes, Warning yes with a condition, Critical no.
	Word     string    // is the same as the command prints
	Headline string
	NotMoved []string
	Reason   string
	Checks   []Check
	Tips     []preflight.Tip
	Incident string // is the key of the open incident that stands in the way; may be empty

	// Guests is a table with a heading, or nil. It leaves out MoreGuests.
	Guests     [][]string
	MoreGuests int
}

// Check is a piece of evidence for a Verdict.
type Check struct {
	Mark  view.Mark // is "" if it has no bearing on the verdict
	Topic string
	Text  string
}

// preflightPage is the data of the page that answers a Question, and offers the others.
type preflightPage struct {
	frame

	Question Question
	Query    template.URL // is "" if nothing was asked
	Verdict  *Verdict
	Error    string
}

// preflight returns a handler for /preflight?stop=n1&stop=n2, ?site=north, ?link=1&at=n1, ?device=stop and
// ?from=north&to=south&guest=100.
func (h handler) preflight(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		rep := h.current(w)
		if rep == nil {
			return
		}

		p := preflightPage{frame: h.frame(rep, r)}
		p.Title = "May I?"

		asked, err := preflight.FromQuery(r.URL.Query())
		p.Question = Question(asked)
		p.Query = template.URL(p.Question.query())
		if err == nil && p.Query != "" {
			p.Verdict, err = h.Preflight(r.Context(), p.Question)
		}
		if err != nil {
			p.Error = explain(err)
		}

		h.execute(w, name, p)
	}
}

// query returns the query of the page that answers a question.
func (q Question) query() string { return preflight.Query(preflight.Question(q)).Encode() }

// Command returns the command line that asks the same question.
func (p preflightPage) Command() string { return preflight.Command(preflight.Question(p.Question)) }

// Obstacle returns the link to the incident that stands in the way, or "".
func (p preflightPage) Obstacle() string {
	for _, i := range p.Report.Incidents {
		if i.Key == p.Verdict.Incident {
			return view.IncidentLink(i.Key, i.Since)
		}
	}

	return ""
}

// Stops reports whether the question stops a node.
func (p preflightPage) Stops(node string) bool { return slices.Contains(p.Question.Nodes, node) }

// questionRow is a kind of question on the page.
type questionRow struct {
	Name, Heading string
	Offers        []offer
}

// offer is a link to a question.
type offer struct {
	Label   string
	Query   template.URL
	Current bool
}

// Choices returns the kinds of questions that apply to the cluster.
func (p preflightPage) Choices() (rows []questionRow) {
	for _, kind := range preflight.Kinds() {
		offers, applies := kind.Offers(p.Report)
		if !applies {
			continue
		}

		c := questionRow{Name: kind.Name, Heading: kind.Heading}
		for _, o := range offers {
			current := preflight.QuestionIncludes(preflight.Question(p.Question), o.Question)
			c.Offers = append(c.Offers, offer{o.Label, template.URL(Question(o.Question).query()), current})
		}
		rows = append(rows, c)
	}

	return rows
}
