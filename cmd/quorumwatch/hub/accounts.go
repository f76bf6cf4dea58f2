package hub

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// cookie returns the name of the session cookie. Browsers accept one with this prefix only from the hub itself, over TLS.
func (h *hub) cookie() string {
	if strings.HasPrefix(h.URL, "https://") {
		return "__Host-session"
	}
	return "session"
}

// setCookie sets a cookie that is sent only to this hub and hidden from scripts.
func (h *hub) setCookie(w http.ResponseWriter, name, value string, length time.Duration) {
	http.SetCookie(w, &http.Cookie{
		Name: name, Value: value, Path: "/", MaxAge: int(length.Seconds()),
		HttpOnly: true, Secure: strings.HasPrefix(h.URL, "https://"), SameSite: http.SameSiteLaxMode,
	})
}

// start begins a session, and shows the report that the visitor wanted to see, or the list.
func (h *hub) start(w http.ResponseWriter, r *http.Request, account, report string) error {
	secret, err := h.Store.Issue(r.Context(), store.Token{Owner: account, Scope: store.Session, Expires: time.Now().Add(sessionLifetime)})
	if err != nil {
		return err
	}
	h.setCookie(w, h.cookie(), secret, sessionLifetime)
	r.SetPathValue("id", "") // The subject in the audit log is the account.
	r.SetPathValue("name", account)
	next := "/"
	if id := store.ParseID(report); id > 0 {
		next = "/reports/" + id.String()
	}
	return redirect(w, r, next, nil)
}

func (h *hub) loginPage(w http.ResponseWriter, r *http.Request, by store.Token) error {
	return h.show(w, r, http.StatusOK, "login", h.loginView(r, by, nil))
}

// loginView returns the form for signing in, with the reason why the last attempt has failed, or nil.
func (h *hub) loginView(r *http.Request, by store.Token, failed *failure) view {
	form := struct {
		Name, Problem string
		Provider      bool
	}{Name: r.PostForm.Get("name"), Provider: h.OIDC != nil}
	if failed != nil {
		form.Problem = failed.reason + ": " + failed.hint
	}

	return view{By: by, Title: "Sign in", Next: r.FormValue("report"), Data: form}
}

// An address may try maxRefused wrong passwords for an account in refusedPeriod. They are counted in the audit log,
// and in memory while that cannot be written.
const (
	maxRefused    = 10
	refusedPeriod = 15 * time.Minute
	refused       = "refused password"
)

func (h *hub) login(w http.ResponseWriter, r *http.Request, _ store.Token) error {
	// Counting, checking and logging are one step; otherwise concurrent requests would all pass the limit.
	return h.passwords.do(r.Context(), func() error { return h.tryPassword(w, r) })
}

func (h *hub) tryPassword(w http.ResponseWriter, r *http.Request) error {
	// All spellings of a name share one limit.
	typed := r.PostForm.Get("name")
	subject := strings.ToLower(strings.ToUpper(strings.TrimSpace(typed)))
	attempt := store.Event{At: time.Now(), Address: client(r), Action: refused, Subject: strings.Clone(subject[:min(len(subject), 200)])}
	r.SetPathValue("name", attempt.Subject) // for the audit log

	wrong, err := h.countRefused(r.Context(), attempt)
	if err != nil {
		return err
	}
	if wrong >= maxRefused {
		return &failure{http.StatusTooManyRequests, "too many wrong passwords", "try again in 15 minutes"}
	}
	name, err := h.Store.AccountNamed(r.Context(), typed)
	if err != nil {
		return err
	}
	err = h.Store.CheckPassword(r.Context(), name, r.PostForm.Get("password"))
	if errors.Is(err, store.ErrNotFound) {
		if !h.log(r, "", refused) {
			h.unlogged = append(h.unlogged, attempt)
		}
		return &failure{http.StatusUnauthorized, "wrong name or password", "try again, or ask an administrator for a new password"}
	}
	if err != nil {
		return err
	}
	return h.start(w, r, name, r.PostForm.Get("report"))
}

// countRefused returns how many wrong passwords came from the same address for the same account shortly before an attempt.
func (h *hub) countRefused(ctx context.Context, attempt store.Event) (int, error) {
	since := attempt
	since.At = attempt.At.Add(-refusedPeriod)
	n, err := h.Store.Count(ctx, since)

	h.unlogged = slices.DeleteFunc(h.unlogged, func(e store.Event) bool { return e.At.Before(since.At) })
	for _, e := range h.unlogged {
		if e.Address == attempt.Address && e.Subject == attempt.Subject {
			n++
		}
	}

	return n, err
}

func (h *hub) logout(w http.ResponseWriter, r *http.Request, by store.Token) error {
	err := h.Store.Revoke(r.Context(), by.Owner, by.ID)
	if err == nil {
		h.setCookie(w, h.cookie(), "", -time.Second)
		h.setCookie(w, h.addedCookie(), "", -time.Second)
	}
	return redirect(w, r, "/", err)
}

func (h *hub) account(w http.ResponseWriter, r *http.Request, by store.Token) error {
	tokens, err := h.Store.Tokens(r.Context(), by.Owner)
	if err != nil {
		return err
	}
	groups, err := h.Store.Groups(r.Context(), by.Owner)
	if err != nil {
		return err
	}
	key, err := h.takeIssued(w, r, by, 0)
	if err != nil {
		return err
	}
	return h.show(w, r, http.StatusOK, "account", view{By: by, Title: "Account " + by.Owner, Data: struct {
		Tokens []store.Token
		Groups []string
		New    *issued
	}{tokens, groups, key}})
}

func (h *hub) setPassword(w http.ResponseWriter, r *http.Request, by store.Token) error {
	return h.passwords.do(r.Context(), func() error { return h.replacePassword(w, r, by) })
}

func (h *hub) replacePassword(w http.ResponseWriter, r *http.Request, by store.Token) error {
	password := r.PostForm.Get("password")
	if r.PostForm.Has("again") && r.PostForm.Get("again") != password {
		return &failure{http.StatusUnprocessableEntity, "the two new passwords differ", "your password is unchanged; go back, and type the new one twice"}
	}

	if err := h.Store.CheckPassword(r.Context(), by.Owner, r.PostForm.Get("old")); errors.Is(err, store.ErrNotFound) {
		return &failure{http.StatusForbidden, "wrong current password", "try again"}
	} else if err != nil {
		return err
	}

	if err := h.Store.SetPassword(r.Context(), by.Owner, password); err != nil {
		return err
	}
	return h.done(w, r, "/login", "Your password has been changed. All your sessions have ended, so sign in again.")
}

func (h *hub) admin(w http.ResponseWriter, r *http.Request, by store.Token) error {
	added, _ := url.ParseQuery(h.readCookie(r, h.addedCookie())) // Only a client can have changed it.

	accounts, err := h.Store.Accounts(r.Context())
	if err != nil {
		return err
	}
	events, err := h.Store.Events(r.Context(), 200)
	if err != nil {
		return err
	}
	return h.show(w, r, http.StatusOK, "admin", view{By: by, Title: "Administration", Data: struct {
		Accounts []store.Account
		Events   []store.Event
		Name     string // of an account that was just made
		Password string // its password, shown for a minute
	}{accounts, events, added.Get("name"), added.Get("password")}})
}

// addAccount adds an account with a random password, which its owner can change.
func (h *hub) addAccount(w http.ResponseWriter, r *http.Request, _ store.Token) error {
	name, password := strings.TrimSpace(r.PostForm.Get("name")), strings.ToLower(rand.Text()[:16])
	if err := h.Store.AddAccount(r.Context(), name, store.User, password); err != nil {
		return err
	}

	// A cookie carries the password to the page, so that a reload neither adds the account again nor loses it.
	h.setCookie(w, h.addedCookie(), url.Values{"name": {name}, "password": {password}}.Encode(), time.Minute)
	return redirect(w, r, "/admin", nil)
}

func (h *hub) addedCookie() string { return h.cookie() + "-added" }

// askGroups shows the form for the groups of one account. On a page with several such forms, saving one would discard the others.
func (h *hub) askGroups(w http.ResponseWriter, r *http.Request, by store.Token) error {
	accounts, err := h.Store.Accounts(r.Context())
	if err != nil {
		return err
	}
	i := slices.IndexFunc(accounts, func(a store.Account) bool { return a.Name == r.PathValue("name") })
	if i < 0 {
		return store.ErrNotFound
	}

	return h.show(w, r, http.StatusOK, "groups", view{By: by, Title: "Groups of " + accounts[i].Name, Data: accounts[i]})
}

func (h *hub) setGroups(w http.ResponseWriter, r *http.Request, _ store.Token) error {
	var groups []string
	for name := range strings.SplitSeq(r.PostForm.Get("groups"), ",") {
		if name = strings.TrimSpace(name); strings.Contains(name, " ") {
			return &failure{http.StatusUnprocessableEntity, fmt.Sprintf("the group %q has a space", name), "put commas between groups, and - in place of a space"}
		} else if name != "" {
			groups = append(groups, name)
		}
	}

	account := r.PathValue("name")
	if err := h.Store.SetGroups(r.Context(), account, groups); err != nil {
		return err
	}
	groups, err := h.Store.Groups(r.Context(), account) // They may be spelled differently.
	if err != nil {
		return err
	}

	r.SetPathValue(logDetail, cmp.Or(strings.Join(groups, ", "), "no group"))
	membership := "no group"
	if len(groups) > 0 {
		membership = format.Plural(len(groups), "the group ", "the groups ") + format.List(groups)
	}
	return h.done(w, r, "/admin", fmt.Sprintf("The account %s is now in %s.", account, membership))
}
