package server

import (
	"context"
	"net/http"
	"slices"
	"sync"
)

// giveUpAfter ends the context of a request. Its answer could not be written any more, so it must not wait for its turn.
const giveUpAfter = 2 * writeTimeout

// Requests knows which requests are being answered, so that a handler that hangs can be found.
type Requests struct {
	mu    sync.Mutex
	begun uint64
	open  []uint64 // These are the numbers of the open requests, oldest first.
}

// Count returns a handler that registers each request while next answers it.
func (rs *Requests) Count(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer rs.end(rs.begin())

		ctx, cancel := context.WithTimeout(r.Context(), giveUpAfter)
		defer cancel()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// Oldest returns the number of the oldest request that is being answered, if there is one.
func (rs *Requests) Oldest() (number uint64, open bool) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	if len(rs.open) == 0 {
		return 0, false
	}
	return rs.open[0], true
}

func (rs *Requests) begin() (number uint64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	rs.begun++
	rs.open = append(rs.open, rs.begun)
	return rs.begun
}

func (rs *Requests) end(number uint64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	rs.open = slices.DeleteFunc(rs.open, func(n uint64) bool { return n == number })
}
