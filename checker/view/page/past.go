package page

import (
	"cmp"
	"embed"
	"html/template"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

//go:embed past/*.html
var pastFiles embed.FS

// PastPages draws a sheet, a post-mortem and a month as HTML, for the agent's frame or as a file of its own. It is safe for concurrent use.
type PastPages struct{ templates *template.Template }

// NewPast parses the templates.
func NewPast() PastPages {
	t := New("").Funcs(template.FuncMap{
		"number":  number,
		"length":  evidence.Length,
		"utc":     func(layout string, t time.Time) string { return t.UTC().Format(layout) },
		"minutes": month.Minutes,
		"plain":   format.Plain,
		"runbook": view.Runbook,
	})
	return PastPages{template.Must(t.ParseFS(pastFiles, "past/*.html"))}
}

// PastPage is the content of a page.
type PastPage struct {
	Title string
	Main  template.HTML
}

// draw executes a template.
func (p PastPages) draw(name, title string, data any) (PastPage, error) {
	var b strings.Builder
	err := p.templates.ExecuteTemplate(&b, name, data)
	return PastPage{Title: title, Main: template.HTML(b.String())}, err
}

// WriteFile writes a page as a file that needs no server.
func (p PastPages) WriteFile(w io.Writer, content PastPage) error {
	return p.templates.ExecuteTemplate(w, "file", struct {
		PastPage
		Head template.HTML
	}{content, Head(content.Title, template.CSS(Style()))})
}

// number formats a count with commas between the thousands.
func number(n int) string {
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// percent formats a position in a picture, from 0 to 1.
func percent(x float64) string { return strconv.FormatFloat(100*min(max(x, 0), 1), 'f', 2, 64) + "%" }

// largest returns the positions of the n largest items, in their order.
func largest[T any](items []T, n int, size func(T) int) []int {
	positions := make([]int, len(items))
	for i := range positions {
		positions[i] = i
	}

	slices.SortStableFunc(positions, func(a, b int) int { return cmp.Compare(size(items[b]), size(items[a])) })
	positions = positions[:min(len(positions), n)]
	slices.Sort(positions)
	return positions
}

// Missing returns the page that says why another one does not exist. root leads to the front page.
func (p PastPages) Missing(root, reason, hint string) (PastPage, error) {
	return p.draw("missing", "Not found", struct{ Root, Reason, Hint string }{root, reason, hint})
}
