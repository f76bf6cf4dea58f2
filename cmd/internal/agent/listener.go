package agent

import (
	"net"
	"slices"
	"sync"
	"time"
)

// crowd is a Listener with a limited number of open connections. A new connection replaces the oldest one if there are too many. Answers take no
// time, so the oldest connection is idle or an attempt to keep others out.
type crowd struct {
	net.Listener
	most int
	mu   sync.Mutex
	open []*place // oldest first
}

// leastStay is how long a connection is safe from replacement. It slows down a flood of connections, and is long enough for a request.
const leastStay = 50 * time.Millisecond

// place is a connection in a crowd.
type place struct {
	net.Conn
	crowd *crowd
	since time.Time
}

// Accept returns the next connection. If there are too many, it waits for up to leastStay.
func (c *crowd) Accept() (net.Conn, error) {
	conn, err := c.Listener.Accept()
	if err != nil {
		return nil, err
	}
	p := &place{Conn: conn, crowd: c, since: time.Now()}
	c.mu.Lock()
	c.open = append(c.open, p)
	oldest := c.open[0]
	full := len(c.open) > c.most
	c.mu.Unlock()
	if full {
		time.Sleep(leastStay - time.Since(oldest.since))
		_ = oldest.Close()
	}
	return p, nil
}

// Close closes the connection, and makes room for another.
func (p *place) Close() error {
	c := p.crowd
	c.mu.Lock()
	c.open = slices.DeleteFunc(c.open, func(o *place) bool { return o == p })
	c.mu.Unlock()
	return p.Conn.Close()
}
