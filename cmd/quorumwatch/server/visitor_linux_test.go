package server

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/anonymous"
)

// TestAnonymous asks from sockets of root and of another user, with and without a login.
func TestAnonymous(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give a socket to another user")
	}

	const nobody = 65534
	const users = "basic_auth_users:\n  ann: $2a$04$9osMB2QFBP1hEdtYEF8FW.PTMiznZJX6TAGPn3QjLhRW0qH8RIKwm\n" // The password is "secret".

	for _, c := range []struct {
		name, address, webConfig, password string
		uid                                int
		anonymous                          bool
	}{
		{name: "root", address: "127.0.0.1:0"},
		{name: "root with IPv6", address: "[::1]:0"},
		{name: "root at any address", address: ":0"},
		{name: "user", address: "127.0.0.1:0", uid: nobody, anonymous: true},
		{name: "user with IPv6", address: "[::1]:0", uid: nobody, anonymous: true},
		{name: "user at any address", address: ":0", uid: nobody, anonymous: true},
		{name: "password that nobody checks", address: "127.0.0.1:0", uid: nobody, password: "secret", anonymous: true},
		{name: "file without users", address: "127.0.0.1:0", uid: nobody, webConfig: "{}", password: "secret", anonymous: true},
		{name: "login", address: "127.0.0.1:0", uid: nobody, webConfig: users, password: "secret"},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := Config{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				fmt.Fprint(w, anonymous.Is(r.Context()))
			})}
			if c.webConfig != "" {
				config.WebConfig = filepath.Join(t.TempDir(), "web.yml")
				if err := os.WriteFile(config.WebConfig, []byte(c.webConfig), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			l, err := net.Listen("tcp", c.address)
			if err != nil {
				t.Skip(err)
			}
			ctx, stop := context.WithCancel(t.Context())
			var serving sync.WaitGroup
			serving.Go(func() { _ = Serve(ctx, l, config) })
			defer serving.Wait()
			defer stop()

			address := *l.Addr().(*net.TCPAddr)
			if address.IP.IsUnspecified() {
				address.IP = net.IPv4(127, 0, 0, 1)
			}
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address.String(), nil)
			if c.password != "" {
				request.SetBasicAuth("ann", c.password)
			}

			response, err := clientOf(c.uid).Do(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if got, _ := io.ReadAll(response.Body); string(got) != fmt.Sprint(c.anonymous) {
				t.Errorf("anonymous: %s, want %t", got, c.anonymous)
			}
		})
	}
}

// clientOf returns a client whose sockets belong to a user.
func clientOf(uid int) *http.Client {
	dialer := net.Dialer{Control: func(_, _ string, c syscall.RawConn) (err error) {
		_ = c.Control(func(fd uintptr) { err = syscall.Fchown(int(fd), uid, uid) }) // The socket is open.
		return err
	}}
	return &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
}
