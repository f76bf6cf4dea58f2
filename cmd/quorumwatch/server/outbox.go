package server

import (
	"net/http"
	"slices"
	"sync"
	"time"
)

// maxUnsent limits the bytes of all answers that clients have not taken yet.
const maxUnsent = 16 << 20

// outbox limits the memory of the answers that are being sent. If there are too many, it drops the clients that have been
// reading for longest.
type outbox struct {
	limit int

	mu      sync.Mutex
	sending []*delivery // The oldest is first.
	size    int
}

// delivery is an answer on its way.
type delivery struct {
	client http.ResponseWriter
	size   int
}

// add makes room for an answer. The caller must call done before its handler returns.
func (o *outbox) add(client http.ResponseWriter, size int) (done func()) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for len(o.sending) > 0 && o.size+size > o.limit {
		oldest := o.sending[0]
		_ = http.NewResponseController(oldest.client).SetWriteDeadline(time.Unix(1, 0)) // Otherwise writeTimeout ends it.
		o.remove(oldest)
	}

	d := &delivery{client: client, size: size}
	o.sending = append(o.sending, d)
	o.size += size

	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.remove(d)
	}
}

// remove forgets a delivery, unless that has happened. The caller holds o.mu.
func (o *outbox) remove(d *delivery) {
	if i := slices.Index(o.sending, d); i >= 0 {
		o.sending = slices.Delete(o.sending, i, i+1)
		o.size -= d.size
	}
}
