package archive

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
)

// Routes adds the pages and their API to the mux that also serves web.New. The caller limits how many requests run at once.
func (k *Keeper) Routes(mux *http.ServeMux) {
	h := &handler{keeper: k, frame: sync.OnceValue(web.NewFrame), pages: sync.OnceValue(page.NewPast)}

	mux.Handle("GET /incident/{key...}", h.page(h.sheetPage))
	mux.Handle("GET /sheet", h.page(h.sheetPage))
	mux.Handle("GET /month", h.page(h.monthPage))
	mux.Handle("GET /api/v1/sheet", h.api(h.sheet))
	mux.Handle("GET /api/v1/month", h.api(h.month))
	mux.Handle("GET /api/v1/incidents", h.api(h.incidents))
	mux.Handle("GET /api/v1/feedback", h.api(h.feedback))
}

// Glance returns a function that draws the last 30 days for the front page, as web.Config.Month needs it.
func (k *Keeper) Glance() func(context.Context) (template.HTML, error) {
	templates := sync.OnceValue(page.NewPast)

	return func(ctx context.Context) (template.HTML, error) {
		v, err := k.view(ctx)
		if err != nil {
			return "", err
		}

		g, err := month.MakeGlance(v.monthInput())
		if err != nil {
			return "", err
		}
		return templates().Glance(g, v.report.Node.Name)
	}
}

type handler struct {
	keeper *Keeper
	frame  func() *web.Frame
	pages  func() page.PastPages
}

// answer runs work on the present view, for as long as the request lasts.
func answer[T any](h *handler, r *http.Request, work func(snapshot) (T, error)) (result T, refusal *Refusal) {
	v, err := h.keeper.view(r.Context())
	if err == nil {
		result, err = work(v)
	}
	if err != nil && !errors.As(err, &refusal) {
		refusal = &Refusal{Status: http.StatusInternalServerError, Reason: err.Error(), Hint: "look at the log of the agent"}
	}
	return result, refusal
}

// page returns a handler for a page in the agent's frame.
func (h *handler) page(draw func(v snapshot, r *http.Request, root string) (page.PastPage, error)) http.Handler {
	serve := func(w http.ResponseWriter, r *http.Request) {
		root := cmp.Or(strings.Repeat("../", strings.Count(r.URL.EscapedPath(), "/")-1), "./")
		content, refusal := answer(h, r, func(v snapshot) (page.PastPage, error) { return draw(v, r, root) })

		report := h.keeper.config.Report().WithoutGuestNames() // It is only for the frame.
		if refusal != nil {
			var err error
			if content, err = h.pages().Missing(root, refusal.Reason, refusal.Hint); err != nil || report == nil {
				http.Error(w, refusal.Reason, refusal.Status)
				return
			}
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			w.WriteHeader(refusal.Status)
		}
		h.frame().Write(w, r, report, content.Title, content.Main)
	}
	return web.Secured(http.HandlerFunc(serve), "; script-src 'self'; connect-src 'self'")
}

func (h *handler) sheetPage(v snapshot, r *http.Request, root string) (page.PastPage, error) {
	q := r.URL.Query()
	q.Del("cost")
	if strings.HasPrefix(r.URL.Path, "/incident/") {
		q.Set("incident", r.PathValue("key"))
	}

	s, err := v.sheet(r.Context(), q)
	if err != nil {
		return page.PastPage{}, err
	}

	// The links of the page must lead to the same incident when a newer one has its key.
	if s.Incident != nil {
		q.Set("incident", s.Incident.Key)
		q.Set("at", strconv.FormatInt(s.Incident.Since.Unix(), 10))
	}
	place := page.SheetPlace{Root: root, Query: q, Cost: true}
	if asksForProvider(q) {
		return h.pages().Sheet(s, place)
	}

	q.Del(page.ReportParameter)
	switch outage, err := v.postMortem(s); {
	case err != nil:
		return page.PastPage{}, err
	case outage != nil:
		return h.pages().PostMortem(outage, s, place)
	}
	return h.pages().Sheet(s, place)
}

func (h *handler) monthPage(v snapshot, r *http.Request, root string) (page.PastPage, error) {
	in, err := v.monthOf(r.URL.Query())
	if err != nil {
		return page.PastPage{}, err
	}
	m, err := month.Make(in)
	if err != nil {
		return page.PastPage{}, err
	}
	return h.drawMonth(in, m, root)
}

// drawMonth draws a month. Only its page has the charts of the lines.
func (h *handler) drawMonth(in month.Input, m *month.Month, root string) (page.PastPage, error) {
	lines, err := month.MakeLines(in, m.Days[0].Begin)
	if err != nil {
		return page.PastPage{}, err
	}
	return h.pages().Month(m, lines, root)
}

// result is an answer of the API.
type result struct {
	value any                           // It is sent as JSON.
	name  string                        // This names the file with the page.
	draw  func() (page.PastPage, error) // It is nil if there is no page.

	forPeople bool // The JSON is indented.
}

// api returns a handler that answers with JSON, or with format=html with a page as a file.
func (h *handler) api(ask func(snapshot, *http.Request) (result, error)) http.Handler {
	serve := func(w http.ResponseWriter, r *http.Request) {
		body, refusal := answer(h, r, func(v snapshot) ([]byte, error) {
			x, err := ask(v, r)
			if err != nil {
				return nil, err
			}
			return h.encode(w.Header(), x, r.URL.Query().Get("format"))
		})

		if refusal != nil {
			body, _ = json.Marshal(refusal) // It has only strings.
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(refusal.Status)
		}
		_, _ = w.Write(body) // The client may have disconnected.
	}
	return web.Secured(http.HandlerFunc(serve), "")
}

// encode returns a result in a format, and sets its headers.
func (h *handler) encode(header http.Header, x result, format string) ([]byte, error) {
	if format == "" || format == "json" {
		header.Set("Content-Type", "application/json")
		if x.forPeople {
			return json.MarshalIndent(x.value, "", "  ")
		}
		return json.Marshal(x.value)
	}
	if format != "html" || x.draw == nil {
		return nil, refuse(http.StatusBadRequest, "use json, or html for a provider report or the 30-day report", "invalid format %q", format)
	}

	content, err := x.draw()
	if err != nil {
		return nil, err
	}
	var file bytes.Buffer
	if err := h.pages().WriteFile(&file, content); err != nil {
		return nil, err
	}

	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", x.name+".html"))
	return file.Bytes(), nil
}

// SheetAnswer is the answer of /api/v1/sheet.
type SheetAnswer struct {
	*evidence.Report
	Headline string            `json:"headline"`
	Lead     string            `json:"lead"`
	Figures  *evidence.Figures `json:"figures,omitempty"` // They are those of the first pair.

	// PostMortem is nil unless the incident belongs to an outage.
	PostMortem *postmortem.Report `json:"post_mortem,omitempty"`
}

func (h *handler) sheet(v snapshot, r *http.Request) (result, error) {
	q := r.URL.Query()
	s, err := v.sheet(r.Context(), q)
	if err != nil {
		return result{}, err
	}

	value := SheetAnswer{Report: s, Headline: s.Headline(), Lead: s.Lead()}
	if len(s.Pairs) > 0 {
		value.Figures = new(s.Pairs[0].Figures())
	}

	if value.PostMortem, err = v.postMortem(s); err != nil {
		return result{}, err
	}

	const stamp = "20060102-150405"
	name := "quorumwatch-path-" + s.Made.UTC().Format(stamp)
	if s.Incident != nil {
		name = "quorumwatch-incident-" + s.Incident.Since.UTC().Format(stamp)
	}

	draw := func() (page.PastPage, error) {
		return h.pages().Sheet(s, page.SheetPlace{Cost: q.Get("cost") == "true"})
	}
	if value.PostMortem != nil && q.Get(page.ReportParameter) == page.PostMortemReport {
		name = "quorumwatch-outage-" + value.PostMortem.From.UTC().Format(stamp)
		draw = func() (page.PastPage, error) { return h.pages().PostMortem(value.PostMortem, s, page.SheetPlace{}) }
	}
	return result{value: value, name: name, draw: draw}, nil
}

func (h *handler) month(v snapshot, r *http.Request) (result, error) {
	in, err := v.monthOf(r.URL.Query())
	if err != nil {
		return result{}, err
	}

	m, err := month.Make(in)
	draw := func() (page.PastPage, error) { return h.drawMonth(in, m, "") }
	return result{value: m, name: "quorumwatch-month-" + v.report.At.Format("20060102"), draw: draw}, err
}

func (h *handler) feedback(v snapshot, r *http.Request) (result, error) {
	f, err := v.feedback(r.Context(), r.URL.Query(), h.keeper.book.read())
	return result{value: f, forPeople: true}, err
}

func (h *handler) incidents(v snapshot, r *http.Request) (result, error) {
	q := r.URL.Query()
	since, err := instant(q, "since", v.report.At)

	key := q.Get("key")
	if e := v.find(key, time.Time{}); e != nil && key != Newest && !hasKey(&e.Incident, key) {
		key = e.Incident.Key // Another node has given that key to this outage.
	}
	return result{value: v.incidents().Select(key, since)}, err
}
