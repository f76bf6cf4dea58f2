package webhook

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"text/template"

	"golang.org/x/net/http/httpguts"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/alerts/remote"
)

// Notifier posts to one receiver. It implements alerts.Notifier.
type Notifier struct {
	config   Config
	service  service
	client   *remote.Client
	template *template.Template // nil: the service's own format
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
	text, err := remote.ReadFile(n.config.TemplateFile, remote.MaxFile)
	if err != nil {
		return err
	}
	// {{json .title}} quotes strings for JSON.
	n.template, err = template.New(n.config.TemplateFile).Option("missingkey=error").
		Funcs(template.FuncMap{"json": toJSON}).Parse(string(text))
	if err != nil {
		return err
	}
	_, err = n.object(alerts.Notification{})
	return err
}

func toJSON(v any) (string, error) {
	b, err := json.Marshal(v)
	return string(b), err
}

// String names the receiver.
func (n *Notifier) String() string { return n.config.Name }

// Notify makes one POST.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	r := request{Notification: note, message: message.New(note, n.config.Full), channel: n.config.Channel}
	if r.url, err = cmp.Or(n.config.URL, remote.Secret(n.service.url)).Value(); err != nil {
		return "", err
	}
	if r.token, err = n.config.Token.Value(); err != nil {
		return "", err
	}
	if r.header, err = n.header(); err != nil {
		return "", err
	}
	n.service.render(&r)
	var body []byte
	if n.config.Service == "" {
		body, err = n.object(note)
	} else {
		body, err = json.Marshal(r.body)
	}
	if err != nil {
		return "", err
	}
	answer, err := n.client.Call(ctx, http.MethodPost, r.url, r.header, body)
	if err != nil || n.service.thread == nil {
		return "", err
	}
	return n.service.thread(answer)
}

// object returns the JSON object for a notification, or the output of the template.
func (n *Notifier) object(note alerts.Notification) ([]byte, error) {
	data, err := json.Marshal(NewBody(note, n.config.Full))
	if err != nil {
		return nil, err
	}
	if !n.config.Full {
		data = []byte(message.WithoutAddresses(string(data)))
	}
	if n.template == nil {
		return data, nil
	}
	// Templates use the field names of the JSON object; null is false.
	var fields map[string]any
	if err := json.Unmarshal(data, &fields); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	if err := n.template.Execute(&out, fields); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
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
