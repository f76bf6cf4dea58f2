package web

import (
	"fmt"
	"net/http"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// safe responds with the headline. The status is 200 only while a current report shows a Safe cluster, and else 503.
func (h handler) safe(w http.ResponseWriter, _ *http.Request) {
	headline := view.UnknownHeadline("the agent has only just started")
	if r := h.Report(); r != nil {
		headline = view.CurrentHeadline(r, time.Now())
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if headline.State != checker.Safe {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	fmt.Fprintln(w, headline.Line())
}
