package server

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
)

// TestServeBounds: clients with incomplete requests have a limited number of connections and do not block others. Their errors are logged by the
// agent, but rarely.
func TestServeBounds(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	var log bytes.Buffer
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		if err := Serve(ctx, l, Config{
			Log: zerolog.New(zerolog.SyncWriter(&log)),
			Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/panic" {
					panic("by request")
				}
			}),
		}); err != nil {
			t.Error(err)
		}
	})
	dial := func(request string) net.Conn {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(c, request, address)
		return c
	}
	for range 20 {
		c := dial("GET /panic HTTP/1.1\r\nHost: %s\r\n\r\n")
		_, _ = io.ReadAll(c)
		c.Close()
	}
	var hogs []net.Conn
	for range 2 * connections(1) {
		hogs = append(hogs, dial("GET / HTTP/1.1\r\nHost: %s\r\nX: "))
	}
	one := dial("GET / HTTP/1.1\r\nHost: %s\r\n\r\n")
	defer one.Close()
	if r, err := http.ReadResponse(bufio.NewReader(one), nil); err != nil || r.StatusCode != http.StatusOK {
		t.Errorf("%v, %v", r, err)
	}
	for i, c := range hogs {
		if i <= connections(1) { // the server has closed it; the others it may still have
			_, _ = io.Copy(io.Discard, c)
		}
		c.Close()
	}
	cancel()
	wg.Wait()
	if n := strings.Count(log.String(), "by request"); n != 5 {
		t.Errorf("%d errors in the log, want 5:\n%s", n, log.String())
	}
}

// TestLocalOnly: requests for a name of the network are refused on loopback.
func TestLocalOnly(t *testing.T) {
	h := localOnly(http.NotFoundHandler())
	for host, want := range map[string]int{
		"127.0.0.1:8412": 404, "localhost:8412": 404, "LOCALHOST": 404, "localhost.": 404, "a.localhost:1": 404, "[::1]:8412": 404, "[::1]": 404, "127.9.9.9": 404, "": 404,
		"evil.example:8412": 421, "10.0.0.1": 421, "127.0.0.1.evil.example": 421, "localhost.evil.example": 421, "[fe80::1]:8412": 421, "evillocalhost": 421,
	} {
		r := httptest.NewRequest(http.MethodGet, "/report.txt", nil)
		r.Host = host
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != want || want == 421 && !strings.Contains(w.Body.String(), "web.listen") {
			t.Errorf("%q: %d %s", host, w.Code, w.Body)
		}
	}
}
