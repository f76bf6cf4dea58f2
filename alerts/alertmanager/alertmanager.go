// Package alertmanager posts incidents to Prometheus' Alertmanager (API v2).
//
// Every node posts its own copy with equal labels, as Alertmanager expects, which combines them into one alert. While
// an incident is open, its alert is posted again every Repeat. A warning that is not posted again ends after a few
// minutes. A critical alert stays until an agent posts its end, because agents also fall silent when their nodes are
// fenced, and Alertmanager reports an alert that expires as resolved.
package alertmanager

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Config describes the instances of one Alertmanager.
type Config struct {
	Name    string
	URLs    []remote.Secret // of all instances, because they do not exchange alerts
	Timeout time.Duration
	Full    bool // with addresses and names of guests

	// NoEnds says that the end of an incident is never sent, so that critical alerts have to expire as well.
	NoEnds bool
}

// Notifier posts to all instances. It implements alerts.Deliverer.
type Notifier struct {
	config    Config
	client    *remote.Client
	instances []instance
}

// instance is one Alertmanager.
type instance struct {
	url  remote.Secret
	open map[string]posted // by the key of the incident
}

// posted is an alert that an instance has accepted.
type posted struct {
	severity checker.Severity
	ends     time.Time
}

// Repeat is the interval at which the alerts of open incidents are posted again. An alert that is not posted again ends
// after endsAfter.
const (
	Repeat    = time.Minute
	endsAfter = 5 * time.Minute

	// criticalEndsAfter takes the place of endsAfter for a critical alert. It only removes the alert of an agent that
	// never returns.
	criticalEndsAfter = 7 * 24 * time.Hour

	// endsEarlyBy dates the end of an alert back. If this node's clock is ahead of Alertmanager's, an end at the present
	// time lies in its future. It would then keep the later end that it has (Alert.Merge), and the alert would go on firing.
	endsEarlyBy = time.Minute

	// onceFor is the life of an alert that is posted only once. Alertmanager notifies nobody of an alert that ends
	// before its group is next sent, which by default takes up to five minutes (group_interval).
	onceFor = 6 * time.Minute
)

// New checks the configuration.
func New(c Config) (*Notifier, error) {
	if len(c.URLs) == 0 {
		return nil, fmt.Errorf("%s: urls: missing", c.Name)
	}

	n := &Notifier{config: c, client: remote.NewClient(c.Timeout)}
	for _, u := range c.URLs {
		if err := u.ValidateURL(); err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err)
		}
		n.instances = append(n.instances, instance{url: u, open: map[string]posted{}})
	}
	return n, nil
}

// String names the receiver.
func (n *Notifier) String() string { return n.config.Name }

// alert is an alert in the format of the API. Its labels identify it.
type alert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`

	GeneratorURL string `json:"generatorURL,omitempty"` // Alertmanager shows it as the source.
}

// Notify is Deliver with only the thread of the Receipt.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	receipt, err := n.Deliver(ctx, note)
	return receipt.Thread, err
}

// Deliver posts the incident's alert to all instances. It succeeds if at least one accepts the alert, because each
// notifies people. The end of an incident must also reach every instance that still has the alert, which would
// otherwise report it as firing again.
func (n *Notifier) Deliver(ctx context.Context, note alerts.Notification) (alerts.Receipt, error) {
	thread := keepLabels(&note)

	now := time.Now()
	errs := make([]error, len(n.instances))

	var calls sync.WaitGroup
	for i, in := range n.instances {
		calls.Go(func() { errs[i] = n.post(ctx, now, in, note) })
	}
	calls.Wait()

	var failures []string
	stillFiring := false
	for i, err := range errs {
		if err == nil {
			continue
		}
		if len(errs) > 1 {
			errs[i] = fmt.Errorf("instance %d: %w", i+1, err)
		}
		failures = append(failures, errs[i].Error())

		_, open := n.instances[i].open[note.Key]
		stillFiring = stillFiring || open && note.Status == alerts.Resolved && !note.Late()
	}

	if len(failures) == len(errs) || stillFiring {
		return alerts.Receipt{}, errors.Join(errs...)
	}
	if len(failures) > 0 {
		return alerts.Receipt{Thread: thread, Detail: "not by " + strings.Join(failures, "; ")}, nil
	}
	return alerts.Receipt{Thread: thread}, nil
}

// keepLabels gives a notification the labels with which its alert was opened, and returns them as the thread.
func keepLabels(note *alerts.Notification) (thread string) {
	var opened alerts.Labels
	if json.Unmarshal([]byte(note.Thread), &opened) == nil {
		note.Labels = opened
	}

	text, _ := json.Marshal(note.Labels) // A map of strings is always valid.
	return string(text)
}

// post sends a notification to one instance, and notes which alert it then has.
func (n *Notifier) post(ctx context.Context, now time.Time, in instance, note alerts.Notification) error {
	maps.DeleteFunc(in.open, func(_ string, p posted) bool { return now.After(p.ends) })

	address, err := in.url.Value()
	if err != nil {
		return err
	}
	next := n.current(now, note)
	body, err := json.Marshal(n.alerts(now, note, in.open[note.Key], next))
	if err != nil {
		return err
	}

	header := http.Header{"Content-Type": {"application/json"}}
	_, err = n.client.Call(ctx, http.MethodPost, strings.TrimSuffix(address, "/")+"/api/v2/alerts", header, body)
	if err != nil {
		return remote.WithReason(err, address)
	}

	in.open[note.Key] = next
	if next.severity == checker.OK {
		delete(in.open, note.Key)
	}
	return nil
}

// current returns the alert that an instance should have after a notification; the zero value if none.
func (n *Notifier) current(now time.Time, note alerts.Notification) posted {
	switch {
	case note.Late():
		return posted{severity: checker.Critical, ends: now.Add(onceFor)}
	case note.Status == alerts.Resolved:
		return posted{}
	case isTest(note):
		return posted{severity: note.Severity, ends: now.Add(onceFor)}
	case note.Severity == checker.Critical && !n.config.NoEnds:
		return posted{severity: note.Severity, ends: now.Add(criticalEndsAfter)}
	}
	return posted{severity: note.Severity, ends: now.Add(endsAfter)}
}

// isTest reports whether a notification is about no incident.
func isTest(note alerts.Notification) bool { return note.Incident.Key == "" }

// alerts returns the incident's next alert, if it has one. The severity is a label, because alerts are routed by it.
// When it changes, the result also contains the end of the alert with the previous one.
func (n *Notifier) alerts(now time.Time, note alerts.Notification, before, next posted) []alert {
	if note.Status == alerts.Firing {
		note.Reason = alerts.New // an alert describes the current state, not the change
	}
	m := message.New(note, n.config.Full)

	of := func(s checker.Severity, ends time.Time) alert {
		a := alert{StartsAt: note.Since.UTC(), EndsAt: ends.UTC()}
		if latest := instants.Earlier(now, ends); a.StartsAt.After(latest) { // Alertmanager refuses an end before the start.
			a.StartsAt = latest.UTC()
		}

		a.Labels = map[string]string{"alertname": "Quorumwatch", "incident": note.Key, "severity": s.String()}
		if note.Report != nil && note.Report.Cluster.Name != "" {
			a.Labels["cluster"] = note.Report.Cluster.Name
		}
		maps.Copy(a.Labels, note.Labels)
		if isTest(note) { // a second test would otherwise be the same alert, and notify nobody
			a.Labels["test"] = note.Since.UTC().Format(time.RFC3339)
		}

		a.Annotations = map[string]string{"summary": m.Subject, "description": m.Text(), "runbook_url": m.Runbook}
		a.GeneratorURL = m.Page
		return a
	}

	// The alert may have been posted before this agent started.
	previous := cmp.Or(before.severity, note.Previous)
	if next.severity == checker.OK {
		previous = cmp.Or(previous, note.Worst)
	}

	var out []alert
	if next.severity != checker.OK {
		out = append(out, of(next.severity, next.ends))
	}
	if previous != checker.OK && previous != next.severity {
		out = append(out, of(previous, now.Add(-endsEarlyBy)))
	}
	return out
}
