package hub

import (
	"context"
	"crypto/sha256"
	"maps"
	"net/http"
	"sync"
	"time"
)

// doubleClick is the longest time between the two requests of a double click on a slow connection.
const doubleClick = 3 * time.Second

// submissions makes a double click act once. The browser sends the form twice and shows only the second answer, which would say that
// the account already exists, or that the link was not found.
type submissions struct {
	mu   sync.Mutex
	last map[string]*submission // by the secret of the session
}

// submission is a form that a session has just sent.
type submission struct {
	form     [sha256.Size]byte // of its path and its fields, which may contain passwords
	done     chan struct{}
	redirect http.Header // of its answer; nil if the request failed. It is valid once done is closed.
}

// once passes a parsed form to handle, unless its session has just sent the same one with success. It then repeats that answer.
func (s *submissions) once(w http.ResponseWriter, r *http.Request, session string, handle http.HandlerFunc) {
	this := &submission{form: sha256.Sum256([]byte(r.URL.EscapedPath() + "?" + r.PostForm.Encode())), done: make(chan struct{})}

	s.mu.Lock()
	before := s.last[session]
	s.last[session] = this
	s.mu.Unlock()

	defer func() {
		close(this.done)
		if this.redirect == nil {
			s.forget(session, this)
		} else {
			time.AfterFunc(doubleClick, func() { s.forget(session, this) })
		}
	}()

	if before != nil && before.form == this.form {
		<-before.done
		if this.redirect = before.redirect; this.redirect != nil {
			maps.Copy(w.Header(), this.redirect.Clone())
			w.WriteHeader(http.StatusSeeOther)
			return
		}
	}

	// The second click makes the browser drop the first request, which must not stop halfway.
	handle(w, r.WithContext(context.WithoutCancel(r.Context())))
	if w.Header().Get("Location") != "" {
		this.redirect = w.Header().Clone()
	}
}

// forget removes a submission, unless its session has sent a later one.
func (s *submissions) forget(session string, old *submission) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.last[session] == old {
		delete(s.last, session)
	}
}
