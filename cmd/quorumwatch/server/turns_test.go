package server

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// work is a handler that takes a second, and counts its calls.
type work struct{ calls atomic.Int32 }

func (x *work) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	x.calls.Add(1)
	time.Sleep(time.Second)
	fmt.Fprint(w, "done")
}

// timed makes a request, and returns the answer and how long it took.
func timed(ctx context.Context, h http.Handler) (*httptest.ResponseRecorder, time.Duration) {
	began := time.Now()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
	return w, time.Since(began)
}

// TestFlood checks what 200 requests on one route cost the others, and that they cost nothing once they are abandoned.
func TestFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns()
		var flooded work
		month, sheet, report := turns.Slow(&flooded), turns.Slow(&work{}), turns.Quick(&work{})

		ctx, hangUp := context.WithCancel(t.Context())
		var clients sync.WaitGroup
		for range 200 {
			clients.Go(func() { timed(ctx, month) })
		}
		synctest.Wait()
		if calls := flooded.calls.Load(); calls != 1 {
			t.Errorf("%d requests are worked on at once", calls)
		}

		if w, took := timed(t.Context(), sheet); w.Body.String() != "done" || took != 2*time.Second {
			t.Errorf("another route of the lane: %q after %v, want it to wait for one request", w.Body, took)
		}
		if w, took := timed(t.Context(), report); w.Body.String() != "done" || took != time.Second {
			t.Errorf("the other lane: %q after %v, want it not to wait", w.Body, took)
		}

		synctest.Wait()
		begun := flooded.calls.Load()
		hangUp()
		clients.Wait()
		if calls := flooded.calls.Load(); calls != begun {
			t.Errorf("%d abandoned requests were worked on", calls-begun)
		}
	})
}

func TestBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns()
		hangs := turns.Slow(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
		go timed(t.Context(), hangs)
		synctest.Wait()

		for _, route := range []http.Handler{hangs, turns.Slow(&work{})} {
			w, took := timed(t.Context(), route)
			if w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") == "" || took != longestWait {
				t.Errorf("status %d after %v, with %v", w.Code, took, w.Header())
			}
		}
	})
}

func TestPanicEndsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		route := NewTurns().Slow(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			calls++
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}))

		for range 2 {
			func() {
				defer func() { _ = recover() }()
				timed(t.Context(), route)
			}()
		}
		if calls != 2 {
			t.Errorf("%d of 2 requests had a turn", calls)
		}
	})
}

// TestClientsThatDoNotRead checks over real connections that such clients keep nobody waiting, and that only as many of
// their answers stay in memory as the limit allows.
func TestClientsThatDoNotRead(t *testing.T) {
	const (
		clients = 8
		kept    = 2
	)
	body := make([]byte, maxUnsent/kept) // It is more than the buffers of a connection take.

	for name, inParts := range map[string]bool{"whole": false, "in parts": true} {
		t.Run(name, func(t *testing.T) {
			route := NewTurns().Slow(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/small" {
					fmt.Fprint(w, "done")
					return
				}

				_, _ = w.Write(body)
				if inParts {
					_ = http.NewResponseController(w).Flush()
				}
			}))

			ended := make(chan struct{}, clients+1)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				route.ServeHTTP(w, r)
				ended <- struct{}{}
			}))
			defer server.Close()

			for range clients {
				conn, err := net.Dial("tcp", server.Listener.Addr().String())
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				fmt.Fprint(conn, "GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n")
			}

			for dropped := range clients - kept {
				select {
				case <-ended:
				case <-time.After(longestWait):
					t.Fatalf("%d of %d clients were dropped, want all but %d", dropped, clients, kept)
				}
			}

			response, err := server.Client().Get(server.URL + "/small")
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if text, _ := io.ReadAll(response.Body); string(text) != "done" {
				t.Errorf("a client that reads gets %q", text)
			}
		})
	}
}

// TestYield checks that a long computation delays the other routes by one turn, and ends with its request.
func TestYield(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns()
		endless := turns.Slow(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			for Yield(r.Context()) == nil {
				time.Sleep(10 * time.Millisecond)
			}
		}))

		ctx, hangUp := context.WithCancel(t.Context())
		defer time.Sleep(time.Second) // The bubble fails if the handler goes on after that.
		defer hangUp()
		go timed(ctx, endless)
		synctest.Wait()

		if w, took := timed(t.Context(), turns.Slow(&work{})); w.Body.String() != "done" || took != longestTurn+time.Second {
			t.Errorf("another route of the lane: %q after %v", w.Body, took)
		}
	})
}
