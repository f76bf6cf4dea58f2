// Package smtp sends notifications by mail, as text and HTML. All mails about one incident form a thread.
//
// With a login the connection must be encrypted and the server's certificate valid. Without a login it is encrypted if
// the server supports that, as usual between mail servers.
package smtp

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/alerts/remote"
	"github.com/quorumwatch/quorumwatch/checker"
)

// Config configures a mail server and the recipients.
type Config struct {
	Name     string
	Server   string // host or host:port; default port 587. On port 465 the connection is encrypted from the start
	User     string // "": no login
	Password remote.Secret
	From     string // "": User
	To       []string
	Timeout  time.Duration  // of one mail; 0: remote.DefaultTimeout
	Full     bool           // with addresses and names of guests
	Roots    *x509.CertPool // for the server's certificate; nil: those of the system
}

// Notifier sends mail. It implements alerts.Notifier.
type Notifier struct {
	config Config
	host   string
	port   int
}

// implicitTLS is the port on which a connection is encrypted from the start: RFC 8314 section 3.3.
const implicitTLS = 465

// New checks the configuration.
func New(c Config) (*Notifier, error) {
	c.From = cmp.Or(c.From, c.User)
	c.Timeout = cmp.Or(c.Timeout, remote.DefaultTimeout)
	n := &Notifier{config: c, host: c.Server, port: 587}
	if host, port, err := net.SplitHostPort(c.Server); err == nil {
		n.host = host
		if n.port, err = strconv.Atoi(port); err != nil {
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

// Notify sends one mail to all recipients. The thread is the Message-ID of the first mail about the incident.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	password, err := n.config.Password.Value()
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, n.config.Timeout)
	defer cancel()
	m, err := n.mail(note)
	if err != nil {
		return "", err
	}
	client, err := n.client(password)
	if err != nil {
		return "", err
	}
	if err := client.DialAndSendWithContext(ctx, m); err != nil {
		return "", withoutPassword(err, n.config.User, password)
	}
	return cmp.Or(note.Thread, m.GetMessageID()), nil
}

func (n *Notifier) client(password string) (*gomail.Client, error) {
	security := &tls.Config{ServerName: n.host, RootCAs: n.config.Roots, MinVersion: tls.VersionTLS12}
	options := []gomail.Option{gomail.WithTimeout(n.config.Timeout), gomail.WithTLSConfig(security), gomail.WithPort(n.port)}
	switch {
	case n.port == implicitTLS:
		options = append(options, gomail.WithSSL())
	case password != "":
		options = append(options, gomail.WithTLSPolicy(gomail.TLSMandatory))
	default:
		security.InsecureSkipVerify = true // an unverified certificate is better than no encryption
		options = append(options, gomail.WithTLSPolicy(gomail.TLSOpportunistic))
	}
	if password != "" {
		options = append(options, gomail.WithSMTPAuth(gomail.SMTPAuthAutoDiscover), gomail.WithUsername(n.config.User), gomail.WithPassword(password))
	}
	return gomail.NewClient(n.host, options...)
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
	if note.Severity == checker.Critical {
		m.SetImportance(gomail.ImportanceHigh)
	}
	text := message.New(note, n.config.Full)
	m.Subject(text.Subject)
	m.SetDateWithValue(note.At)
	m.SetBodyString(gomail.TypeTextPlain, text.Text())
	m.AddAlternativeString(gomail.TypeTextHTML, text.HTML())
	return m, nil
}

// withoutPassword replaces an answer of the server that contains the login data.
func withoutPassword(err error, user, password string) error {
	encode := base64.StdEncoding.EncodeToString
	sent := []string{password, encode([]byte(password)), encode([]byte("\x00" + user + "\x00" + password))}
	for _, s := range sent {
		if s != "" && strings.Contains(err.Error(), s) {
			return errors.New("rejected; the answer is not shown because it contains the password")
		}
	}
	return err
}
