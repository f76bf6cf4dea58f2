package hub

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/browser"
	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestDeployed takes the main path in Chromium, on a hub with PostgreSQL behind nginx: one person with an identity provider
// on a desktop, and one with a password on a phone.
func TestDeployed(t *testing.T) {
	tier.Long(t)
	tier.Needs(t, storetest.Postgres)

	// This server only lends its certificate, and a client that trusts it.
	lender := httptest.NewTLSServer(nil)
	defer lender.Close()
	certificate := lender.TLS.Certificates[0]

	outside, inside := freeAddress(t), freeAddress(t)
	home := "https://" + outside
	startProxy(t, outside, inside, certificate)
	issuer := startProvider(t, home, certificate)

	w := newWorld(t, storetest.Databases(t)["PostgreSQL"])
	runServer(t, &Server{
		Store: w.db, URL: home, Limits: store.Limits{PerHour: 10, Megabytes: 100}, Log: zerolog.New(zerolog.NewTestWriter(t)),
		Listen: inside, Keep: time.Hour, Issuer: issuer, ClientID: clientID, Secret: clientSecret,
	})

	b := browser.Start(t)
	b.AcceptCertificates(t)

	for _, c := range []struct {
		name, account string
		width         int
		signIn        func(*visit)
	}{
		{"desktop", personsMail, 1200, (*visit).useProvider},
		{"phone", "owner", 390, (*visit).usePassword},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := &visit{T: t, b: b, home: home, stranger: lender.Client(), display: browser.Display{Width: c.width, Scheme: "light"}}
			b.Use(t, v.display)

			id := v.publish(c.signIn, c.account)
			v.shareAndUndo(id)

			events, err := w.db.Events(t.Context(), 100)
			check(t, err)
			var log strings.Builder
			for _, e := range events {
				fmt.Fprintf(&log, "%s: %s %s\n", e.Who, e.Action, e.Subject)
			}
			for _, line := range []string{
				"upload a report ID: visible to private", `make a link to a report ID: link "provider", until`, `revoke a key or link ID: link "colleague"`,
				"change who sees a report ID: from anyone with a link to everybody", "stop sharing a report ID: it was visible to everybody", "delete a report ID",
			} {
				(&world{TB: t}).wantIn(log.String(), c.account+": "+strings.Replace(line, "ID", id, 1))
			}
		})
	}
}

// runServer runs a hub until the test ends.
func runServer(t *testing.T, s *Server) {
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.Run(t.Context()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)

	awaitListener(t, s.Listen)
}

// visit is one person in a browser.
type visit struct {
	*testing.T
	b        *browser.Browser
	display  browser.Display
	home     string
	stranger *http.Client // has no account
}

func (v *visit) text(selector string) (text string) {
	v.Helper()
	v.b.Eval(v.T, fmt.Sprintf("document.querySelector(%q)?.innerText ?? ''", selector), &text)

	return text
}

// look checks the words and the layout of the open page.
func (v *visit) look(name string, parts ...string) {
	v.Helper()
	(&world{TB: v.T}).wantIn(v.text("body"), parts...)
	v.b.InspectOn(v.T, v.display, name)
}

// press presses the button of the first form whose address has this end.
func (v *visit) press(action string) {
	v.Helper()
	v.b.Click(v.T, fmt.Sprintf("form[action$=%q] button", action))
}

// reload checks that the browser's reload hides a secret, and makes no second key or link.
func (v *visit) reload() {
	v.Helper()

	const count = `document.querySelectorAll("form[action^='/tokens/']").length`
	var before, after int
	v.b.Eval(v.T, count, &before)
	v.b.Reload(v.T)
	v.b.Eval(v.T, count, &after)

	if after != before || v.text(".secret") != "" {
		v.Errorf("a reload leads from %d to %d keys and links, and shows %q", before, after, v.text(".secret"))
	}
}

// expect checks the status that somebody without an account gets.
func (v *visit) expect(status int, urls ...string) {
	v.Helper()

	for _, url := range urls {
		answer, err := v.stranger.Get(url)
		check(v.T, err)
		answer.Body.Close()

		if answer.StatusCode != status {
			v.Errorf("%s: status %d, want %d", url, answer.StatusCode, status)
		}
	}
}

func (v *visit) useProvider() {
	v.b.Click(v.T, "main a[href^='/oidc']")
	v.b.Click(v.T, "button")
}

// usePassword mistypes it once.
func (v *visit) usePassword() {
	v.b.Type(v.T, "[name=name]", "owner")
	v.b.Type(v.T, "[name=password]", "wrong")
	v.press("/login")
	v.b.Complaints() // The browser logs the status 401.
	v.look("wrong-password", "Wrong name or password")

	v.b.Type(v.T, "[name=password]", password)
	v.press("/login")
}

// publish makes a key, uploads a report, and opens its address without a session. It returns the ID.
func (v *visit) publish(signIn func(*visit), account string) string {
	v.b.Open(v.T, v.home+"/login")
	signIn(v)
	v.b.Click(v.T, "a[href='/account']")
	v.b.Type(v.T, "[name=name]", "pve1")
	v.press("/tokens")
	v.look("key", "Account "+account, "--publish "+v.home)
	key := v.text(".secret code")
	v.reload()
	v.press("/logout")

	// The report is larger than nginx accepts by default.
	text := append(document(v, "prod", "192.0.2.1"), bytes.Repeat([]byte(" "), 2<<20)...)
	r, err := http.NewRequest("POST", v.home+"/api/v1/reports", bytes.NewReader(text))
	check(v.T, err)
	r.Header.Set("Authorization", "Bearer "+key)
	answer, err := v.stranger.Do(r)
	check(v.T, err)
	defer answer.Body.Close()

	var uploaded struct{ ID, URL string }
	if err := json.NewDecoder(answer.Body).Decode(&uploaded); err != nil || answer.StatusCode != http.StatusCreated {
		v.Fatalf("upload: %s, %v", answer.Status, err)
	}

	v.b.Open(v.T, uploaded.URL)
	v.b.Complaints() // The browser logs the status 404.
	v.b.Click(v.T, "main a[href^='/login']")
	signIn(v)
	v.look("report", "Visible to: private", "192.0.2.1")

	return uploaded.ID
}

// shareAndUndo begins on the page of a report, and ends without a session.
func (v *visit) shareAndUndo(id string) {
	report := v.home + "/reports/" + id
	v.b.Click(v.T, "a[href$='/sharing']")
	v.look("private", "Now visible to: private")
	v.expect(http.StatusNotFound, report)

	link := func(name string) string {
		v.b.Type(v.T, "[name=name]", name)
		v.press("/links")
		return v.text(".secret a")
	}
	provider := link("provider")
	v.reload()
	colleague := link("colleague")
	v.look("links", "Now visible to: anyone with a link", "provider", `the link "colleague"`)
	v.expect(http.StatusOK, provider, colleague)

	v.press("/delete") // The newest link is the first.
	v.look("revoked", `The link "colleague" is revoked.`, "Now visible to: anyone with a link")
	v.expect(http.StatusNotFound, colleague, report)

	v.b.Open(v.T, provider)
	v.look("report-by-link", "Visible to: anyone with a link")
	v.b.Click(v.T, ".story a[href='/']")
	v.look("list", "anyone with a link")
	v.b.Click(v.T, "a[href$='/sharing']")

	v.b.Eval(v.T, `document.querySelector("[name=audience]").value = "public"`, new(string))
	v.press("/audience")
	v.look("public", "Now visible to: everybody")
	v.expect(http.StatusOK, report, provider)

	v.press("/unshare")
	v.look("undone", "no longer shared", "Now visible to: private")
	v.expect(http.StatusNotFound, report, provider)

	v.press(id + "/delete")
	v.press(id + "/delete")
	v.look("deleted", "is deleted", "No report found")
	v.press("/logout")
}
