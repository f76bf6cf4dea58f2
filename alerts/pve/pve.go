// Package pve sends notifications through the notification system of Proxmox VE, which administrators have usually
// configured.
//
// Only Perl code on the node can use it, with privileges that the agent's service does not have. So systemd starts a
// separate program for each notification. The folder node contains it with its units and templates.
//
// The program learns the result of each target from the log of Proxmox VE. A message is delivered if a target other
// than the node's own mail queue has confirmed it. If no target takes it, the program mails it to the address of
// root@pam.
package pve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
)

// Notifier hands notifications to Proxmox VE. It implements alerts.Deliverer.
type Notifier struct {
	socket string
	full   bool
	route  atomic.Pointer[string]
	mailed *sync.Map // for each message that is still retried, the time.Time of its mail to root@pam

	readTimeout time.Duration // for Perl to start and read the configuration
	sendTimeout time.Duration // for all targets together
}

// Socket is where systemd listens for notifications.
const Socket = "/run/quorumwatch-notify.sock"

const (
	answerTime = 10 * time.Second // for the program to answer after its own timeouts
	mailEvery  = 4 * time.Hour    // retries of one message cause no more mail to root@pam than this
)

// New returns a Notifier that uses the socket. Unless full is set, it leaves out addresses and names of guests, because the
// targets of Proxmox VE usually lead out of the cluster.
func New(socket string, full bool) *Notifier {
	// Proxmox VE calls one target after the other, and waits up to 10 s for each. The unit ends the program after 120 s.
	return &Notifier{socket: socket, full: full, readTimeout: 15 * time.Second, sendTimeout: 85 * time.Second}
}

// String names the receiver.
func (*Notifier) String() string { return "proxmox" }

// Route describes where Proxmox VE sent the last notification; "" before the first.
func (n *Notifier) Route() string {
	if r := n.route.Load(); r != nil {
		return *r
	}
	return ""
}

// request is the input of the program on the node.
type request struct {
	Severity string            `json:"severity"`
	Fields   map[string]string `json:"fields"` // for the matchers
	Data     map[string]string `json:"data"`   // for the templates

	// Good news is sent as info. An end keeps Severity if a target would otherwise miss it. What is optional needs no target.
	Good     bool `json:"good"`
	Optional bool `json:"optional"`

	Mailed      bool    `json:"mailed"`       // root@pam already has this message
	ReadTimeout float64 `json:"read_timeout"` // in seconds
	SendTimeout float64 `json:"send_timeout"`
}

// Notify is Deliver without the Receipt. It also succeeds if the message was only handed over.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	_, err = n.Deliver(ctx, note)
	return "", err
}

// Deliver sends one notification.
func (n *Notifier) Deliver(ctx context.Context, note alerts.Notification) (alerts.Receipt, error) {
	if n.mailed == nil {
		n.mailed = new(sync.Map)
	}
	n.forgetMails(time.Now())

	id := fmt.Sprint(note.Key, note.Since.Unix(), note.Status, note.Severity, note.Incident.Result.At.Unix())
	_, mailed := n.mailed.Load(id)

	calms := note.Clear() || note.Reunited
	ends := note.Status == alerts.Resolved && !note.Late()

	fields := map[string]string{"type": "quorumwatch"}
	maps.Copy(fields, note.Labels)

	m := message.New(note, n.full)
	body, err := json.Marshal(request{
		Severity: severity(note), Fields: fields,
		Data: map[string]string{"subject": m.Subject, "text": m.Text(), "html": m.HTML(), "runbook": m.Runbook},
		Good: calms || ends, Optional: calms,
		Mailed: mailed, ReadTimeout: n.readTimeout.Seconds(), SendTimeout: n.sendTimeout.Seconds(),
	})
	if err != nil {
		return alerts.Receipt{}, err
	}

	var a output
	if err := n.call(ctx, body, &a); err != nil {
		return alerts.Receipt{}, err
	}

	receipt, err := a.receipt()
	if err != nil {
		if a.Mailed != "" {
			n.mailed.Store(id, time.Now())
		}
		return alerts.Receipt{}, err
	}

	n.route.Store(&receipt.Detail)
	return receipt, nil
}

// forgetMails forgets the mails to root@pam that may be sent again.
func (n *Notifier) forgetMails(now time.Time) {
	for id, at := range n.mailed.Range {
		if now.Sub(at.(time.Time)) >= mailEvery {
			n.mailed.Delete(id)
		}
	}
}

func (n *Notifier) call(ctx context.Context, body []byte, a *output) error {
	ctx, cancel := context.WithTimeout(ctx, n.readTimeout+n.sendTimeout+answerTime)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", n.socket)
	if err != nil {
		return fmt.Errorf("%w: 'systemctl start quorumwatch-notify.socket' opens it", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := conn.Write(body); err != nil {
		return err
	}
	if err := conn.(*net.UnixConn).CloseWrite(); err != nil {
		return err
	}
	// The program continues after its answer: it keeps the connection open until all targets have been called.
	err = json.NewDecoder(io.LimitReader(conn, 64<<10)).Decode(a)
	if ctx.Err() != nil {
		err = errors.New("no answer in time")
	}
	if err != nil {
		return fmt.Errorf("%w; see 'journalctl -u quorumwatch-notify@*'", err)
	}
	return nil
}

// severity returns the severity in Proxmox VE. For the end of an incident that is its highest one, which the matchers
// have seen.
func severity(n alerts.Notification) string {
	s := n.Severity
	if n.Status == alerts.Resolved {
		s = n.Worst
	}
	switch s {
	case checker.Critical:
		return "error"
	case checker.Warning:
		return "warning"
	}
	return "info"
}
