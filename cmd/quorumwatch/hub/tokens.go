package hub

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// This file makes and revokes keys and links.

// issued is a key or link that was just made. It is shown once.
type issued struct {
	store.Token
	Secret string
}

func (h *hub) issuedCookie() string { return h.cookie() + "-issued" }

// issue makes a key or link for the form's number of days. A cookie carries its secret to the page that shows it, so that
// a reload makes no second one.
func (h *hub) issue(w http.ResponseWriter, r *http.Request, t store.Token, page string) error {
	days, err := strconv.Atoi(r.PostForm.Get("days"))
	if err != nil || days < 1 || days > 3650 {
		return &failure{http.StatusUnprocessableEntity, "invalid number of days", "use 1 to 3650"}
	}
	t.Expires = time.Now().UTC().AddDate(0, 0, days)

	secret, err := h.issueOnce(r, t)
	if err != nil {
		return err
	}

	r.SetPathValue(logDetail, describeToken(t)+", until "+day(t.Expires))
	h.setCookie(w, h.issuedCookie(), secret, time.Minute)
	return redirect(w, r, page, nil)
}

// issueOnce makes a key or link. Behind a load balancer, the two requests of a double click may reach different hubs, and the
// browser shows only the second answer. The second request therefore replaces what the first has made, whose secret nobody has seen.
func (h *hub) issueOnce(r *http.Request, t store.Token) (string, error) {
	h.issuing.Lock()
	defer h.issuing.Unlock()

	tokens, err := h.Store.Tokens(r.Context(), t.Owner)
	if err != nil {
		return "", err
	}
	for _, old := range tokens {
		same := old.Scope == t.Scope && old.Name == t.Name && old.Report == t.Report
		if same && old.Audience == t.Audience && t.Expires.Sub(old.Expires).Abs() < doubleClick {
			if err := h.Store.Revoke(r.Context(), t.Owner, old.ID); err != nil {
				return "", err
			}
		}
	}

	return h.Store.Issue(r.Context(), t)
}

// takeIssued returns the link to a report that the account has just made, or with report 0 its new key. It returns nil
// if there is none.
func (h *hub) takeIssued(w http.ResponseWriter, r *http.Request, by store.Token, report store.ID) (*issued, error) {
	secret := h.takeCookie(w, r, h.issuedCookie())
	if secret == "" {
		return nil, nil
	}

	t, err := h.Store.Token(r.Context(), secret)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	if t.Owner != by.Owner || t.Report != report || t.Scope == store.Session {
		return nil, nil
	}
	return &issued{t, secret}, nil
}

// describeToken names a key, link or session without its secret.
func describeToken(t store.Token) string {
	switch t.Scope {
	case store.Link:
		return fmt.Sprintf("link %q", t.Name)
	case store.Uploads:
		return fmt.Sprintf("key %q for uploads (visible to: %s)", t.Name, describeAudience(t.Audience, false))
	case store.Reads:
		return fmt.Sprintf("key %q for reading", t.Name)
	}
	return "session"
}

func (h *hub) addKey(w http.ResponseWriter, r *http.Request, by store.Token) error {
	scope := store.Scope(r.PostForm.Get("scope"))
	if scope != store.Uploads && scope != store.Reads {
		return &failure{http.StatusUnprocessableEntity, "invalid scope", "use upload or read"}
	}

	r.SetPathValue("name", by.Owner) // for the audit log
	return h.issue(w, r, store.Token{Owner: by.Owner, Scope: scope, Name: r.PostForm.Get("name"), Audience: r.PostForm.Get("audience")}, "/account")
}

// ownToken returns the key, link or session that a request names.
func (h *hub) ownToken(r *http.Request, by store.Token) (store.Token, error) {
	tokens, err := h.Store.Tokens(r.Context(), by.Owner)
	if err != nil {
		return store.Token{}, err
	}
	i := slices.IndexFunc(tokens, func(t store.Token) bool { return t.ID == r.PathValue("id") })
	if i < 0 {
		return store.Token{}, store.ErrNotFound
	}

	return tokens[i], nil
}

func (h *hub) askRevoke(w http.ResponseWriter, r *http.Request, by store.Token) error {
	t, err := h.ownToken(r, by)
	if err != nil {
		return err
	}

	return h.ask(w, r, by, "Revoke this key?", question{
		Lines: []string{"The " + describeToken(t) + " stops working at once, also for automatic reports. " + final}, Button: "Revoke the key", Back: "/account",
	})
}

// revoke removes a key, link or session. After a link it shows who can still see the report.
func (h *hub) revoke(w http.ResponseWriter, r *http.Request, by store.Token) error {
	t, err := h.ownToken(r, by)
	if err != nil {
		return err
	}
	if err := h.Store.Revoke(r.Context(), by.Owner, t.ID); err != nil {
		return err
	}

	subject, page := by.Owner, "/account"
	if t.Scope == store.Link {
		subject, page = t.Report.String(), sharingPath(t.Report)
	}
	r.SetPathValue("id", subject) // for the audit log
	r.SetPathValue(logDetail, describeToken(t))
	return h.done(w, r, page, "The "+describeToken(t)+" is revoked.")
}
