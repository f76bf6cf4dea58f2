package agent

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// deliveries has the outcome of the last message to each receiver, test messages included.
type deliveries struct {
	state *statedir.Dir
	log   zerolog.Logger

	mu      sync.Mutex // Only changes take it.
	last    atomic.Pointer[map[string]delivery]
	changed chan struct{}
}

// delivery is the outcome of the last message to one receiver.
type delivery struct {
	At time.Time `json:"at"`

	// FailingSince and Error are zero after a success.
	FailingSince time.Time `json:"failing_since,omitzero"`
	Error        string    `json:"error,omitempty"`

	// confirmed says that the receiver has confirmed this message or an earlier one from this node.
	confirmed bool

	// byPeer says that another node has delivered it.
	byPeer bool
}

func (d delivery) failed() bool { return !d.FailingSince.IsZero() }

// storedDeliveries is the content of deliveriesFile.
type storedDeliveries struct {
	Failed map[string]delivery `json:"failed"` // by the name of the receiver

	// Confirmed names the receivers that have ever confirmed a message from this node.
	Confirmed []string `json:"confirmed,omitempty"`
}

const (
	deliveriesFile   = "deliveries.json"
	deliveriesFormat = 1

	// For announceFor after a success, the bulletin has a notice with the key deliveredKey. It has no sender, so ledgers ignore it.
	deliveredKey = "delivered"
	announceFor  = time.Minute

	longestDeliveryError = 300
)

func newDeliveries(state *statedir.Dir, log zerolog.Logger) *deliveries {
	return &deliveries{state: state, log: log, changed: make(chan struct{}, 1)}
}

// DeliveryError returns why a message has not reached all its recipients, or "" if nothing failed.
func DeliveryError(receipt alerts.Receipt, err error) string {
	if err != nil {
		return "failed: " + strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	if receipt.Failures != "" {
		return "failed for " + receipt.Failures
	}

	return ""
}

// note records the outcome of a message that this node has sent. failure is empty after a success.
func (ds *deliveries) note(now time.Time, receiver, failure string, confirmed bool) {
	d := delivery{At: now, confirmed: confirmed}
	if failure != "" {
		d.FailingSince, d.Error = now, format.Clip(format.Plain(failure), longestDeliveryError)
	}

	ds.merge(receiver, d)
}

// merge keeps the newer of two outcomes, and a confirmation from either.
func (ds *deliveries) merge(receiver string, d delivery) {
	ds.mu.Lock()
	defer ds.mu.Unlock()

	old := valueOf(&ds.last)[receiver]
	confirmed := d.confirmed || old.confirmed
	if d.At.Before(old.At) {
		d = old
	}
	d.confirmed = confirmed
	if d.failed() && old.failed() {
		d.FailingSince = old.FailingSince
	}

	next := map[string]delivery{}
	maps.Copy(next, valueOf(&ds.last))
	next[receiver] = d
	ds.last.Store(&next)

	if d.failed() != old.failed() || d.confirmed != old.confirmed {
		select {
		case ds.changed <- struct{}{}:
		default:
		}
	}
}

// follow ends a failure when another node has reached the same receiver since. A node whose call has failed is the last
// in turn, so it may never send again. That does not hold for a receiver to which every node sends.
func (ds *deliveries) follow(configs []alerts.Config, peers []checker.PeerView) {
	for _, c := range configs {
		name := c.Notifier.String()
		if c.Everyone || !valueOf(&ds.last)[name].failed() {
			continue
		}

		for k := range peers {
			for _, n := range peers[k].Notices {
				if n.Incident == deliveredKey && n.Receiver == alerts.ID(c.Notifier) {
					ds.merge(name, delivery{At: peers[k].At.Add(-n.Ago), byPeer: true})
				}
			}
		}
	}
}

// share adds this node's recent successes to its bulletin.
func (ds *deliveries) share(now time.Time, configs []alerts.Config, v *mesh.PeerStatus) {
	for _, c := range configs {
		d := valueOf(&ds.last)[c.Notifier.String()]
		if ago := now.Sub(d.At); ago < announceFor && !d.failed() && !d.byPeer && !c.Everyone {
			v.Notices = append(v.Notices, mesh.Notice{Receiver: alerts.ID(c.Notifier), Incident: deliveredKey, Ago: ago})
		}
	}
}

// failing returns the receivers whose last message has failed. It never blocks.
func (ds *deliveries) failing(configs []alerts.Config) (all []checker.FailedDelivery) {
	for _, c := range configs {
		name := c.Notifier.String()
		if d := valueOf(&ds.last)[name]; d.failed() {
			all = append(all, checker.FailedDelivery{Receiver: name, Since: d.FailingSince, Error: d.Error})
		}
	}

	return all
}

// unconfirmed reports whether there are receivers, and none of them has ever confirmed a message. It never blocks.
func (ds *deliveries) unconfirmed(configs []alerts.Config) bool {
	confirmed := func(c alerts.Config) bool { return valueOf(&ds.last)[c.Notifier.String()].confirmed }

	return len(configs) > 0 && !slices.ContainsFunc(configs, confirmed)
}

// stored returns what has to survive a restart.
func (ds *deliveries) stored() storedDeliveries {
	stored := storedDeliveries{Failed: map[string]delivery{}}
	for receiver, d := range valueOf(&ds.last) {
		if d.failed() {
			stored.Failed[receiver] = d
		}
		if d.confirmed {
			stored.Confirmed = append(stored.Confirmed, receiver)
		}
	}
	slices.Sort(stored.Confirmed)

	return stored
}

// run keeps the failures and confirmations in state_dir. It repeats a write that has failed.
func (ds *deliveries) run(ctx context.Context) error {
	ds.load(time.Now())

	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ds.changed:
		case <-again:
		}

		again = nil
		if ds.state.Save(deliveriesFile, deliveriesFormat, ds.stored()) != nil { // A finding tells that.
			again = time.After(stateEvery)
		}
	}
}

func (ds *deliveries) load(now time.Time) {
	var stored storedDeliveries
	if err := ds.state.LoadWithin(host.ReadWait, deliveriesFile, deliveriesFormat, &stored); err != nil && !errors.Is(err, fs.ErrNotExist) {
		ds.log.Warn().Err(err).Msg("it is unknown whether the last notifications were delivered")
	}

	for receiver, d := range stored.Failed {
		d.At, d.FailingSince = instants.Earlier(d.At, now), instants.Earlier(d.FailingSince, now) // The clock may have been set back.
		ds.merge(receiver, d)
	}
	for _, receiver := range stored.Confirmed {
		ds.merge(receiver, delivery{confirmed: true})
	}
}
