package incident

// Course answers whether the fault of an open incident has ended. The judge sets it once in each step, and the cluster
// status and the texts read it, so that they cannot contradict each other.
type Course uint8

// The courses.
const (
	Lasts        Course = iota // There is present evidence of the fault.
	ExpectedBack               // The fault is absent now, but it recurs or has lately caused a token timeout.
	Over                       // The fault has ended, although its effects may last.
)
