package text

// The questions that lint, plan and check answer. One cluster can get three verdicts, so each command names its own.
const (
	lintQuestion  = "are there mistakes in the configuration? ('plan' tries failures)"
	planQuestion  = "what would failures cost? ('check' measures the network)"
	checkQuestion = "what would cost this cluster a fence, in its setup or on its network?"
)

// question writes the question of plan or check.
func (a *answerWriter) question() {
	switch {
	case a.Check != nil:
		a.Wrap("question", labels, checkQuestion)
	case a.isPlan():
		a.Wrap("question", labels, planQuestion)
	}
}
