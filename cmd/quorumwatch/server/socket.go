package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// ErrTaken means that another agent listens on a Unix socket.
var ErrTaken = errors.New("another agent listens there")

// maxSocketConnections limits the open connections of a Unix socket.
const maxSocketConnections = 4

// ListenSocket opens a Unix socket. It replaces the socket of a dead agent, but not of a running one.
func ListenSocket(ctx context.Context, name string) (net.Listener, error) {
	if conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "unix", name); err == nil {
		_ = conn.Close()
		return nil, fmt.Errorf("%s: %w", name, ErrTaken)
	}

	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return nil, err
	}
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", name)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(name, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// userKey is the context key for the user at the other end of a Unix socket.
type userKey struct{}

// ServeSocket answers HTTP requests on a listener of ListenSocket until ctx ends. It admits only root, and the user of this
// process.
func ServeSocket(ctx context.Context, l net.Listener, handler http.Handler) error {
	server := &http.Server{
		Handler:        ownerOnly(handler),
		ReadTimeout:    readTimeout,
		WriteTimeout:   writeTimeout,
		MaxHeaderBytes: maxHeaderBytes,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			if uid, known := socketUser(c.(*limitedConn).Conn.(*net.UnixConn)); known {
				return context.WithValue(ctx, userKey{}, uid)
			}
			return ctx
		},
	}

	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	return server.Serve(&limitListener{Listener: l, limit: maxSocketConnections})
}

func ownerOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		uid, known := r.Context().Value(userKey{}).(uint32)
		if !known || !isOwner(int(uid)) {
			http.Error(w, "only root may do this", http.StatusForbidden)
			return
		}

		next.ServeHTTP(w, r)
	})
}
