package scenario

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// claim is what an agent says about the quorum of one node.
type claim struct {
	node    uint32
	quorate bool
	future  bool   // if the fault lasts
	hedged  bool   // with "probably"
	text    string // in which it says so
}

// toolsAnswer is the text of the claim that only repeats corosync-quorumtool.
const toolsAnswer = "quorum.quorate"

// phrase matches nodes and what is said about their quorum: "a1 a2 have no quorum", "a1 and b1 will probably keep quorum".
var phrase = regexp.MustCompile(`((?:\b[a-c]\d+(?:,| and)? )+)(probably |will probably |will |is about to |are about to )?(has|have|keeps?|loses?) (no )?quorum`)

// supposition matches the rest of a line that is about a failure that has not happened.
var supposition = regexp.MustCompile(`(?i)\bif [a-z\d ]+ fails,.*`)

// claimsOf returns the claims in everything that an agent shows about the present.
func claimsOf(r *checker.Report, ids map[string]uint32) []claim {
	v := view.New(r)
	texts := []string{v.Headline.Title(), v.Headline.Detail()}
	if cut := view.NewTimeline(r); cut != nil {
		for _, s := range slices.Concat(cut.Observed, cut.Predicted) {
			texts = append(texts, s.Text)
		}
	}
	for _, i := range r.Incidents {
		texts = append(texts, i.Title.String())
	}
	for _, f := range r.Findings {
		texts = append(texts, f.Title.String())
	}
	if r.Outcome != nil {
		texts = append(texts, r.Outcome.Text.String())
	}

	var claims []claim
	if r.Quorum.Known {
		claims = append(claims, claim{node: r.Node.ID, quorate: r.Quorum.Quorate, text: toolsAnswer})
	}
	for _, text := range texts {
		claims = append(claims, claimsIn(text, ids, r.Outcome != nil)...)
	}
	return claims
}

// claimsIn returns the claims in a text. Without a present cut, "keeps" and "loses" describe a failure that has not
// happened, so they claim nothing.
func claimsIn(text string, ids map[string]uint32, cut bool) []claim {
	actual := spelledOut(supposition.ReplaceAllString(text, ""), ids)

	var claims []claim
	for _, m := range phrase.FindAllStringSubmatch(actual, -1) {
		names, modal, verb, negated := m[1], m[2], m[3], m[4] != ""
		c := claim{
			quorate: !negated && !strings.HasPrefix(verb, "lose"),
			future:  !strings.HasPrefix(verb, "ha"),
			hedged:  strings.HasSuffix(modal, "probably "),
			text:    text,
		}
		if c.future && !cut {
			continue
		}

		for name := range strings.FieldsSeq(strings.ReplaceAll(names, ",", "")) {
			if c.node = ids[name]; c.node != 0 {
				claims = append(claims, c)
			}
		}
	}
	return claims
}

var (
	siteName     = regexp.MustCompile(`\b[Ss]ite [a-c]\b`)
	keepsRunning = regexp.MustCompile(`\bkeeps? running\b([.;\n]|$)`)
)

// spelledOut replaces the short words of a headline: a site by its nodes, and "keeps running" by what that means.
func spelledOut(text string, ids map[string]uint32) string {
	text = siteName.ReplaceAllStringFunc(text, func(site string) string {
		elsewhere := func(name string) bool { return name[0] != site[len(site)-1] }
		return strings.Join(slices.DeleteFunc(slices.Sorted(maps.Keys(ids)), elsewhere), " ")
	})

	return keepsRunning.ReplaceAllString(text, "has quorum$1")
}
