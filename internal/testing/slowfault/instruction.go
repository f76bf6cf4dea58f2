package slowfault

import (
	"errors"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// FollowInstruction edits corosync.conf as the first node's instruction says, and reloads it.
func FollowInstruction(w World) error {
	cure := w.Report(1).Standing.Instruction.Cure
	if cure == nil {
		return errors.New("the instruction has no cure")
	}

	cluster, err := whatif.ReadCluster("corosync.conf", []byte(w.Conf()), nil, w.Libknet())
	if err != nil {
		return err
	}
	cured, err := cluster.With(whatif.Changes{Set: cure.Set})
	if err != nil {
		return err
	}

	w.Reload(string(cured.Text))
	return nil
}
