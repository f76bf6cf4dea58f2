package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	"golang.org/x/net/http/httpguts"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Notifier posts to one receiver. It implements alerts.Deliverer.
type Notifier struct {
	config   Config
	service  service
	client   *remote.Client
	template *Template // nil: the service's own format
	literals []string  // words of the template that may be secrets
}

// New checks the configuration and reads the template.
func New(c Config) (*Notifier, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", c.Name, err)
	}
	n := &Notifier{config: c, client: remote.NewClient(c.Timeout)}
	n.service, _ = c.service()
	if c.TemplateFile != "" {
		if err := n.readTemplate(); err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err)
		}
	}
	return n, nil
}

func (n *Notifier) readTemplate() error {
	text, err := n.config.templateText()
	if err != nil {
		return err
	}
	n.literals = tokenLike.FindAllString(text, -1)

	n.template, err = ParseTemplate(n.config.TemplateFile, text)
	if err != nil {
		return err
	}
	_, err = n.object(alerts.Notification{Labels: n.config.Labels})
	return err
}

// tokenLike matches the words that are long, or have a digit among at least six characters.
var tokenLike = lazyregexp.New(`[\w-]{20,}|[\w-]{5,}\d[\w-]*|[\w-]*\d[\w-]{5,}`)

// String names the receiver.
func (n *Notifier) String() string { return n.config.Name }

// Notify is Deliver with only the thread of the Receipt. It leaves no alert open about an incident that has ended.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	receipt, err := n.Deliver(ctx, note)
	if err == nil && receipt.Open && note.Late() {
		_, err = n.Deliver(ctx, endOf(note))
	}
	return receipt.Thread, err
}

// Deliver sends one notification. That is one POST, unless the service needs more.
func (n *Notifier) Deliver(ctx context.Context, note alerts.Notification) (alerts.Receipt, error) {
	if n.config.Service == "pagerduty" {
		return n.page(ctx, note)
	}

	receipt := alerts.Receipt{HandedOver: n.service.queues != "", Detail: n.service.queues}
	if n.config.Service == "" {
		receipt.Thread = threadOf(note)
	}

	answer, err := n.post(ctx, note, n.config.Channel)
	if chat := movedTo(err); chat != "" && n.config.Service == "telegram" {
		receipt.Detail = fmt.Sprintf("the group has become a supergroup: set channel to %q", chat)
		answer, err = n.post(ctx, note, chat)
	}

	if err == nil && n.service.thread != nil {
		receipt.Thread, err = n.service.thread(answer)
	}
	if err != nil {
		return alerts.Receipt{}, err
	}
	return receipt, nil
}

// post makes one POST, and returns the body of the answer.
func (n *Notifier) post(ctx context.Context, note alerts.Notification, channel string) (answer []byte, err error) {
	r := request{Notification: note, message: message.New(note, n.config.Full), channel: channel}
	if r.url, err = cmp.Or(n.config.URL, remote.Secret(n.service.url)).Value(); err != nil {
		return nil, err
	}
	if r.token, err = n.config.Token.Value(); err != nil {
		return nil, err
	}
	if r.header, err = n.header(); err != nil {
		return nil, err
	}
	secrets := n.secrets(&r)

	n.service.render(&r)
	if r.err != nil {
		return nil, r.err
	}

	var body []byte
	if n.config.Service == "" {
		body, err = n.object(note)
	} else {
		body, err = json.Marshal(r.body)
	}
	if err != nil {
		return nil, err
	}

	answer, err = n.client.Call(ctx, http.MethodPost, r.url, r.header, body)
	return answer, remote.WithReason(err, secrets...)
}

// secrets returns what no error may show of a request that has not been rendered yet.
func (n *Notifier) secrets(r *request) []string {
	out := append(slices.Clone(n.literals), r.token)
	if n.config.URL != "" {
		out = append(out, r.url)
	}
	for name, values := range r.header {
		if name != "Content-Type" {
			out = append(out, values...)
		}
	}
	return out
}

// object returns the JSON object for a notification, or the output of the template.
func (n *Notifier) object(note alerts.Notification) ([]byte, error) {
	data, err := json.Marshal(NewBody(note, n.config.Full))
	if err != nil {
		return nil, err
	}
	if !n.config.Full {
		data = []byte(message.Brief(string(data), note.Report, note.Labels.String(), note.RunbookURL))
	}
	if n.template == nil {
		return data, nil
	}
	return n.template.Execute(data, reflect.TypeFor[Body]())
}

func (n *Notifier) header() (http.Header, error) {
	out := http.Header{}
	for _, h := range n.config.Headers {
		value, err := h.Value.Value()
		if err != nil {
			return nil, fmt.Errorf("header %s: %w", h.Name, err)
		}
		if !httpguts.ValidHeaderFieldValue(value) {
			return nil, fmt.Errorf("header %s: not a header value", h.Name)
		}
		out.Add(h.Name, value)
	}
	if out.Get("Content-Type") == "" {
		out.Set("Content-Type", "application/json")
	}
	return out, nil
}
