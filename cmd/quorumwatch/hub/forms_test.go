package hub

import (
	"database/sql"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestEverydayUse has the slips that people make with a keyboard and a mouse.
func TestEverydayUse(t *testing.T) {
	file := filepath.Join(t.TempDir(), "hub.db")
	hub := newWorld(t, file)

	for _, test := range []struct {
		name string
		run  func(*world)
	}{
		{"title", titleOfEndedOutage},
		{"double click", doubleClickActsOnce},
		{"case of names", caseOfNames},
		{"names of an earlier release", func(w *world) { earlierNames(w, file) }},
		{"groups", oneAccountAtATime},
		{"addresses", findsTypedAddresses},
		{"link", pageOfLink},
		{"password", confirmsPassword},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(&world{TB: t, db: hub.db, handler: hub.handler}) })
	}
}

// post sends a form in a session.
func (w *world) post(session, path, form string) *httptest.ResponseRecorder {
	r := httptest.NewRequest("POST", path, strings.NewReader(form))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.AddCookie(&http.Cookie{Name: "__Host-session", Value: session})

	out := httptest.NewRecorder()
	w.handler.ServeHTTP(out, r)
	return out
}

// signsIn returns the account that a name and a password lead to, or "".
func (w *world) signsIn(name, password string) string {
	for _, c := range w.request("anybody", "POST", "/login", []byte("name="+name+"&password="+password)).Result().Cookies() {
		if session, err := w.db.Token(w.Context(), c.Value); err == nil {
			return session.Owner
		}
	}
	return ""
}

func (w *world) wantGroups(account string, want ...string) {
	w.Helper()
	if got, err := w.db.Groups(w.Context(), account); err != nil || !slices.Equal(got, want) {
		w.Errorf("%s is in the groups %q, want %q; error %v", account, got, want, err)
	}
}

func titleOfEndedOutage(w *world) {
	now := time.Now()
	ended := func(ago time.Duration, worst checker.Severity, fault string) checker.Incident {
		i := checker.Incident{Key: fault, Worst: worst, Since: now.Add(-ago - time.Minute), LastEvidence: now.Add(-ago), Ended: now.Add(-ago)}
		i.Fault.Past = format.TextOf(fault)
		return i
	}
	loss, outage := ended(2*time.Minute, checker.Warning, "link 1 lost packets"), ended(10*time.Minute, checker.Critical, "site b was unreachable")

	for want, past := range map[string][]checker.Incident{
		"Site b was unreachable (critical, ended 10 min earlier)": {loss, outage},
		"Link 1 lost packets (warning, ended 2 min earlier)":      {loss, ended(25*time.Hour, checker.Critical, "yesterday")},
		"No open incident": nil,
	} {
		r := checkertest.Report(now, checkertest.Healthy, 2, 1)
		r.Past = past
		text, err := json.Marshal(share.Document{Schema: share.SchemaVersion, Report: r})
		w.must(err)

		id := w.upload(store.Private, text)
		w.wantIn(w.page("owner", "/"), id.String()+`">`+want+"<")
	}
}

// doubleClickActsOnce: both requests get the answer of the first, because the browser shows only that of the second.
func doubleClickActsOnce(w *world) {
	twice := func(who, path, form string) (page string) {
		session := w.issue(who, store.Session, "", 0)

		var answers [2]*httptest.ResponseRecorder
		var clicks sync.WaitGroup
		for i := range answers {
			clicks.Go(func() { answers[i] = w.post(session, path, form) })
		}
		clicks.Wait()

		for _, answer := range answers {
			if answer.Code != http.StatusSeeOther {
				w.Errorf("%s: status %d", path, answer.Code)
			}
		}
		return w.follow(who, answers[1])
	}

	shown := regexp.MustCompile(`<code>(\w+)</code>`).FindStringSubmatch(twice("administrator", "/admin/accounts", "name=carol"))
	if shown == nil || w.signsIn("carol", shown[1]) != "carol" {
		w.Errorf("carol cannot sign in with the password %q", shown)
	}
	w.wantIn(w.follow("administrator", w.request("administrator", "POST", "/admin/accounts", []byte("name=carol"))), "already exists")

	report := w.upload(store.Private, document(w, "prod", "192.0.2.1"))
	link, err := w.db.Token(w.Context(), w.issue("owner", store.Link, "", report))
	w.must(err)
	w.wantIn(twice("owner", "/tokens/"+link.ID+"/delete", ""), "is revoked")
	w.wantIn(twice("owner", "/reports/"+report.String()+"/delete", ""), "is deleted")

	// A form that restores an earlier value is not a double click.
	session := w.issue("administrator", store.Session, "", 0)
	for _, group := range []string{"a", "b", "a"} {
		w.post(session, "/admin/accounts/carol/groups", "groups="+group)
		w.wantGroups("carol", group)
	}
}

func caseOfNames(w *world) {
	for _, typed := range []string{"Account", "account+"} {
		if got := w.signsIn(typed, password); got != "account" {
			w.Errorf("%q signs in as %q", typed, got)
		}
	}
	w.wantIn(w.follow("administrator", w.request("administrator", "POST", "/admin/accounts", []byte("name=ACCOUNT"))), "account account already exists")

	w.must(w.db.SetGroups(w.Context(), "account", []string{"Ops", "Net", "net"}))
	w.wantGroups("account", "Net", "ops")

	// Other spellings give no further attempts.
	for range maxRefused {
		w.must(w.db.Log(w.Context(), store.Event{At: time.Now(), Address: "192.0.2.1", Action: refused, Subject: "group"}))
	}
	if got := w.request("anybody", "POST", "/login", []byte("name=Group+&password="+password)).Code; got != http.StatusTooManyRequests {
		w.Errorf("status %d after %d wrong passwords", got, maxRefused)
	}
}

// earlierNames: groups and accounts that differ only in case stay apart, because merging them would disclose reports.
func earlierNames(w *world, file string) {
	db, err := sql.Open("sqlite", file)
	w.must(err)
	defer db.Close()
	_, err = db.Exec(`INSERT INTO accounts (name, password, role) SELECT 'Owner', password, role FROM accounts WHERE name = 'owner';
		INSERT INTO members (team, name) VALUES ('Ops', 'Owner')`)
	w.must(err)

	reopened, err := store.Open(w.Context(), file)
	w.must(err)
	w.must(reopened.Close())

	for typed, want := range map[string]string{"Owner": "Owner", "owner": "owner", "OWNER": ""} {
		if got := w.signsIn(typed, password); got != want {
			w.Errorf("%q signs in as %q, want %q", typed, got, want)
		}
	}

	w.must(w.db.SetGroups(w.Context(), "Owner", []string{"Ops"}))
	w.wantGroups("Owner", "Ops")
	w.wantStatus("Owner", "/reports/"+w.upload("ops", document(w, "prod", "192.0.2.1")).String(), http.StatusNotFound)
	if err := w.db.SetGroups(w.Context(), "Owner", []string{"OPS"}); err == nil {
		w.Error("OPS was accepted, although it may mean either group")
	}
}

// oneAccountAtATime: no page has the groups of several accounts in forms, of which saving one would drop the others.
func oneAccountAtATime(w *world) {
	if list := w.page("administrator", "/admin"); strings.Contains(list, `name="groups"`) {
		w.Error("the list of accounts has fields for groups")
	}
	w.wantIn(w.page("administrator", "/admin/accounts/group/groups"), `name="groups" value="ops"`)
	w.wantIn(w.follow("administrator", w.request("administrator", "POST", "/admin/accounts/group/groups", []byte("groups=ops,dev"))),
		"The account group is now in the groups dev and ops.")
}

func findsTypedAddresses(w *world) {
	near, far := w.upload(store.Private, document(w, "prod", "10.20.2.1")), w.upload(store.Private, document(w, "prod", "2001:db8::21"))

	for search, want := range map[string][]store.ID{
		"10.20.2": {near}, "10.20.2.": {near}, "10.20.*": {near}, "10.20.*.*": {near}, "10.20/16": {near}, "10.20.2.1:5405": {near},
		"10.20.2.1,": {near}, "(10.20.2.1).": {near}, "10.20.2.1,prod": {near}, "[2001:db8::21]:5405": {far}, "2001:db8::21,": {far},
		"10.20.21": nil, "10.2": nil, "10.21/16": nil, "10.20.2.2:5405": nil,
	} {
		q, err := store.Parse(search)
		w.must(err)
		found, err := w.db.Search(w.Context(), "owner", q, 0, maxList)
		w.must(err)
		if !slices.EqualFunc(found, want, func(r store.Report, id store.ID) bool { return r.ID == id }) {
			w.Errorf("%q finds %v, want %v", search, found, want)
		}
	}
}

// pageOfLink: a provider gets a page that does not address the owner, also if a slash was appended to the link.
func pageOfLink(w *world) {
	link := "/s/" + w.issue("owner", store.Link, "", w.upload(store.Private, document(w, "prod", "192.0.2.1")))

	if page := w.page("anybody", link); strings.Contains(page, "yours") || strings.Contains(page, "you are here") {
		w.Error("the page addresses the owner of the report")
	}
	for path, want := range map[string]string{link + "/": link, "/login/?report=1": "/login?report=1", `/\example.org/`: "/%5Cexample.org"} {
		if got := w.request("anybody", "GET", path, nil).Header().Get("Location"); got != want {
			w.Errorf("%s leads to %q, want %q", path, got, want)
		}
	}
	if out := w.request("anybody", "GET", "/nothing", nil); out.Code != http.StatusNotFound || !strings.Contains(out.Body.String(), "quorumwatch hub") {
		w.Errorf("an unknown page: %d %s", out.Code, out.Body)
	}
}

func confirmsPassword(w *world) {
	change := func(again string) string {
		form := "old=" + password + "&password=battery+staple&again=" + again
		return w.follow("account", w.request("account", "POST", "/account/password", []byte(form)))
	}

	w.wantIn(change("battery+stable"), "the two new passwords differ")
	w.wantIn(change("battery+staple"), "Your password has been changed.")
	if w.signsIn("account", "battery+staple") == "" {
		w.Error("the new password does not work")
	}
}
