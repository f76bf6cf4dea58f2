package smtp

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// session is a connection to the server.
type session struct {
	*smtp.Client
	close func()
}

// quitTime limits the wait for the answer to QUIT, which changes nothing about the mail.
const quitTime = time.Second

// send sends a mail. rejected names the recipients that the server refused while it accepted others.
func (n *Notifier) send(ctx context.Context, m *gomail.Msg, password string) (rejected, err error) {
	s, err := n.login(ctx, password)
	if err == nil {
		defer s.close()
		rejected, err = s.transfer(m)
	}

	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("timeout: %w", err)
	}
	return rejected, err
}

// connect opens a session, which is encrypted if the server supports that. With a login it has to be, and the
// certificate must be valid. The session ends with ctx.
func (n *Notifier) connect(ctx context.Context) (*session, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(n.host, strconv.Itoa(n.port)))
	if err != nil {
		return nil, err
	}

	release := context.AfterFunc(ctx, func() { conn.Close() })
	s := &session{close: func() { release(); conn.Close() }}
	if s.Client, err = n.greet(conn); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (n *Notifier) greet(conn net.Conn) (*smtp.Client, error) {
	security := &tls.Config{ServerName: n.host, RootCAs: n.config.Roots, MinVersion: tls.VersionTLS12}
	if n.port == implicitTLS {
		conn = tls.Client(conn, security)
	}

	c, err := smtp.NewClient(conn, n.host)
	if err != nil {
		return nil, err
	}
	c.ErrorHandlerRegistry = smtp.NewErrorHandlerRegistry()

	hostname, err := os.Hostname()
	if err != nil {
		hostname = "localhost"
	}
	if err := c.Hello(hostname); err != nil {
		return nil, err
	}

	hasLogin := n.config.User != ""
	offered, _ := c.Extension("STARTTLS")
	switch {
	case n.port == implicitTLS:
	case offered:
		security.InsecureSkipVerify = !hasLogin // an unverified certificate is better than no encryption
		err = c.StartTLS(security)
	case hasLogin:
		err = errors.New("the server does not offer STARTTLS, and the password is only sent encrypted")
	}
	return c, err
}

// mechanisms are the kinds of login, in the order in which they are tried. PLAIN and LOGIN come first: the connection
// is encrypted, and a server can check them for every account. It may offer the others although it cannot.
var mechanisms = []string{
	"PLAIN", "LOGIN", "SCRAM-SHA-256-PLUS", "SCRAM-SHA-256", "SCRAM-SHA-1-PLUS", "SCRAM-SHA-1", "CRAM-MD5", "NTLM",
}

// login returns a session that may send mail. It tries the mechanism that worked last time, and then the others that
// the server offers. Each needs a connection of its own, because the client quits after a refusal.
func (n *Notifier) login(ctx context.Context, password string) (*session, error) {
	var tried []string
	var first error

	for {
		s, err := n.connect(ctx)
		if err != nil && first != nil {
			return nil, first
		}
		if err != nil || password == "" {
			return s, err
		}

		_, offered := s.Extension("AUTH")
		left := n.untried(offered, tried)
		if len(left) == 0 {
			s.close()
			return nil, fmt.Errorf("the server offers no supported kind of login: it offers %q", offered)
		}

		err = s.Auth(n.auth(left[0], password, s))
		if err == nil {
			n.worked.Store(&left[0])
			return s, nil
		}
		s.close()

		tried = append(tried, left[0])
		if first == nil {
			first = fmt.Errorf("login with %s: %w", left[0], err)
		}
		if len(left) == 1 {
			return nil, first
		}
	}
}

// untried returns the supported mechanisms among those of an AUTH line that were not tried yet, the best first.
func (n *Notifier) untried(offered string, tried []string) []string {
	order := mechanisms
	if worked := n.worked.Load(); worked != nil {
		order = slices.Concat([]string{*worked}, mechanisms)
	}

	var out []string
	for _, name := range order {
		isOffered := slices.Contains(strings.Fields(strings.ToUpper(offered)), name)
		if isOffered && !slices.Contains(tried, name) && !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	return out
}

func (n *Notifier) auth(mechanism, password string, s *session) smtp.Auth {
	user := n.config.User
	state, _ := s.TLSConnectionState()

	switch mechanism {
	case "PLAIN":
		return smtp.PlainAuth("", user, password, n.host, false)
	case "LOGIN":
		return smtp.LoginAuth(user, password, n.host, false)
	case "SCRAM-SHA-256-PLUS":
		return smtp.ScramSHA256PlusAuth(user, password, &state)
	case "SCRAM-SHA-256":
		return smtp.ScramSHA256Auth(user, password)
	case "SCRAM-SHA-1-PLUS":
		return smtp.ScramSHA1PlusAuth(user, password, &state)
	case "SCRAM-SHA-1":
		return smtp.ScramSHA1Auth(user, password)
	case "CRAM-MD5":
		return smtp.CRAMMD5Auth(user, password)
	}
	return smtp.NTLMAuth(user, password, "")
}

// transfer sends a mail to the recipients that the server accepts.
func (s *session) transfer(m *gomail.Msg) (rejected, err error) {
	from, err := m.GetSender(false)
	if err != nil {
		return nil, err
	}
	recipients, err := m.GetRecipients()
	if err != nil {
		return nil, err
	}
	if err := s.Mail(from); err != nil {
		return nil, fmt.Errorf("sender %s: %w", from, err)
	}

	var refusals []error
	for _, to := range recipients {
		if err := s.Rcpt(to); err != nil {
			refusals = append(refusals, fmt.Errorf("recipient %s: %w", to, err))
		}
	}
	if len(refusals) == len(recipients) {
		return nil, errors.Join(refusals...)
	}

	body, err := s.Data()
	if err != nil {
		return nil, err
	}
	if _, err := m.WriteTo(body); err != nil {
		return nil, err
	}
	if err := body.Close(); err != nil {
		return nil, err
	}

	// The server has accepted the mail. Nothing that it does now makes it fail: RFC 5321 section 6.1.
	defer time.AfterFunc(quitTime, s.close).Stop()
	_ = s.Quit()
	return errors.Join(refusals...), nil
}

// refusal is an error of a session, as one line without the password.
type refusal struct {
	text      string
	permanent bool
}

func (r refusal) Error() string { return r.text }

// Permanent reports whether the server has said that another attempt will fail as well.
func (r refusal) Permanent() bool { return r.permanent }

// withoutPassword replaces an answer of the server that contains the login data.
func (n *Notifier) withoutPassword(err error, password string) error {
	answer, isAnswer := errors.AsType[*textproto.Error](err)
	r := refusal{
		text:      format.Clip(format.Plain(strings.ReplaceAll(err.Error(), "\n", "; ")), 500),
		permanent: isAnswer && answer.Code >= 500,
	}

	encode := base64.StdEncoding.EncodeToString
	sent := []string{password, encode([]byte(password)), encode([]byte("\x00" + n.config.User + "\x00" + password))}
	quoted := strconv.Quote(password)
	for _, s := range append(sent, quoted[1:len(quoted)-1]) {
		if password != "" && strings.Contains(err.Error(), s) {
			r.text = "rejected; the answer is not shown because it contains the password"
		}
	}
	return r
}
