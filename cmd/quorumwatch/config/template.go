package config

import (
	"encoding/json"
	"reflect"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// tryTemplate renders each kind of message with the template of a webhook, and returns the first failure, or nil.
func tryTemplate(c webhook.Config) *Problem {
	if c.Template == nil {
		text, err := remote.ReadFile(c.TemplateFile, remote.MaxFile)
		if err != nil {
			return problem("", "%v", err)
		}
		c.Template = new(string(text))
	}

	template, err := webhook.ParseTemplate(c.TemplateFile, *c.Template)
	if err != nil {
		return problem("", "%v", err)
	}

	for _, sample := range sampleMessages(c.Labels) {
		object, err := json.Marshal(sample.body)
		if err == nil {
			_, err = template.Execute(object, reflect.TypeFor[webhook.Body]())
		}
		if err != nil {
			hint := "put a field that may be null or empty into {{with}}; " + manual.Page("webhook.md") + " lists the fields"
			return problem(hint, "%s cannot be sent: %v", sample.name, err)
		}
	}

	return nil
}

type sampleMessage struct {
	name string
	body webhook.Body
}

// sampleMessages returns each kind of message. Together they take the branches that a template is likely to have.
func sampleMessages(labels alerts.Labels) []sampleMessage {
	const text = "a sample"

	warning := webhook.NewBody(alerts.Notification{Severity: checker.Warning, Worst: checker.Warning, Labels: labels}, false)
	warning.Key, warning.Cluster, warning.Title, warning.Advice, warning.Page = text, text, text, text, text
	warning.Reporter = checker.NodeRef{ID: 1, Name: "n1"}
	warning.Timeline = []incident.Event{{What: text}, {What: text}}
	warning.Findings = []checker.Finding{{Code: warning.Code}, {Code: checker.CodePathGap}}
	warning.Symptoms = warning.Findings[1:]
	warning.Token = webhook.Token{Timeout: new(checker.Seconds(3e9)), WorstGap: new(checker.Seconds(1.5e9)), Share: new(0.5)}
	warning.Votes = webhook.Votes{Quorate: new(true), Total: new(3), Needed: new(2), Spare: new(1)}

	critical := warning
	critical.Severity, critical.Worst = checker.Critical, checker.Critical

	cut := critical
	cut.Cause, cut.Kind = incident.Cut, (&checker.Incident{Cause: incident.Cut}).Traits().Kind
	cut.Outcome = &webhook.Outcome{Text: text, Keeps: []string{"n2", "n3"}, Loses: []string{"n1"}}

	result := cut
	result.Reason, result.Result = alerts.Worse, outage.ResultStopped
	result.Outcome = &webhook.Outcome{Happened: true, Text: text, Keeps: cut.Outcome.Keeps, Loses: cut.Outcome.Loses}
	result.Votes = webhook.Votes{Quorate: new(false), Total: new(1), Needed: new(2)}

	allClear := cut
	allClear.Reason, allClear.Clear, allClear.Outcome = alerts.Update, true, nil
	allClear.Findings, allClear.Symptoms = []checker.Finding{}, []checker.Finding{}

	end := allClear
	end.Status, end.Reason, end.Severity, end.Clear = alerts.Resolved, alerts.Over, checker.OK, false

	because := func(reason alerts.Reason, b webhook.Body) webhook.Body {
		b.Reason = reason
		return b
	}

	return []sampleMessage{
		{"a warning", warning},
		{"a critical notification", critical},
		{"the notification about a network partition", cut},
		{"the result of a network partition", result},
		{"the all-clear", allClear},
		{"an update", because(alerts.Update, warning)},
		{"a reminder", because(alerts.Repeat, critical)},
		{"a reminder with another cause", because(alerts.NewCause, critical)},
		{"the notification that a fault has eased", because(alerts.Eased, warning)},
		{"the closing notification", end},
	}
}
