// Package alertmanager posts incidents to Prometheus' Alertmanager (API v2).
//
// Every node posts its own copy with equal labels, as Alertmanager expects, which combines them into one alert. While
// an incident is open, its alert is posted again every Repeat. Otherwise it ends after a few minutes, so that no alert
// stays open forever when an agent stops.
package alertmanager

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/alerts/remote"
	"github.com/quorumwatch/quorumwatch/checker"
)

// Config describes the instances of one Alertmanager.
type Config struct {
	Name    string
	URLs    []remote.Secret // of all instances; they exchange their alerts, but some may be unreachable
	Timeout time.Duration
	Full    bool // with addresses and names of guests
}

// Notifier posts to all instances. It implements alerts.Notifier.
type Notifier struct {
	config Config
	client *remote.Client
	posted map[string]checker.Severity // severity of the open alert of an incident, by the incident's key
}

// Repeat is the interval at which the alerts of open incidents are posted again. An alert that is not posted again ends
// after endsAfter.
const (
	Repeat    = time.Minute
	endsAfter = 5 * time.Minute
)

// New checks the configuration.
func New(c Config) (*Notifier, error) {
	if len(c.URLs) == 0 {
		return nil, fmt.Errorf("%s: urls: missing", c.Name)
	}
	for _, u := range c.URLs {
		if err := u.ValidateURL(); err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err)
		}
	}
	return &Notifier{config: c, client: remote.NewClient(c.Timeout), posted: map[string]checker.Severity{}}, nil
}

// String names the receiver.
func (n *Notifier) String() string { return n.config.Name }

// alert is an alert in the format of the API. Its labels identify it.
type alert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

// Notify posts the incident's alert. It succeeds if at least one instance accepts the alert.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	body, err := json.Marshal(n.alerts(time.Now(), note))
	if err != nil {
		return "", err
	}
	errs := make([]error, len(n.config.URLs))
	var calls sync.WaitGroup
	for i, u := range n.config.URLs {
		calls.Go(func() { errs[i] = n.post(ctx, u, body) })
	}
	calls.Wait()
	for i, err := range errs {
		if err == nil {
			n.posted[note.Key] = note.Severity
			if note.Status == alerts.Resolved {
				delete(n.posted, note.Key)
			}
			return "", nil
		}
		if len(errs) > 1 {
			errs[i] = fmt.Errorf("instance %d: %w", i+1, err)
		}
	}
	return "", errors.Join(errs...)
}

func (n *Notifier) post(ctx context.Context, u remote.Secret, body []byte) error {
	address, err := u.Value()
	if err != nil {
		return err
	}
	_, err = n.client.Call(ctx, http.MethodPost, strings.TrimSuffix(address, "/")+"/api/v2/alerts", http.Header{"Content-Type": {"application/json"}}, body)
	return err
}

// alerts returns the incident's current alert. The severity is a label, because alerts are routed by it. When it
// changes, the result also contains the end of the alert with the previous one.
func (n *Notifier) alerts(now time.Time, note alerts.Notification) []alert {
	note.Reason = alerts.New // an alert describes the current state, not the change
	m := message.New(note, n.config.Full)
	of := func(s checker.Severity, ends time.Time) alert {
		a := alert{StartsAt: note.Since.UTC(), EndsAt: ends.UTC()}
		a.Labels = map[string]string{"alertname": "Quorumwatch", "incident": note.Key, "severity": s.String()}
		if note.Report != nil && note.Report.Cluster.Name != "" {
			a.Labels["cluster"] = note.Report.Cluster.Name
		}
		a.Annotations = map[string]string{"summary": m.Subject, "description": m.Text(), "runbook_url": m.Runbook}
		return a
	}
	before, known := n.posted[note.Key]
	var out []alert
	switch {
	case note.Status != alerts.Resolved:
		out = append(out, of(note.Severity, now.Add(endsAfter)))
	case !known: // posted before this agent started
		before, known = note.Worst, true
	}
	if known && (note.Status == alerts.Resolved || before != note.Severity) {
		out = append(out, of(before, now))
	}
	return out
}
