package server

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// TestRequests checks that a request that hangs stays the oldest while others are answered, and that one which only waits
// for its turn gives up.
func TestRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		var requests Requests
		handler := requests.Count(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/hangs":
				<-release
			case "/waits":
				<-r.Context().Done()
			}
		}))

		for _, path := range []string{"/waits", "/hangs", "/quick"} {
			go handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil))
			synctest.Wait()
		}

		time.Sleep(time.Minute)
		if number, open := requests.Oldest(); number != 2 || !open {
			t.Errorf("the oldest request is %d, open: %v; want the one that hangs", number, open)
		}

		close(release)
		synctest.Wait()
		if number, open := requests.Oldest(); open {
			t.Errorf("request %d is still open", number)
		}
	})
}
