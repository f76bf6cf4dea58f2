package whatif

import "strings"

// This file has the answers about a fault that goes on, and that Corosync tolerates.

// repairTolerated is the next step for such a fault.
const repairTolerated = "repair the fault; 'quorumwatch status' shows where it is"

// tolerates reports whether the agent has found that Corosync tolerates the present faults, and a replay does not contradict it.
// The agent has not judged other settings.
func (in *Input) tolerates(s *Setting) bool {
	return len(in.Tolerated) > 0 && len(in.Changes) == 0 && s.Ring != nil && s.Ring.Lost == 0
}

// toleratedText words the state of a cluster with such faults.
func toleratedText(faults []string) string {
	return "Corosync is safe with these settings, but " + strings.Join(faults, "; ")
}
