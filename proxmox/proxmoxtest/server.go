package proxmoxtest

import (
	"cmp"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// Server answers like a node's pveproxy, over TLS. Its methods may be called while it runs.
type Server struct {
	*httptest.Server

	mu      sync.Mutex
	state   State
	token   string
	special map[string]http.HandlerFunc
	asked   map[string]int
	release chan struct{} // closed when the server ends, which ends hanging answers
}

// Token is the token that a Server accepts, in the format of a token file.
const Token = "quorumwatch@pve!agent=5f1c0d3e-8a77-4f0e-9d10-0c7a4f3b2e19"

// NewServer starts a Server that ends with the test.
func NewServer(t testing.TB, state string) *Server {
	t.Helper()
	s := &Server{
		state: Load(state), token: Token, special: map[string]http.HandlerFunc{}, asked: map[string]int{},
		release: make(chan struct{}),
	}
	s.Server = httptest.NewUnstartedServer(s)
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // tests break handshakes on purpose
	s.StartTLS()
	t.Cleanup(func() {
		close(s.release)
		s.CloseClientConnections()
		s.Close()
	})
	return s
}

// Switch changes to another state.
func (s *Server) Switch(state string) { s.Use(Load(state)) }

// Use changes to a state created by the caller.
func (s *Server) Use(state State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = state
}

// Answer sets the answer of a path in every state. "*" is every path.
func (s *Server) Answer(path string, a Answer) {
	s.Handle(path, func(w http.ResponseWriter, _ *http.Request) { write(w, a) })
}

// Hang makes a path never answer.
func (s *Server) Hang(path string) {
	s.Handle(path, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
		case <-s.release:
		}
	})
}

// Drip makes a path send one byte every 20 ms, without end: no read waits for long, but the answer is never complete.
func (s *Server) Drip(path string) {
	s.Handle(path, func(w http.ResponseWriter, r *http.Request) {
		flush := http.NewResponseController(w).Flush
		if _, err := io.WriteString(w, `{"data":[`); err != nil {
			return
		}
		for range time.Tick(20 * time.Millisecond) {
			if _, err := io.WriteString(w, " "); err != nil || flush() != nil || r.Context().Err() != nil || s.ended() {
				return
			}
		}
	})
}

func (s *Server) ended() bool {
	select {
	case <-s.release:
		return true
	default:
		return false
	}
}

// Forbid makes paths return 403, as for a missing privilege.
func (s *Server) Forbid(paths ...string) {
	for _, path := range paths {
		why := "Permission check failed (/, Sys.Audit)"
		s.Answer(path, Answer{Status: 403, Reason: why, Body: `{"data":null,"message":"` + why + `\n"}`})
	}
}

// Handle makes f handle a path.
func (s *Server) Handle(path string, f http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.special[path] = f
}

// Reset reverts Answer, Hang, Drip, Forbid, Handle and RefuseToken.
func (s *Server) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.special)
	s.token = Token
}

// RefuseToken makes the server refuse its token as if it had expired.
func (s *Server) RefuseToken() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = ""
}

// Asked returns how often a path was requested.
func (s *Server) Asked(path string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.asked[path]
}

// TokenFile writes a token file for the test, and returns its name.
func (s *Server) TokenFile(t testing.TB) string {
	t.Helper()
	return writeFile(t, "token", Token+"\n")
}

// CAFile writes the server's CA to a file for the test, and returns its name.
func (s *Server) CAFile(t testing.TB) string {
	t.Helper()
	return writeFile(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})))
}

// Fingerprint returns the fingerprint of the server's certificate, as Proxmox VE shows it.
func (s *Server) Fingerprint() string {
	sum := sha256.Sum256(s.Certificate().Raw)
	return strings.ReplaceAll(fmt.Sprintf("% X", sum[:]), " ", ":")
}

// ServeHTTP answers a request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.TrimPrefix(r.URL.Path, "/api2/json")
	s.mu.Lock()
	s.asked[path]++
	special := s.special[path]
	if special == nil {
		special = s.special["*"]
	}
	state, token := s.state, s.token
	s.mu.Unlock()
	w.Header().Set("Date", state.At.UTC().Format(http.TimeFormat))
	switch {
	case special != nil:
		special(w, r)
	case r.Method != http.MethodGet:
		write(w, Answer{Status: 501, Reason: "Method '" + r.Method + " " + path + "' not implemented"})
	case r.Header.Get("Authorization") != "PVEAPIToken="+token:
		write(w, Answer{Status: 401, Reason: "Authentication failed!"}) // Proxmox VE delays this by 3 s
	default:
		s.mu.Lock()
		a := state.Answer(path)
		s.mu.Unlock()
		write(w, a)
	}
}

// write writes an answer. It bypasses net/http for statuses other than 200, because a handler cannot set the reason there.
func write(w http.ResponseWriter, a Answer) {
	w.Header().Set("Content-Type", "application/json;charset=UTF-8")
	if a.Status == http.StatusOK {
		_, _ = w.Write([]byte(a.Body))
		return
	}
	date := w.Header().Get("Date")
	conn, rw, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	length := ""
	if a.Body != "" { // like response in PVE/APIServer/AnyEvent.pm
		length = fmt.Sprintf("Content-Length: %d\r\n", len(a.Body))
	}
	fmt.Fprintf(rw, "HTTP/1.1 %d %s\r\nDate: %s\r\nServer: pve-api-daemon/3.0\r\nConnection: close\r\n%s\r\n%s",
		a.Status, cmp.Or(a.Reason, http.StatusText(a.Status)), date, length, a.Body)
	_ = rw.Flush()
}

func writeFile(t testing.TB, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// NewMute starts a server that accepts connections and never sends anything, not even a TLS handshake. It returns its URL and stops it at the end of
// the test.
func NewMute(t testing.TB) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	var open []net.Conn // used only by the goroutine below until it ends
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			open = append(open, c)
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
		for _, c := range open {
			_ = c.Close()
		}
	})
	return "https://" + l.Addr().String()
}
