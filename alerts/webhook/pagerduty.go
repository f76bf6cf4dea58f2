package webhook

import (
	"cmp"
	"context"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// page sends the events for one notification to PagerDuty, which only notifies people of an alert that is new.
func (n *Notifier) page(ctx context.Context, note alerts.Notification) (alerts.Receipt, error) {
	if note.Clear() || note.Reunited { // It would page anew if somebody has resolved the alert after the repair.
		return alerts.Receipt{Open: true}, nil
	}

	// A trigger for an alert that somebody has acknowledged notifies nobody, so that alert has to end first.
	critical := note.Severity == checker.Critical || note.Late()
	replaces := note.Previous != checker.OK && (note.Reason == alerts.New || note.Late())
	if critical && (replaces || note.Reason == alerts.Worse) {
		if _, err := n.post(ctx, endOf(note), n.config.Channel); err != nil {
			return alerts.Receipt{}, err
		}
	}

	if _, err := n.post(ctx, note, n.config.Channel); err != nil {
		return alerts.Receipt{}, err
	}
	return alerts.Receipt{Open: triggers(note), Thread: threadOf(note)}, nil
}

// triggers reports whether a notification opens or updates an alert. PagerDuty drops a resolve without an open alert,
// so an incident that it has missed needs one, too.
func triggers(note alerts.Notification) bool { return note.Status == alerts.Firing || note.Late() }

// endOf returns the notification that only resolves the alert of another one.
func endOf(note alerts.Notification) alerts.Notification {
	note.Status = alerts.Resolved
	note.Reason = alerts.Over
	note.Severity = checker.OK
	note.Unheard = false
	return note
}

// pagerduty opens, updates and closes an alert, identified by its key:
// https://developer.pagerduty.com/docs/send-alert-event
func pagerduty(r *request) {
	body := object{"routing_key": r.token, "event_action": "trigger", "dedup_key": format.Clip(keyOf(r.Notification), 255)}
	r.body = body
	if !triggers(r.Notification) {
		body["event_action"] = "resolve"
		return
	}

	source := "quorumwatch"
	if r.Report != nil && r.Report.Cluster.Name != "" {
		source = r.Report.Cluster.Name
	}

	details := object{"text": r.message.Body("")}
	if len(r.Labels) > 0 {
		details["labels"] = r.Labels
	}

	body["client"] = "quorumwatch"
	body["payload"] = object{
		"summary": format.Clip(r.message.Subject, 1024), "source": cmp.Or(r.Labels[alerts.ClusterLabel], source),
		"severity":  level(r.Notification, "critical", "warning", "critical"),
		"timestamp": r.At.UTC(), "class": r.Incident.Cause, "custom_details": details,
	}

	links := []object{{"href": r.message.Runbook, "text": "Runbook"}}
	if r.message.Page != "" {
		links = append(links, object{"href": r.message.Page, "text": "Incident page"})
	}
	body["links"] = links
}
