package web

import (
	"html/template"
	"io"
	"net/http"
)

// front serves the front page. In trouble it does not wait for the month, which it would not show.
func (h handler) front(w http.ResponseWriter, r *http.Request) {
	rep := h.current(w)
	if rep == nil {
		return
	}

	f := h.frame(rep, r)
	if f.Monthly && f.Calm() {
		f.Month = h.drawMonth(r)
	}
	h.execute(w, "overview", f)
}

// month serves the part of the front page that has the last 30 days.
func (h handler) month(w http.ResponseWriter, r *http.Request) {
	send(w, "text/html", func(b io.Writer) error {
		_, err := io.WriteString(b, string(h.drawMonth(r)))
		return err
	})
}

// drawMonth returns the last 30 days, or why they are missing.
func (h handler) drawMonth(r *http.Request) template.HTML {
	drawn, err := h.Month(r.Context())
	if err != nil {
		return template.HTML(`<p class="unknown">The last 30 days cannot be read: ` + template.HTMLEscapeString(err.Error()) + `</p>`)
	}

	return drawn
}
