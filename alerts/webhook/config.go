package webhook

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Config configures one receiver.
type Config struct {
	Name         string        // of the receiver in logs; not a secret
	Service      string        // a key of services, such as ntfy; "": the output of the template, or the JSON object
	URL          remote.Secret // http or https; "": the service's public address, if there is one
	Token        remote.Secret // for services that require one
	Channel      string        // recipient within the service: a chat of Telegram, a channel of Slack
	Headers      []Header      // of each request; the default Content-Type is application/json
	Timeout      time.Duration // of one delivery, from dialing to the answer; 0: remote.DefaultTimeout
	Full         bool          // with addresses and names of guests
	TemplateFile string        // Go text/template that produces the request's body from the fields of the JSON object; "": the object itself
	Template     *string       // content of TemplateFile; nil: New reads the file
	Labels       alerts.Labels // that the notifications will have, so that the template may use them
}

func (c Config) templateText() (string, error) {
	if c.Template != nil {
		return *c.Template, nil
	}

	text, err := remote.ReadFile(c.TemplateFile, remote.MaxFile)
	return string(text), err
}

// Header is one HTTP header.
type Header struct {
	Name  string
	Value remote.Secret
}

// Validate checks the configuration without reading files or variables. Errors do not contain values that may be
// secret.
func (c Config) Validate() error {
	s, ok := c.service()
	if !ok {
		return errors.New("unknown service")
	}
	switch {
	case c.URL == "" && s.url == "":
		return errors.New("url: missing")
	case c.Token == "" && s.token:
		return errors.New("token: missing")
	case c.Channel == "" && s.channel:
		return errors.New("channel: missing")
	}
	if c.URL != "" {
		if err := c.URL.ValidateURL(); err != nil {
			return err
		}
	}
	if err := c.Token.Validate(); err != nil {
		return fmt.Errorf("token: %w", err)
	}
	for i, h := range c.Headers {
		if !httpguts.ValidHeaderFieldName(h.Name) { // may contain the value too, so the error does not quote it
			return fmt.Errorf("headers[%d]: name: not a header name", i)
		}
		if err := h.Value.Validate(); err != nil || h.Value == "" || !httpguts.ValidHeaderFieldValue(string(h.Value)) {
			return errors.Join(fmt.Errorf("header %s: not a header value", h.Name), err)
		}
	}
	return nil
}
