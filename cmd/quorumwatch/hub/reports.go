package hub

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// find returns the reports that a request asks for.
func (h *hub) find(r *http.Request, by store.Token) ([]store.Report, error) {
	text := r.FormValue("q")
	for _, key := range []string{"from", "to"} {
		if day := r.FormValue(key); day != "" {
			text += " " + key + ":" + day
		}
	}
	q, err := store.Parse(text)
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
	return h.draw(w, r, by.Owner, found)
}

// shared shows the report of a link.
func (h *hub) shared(w http.ResponseWriter, r *http.Request, _ store.Token) error {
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
	return h.draw(w, r, "", found)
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
func (h *hub) draw(w http.ResponseWriter, r *http.Request, who string, found store.Report) error {
	b := pageBuffer{request: r.Context()}
	err := h.decoding.do(r.Context(), func() error {
		text, err := h.read(r, who, found)
		if err != nil {
			return err
		}
		d, err := share.Decode(bytes.NewReader(text))
		if err != nil {
			return err
		}
		return share.Page(&b, d)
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

// sharing shows who can see a report.
func (h *hub) sharing(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}
	return h.showSharing(w, r, by, found, "")
}

func (h *hub) showSharing(w http.ResponseWriter, r *http.Request, by store.Token, found store.Report, link string) error {
	groups, err := h.Store.Groups(r.Context(), by.Owner)
	if err != nil {
		return err
	}
	tokens, err := h.Store.Tokens(r.Context(), by.Owner)
	if err != nil {
		return err
	}
	data := struct {
		Report store.Report
		Groups []string
		Links  []store.Token
		New    string // address of a link that was just made; it is shown once
	}{Report: found, Groups: groups, New: link}
	for _, t := range tokens {
		if t.Scope == store.Link && t.Report == found.ID {
			data.Links = append(data.Links, t)
		}
	}
	return h.show(w, r, http.StatusOK, "sharing", view{By: by, Title: "Who can see this report", Data: data})
}

func (h *hub) setAudience(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)

	// The present audience may be a group that the owner has left, which Share refuses.
	if audience := r.PostForm.Get("audience"); err == nil && audience != found.Audience {
		err = h.Store.Share(r.Context(), by.Owner, found.ID, audience)
	}
	return redirect(w, r, "/reports/"+found.ID.String()+"/sharing", err)
}

// addLink makes a link that opens one report without an account.
func (h *hub) addLink(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}
	expires, err := expiry(r)
	if err != nil {
		return err
	}
	secret, err := h.Store.Issue(r.Context(), store.Token{Owner: by.Owner, Scope: store.Link, Report: found.ID, Expires: expires})
	if err != nil {
		return err
	}
	found.Linked = true
	return h.showSharing(w, r, by, found, h.URL+"/s/"+secret)
}

// expiry returns the expiry time for the form's field "days".
func expiry(r *http.Request) (time.Time, error) {
	days, err := strconv.Atoi(r.PostForm.Get("days"))
	if err != nil || days < 1 || days > 3650 {
		return time.Time{}, &failure{http.StatusUnprocessableEntity, "invalid number of days", "use 1 to 3650"}
	}
	return time.Now().AddDate(0, 0, days), nil
}
