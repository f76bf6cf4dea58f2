package whatif

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Schema is the version of the JSON form of a Report. It increases when a field is removed or changes its meaning.
const Schema = 5

// Report is the answer to a question and its basis. Parts that the question does not ask for are absent.
type Report struct {
	Schema    int        `json:"schema"`
	Answer    Answer     `json:"answer"`
	Text      string     `json:"text"`              // the answer in a sentence
	Reasons   []string   `json:"reasons,omitempty"` // in sentences
	Record    *Record    `json:"record,omitempty"`  // the recorded network
	Guests    int        `json:"guests,omitempty"`  // running guests, whose status messages are part of the traffic; 0 if unknown
	Assumed   string     `json:"assumed,omitempty"` // the assumed network, if there is no record
	State     string     `json:"state,omitempty"`   // the state that failures start from, and whether it is observed or assumed
	Settings  []Setting  `json:"settings"`          // as they are, and as changed if there are changes
	Proposals []Proposal `json:"proposals,omitempty"`
	Tried     []Setting  `json:"tried,omitempty"` // settings that were tried for a proposal, the smallest change first
	Check     *Checked   `json:"check,omitempty"`
	Notes     []string   `json:"notes,omitempty"`
	Next      []string   `json:"next,omitempty"` // what to do

	// Limited are those of the Notes that say what the limits on the CPU time have left out.
	Limited []string `json:"-"`

	// Recommendation is absent if the question did not ask for it, or the model does not apply.
	Recommendation *Recommendation `json:"recommendation,omitempty"`

	// Jobs has the bandwidth limits that jobs need.
	Jobs []JobLimit `json:"job_limits,omitempty"`

	// Absent are the nodes that must be members again before corosync.conf is changed.
	Absent []string `json:"absent,omitempty"`

	Way      *Way     `json:"way,omitempty"`      // the order in which nodes move to other sites
	Measured []string `json:"measured,omitempty"` // the parts of Assumed that are measured, in words

	// Site is the verdict on a site that nodes will join or move to. If it is set, Answer, Text and Next follow from it.
	Site *SiteVerdict `json:"site,omitempty"`

	// Procedure is how to make the change that the question has asked about, if that adds a link with its addresses.
	Procedure *Proposal `json:"procedure,omitempty"`
}

// Answer is the result of a question. It is also the exit status of the command, and the state of a monitoring plug-in.
type Answer = format.Enum[answers]

// The answers.
const (
	Good    Answer = iota // nothing has to be changed
	Change                // something has to be changed, and the report shows what
	Bad                   // there is a problem, and no change that was tried cures it
	Unknown               // there is too little data
)

type answers struct{}

func (answers) Words() []string { return []string{"good", "change", "bad", "unknown"} }

// Last returns the setting that the answer is about.
func (r *Report) Last() *Setting { return &r.Settings[len(r.Settings)-1] }

// ClusterName returns the name of the cluster that the answer is about, or "" if Corosync refuses its file.
func (r *Report) ClusterName() string {
	if len(r.Settings) == 0 {
		return ""
	}

	return r.Settings[0].cluster.Conf.ClusterName
}

// Label returns the answer as a word that begins its text. A good one is a question while the sites are unknown, because
// people stop reading at GOOD.
func (r *Report) Label() string {
	if r.Site != nil {
		return strings.ToUpper(string(r.Site.Verdict))
	}
	if r.Answer == Good && r.LacksSites() {
		return "SITES?"
	}

	return strings.ToUpper(r.Answer.String())
}

// LacksSites reports whether failures were examined, but not that of a site, because the sites are unknown.
func (r *Report) LacksSites() bool {
	if len(r.Settings) == 0 {
		return false
	}

	l := r.Last().Layout
	return l != nil && len(l.Nodes) > 1 && l.Nodes[0].Site == ""
}
