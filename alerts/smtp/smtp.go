// Package smtp sends notifications by mail, as text and HTML. All mails about one incident form a thread.
//
// With a login the connection must be encrypted and the server's certificate valid. Without a login it is encrypted if
// the server supports that, as usual between mail servers.
package smtp

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Config configures a mail server and the recipients.
type Config struct {
	Name     string
	Server   string // host or host:port, IPv6 as [address]:port; default port 587. On port 465 the connection is encrypted from the start
	User     string // "": no login
	Password remote.Secret
	From     string // "": User
	To       []string
	Timeout  time.Duration  // of one mail; 0: remote.DefaultTimeout
	Full     bool           // with addresses and names of guests
	Roots    *x509.CertPool // for the server's certificate; nil: those of the system
}

// Notifier sends mail. It implements alerts.Deliverer.
type Notifier struct {
	config Config
	host   string
	port   int
	worked atomic.Pointer[string] // the mechanism of the last login that succeeded
}

// implicitTLS is the port on which a connection is encrypted from the start: RFC 8314 section 3.3.
const implicitTLS = 465

// New checks the configuration.
func New(c Config) (*Notifier, error) {
	c.From = cmp.Or(c.From, c.User)
	c.Timeout = cmp.Or(c.Timeout, remote.DefaultTimeout)
	n := &Notifier{config: c, host: strings.Trim(c.Server, "[]"), port: 587}
	if host, port, err := net.SplitHostPort(c.Server); err == nil {
		n.host = host
		if n.port, err = strconv.Atoi(port); err != nil || n.port < 1 || n.port > 65535 {
			return nil, fmt.Errorf("%s: server: %q is not a port", c.Name, port)
		}
	}
	_, fromErr := mail.ParseAddress(c.From)
	switch {
	case n.host == "":
		return nil, fmt.Errorf("%s: server: missing", c.Name)
	case fromErr != nil:
		return nil, fmt.Errorf("%s: from: %q is not a mail address", c.Name, c.From)
	case len(c.To) == 0:
		return nil, fmt.Errorf("%s: to: missing", c.Name)
	case (c.User == "") != (c.Password == ""):
		return nil, fmt.Errorf("%s: set both user and password, or neither", c.Name)
	}
	for _, to := range c.To {
		if _, err := mail.ParseAddress(to); err != nil {
			return nil, fmt.Errorf("%s: to: %q is not a mail address", c.Name, to)
		}
	}
	if err := c.Password.Validate(); err != nil {
		return nil, fmt.Errorf("%s: password: %w", c.Name, err)
	}
	return n, nil
}

// String names the receiver.
func (n *Notifier) String() string { return n.config.Name }

// Notify is Deliver with only the thread of the Receipt.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	receipt, err := n.Deliver(ctx, note)
	return receipt.Thread, err
}

// Deliver sends one mail to all recipients that the server accepts. It fails if there is none. The thread is the
// Message-ID of the first mail about the incident.
func (n *Notifier) Deliver(ctx context.Context, note alerts.Notification) (alerts.Receipt, error) {
	password, err := n.config.Password.Value()
	if err != nil {
		return alerts.Receipt{}, err
	}
	m, err := n.mail(note)
	if err != nil {
		return alerts.Receipt{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, n.config.Timeout)
	defer cancel()
	rejected, err := n.send(ctx, m, password)
	if err != nil {
		return alerts.Receipt{}, n.withoutPassword(err, password)
	}

	receipt := alerts.Receipt{Thread: cmp.Or(note.Thread, m.GetMessageID())}
	if rejected != nil {
		receipt.Failures = n.withoutPassword(rejected, password).Error()
	}
	return receipt, nil
}

func (n *Notifier) mail(note alerts.Notification) (*gomail.Msg, error) {
	m := gomail.NewMsg()
	if err := errors.Join(m.From(n.config.From), m.To(n.config.To...)); err != nil {
		return nil, err
	}
	_, domain, _ := strings.Cut(n.config.From, "@")
	m.SetMessageIDWithValue(strings.ToLower(rand.Text()) + ".quorumwatch@" + strings.Trim(domain, "> "))
	if note.Thread != "" {
		m.SetGenHeader(gomail.HeaderInReplyTo, note.Thread)
		m.SetGenHeader(gomail.HeaderReferences, note.Thread)
	}
	m.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no out-of-office answers
	if note.Severity == checker.Critical && !note.Clear() && !note.Reunited {
		m.SetImportance(gomail.ImportanceHigh)
	}
	text := message.New(note, n.config.Full)
	m.Subject(text.Subject)
	m.SetDateWithValue(note.At)
	m.SetBodyString(gomail.TypeTextPlain, text.Text())
	m.AddAlternativeString(gomail.TypeTextHTML, text.HTML())
	return m, nil
}
