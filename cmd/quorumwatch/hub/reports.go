package hub

import (
	"bytes"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// find returns the reports that a request asks for.
func (h *hub) find(r *http.Request, by store.Token) ([]store.Report, error) {
	var text strings.Builder
	text.WriteString(r.FormValue("q"))
	for _, key := range []string{"from", "to"} {
		if day := r.FormValue(key); day != "" {
			text.WriteString(" " + key + ":" + day)
		}
	}
	q, err := store.Parse(text.String())
	if err != nil {
		return nil, err
	}
	return h.Store.Search(r.Context(), by.Owner, q, store.ParseID(r.FormValue("before")), maxList)
}

func (h *hub) search(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.find(r, by)
	if err == nil {
		reply(w, http.StatusOK, map[string]any{"reports": append([]store.Report{}, found...)})
	}
	return err
}

func (h *hub) list(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.find(r, by)
	if err != nil {
		return err
	}
	query := r.URL.Query()
	data := struct {
		Q, From, To string
		Reports     []store.Report
		Older       string // address of the next page
	}{query.Get("q"), query.Get("from"), query.Get("to"), found, ""}
	if len(found) == maxList {
		data.Older = olderThan(r, found[maxList-1].ID)
	}
	return h.show(w, r, http.StatusOK, "list", view{By: by, Title: "Reports", Data: data})
}

// olderThan returns the address of the next page of a list.
func olderThan(r *http.Request, last store.ID) string {
	query := r.URL.Query()
	query.Set("before", last.String())
	return r.URL.Path + "?" + query.Encode()
}

// document returns a report as it was uploaded.
func (h *hub) document(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.Store.Report(r.Context(), by.Owner, store.ParseID(r.PathValue("id")))
	if err != nil {
		return err
	}
	text, err := h.read(r, by.Owner, found)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="quorumwatch-%s.json"`, found.ID))
	_, _ = w.Write(text)
	return nil
}

func (h *hub) report(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.Store.Report(r.Context(), by.Owner, store.ParseID(r.PathValue("id")))
	if err != nil {
		return err
	}
	return h.draw(w, r, by, by.Owner, found)
}

// shared shows the report of a link.
func (h *hub) shared(w http.ResponseWriter, r *http.Request, by store.Token) error {
	link, err := h.Store.Token(r.Context(), r.PathValue("secret"))
	if err != nil {
		return err
	}
	if link.Scope != store.Link {
		return store.ErrNotFound
	}
	found, err := h.Store.Report(r.Context(), link.Owner, link.Report)
	if err != nil {
		return err
	}
	return h.draw(w, r, by, "", found)
}

// read returns the document of a report. Reads of non-public reports are added to the audit log, once a day for each reader.
func (h *hub) read(r *http.Request, who string, found store.Report) ([]byte, error) {
	const action = "read a report"
	if found.Audience != store.Public {
		r.SetPathValue("id", found.ID.String()) // for the audit log
		yesterday := time.Now().AddDate(0, 0, -1)
		known, err := h.Store.Count(r.Context(), store.Event{At: yesterday, Who: who, Address: client(r), Action: action, Subject: found.ID.String()})
		if err != nil {
			return nil, err
		}
		if known == 0 {
			h.log(r, who, action)
		}
	}
	return h.Store.Document(r.Context(), found.ID)
}

// draw writes the page of a report. The browser gives it no rights: no scripts, no forms, no access to the hub.
// reader is the account that may read the report, or "" if a link has opened it.
func (h *hub) draw(w http.ResponseWriter, r *http.Request, by store.Token, reader string, found store.Report) error {
	var bar strings.Builder
	if err := h.pages.ExecuteTemplate(&bar, "bar of a report", view{By: by, Data: found}); err != nil {
		return err
	}

	b := pageBuffer{request: r.Context()}
	err := h.decoding.do(r.Context(), func() error {
		text, err := h.read(r, reader, found)
		if err != nil {
			return err
		}
		d, err := share.Decode(bytes.NewReader(text))
		if err != nil {
			return err
		}
		return share.PageBelow(&b, template.HTML(bar.String()), d)
	})
	if err != nil {
		return err
	}

	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; sandbox")
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(b.text)
	return nil
}

// maxPage is several times the page of the largest cluster.
const maxPage = 64 << 20

// pageBuffer collects a page. It stops the template once the request has ended, or the page is too large.
type pageBuffer struct {
	request context.Context
	text    []byte
}

func (b *pageBuffer) Write(p []byte) (int, error) {
	if err := b.request.Err(); err != nil {
		return 0, err
	}
	if len(b.text)+len(p) > maxPage {
		reason := fmt.Sprintf("the page of this report is larger than %d MB", maxPage>>20)
		return 0, &failure{http.StatusUnprocessableEntity, reason, "download the report as JSON"}
	}

	b.text = append(b.text, p...)
	return len(p), nil
}

// owned returns a report of the account.
func (h *hub) owned(r *http.Request, by store.Token) (store.Report, error) {
	found, err := h.Store.Report(r.Context(), by.Owner, store.ParseID(r.PathValue("id")))
	if err == nil && found.Owner != by.Owner {
		err = store.ErrNotFound
	}
	return found, err
}
