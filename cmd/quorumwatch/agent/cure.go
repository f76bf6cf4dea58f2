package agent

import (
	"hash/crc32"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// measureFor is how long no further setting is proposed after corosync.conf has changed under a cure. A forecast for new
// timers takes about 100 s.
const measureFor = 2 * time.Minute

// agreedCure is the cure that the cluster's agents show. For one corosync.conf they all try the same settings in the same
// order, so a bulletin needs only the number of one. The highest counts, and each agent tests it on its own record.
type agreedCure struct {
	shared atomic.Pointer[cureStep] // The surveys read it.

	// Only the judge uses the rest.
	cureStep
	shownAt   time.Time // Some agent last showed a cure then.
	changedAt time.Time // The file last changed under a cure then.
}

// cureStep is the incident.Mitigation.Step of a cure for a corosync.conf, or 0.
type cureStep struct {
	file uint32
	step int
}

// fileOf identifies the corosync.conf of a plan, which may be nil.
func fileOf(p *plan) uint32 {
	if p == nil {
		return 0
	}

	return crc32.ChecksumIEEE([]byte(p.sha1))
}

// stepFor returns the agreed step for a file, or 0. Any goroutine may call it.
func (a *agreedCure) stepFor(file uint32) int {
	if latest := valueOf(&a.shared); latest.file == file {
		return latest.step
	}

	return 0
}

// followFile forgets the cure when corosync.conf changes. It reports whether a cure may be shown.
func (a *agreedCure) followFile(now time.Time, file uint32) bool {
	if file != a.file {
		if a.step > 0 {
			a.changedAt = now
		}
		a.cureStep = cureStep{file: file}
	}

	return now.Sub(a.changedAt) >= measureFor
}

// follow takes over the highest step that any agent shows. It lasts until none has shown a cure for a while.
func (a *agreedCure) follow(rep *checker.Report, views []checker.PeerView) {
	shown := shownStep(rep)
	for k := range views {
		if v := &views[k]; v.CureFile == a.file && rep.At.Sub(v.At) < freshView {
			shown = max(shown, int(v.CureStep))
		}
	}

	if shown > 0 {
		a.step, a.shownAt = max(a.step, shown), rep.At
	} else if rep.At.Sub(a.shownAt) >= policy.Calm {
		a.step = 0
	}

	if a.cureStep != valueOf(&a.shared) {
		a.shared.Store(new(a.cureStep))
	}
}

// share adds the cure of a Report to a bulletin.
func (a *agreedCure) share(rep *checker.Report, v *mesh.PeerStatus) {
	if step := shownStep(rep); step > 0 {
		v.CureFile, v.CureStep = a.file, uint8(step)
	}
}

func shownStep(rep *checker.Report) (step int) {
	for k := range rep.Incidents {
		if cure := rep.Incidents[k].Instruction.Cure; cure != nil {
			step = max(step, cure.Step)
		}
	}

	return step
}
