package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// Incident adds the figures, the text and the recommended action to an open incident of paths or hosts.
func (desc Describer) Incident(i *checker.Incident) {
	f := desc.Facts

	updateQueue(f, i)
	noteStall(f, i)
	where := markUncertainEnd(f, i, pathsTarget(f, i))
	if ofOtherFault := f.Split != nil && !facts.FaultLasts(f, i); ofOtherFault && i.Fault.Where.Kind != "" {
		// This fault has ended, so the present partition belongs to another one and must not change the location.
		where = i.Fault.Where
	}
	updateFigure(f, i, where)
	describe(i, desc.withResets(i, desc.account(i, where)))
	instruct(f, i, desc.step(i, where))
}

// RemovedIncident sets the text of an incident whose nodes or link are no longer in corosync.conf.
func (desc Describer) RemovedIncident(i *checker.Incident) {
	f := desc.Facts

	describe(i, desc.withResets(i, removedAccount(f, i)))
	instruct(f, i, incident.Instruction{Action: incident.ActionNone})
}
