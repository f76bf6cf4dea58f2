package agent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// acknowledgements are the silences for single faults. The control socket and the judge both change them.
type acknowledgements struct {
	log  zerolog.Logger
	list atomic.Pointer[mesh.Acks]

	began time.Time // of the first Report; only the judge uses it
}

// seesAllAfter is how long a new agent needs to learn which nodes and ports have a fault.
const seesAllAfter = 10 * time.Second

// Latest returns the list, which must not be changed.
func (a *acknowledgements) Latest() mesh.Acks { return valueOf(&a.list) }

// change replaces the list, and logs the difference.
func (a *acknowledgements) change(next func(mesh.Acks) mesh.Acks) {
	for {
		old := a.list.Load()

		var was mesh.Acks
		if old != nil {
			was = *old
		}

		if is := next(was); a.list.CompareAndSwap(old, &is) {
			a.logChanges(was.Active(), is.Active())
			return
		}
	}
}

func (a *acknowledgements) logChanges(was, is mesh.Acks) {
	for _, e := range is {
		if !was.Has(e.Key) {
			a.log.Info().Str("fault", e.Key).Str("reason", e.Reason).Msg("fault acknowledged")
		}
	}
	for _, e := range was {
		if !is.Has(e.Key) {
			a.log.Info().Str("fault", e.Key).Msg("fault no longer acknowledged")
		}
	}
}

// follow takes over what was requested on other nodes, and ends what the faults of a Report have outdated.
func (a *acknowledgements) follow(rep *checker.Report, views []checker.PeerView) {
	a.began = cmp.Or(a.began, rep.At)

	var told []mesh.Ack
	heard := 0
	for k := range views {
		if v := &views[k]; rep.At.Sub(v.At) < freshView {
			told = append(told, v.Acknowledged...)
			heard++
		}
	}
	if len(told)+len(a.Latest()) == 0 {
		return
	}

	faults := acknowledgeable(rep)
	if rep.At.Sub(a.began).Abs() < seesAllAfter {
		for key, is := range faults {
			is.Scope = nil
			faults[key] = is
		}
	}

	a.change(func(l mesh.Acks) mesh.Acks {
		for _, e := range told {
			l = l.Learn(e, faults)
		}
		return l.Follow(rep.At, faults).Narrow(rep.At, faults, heard >= len(rep.Cluster.Nodes)-1)
	})
}

// acknowledgeable returns the open incidents of a Report, and the findings that belong to none.
func acknowledgeable(rep *checker.Report) mesh.AckFaults {
	faults := mesh.AckFaults{}
	for k := range rep.Incidents {
		faults[rep.Incidents[k].Key] = incident.Extent(&rep.Incidents[k])
	}
	for k := range rep.Findings {
		if f := &rep.Findings[k]; f.Incident == "" {
			faults[f.Key] = incident.ExtentOf(f.Severity)
		}
	}

	return faults
}

// titles returns the titles of the faults that can still be acknowledged, by their keys. The Report may be nil.
func (a *acknowledgements) titles(rep *checker.Report) map[string]string {
	titles := map[string]string{}
	if rep == nil {
		return titles
	}

	for k := range rep.Incidents {
		if i := &rep.Incidents[k]; incident.CanWait(i) {
			titles[i.Key] = i.Fault.Text.String()
		}
	}
	for k := range rep.Findings {
		if f := &rep.Findings[k]; f.Incident == "" {
			titles[f.Key] = f.Title.String()
		}
	}
	for _, e := range a.Latest().Active() {
		delete(titles, e.Key)
	}

	return titles
}

// request acknowledges a fault of a Report, which may be nil.
func (a *acknowledgements) request(rep *checker.Report, key, reason string) error {
	if rep == nil {
		return errors.New("the agent is starting: try again in a moment")
	}

	faults, active := acknowledgeable(rep), a.Latest().Active()
	extent, found := faults[key]
	cannotWait := func(i checker.Incident) bool { return i.Key == key && !incident.CanWait(&i) }

	switch {
	case !found:
		return fmt.Errorf("this node has no fault with the key %q: 'quorumwatch silence' lists the keys", key)
	case slices.ContainsFunc(rep.Incidents, cannotWait):
		return errors.New("a lost or forced quorum and a fencing countdown cannot be acknowledged: 'quorumwatch status' says what to do")
	case reason == "" || len(reason) > mesh.MaxAckReason:
		return fmt.Errorf("an acknowledgement needs a reason of at most %d bytes", mesh.MaxAckReason)
	case len(key) > mesh.MaxAckKey:
		return errors.New("the key of this fault is too long to be sent to the other nodes")
	case len(active) >= mesh.MaxActiveAcks && !active.Has(key):
		return fmt.Errorf("%d faults are acknowledged already: 'quorumwatch silence' lists them", len(active))
	}

	a.change(func(l mesh.Acks) mesh.Acks { return l.Add(time.Now(), key, extent, reason) })

	return nil
}

// withdraw ends an acknowledgement.
func (a *acknowledgements) withdraw(key string) error {
	if !a.Latest().Active().Has(key) {
		return fmt.Errorf("%q is not acknowledged on this node: 'quorumwatch silence' lists what is", key)
	}

	a.change(func(l mesh.Acks) mesh.Acks { return l.Withdraw(time.Now(), key) })

	return nil
}
