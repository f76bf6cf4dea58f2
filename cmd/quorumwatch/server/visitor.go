package server

import (
	"context"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/internal/anonymous"
)

// connKey is the context key for the connection of a request.
type connKey struct{}

func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// markAnonymous marks each request that has no login, unless a process of root or of the agent's user has made it.
func markAnonymous(next http.Handler, webConfig string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !fromOwner(r) && !loggedIn(r, webConfig) {
			r = r.WithContext(anonymous.Visitor(r.Context()))
		}
		next.ServeHTTP(w, r)
	})
}

// fromOwner reports whether the kernel says that the other end of the connection is on this host, and belongs to an owner.
func fromOwner(r *http.Request) bool {
	const patience = 100 * time.Millisecond // PeerUser waits only if the client has gone.
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()

	uid, err := host.PeerUser(ctx, r.Context().Value(connKey{}).(net.Conn))
	return err == nil && isOwner(uid)
}

// isOwner reports whether a user is root, or the one of this process.
func isOwner(uid int) bool { return uid == 0 || uid == os.Getuid() }

// loggedIn reports whether exporter-toolkit has checked a certificate or a password of the request. It reads its file for
// each request, and ignores a password while that has no users.
func loggedIn(r *http.Request, webConfig string) bool {
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		return true
	}
	if _, _, hasPassword := r.BasicAuth(); !hasPassword || webConfig == "" {
		return false
	}

	file, err := readWebFile(webConfig)
	return err == nil && len(file.Users) > 0
}
