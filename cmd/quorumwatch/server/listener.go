package server

import (
	"net"
	"slices"
	"sync"
	"time"
)

// limitListener is a Listener with a limited number of open connections. A new connection replaces the oldest one if
// there are too many. Requests are answered quickly, so the oldest connection is idle or an attempt to keep others out.
type limitListener struct {
	net.Listener
	limit int
	mu    sync.Mutex
	open  []*limitedConn // oldest first
}

// minConnAge is how long a connection is safe from replacement. It slows down a flood of connections, and is long enough
// for a request.
const minConnAge = 50 * time.Millisecond

// limitedConn is a connection in a limitListener.
type limitedConn struct {
	net.Conn
	listener *limitListener
	since    time.Time
}

// Accept returns the next connection. If there are too many, it waits for up to minConnAge.
func (l *limitListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	c := &limitedConn{Conn: conn, listener: l, since: time.Now()}
	l.mu.Lock()
	l.open = append(l.open, c)
	oldest := l.open[0]
	full := len(l.open) > l.limit
	l.mu.Unlock()

	if full {
		time.Sleep(minConnAge - time.Since(oldest.since))
		_ = oldest.Close()
	}
	return c, nil
}

// Close closes the connection, and makes room for another.
func (c *limitedConn) Close() error {
	l := c.listener
	l.mu.Lock()
	l.open = slices.DeleteFunc(l.open, func(o *limitedConn) bool { return o == c })
	l.mu.Unlock()
	return c.Conn.Close()
}
