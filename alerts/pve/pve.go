// Package pve sends notifications through the notification system of Proxmox VE, which administrators have usually
// configured.
//
// Only Perl code on the node can use it, with privileges that the agent's service does not have. So systemd starts a
// separate program for each notification. The folder node contains it with its units and templates. If no matcher of
// Proxmox VE accepts a notification, or the call fails, the program sends mail to root.
package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
)

// Notifier hands notifications to Proxmox VE. It implements alerts.Notifier.
type Notifier struct {
	socket string
	route  atomic.Pointer[string]
}

// Socket is where systemd listens for notifications.
const Socket = "/run/quorumwatch-notify.sock"

// timeout limits the wait for the program, which answers once it has read the configuration of Proxmox VE. Perl alone takes up to a second.
const timeout = 10 * time.Second

// New returns a Notifier that uses the socket.
func New(socket string) *Notifier { return &Notifier{socket: socket} }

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
}

// answer is the output of the program on the node.
type answer struct {
	Targets []string // the targets in Proxmox VE that get the notification
	Problem string   // why there are none and root got mail
	Error   string   // why the notification was not sent
}

// Notify sends one notification, with all details, because it stays within the cluster.
func (n *Notifier) Notify(ctx context.Context, note alerts.Notification) (thread string, err error) {
	m := message.New(note, true)
	body, err := json.Marshal(request{
		Severity: severity(note), Fields: map[string]string{"type": "quorumwatch"},
		Data: map[string]string{"subject": m.Subject, "text": m.Text(), "html": m.HTML(), "runbook": m.Runbook},
	})
	if err != nil {
		return "", err
	}
	var a answer
	if err := n.call(ctx, body, &a); err != nil {
		return "", err
	}
	if a.Error != "" {
		return "", errors.New(a.Error)
	}
	route := "Proxmox VE sends it to " + strings.Join(a.Targets, ", ")
	if len(a.Targets) == 0 {
		route = "mailed to root, not sent through Proxmox VE: " + cmp.Or(a.Problem, "no reason given")
	}
	n.route.Store(&route)
	return "", nil
}

func (n *Notifier) call(ctx context.Context, body []byte, a *answer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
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

// severity returns the severity in Proxmox VE. The end of an incident has the highest severity of the incident, so that
// the same matchers accept it.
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
