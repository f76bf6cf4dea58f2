package agent

import (
	"hash/crc32"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// measureFor is how long no further setting is proposed after corosync.conf has changed while a mitigation was shown. A forecast for new
// timers takes about 100 s.
const measureFor = 2 * time.Minute

// agreedMitigation is the mitigation that the cluster's agents show. For one corosync.conf they all try the same settings in the same
// order, so a bulletin needs only the number of one. The highest counts, and each agent tests it on its own record.
type agreedMitigation struct {
	shared atomic.Pointer[mitigationStep] // The lossAnalyzer reads it.

	// Only the judge uses the rest.
	mitigationStep
	shownAt   time.Time // Some agent last showed a mitigation then.
	changedAt time.Time // The file last changed then, while a mitigation was shown.
}

// mitigationStep is the incident.Mitigation.Step of a mitigation for a corosync.conf, or 0.
type mitigationStep struct {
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
func (a *agreedMitigation) stepFor(file uint32) int {
	if latest := valueOf(&a.shared); latest.file == file {
		return latest.step
	}

	return 0
}

// followFile forgets the mitigation when corosync.conf changes. It reports whether a mitigation may be shown.
func (a *agreedMitigation) followFile(now time.Time, file uint32) bool {
	if file != a.file {
		if a.step > 0 {
			a.changedAt = now
		}
		a.mitigationStep = mitigationStep{file: file}
	}

	return now.Sub(a.changedAt) >= measureFor
}

// follow takes over the highest step that any agent shows. It lasts until none has shown a mitigation for a while.
func (a *agreedMitigation) follow(rep *checker.Report, views []checker.PeerView) {
	shown := shownStep(rep)
	for k := range views {
		if v := &views[k]; v.MitigationFile == a.file && rep.At.Sub(v.At) < freshView {
			shown = max(shown, int(v.MitigationStep))
		}
	}

	if shown > 0 {
		a.step, a.shownAt = max(a.step, shown), rep.At
	} else if rep.At.Sub(a.shownAt) >= policy.MinRecoveryPeriod {
		a.step = 0
	}

	if a.mitigationStep != valueOf(&a.shared) {
		a.shared.Store(new(a.mitigationStep))
	}
}

// share adds the mitigation of a Report to a bulletin.
func (a *agreedMitigation) share(rep *checker.Report, v *mesh.PeerStatus) {
	if step := shownStep(rep); step > 0 {
		v.MitigationFile, v.MitigationStep = a.file, uint8(step)
	}
}

func shownStep(rep *checker.Report) (step int) {
	for k := range rep.Incidents {
		if mitigation := rep.Incidents[k].Instruction.Mitigation; mitigation != nil {
			step = max(step, mitigation.Step)
		}
	}

	return step
}
