// Package hub is the server that receives reports for other people, keeps them unchanged, and renders them as pages. Nothing that was uploaded is executed
// or served as markup.
//
// The function routes lists every request and who may make it. The queries of package store decide which reports somebody may see, change or delete.
package hub

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"errors"
	"html/template"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// Config configures a hub.
type Config struct {
	Store  *store.Store
	URL    string                  // public URL of the hub, without a trailing slash
	ASN    func(netip.Addr) uint32 // returns the number of an address's autonomous system, or 0
	Limits store.Limits
	OIDC   *OIDC // nil: passwords only
	Log    zerolog.Logger
}

// Limits.
const (
	sessionLifetime = 7 * 24 * time.Hour
	maxForm         = 64 << 10
	maxList         = 50 // reports on one page
)

//go:embed pages.html
var pages string

//go:embed style.css
var style string

type hub struct {
	Config
	pages     *template.Template
	passwords slots         // one password is checked at a time, because each takes 50 ms of CPU time
	unlogged  []store.Event // These wrong passwords could not be added to the audit log. The slot of passwords guards them.
	receiving slots
	decoding  slots

	issuing sync.Mutex // makes one key or link at a time
	forms   submissions
}

// access is who may make a request.
type access int

const (
	anybody  access = iota // the answer depends on what the account may see
	account                // signed in
	admin                  // signed in as an administrator
	uploader               // API key for uploads
)

type route struct {
	pattern string
	access  access
	handle  func(http.ResponseWriter, *http.Request, store.Token) error
	action  string // name in the audit log; "": not logged
}

func (h *hub) routes() []route {
	return []route{
		{"GET /{$}", anybody, h.list, ""},
		{"GET /reports/{id}", anybody, h.report, ""},
		{"GET /s/{secret}", anybody, h.shared, ""},
		{"GET /login", anybody, h.loginPage, ""},
		{"POST /login", anybody, h.login, "sign in"},
		{"GET /oidc", anybody, h.oidcStart, ""},
		{"GET /oidc/callback", anybody, h.oidcEnd, "sign in"},

		{"POST /logout", account, h.logout, "sign out"},
		{"GET /reports/{id}/sharing", account, h.sharing, ""},
		{"POST /reports/{id}/audience", account, h.setAudience, "change who sees a report"},
		{"POST /reports/{id}/links", account, h.addLink, "make a link to a report"},
		{"POST /reports/{id}/unshare", account, h.unshare, "stop sharing a report"},
		{"GET /reports/{id}/delete", account, h.askDeleteReport, ""},
		{"POST /reports/{id}/delete", account, h.deleteReport, "delete a report"},
		{"GET /account", account, h.account, ""},
		{"POST /account/password", account, h.setPassword, "change a password"},
		{"POST /tokens", account, h.addKey, "make an API key"},
		{"GET /tokens/{id}/delete", account, h.askRevoke, ""},
		{"POST /tokens/{id}/delete", account, h.revoke, "revoke a key or link"},

		{"GET /admin", admin, h.admin, ""},
		{"POST /admin/accounts", admin, h.addAccount, "add an account"},
		{"GET /admin/accounts/{name}/groups", admin, h.askGroups, ""},
		{"POST /admin/accounts/{name}/groups", admin, h.setGroups, "change the groups of an account"},
		{"GET /admin/accounts/{name}/delete", admin, h.askRemoveAccount, ""},
		{"POST /admin/accounts/{name}/delete", admin, h.removeAccount, "remove an account"},
		{"GET /admin/reports", admin, h.listShared, ""},
		{"GET /admin/reports/{id}/withdraw", admin, h.askWithdraw, ""},
		{"POST /admin/reports/{id}/withdraw", admin, h.withdraw, "withdraw a report"},

		{"POST /api/v1/reports", uploader, h.upload, "upload a report"},
		{"GET /api/v1/reports", anybody, h.search, ""},
		{"GET /api/v1/reports/{id}", anybody, h.document, ""},
	}
}

// New returns the handler of a hub.
func New(c Config) (http.Handler, error) {
	t := page.New("")
	t.Funcs(template.FuncMap{
		"day":      day,
		"url":      func() string { return c.URL },
		"audience": describeAudience,
		"choices":  audienceChoices,
	})
	if _, err := t.Parse(pages); err != nil {
		return nil, err
	}
	h := &hub{Config: c, pages: t, passwords: make(slots, 1), receiving: make(slots, maxReceiving), decoding: make(slots, maxDecoding)}
	h.forms.last = map[string]*submission{}
	mux := http.NewServeMux()
	for _, r := range append(h.routes(), route{"GET /", anybody, unknownPage, ""}) {
		mux.Handle(r.pattern, h.serve(r))
	}
	mux.HandleFunc("GET /style.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		_, _ = w.Write([]byte(page.Style() + style))
	})
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, r *http.Request) {
		if err := c.Store.Check(r.Context()); err != nil {
			reason := "the database does not respond"
			if f := databaseFailure(err); f != nil {
				reason = f.reason
			}
			http.Error(w, reason, http.StatusServiceUnavailable)
		}
	})
	protection := http.NewCrossOriginProtection()
	if err := protection.AddTrustedOrigin(c.URL); err != nil { // a proxy may replace the Host header
		return nil, err
	}
	return web.Secured(protection.Handler(mux), ""), nil
}

// unknownPage answers for an address that has no route. Some programs append a slash to a link, which is removed here.
func unknownPage(w http.ResponseWriter, r *http.Request, _ store.Token) error {
	page, hasSlash := strings.CutSuffix(r.URL.EscapedPath(), "/")
	if !hasSlash {
		return &failure{http.StatusNotFound, "this page does not exist", "check that the address is complete"}
	}
	if r.URL.RawQuery != "" {
		page += "?" + r.URL.RawQuery
	}

	return redirect(w, r, page, nil)
}

func day(t time.Time) string { return t.Format("2 Jan 2006 15:04") }

// failure is an error with an HTTP status.
type failure struct {
	status       int
	reason, hint string
}

func (f *failure) Error() string   { return f.reason }
func (f *failure) Hints() []string { return []string{f.hint} }

// serve reads the form of a request, if its route has one, and answers it.
func (h *hub) serve(route route) http.HandlerFunc {
	answer := h.answer(route)
	if !strings.HasPrefix(route.pattern, http.MethodPost) || route.access == uploader {
		return answer
	}

	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)

		switch session := h.readCookie(r, h.cookie()); {
		case r.ParseForm() != nil:
			by, _ := h.who(r, anybody) // It only completes the header of the page.
			h.fail(w, r, by, &failure{http.StatusBadRequest, "invalid form", "reload the page and try again"})
		case session == "" || route.access == anybody:
			answer(w, r)
		default:
			h.forms.once(w, r, session, answer)
		}
	}
}

// answer checks who makes a request, handles it, adds it to the audit log, and shows errors.
func (h *hub) answer(route route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := h.Store.CheckFormat(r.Context()); err != nil {
			h.fail(w, r, store.Token{}, err)
			return
		}

		by, err := h.who(r, route.access)
		if err == nil {
			err = route.handle(w, r, by)
		}
		if err != nil {
			h.fail(w, r, by, err)
		} else if route.action != "" {
			h.log(r, by.Owner, route.action)
		}
	}
}

// log adds a request to the audit log. Its subject is the report, account or key in the request's path, else the name in its form.
// It reports whether the line was stored.
func (h *hub) log(r *http.Request, who, action string) bool {
	subject := cmp.Or(r.PathValue("id"), r.PathValue("name"), r.PostForm.Get("name"))
	if detail := r.PathValue(logDetail); detail != "" {
		subject += ": " + detail
	}
	event := store.Event{At: time.Now(), Who: who, Address: client(r), Action: action, Subject: subject}
	err := h.Store.Log(context.WithoutCancel(r.Context()), event)
	if err != nil {
		h.Log.Error().Err(err).Str("who", who).Str("address", event.Address).Str("action", action).Msg("audit log")
	}
	return err == nil
}

// logDetail is the path value in which a handler tells the audit log what it has made of its subject.
const logDetail = "detail"

// client returns the IP address that a request comes from.
func client(r *http.Request) string {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	return host
}

// fail shows an error as a page, or as JSON in the API.
func (h *hub) fail(w http.ResponseWriter, r *http.Request, by store.Token, err error) {
	f := &failure{http.StatusInternalServerError, "the hub could not handle the request", "try again later; its log has the reason"}
	if known, ok := errors.AsType[*failure](err); ok {
		f = known
	} else if errors.Is(err, store.ErrNotFound) {
		f = &failure{http.StatusNotFound, "not found, or not visible to you", "a report may be private or deleted, and links expire"}
	} else if hinted, ok := errors.AsType[interface {
		error
		Hints() []string
	}](err); ok {
		f = &failure{http.StatusUnprocessableEntity, hinted.Error(), hinted.Hints()[0]}
		if errors.Is(err, store.ErrTooOften) {
			f.status = http.StatusTooManyRequests
		}
	} else if r.Context().Err() == nil {
		f = cmp.Or(databaseFailure(err), f)
		path := r.URL.Path
		if strings.HasPrefix(path, "/s/") {
			path = "/s/***"
		}
		h.Log.Error().Err(err).Str("path", path).Msg("request failed")
	}
	if strings.HasPrefix(r.URL.Path, "/api/") {
		reply(w, f.status, map[string]string{"error": f.reason, "hint": f.hint})
		return
	}

	name, v := "error", view{By: by, Title: f.reason, Data: f.hint, Next: r.PathValue("id")}
	if r.Pattern == "POST /login" { // The visitor tries again at once, for the same report.
		name, v = "login", h.loginView(r, by, f)
	}
	if err := h.show(w, r, f.status, name, v); err != nil {
		http.Error(w, f.reason, f.status)
	}
}

// databaseFailure describes an error of the database that only the operator of the hub can remove. It returns nil for others.
func databaseFailure(err error) *failure {
	const hint = "tell the operator of the hub; its log has the details"

	switch {
	case store.IsFull(err):
		return &failure{http.StatusInsufficientStorage, "the disk of the hub is full", hint}
	case errors.Is(err, store.ErrNewer):
		return &failure{http.StatusServiceUnavailable, "a newer hub has migrated the database, and this one needs an upgrade", hint}
	case errors.Is(err, store.ErrDamaged):
		return &failure{http.StatusServiceUnavailable, "the database of the hub is damaged", hint}
	}
	return nil
}

// reply writes a JSON response.
func reply(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client may have disconnected
}

// redirect shows another page, unless the request failed with err.
func redirect(w http.ResponseWriter, r *http.Request, page string, err error) error {
	if err == nil {
		http.Redirect(w, r, page, http.StatusSeeOther)
	}
	return err
}

// done shows another page with a notice that says what a request has done. A cookie carries the notice, so that no link
// can make the hub say anything.
func (h *hub) done(w http.ResponseWriter, r *http.Request, page, notice string) error {
	h.setCookie(w, h.noticeCookie(), base64.RawURLEncoding.EncodeToString([]byte(notice)), time.Minute)
	return redirect(w, r, page, nil)
}

func (h *hub) noticeCookie() string { return h.cookie() + "-notice" }

// takeNotice returns the notice of the previous request, once.
func (h *hub) takeNotice(w http.ResponseWriter, r *http.Request) string {
	notice, _ := base64.RawURLEncoding.DecodeString(h.takeCookie(w, r, h.noticeCookie())) // Only a client can have changed it.
	return string(notice)
}

// takeCookie returns the value of a cookie, and deletes it.
func (h *hub) takeCookie(w http.ResponseWriter, r *http.Request, name string) string {
	value := h.readCookie(r, name)
	if value != "" {
		h.setCookie(w, name, "", -time.Second)
	}

	return value
}

// readCookie returns the value of a cookie, or "".
func (*hub) readCookie(r *http.Request, name string) string {
	c, err := r.Cookie(name)
	if err != nil {
		return ""
	}

	return c.Value
}

// view is the data of a page.
type view struct {
	Notice string      // see done
	By     store.Token // the viewer
	Title  string
	Next   string // report to show after signing in
	Data   any
}

// show writes a page.
func (h *hub) show(w http.ResponseWriter, r *http.Request, status int, name string, v view) error {
	v.Notice = h.takeNotice(w, r)

	var b bytes.Buffer
	if err := h.pages.ExecuteTemplate(&b, name, v); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(b.Bytes())
	return nil
}

// who returns the session or API key of a request. It is empty for visitors.
func (h *hub) who(r *http.Request, need access) (store.Token, error) {
	secret, isKey := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if c, err := r.Cookie(h.cookie()); err == nil && !isKey {
		secret = c.Value
	}
	var by store.Token
	if secret != "" {
		var err error
		by, err = h.Store.Token(r.Context(), secret)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return store.Token{}, err
		}
	}
	switch {
	case isKey && by.Scope != store.Uploads && by.Scope != store.Reads:
		return store.Token{}, &failure{http.StatusUnauthorized, "invalid or expired API key", "create a new key on your account page"}
	case !isKey && by.Scope != store.Session:
		by = store.Token{}
	}
	switch need {
	case uploader:
		if by.Scope != store.Uploads {
			return by, &failure{http.StatusForbidden, "uploading requires an API key for uploads", "create one on your account page, and send it as 'Authorization: Bearer KEY'"}
		}
	case anybody:
		if by.Scope == store.Uploads {
			return by, &failure{http.StatusForbidden, "this API key can only upload", "create a key for reading on your account page"}
		}
	case account, admin:
		if by.Scope != store.Session {
			return by, &failure{http.StatusUnauthorized, "this page needs an account", "sign in"}
		}
		if need == admin && by.Role != store.Admin {
			return by, &failure{http.StatusForbidden, "this page is for administrators", "ask an administrator of this hub"}
		}
	}
	return by, nil
}
