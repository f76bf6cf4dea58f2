package text

// The questions that lint, plan and check answer. One cluster can get three verdicts, so each command names its own.
const (
	lintQuestion  = "are there mistakes in the configuration? ('plan' simulates failures)"
	planQuestion  = "what would happen if something failed? ('check' measures the network)"
	checkQuestion = "what in this cluster's setup or network could get its nodes fenced?"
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
