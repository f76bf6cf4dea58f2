package text

// The questions that lint, plan and check answer. One cluster can get three verdicts, so each command names its own.
const (
	lintQuestion  = "are there mistakes in the configuration? (to simulate failures, use 'plan')"
	planQuestion  = "what will happen if something fails? (to measure the network, use 'check')"
	checkQuestion = "what in the configuration or the network could get nodes fenced?"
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
