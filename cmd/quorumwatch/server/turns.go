package server

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// Turns admits requests, so that no number of clients takes the memory or the processors from the probes.
//
// A request waits first for its route, and then for its lane. Each admits one request at a time, in the order of arrival.
// So a flood on one route delays another by one request, and the other lane not at all. A handler writes to memory, and its
// answer is sent after its turn: a client that reads slowly keeps nobody waiting.
type Turns struct {
	quick, slow queue
	outbox      outbox
}

const (
	// longestWait is how long a request waits for its first turn. The rest of writeTimeout is for the answer.
	longestWait = 10 * time.Second

	// routePatience is how long an answer in parts keeps its route while a part is sent. If the next request began at once,
	// all long answers would share the lane, and none would end in time.
	routePatience = 100 * time.Millisecond

	// longestTurn is how long a handler that calls Yield keeps its lane.
	longestTurn = 250 * time.Millisecond
)

// NewTurns returns Turns with two free lanes.
func NewTurns() *Turns {
	return &Turns{quick: newQueue(), slow: newQueue(), outbox: outbox{limit: maxUnsent}}
}

// Quick returns a route that only shows what the agent has at hand.
func (t *Turns) Quick(next http.Handler) http.Handler { return t.route(t.quick, next) }

// Slow returns a route that searches the past or computes. A handler with a long answer flushes it in parts, and others
// take a turn between these.
func (t *Turns) Slow(next http.Handler) http.Handler { return t.route(t.slow, next) }

func (t *Turns) route(lane queue, next http.Handler) http.Handler {
	route := newQueue()

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		waiting, cancel := context.WithTimeout(r.Context(), longestWait)
		defer cancel()

		a := &answer{client: w, outbox: &t.outbox, request: r.Context(), lane: lane}
		var err error
		if a.leaveRoute, err = route.enter(waiting); err != nil {
			refuseBusy(w)
			return
		}
		defer a.leaveRoute()

		if a.leaveLane, err = lane.enter(waiting); err != nil {
			refuseBusy(w)
			return
		}
		defer func() { a.leaveLane() }() // A handler may panic, and each part has a turn of its own.

		a.entered = time.Now()
		next.ServeHTTP(a, r.WithContext(context.WithValue(r.Context(), answerKey{}, a)))

		a.leaveRoute()
		_ = a.send() // The client may have disconnected.
	})
}

// answerKey is the context key for the answer of a request that has its turn.
type answerKey struct{}

// Yield lets the requests of other routes take a turn, if that of ctx has had a long one. A handler that computes calls
// it often, from its own goroutine. It fails once the request has ended, and then the handler must return.
func Yield(ctx context.Context) error {
	a, admitted := ctx.Value(answerKey{}).(*answer)
	if !admitted || time.Since(a.entered) < longestTurn {
		return ctx.Err()
	}

	a.leaveLane()
	return a.nextTurn()
}

func refuseBusy(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "5")
	http.Error(w, "the agent is busy with other requests; try again in a few seconds", http.StatusServiceUnavailable)
}

// queue admits one at a time. It holds a value while somebody is inside.
type queue chan struct{}

func newQueue() queue { return make(queue, 1) }

// enter waits for a turn, and fails if ctx ends first. The function leave may be called more than once, also after an error.
func (q queue) enter(ctx context.Context) (leave func(), err error) {
	select {
	case q <- struct{}{}:
	case <-ctx.Done():
		return func() {}, ctx.Err()
	}

	leave = sync.OnceFunc(func() { <-q })
	if err := ctx.Err(); err != nil { // Both cases may have been ready.
		leave()
		return leave, err
	}
	return leave, nil
}

// answer is the http.ResponseWriter of a request that has its turn.
type answer struct {
	client  http.ResponseWriter
	outbox  *outbox
	request context.Context
	lane    queue
	entered time.Time // Its turn began then.
	unsent  []byte

	leaveRoute, leaveLane func()
}

func (a *answer) Header() http.Header { return a.client.Header() }

func (a *answer) WriteHeader(status int) { a.client.WriteHeader(status) }

// Write fails once the request has ended, which stops a handler that writes as it works.
func (a *answer) Write(p []byte) (int, error) {
	if err := a.request.Err(); err != nil {
		return 0, err
	}

	a.unsent = append(a.unsent, p...)
	return len(p), nil
}

// FlushError sends what was written, and waits for another turn. After an error the handler must return.
// http.ResponseController calls it.
func (a *answer) FlushError() error {
	stalled := time.AfterFunc(routePatience, a.leaveRoute)
	err := a.send()
	stalled.Stop()
	if err != nil {
		return err
	}

	return a.nextTurn()
}

// nextTurn waits for the lane, which the request has left.
func (a *answer) nextTurn() (err error) {
	a.leaveLane, err = a.lane.enter(a.request)
	a.entered = time.Now()
	return err
}

// send ends the turn, and passes what was written to the client.
func (a *answer) send() error {
	body := a.unsent
	a.unsent = nil

	defer a.outbox.add(a.client, cap(body))()
	a.leaveLane()

	if len(body) == 0 {
		return nil
	}
	_, err := a.client.Write(body)
	return err
}
