package alerts

import (
	"context"
	"errors"
	"hash/fnv"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Receiver sends the notifications for its Notifier.
type Receiver struct {
	config   Config
	wake     chan struct{} // signals a new Input
	memories chan Memory   // the latest Memory, waiting for save
	shown    atomic.Pointer[snapshot]

	mu     sync.Mutex // guards the fields below
	ledger ledger
	input  Input
	stats  Stats
	err    error // why the last call failed, or did not reach all recipients
}

// Config selects what a receiver gets.
type Config struct {
	Notifier     Notifier
	MinSeverity  checker.Severity      // lowest severity that an incident must have reached
	SendResolved bool                  // also send the end of incidents
	Repeat       time.Duration         // after which an open incident is sent again; 0: never
	Everyone     bool                  // the receiver gets the notifications of all nodes, and combines them; otherwise one agent sends for all
	Labels       Labels                // added to each notification
	RunbookURL   string                // of the user's own runbook; "": that of quorumwatch
	Load         func(v *Memory) error // reads the saved Memory; leaves v unchanged if there is none
	Save         func(v Memory) error  // saves v across restarts, as JSON
	Log          zerolog.Logger
}

// Input is the data from which notifications are derived.
type Input struct {
	Report *checker.Report
	Peers  []checker.PeerView // the latest bulletins of the other agents

	// Cluster replaces the Report's name of the cluster in notifications, but not in their keys; nil: it stays.
	Cluster *string
}

// Stats are counters of one receiver.
type Stats struct {
	Pending   int    // notifications due for the receiver, from any node
	Delivered uint64 // by this node since the start
	Failed    uint64 // failed calls, each of which is retried

	HandedOver uint64 // accepted without a confirmation, and not counted in Delivered; see Receipt
}

const (
	callTimeout = 125 * time.Second // just above the longest timeout that a receiver can have, 2 min
	stopTimeout = 3 * time.Second   // for a call or Save that is in progress when Run ends
	saveRetry   = 10 * time.Second  // pause after a failed Save
)

// NewReceiver returns a Receiver that does nothing until Run is called.
func NewReceiver(c Config) *Receiver {
	return &Receiver{config: c, ledger: ledger{config: c, id: ID(c.Notifier)}, wake: make(chan struct{}, 1), memories: make(chan Memory, 1)}
}

// ID returns a number for the receiver's name, the same on every node.
func ID(n Notifier) uint32 {
	name := fnv.New32a()
	_, _ = name.Write([]byte(n.String()))
	return name.Sum32()
}

// Name returns the receiver's name, without secrets.
func (r *Receiver) Name() string { return r.config.Notifier.String() }

// Update sets the current Input. It must be called a few times a second, even if nothing changes, and never blocks.
func (r *Receiver) Update(in Input) {
	r.mu.Lock()
	r.input = in
	r.mu.Unlock()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Stats returns the counters.
func (r *Receiver) Stats() Stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.stats
	s.Pending = len(r.ledger.due)
	return s
}

// Run sends notifications until ctx ends.
func (r *Receiver) Run(ctx context.Context) {
	r.load()
	saved := make(chan struct{})
	go func() { r.save(); close(saved) }()
	defer func() {
		close(r.memories)
		select {
		case <-saved:
		case <-time.After(stopTimeout): // the disk hangs
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		}
		for ctx.Err() == nil {
			d, ok := r.next(time.Now())
			r.queueSave()
			if !ok {
				break
			}
			r.send(ctx, d)
			r.queueSave()
		}
	}
}

func (r *Receiver) load() {
	if r.config.Load == nil {
		return
	}
	var m Memory
	if err := r.config.Load(&m); err != nil {
		r.config.Log.Warn().Err(err).Str("receiver", r.Name()).Msg("the list of sent notifications was lost: some may be sent again")
	}
	m.notAfter(time.Now())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ledger.restore(m)
	r.show(time.Now())
}

// next returns the notification to send now, if there is one.
func (r *Receiver) next(now time.Time) (due, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.input.Report == nil {
		return due{}, false
	}
	defer r.show(now)
	r.ledger.update(now, r.input)
	if d := r.ledger.next(now, r.input); d != nil {
		return *d, true
	}
	return due{}, false
}

// send makes one call. When the program ends, the call may continue for a moment, because it would be unknown whether
// an interrupted one succeeded.
func (r *Receiver) send(ctx context.Context, d due) {
	if to, ok := r.config.Notifier.(decliner); ok && to.Declines(d.Notification) {
		r.skip(time.Now(), d)
		return
	}

	call, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopTimeout, cancel) })()
	receipt, err := Deliver(call, r.config.Notifier, d.Notification)
	r.record(time.Now(), d, receipt, err)

	log := r.config.Log.With().Str("receiver", r.Name()).Str("incident", d.Key).Stringer("reason", d.Reason).Stringer("severity", d.Severity).Logger()
	switch {
	case err != nil:
		log.Warn().Err(err).Msg("notification not delivered, will retry")
	case receipt.Skipped:
		log.Info().Str("detail", receipt.Detail).Msg("notification not wanted by the receiver")
	case receipt.HandedOver:
		log.Info().Str("detail", receipt.Detail).Msg("notification handed over; its delivery is not confirmed")
	case receipt.Detail != "":
		log.Info().Str("detail", receipt.Detail).Msg("notification delivered")
	default:
		log.Info().Msg("notification delivered")
	}
	if err == nil && receipt.Failures != "" {
		log.Warn().Str("error", receipt.Failures).Msg("notification did not reach every recipient")
	}
}

// decliner is a Notifier that does not want every notification.
type decliner interface{ Declines(Notification) bool }

// skip records a notification that the receiver does not want as sent, so that no node sends it. It does not count as a delivery.
func (r *Receiver) skip(now time.Time, d due) {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.show(now)

	r.ledger.recordSent(now, d, Receipt{})
}

// record notes the result of a call.
func (r *Receiver) record(now time.Time, d due, receipt Receipt, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.show(now)

	if receipt.Skipped {
		r.ledger.recordSent(now, d, receipt)
		return
	}

	r.err = err
	if err != nil {
		r.stats.Failed++
		r.ledger.failed(now, d, err)
		return
	}

	r.ledger.delivered(now, d, receipt)
	if !receipt.HandedOver {
		r.stats.Delivered++
		return
	}

	r.stats.HandedOver++
	if receipt.Failures != "" {
		r.err = errors.New(receipt.Failures)
	}
}

// queueSave passes the Memory to the goroutine that saves it, if it has changed.
func (r *Receiver) queueSave() {
	r.mu.Lock()
	changed, m := r.ledger.changed, r.ledger.Memory
	m.Sent = maps.Clone(m.Sent)
	r.ledger.changed = false
	r.mu.Unlock()
	if !changed {
		return
	}
	select {
	case <-r.memories: // an older one that is not saved yet
	default:
	}
	r.memories <- m
}

// save saves each Memory, and retries until it succeeds. A disk that hangs or is full delays no notification.
func (r *Receiver) save() {
	var m Memory
	var again <-chan time.Time // nil: m is saved
	for open := true; open; {
		select {
		case next, ok := <-r.memories:
			if open = ok; ok {
				m = next
			} else if again == nil {
				return
			}
		case <-again:
		}
		if r.config.Save == nil {
			continue
		}
		err := r.config.Save(m)
		if err != nil && again == nil {
			r.config.Log.Warn().Err(err).Str("receiver", r.Name()).Msg("cannot save which notifications were sent: some may be sent again after a restart")
		}
		again = nil
		if err != nil {
			again = time.After(saveRetry)
		}
	}
}
