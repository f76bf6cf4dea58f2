package web

import (
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Frame puts pages that another handler makes between the header and the footer of this package's pages. That handler must
// share its root with the one from New, which serves the style sheet and the script.
type Frame struct{ h handler }

// NewFrame returns a Frame.
func NewFrame() *Frame { return &Frame{handler{pages: pages()}} }

// Write responds to r with a page. The title follows the state of the cluster in the tab. The content should be a main
// element.
func (f *Frame) Write(w http.ResponseWriter, r *http.Request, rep *checker.Report, title string, content template.HTML) {
	data := struct {
		frame
		Content template.HTML
		Lead    bool
	}{f.h.frame(rep, r), content, aboutOpenIncident(r, rep)}
	data.Title = title

	f.h.execute(w, "framed", data)
}

// aboutOpenIncident reports whether a request is for the page of an incident that is still open. Messages link there, so
// it begins with the headline and the instruction.
func aboutOpenIncident(r *http.Request, rep *checker.Report) bool {
	const sameStart = 10 * time.Second // Agents date the first sign differently.

	key := r.PathValue("key")
	at, err := strconv.ParseInt(r.URL.Query().Get("at"), 10, 64)

	return slices.ContainsFunc(rep.Incidents, func(i checker.Incident) bool {
		current := err != nil || time.Unix(at, 0).After(i.Since.Add(-sameStart))
		return current && (i.Key == key || slices.Contains(i.Former, key))
	})
}
