package web

import (
	"context"
	"net/http"
)

// Story tells the reader what is being done to a simulated cluster.
type Story struct {
	Now   string // what the script does
	Next  string // what it does next, and when
	Nodes string // the page of each node is at this path, followed by its name: "/nodes/"

	Message  string // time and subject of the newest message that an agent has sent; "": none
	Messages string // the path of the list of all messages
}

type storyKey struct{}

// Narrated makes the pages of a handler from New show a story above their content.
func Narrated(next http.Handler, story func() Story) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := story()
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), storyKey{}, &s)))
	})
}

// storyOf returns the story of a request, or nil.
func storyOf(r *http.Request) *Story {
	s, _ := r.Context().Value(storyKey{}).(*Story)

	return s
}
