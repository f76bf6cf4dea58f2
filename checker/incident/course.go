package incident

// Course says whether the fault of an open incident has ended. Package judge sets it once in each step. The cluster status and the
// texts both read it, so they cannot contradict each other.
type Course uint8

// The courses.
const (
	Lasts        Course = iota // There is present evidence of the fault.
	ExpectedBack               // The fault is absent now, but it recurs or has lately caused a token timeout.
	Over                       // The fault has ended, although its effects may last.
)
