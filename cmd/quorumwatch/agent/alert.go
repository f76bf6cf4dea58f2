package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// notifier passes the newest Report to every receiver.
type notifier struct {
	settings func() *Settings
	reports  *latestReport
	role     *role
	state    *statedir.Dir
	log      zerolog.Logger

	deliveries *deliveries

	// clusterName names the cluster in messages about hosts, whose Report has only a placeholder. It returns "" if this
	// host is in no cluster, and is nil for the agent of a cluster.
	clusterName func() string

	// told notes messages that receivers have got.
	told func(...feedback.Message)

	receivers atomic.Pointer[receivers]
	ledgers   sync.Map // It has the ledger of each receiver, by file name.
}

func newNotifier(settings func() *Settings, reports *latestReport, role *role, state *statedir.Dir, deliveries *deliveries, log zerolog.Logger) *notifier {
	n := &notifier{settings: settings, reports: reports, role: role, state: state, deliveries: deliveries, log: log, told: func(...feedback.Message) {}}
	n.receivers.Store(n.newReceivers())
	return n
}

// run replaces all receivers after a reload, and the new ones continue from the same ledgers. It also replaces them when
// this agent leaves standby, to continue from the ledgers that the other agent left in state_dir.
func (n *notifier) run(ctx context.Context, liveness *liveness) error {
	stop := n.receivers.Load().run(ctx)
	defer func() { stop() }()

	renew := func() {
		stop()
		n.receivers.Store(n.newReceivers())
		stop = n.receivers.Load().run(ctx)
	}

	standby := false
	for {
		if n.receivers.Load().settings != n.settings() {
			renew()
		}

		liveness.idle()
		select {
		case <-ctx.Done():
			return nil
		case <-n.reports.fresh:
		}
		liveness.busy()

		if n.role.standby.Load() {
			standby = true
			continue
		}
		if standby {
			standby = false
			n.ledgers.Clear()
			renew()
		}

		// The other agents take over as soon as they hear that this one stops, so its messages would arrive twice.
		if !n.role.leaving.Load() {
			n.update()
		}
	}
}

// update gives the newest Report to the receivers.
func (n *notifier) update() {
	in := alerts.Input{Report: n.reports.Latest(), Peers: valueOf(&n.reports.peers)}
	if n.clusterName != nil {
		in.Cluster = new(n.clusterName())
	}

	n.deliveries.follow(n.settings().Receivers, in.Peers)
	for _, r := range n.receivers.Load().all {
		r.Update(in)
	}
}

// share adds to this node's bulletin what its receivers have been sent.
func (n *notifier) share(now time.Time, v *mesh.PeerStatus) {
	for _, r := range n.receivers.Load().all {
		r.Publish(now, v)
	}
	n.deliveries.share(now, n.settings().Receivers, v)
}

// receivers are the receivers that one version of the settings configures.
type receivers struct {
	settings *Settings
	all      []*alerts.Receiver
}

// ledgerFormat is the format of the files told-*.json. An added field needs no new one: see package statedir.
const ledgerFormat = 1

// newReceivers returns the receivers of the current settings. Their ledgers are in state_dir, and in memory in case the disk is full.
func (n *notifier) newReceivers() *receivers {
	out := &receivers{settings: n.settings()}
	told := func(messages ...feedback.Message) { n.told(messages...) } // The first receivers are older than n.told.

	for k, c := range out.settings.Receivers {
		file := fmt.Sprintf("told-%08x.json", alerts.ID(c.Notifier))
		c.Notifier = recordingNotifier{Notifier: c.Notifier, number: k + 1, told: told, deliveries: n.deliveries, refreshed: c.Everyone}
		c.Log = n.log
		c.Load = func(v *alerts.Memory) error {
			if ledger, ok := n.ledgers.Load(file); ok {
				*v = ledger.(alerts.Memory)
				return nil
			}
			if err := n.state.LoadWithin(host.ReadWait, file, ledgerFormat, v); !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return nil
		}
		c.Save = func(v alerts.Memory) error {
			n.ledgers.Store(file, v)
			if r := n.reports.Latest(); r != nil {
				told(feedback.Heard(r.Node.ID, k+1, v)...)
			}
			return n.state.Save(file, ledgerFormat, v)
		}
		out.all = append(out.all, alerts.NewReceiver(c))
	}
	return out
}

// run runs all receivers until stop is called. stop returns when they have ended.
func (r *receivers) run(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, one := range r.all {
		running.Go(func() { one.Run(ctx) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// newReceiverMetrics returns a Collector of the notifications to each receiver.
func newReceiverMetrics(n *notifier) prometheus.Collector {
	return &receiverMetrics{
		notifier: n,
		total: prometheus.NewDesc("quorumwatch_notifications_total",
			"Notifications that this node sent to a receiver: delivered, handed over without a confirmation, or failed and retried.", []string{"receiver", "result"}, nil),
		pending: prometheus.NewDesc("quorumwatch_notifications_pending",
			"Notifications that are still pending for a receiver, from any node.", []string{"receiver"}, nil),
		retries: prometheus.NewDesc("quorumwatch_notification_retries_total",
			"Failed calls to a receiver that are retried.", []string{"receiver"}, nil),
	}
}

type receiverMetrics struct {
	notifier                *notifier
	total, pending, retries *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (m *receiverMetrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- m.total
	ch <- m.pending
	ch <- m.retries
}

// Collect implements prometheus.Collector. It includes series that are 0, because a rate needs a first value.
func (m *receiverMetrics) Collect(ch chan<- prometheus.Metric) {
	for _, r := range m.notifier.receivers.Load().all {
		name, s := r.Name(), r.Stats()
		for result, n := range map[string]uint64{"delivered": s.Delivered, "handed_over": s.HandedOver, "failed": s.Failed} {
			ch <- prometheus.MustNewConstMetric(m.total, prometheus.CounterValue, float64(n), name, result)
		}
		ch <- prometheus.MustNewConstMetric(m.pending, prometheus.GaugeValue, float64(s.Pending), name)
		ch <- prometheus.MustNewConstMetric(m.retries, prometheus.CounterValue, float64(s.Failed), name)
	}
}

// undelivered returns the critical incident that no receiver has delivered yet, if any.
func (n *notifier) undelivered() checker.Undelivered {
	u := checker.Undelivered{HandedOver: true}
	var why []string
	for _, r := range n.receivers.Load().all {
		since, err := r.Undelivered()
		if since.IsZero() {
			return checker.Undelivered{}
		}
		u.HandedOver = u.HandedOver && errors.Is(err, alerts.ErrUnconfirmed)
		if since.After(u.Since) {
			u.Since = since
		}
		if err != nil {
			why = append(why, fmt.Sprintf("%s: %v", r.Name(), err))
		}
	}
	u.Why = strings.Join(why, "; ")
	return u
}
