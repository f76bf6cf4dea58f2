package agent

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// control serves the control socket. The rest of the agent does not depend on it.
type control struct {
	socket     string
	silences   *silences
	deliveries *deliveries
	rehearsals *rehearsals
	reports    *latestReport
	role       *role
	log        zerolog.Logger
}

// role says whether another agent is in charge.
type role struct {
	// rival is set while another agent on this host owns the control socket.
	rival atomic.Bool
	// standby is set while that agent also owns the port for probes. Then it notifies people and stores the state.
	standby atomic.Bool
	// leaving is set when this agent is about to stop.
	leaving atomic.Bool
}

// run serves the socket, and retries after errors.
func (c *control) run(ctx context.Context) error {
	for warned := false; ctx.Err() == nil; warned = true {
		err := c.serve(ctx)
		if ctx.Err() == nil && !warned {
			c.log.Warn().Err(err).Msg("'quorumwatch silence' does not work on this node")
		}
		pause(ctx, server.RetryAfter)
	}
	return nil
}

func (c *control) serve(ctx context.Context) error {
	l, err := server.ListenSocket(ctx, c.socket)
	c.role.rival.Store(errors.Is(err, server.ErrTaken))
	if err != nil {
		return err
	}

	return server.ServeSocket(ctx, l, c)
}

func (c *control) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/silence":
		c.serveSilence(w, r)
	case "/acknowledged":
		c.serveAcknowledged(w, r)
	case "/tested":
		c.serveTested(w, r)
	case "/rehearsed":
		c.rehearsals.ServeHTTP(w, r)
	default:
		http.NotFound(w, r)
	}
}

// serveTested answers PUT ?receiver=NAME&error=TEXT&confirmed=BOOL, with which `alerts test` reports a result.
// A success has no error.
func (c *control) serveTested(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPut || r.FormValue("receiver") == "" {
		http.Error(w, "use PUT with the name of a receiver", http.StatusBadRequest)
		return
	}
	c.deliveries.note(time.Now(), r.FormValue("receiver"), r.FormValue("error"), r.FormValue("confirmed") == "true")

	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct{}{}) // The client may have left.
}

// Acknowledged is an answer of the control socket.
type Acknowledged struct {
	Faults mesh.Acks         `json:"faults"`
	Others map[string]string `json:"others"` // titles of the faults that could be acknowledged, by their keys
}

// serveAcknowledged answers GET, PUT ?fault=KEY&reason=TEXT and DELETE ?fault=KEY.
func (c *control) serveAcknowledged(w http.ResponseWriter, r *http.Request) {
	faults := &c.silences.faults

	var err error
	switch r.Method {
	case http.MethodGet:
	case http.MethodDelete:
		err = faults.withdraw(r.FormValue("fault"))
	case http.MethodPut:
		err = faults.request(c.reports.Latest(), r.FormValue("fault"), strings.Join(strings.Fields(r.FormValue("reason")), " "))
	default:
		http.Error(w, "use GET, PUT or DELETE", http.StatusMethodNotAllowed)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(Acknowledged{faults.Latest().Active(), faults.titles(c.reports.Latest())}) // The client may have left.
}

// serveSilence answers GET, PUT ?for=2h&reason=TEXT and DELETE.
func (c *control) serveSilence(w http.ResponseWriter, r *http.Request) {
	switch r.Method {
	case http.MethodGet:
	case http.MethodDelete:
		c.silences.request(0, "")
	case http.MethodPut:
		length, err := time.ParseDuration(r.FormValue("for"))
		reason := strings.TrimSpace(r.FormValue("reason"))
		if err != nil || length < time.Minute || length > MaxSilence || reason == "" {
			http.Error(w, "a silence needs a reason and a duration from 1m to 168h", http.StatusBadRequest)
			return
		}
		c.silences.request(length, reason)
	default:
		http.Error(w, "use GET, PUT or DELETE", http.StatusMethodNotAllowed)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(c.silences.Latest().report(time.Now())) // The client may have left.
}
