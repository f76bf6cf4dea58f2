package hub

import (
	"encoding/json"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
)

// TestSharing uses the pages as a browser without scripts does, on both databases.
func TestSharing(t *testing.T) {
	for name, database := range storetest.Databases(t) {
		t.Run(name, func(t *testing.T) {
			hub := newWorld(t, database)

			for _, test := range []struct {
				name string
				run  func(*world)
			}{
				{"selector", selector},
				{"lists", lists},
				{"bar", barOfReport},
				{"name of a link", nameOfLink},
				{"address of the QDevice", findsDevice},
				{"double click", doubleClickMakesOneLink},
				{"revoke a key", revokeAsks},
				{"accounts and groups", accountsAndGroups},
				{"space in a search", findsAfterSpace},
				{"delete", deleteAsks},
				{"withdraw", withdraw},
				{"administrator reads nothing", administratorReadsNothing},
				{"remove an account", removeAsks}, // It is the last, because it removes the owner.
			} {
				t.Run(test.name, func(t *testing.T) {
					w := &world{TB: t, db: hub.db, handler: hub.handler}
					w.must(w.db.Expire(t.Context(), time.Now().Add(time.Hour), time.Now().Add(48*time.Hour)))
					test.run(w)
				})
			}
		})
	}
}

// page returns a page that somebody must be able to open.
func (w *world) page(who, path string) string {
	w.Helper()
	out := w.request(who, "GET", path, nil)
	if out.Code != http.StatusOK {
		w.Fatalf("%s as %s: status %d", path, who, out.Code)
	}
	return html.UnescapeString(out.Body.String())
}

var form = regexp.MustCompile(`<form method="(\w+)" action="([^"]*)"[^>]*>(?s:.*?)<button[^>]*>([^<]*)</button>`)

// press presses the first button with a label in a part of a page, and returns the page that follows.
func (w *world) press(who, page, label string) string {
	w.Helper()
	for _, f := range form.FindAllStringSubmatch(page, -1) {
		if f[3] != label {
			continue
		}

		return w.follow(who, w.request(who, strings.ToUpper(f[1]), f[2], nil))
	}
	w.Fatalf("no button %q in:\n%s", label, page)
	return ""
}

// follow returns the page of an answer, or the one that it redirects to.
func (w *world) follow(who string, out *httptest.ResponseRecorder) string {
	if next := out.Header().Get("Location"); next != "" {
		r := httptest.NewRequest("GET", next, nil)
		r.AddCookie(&http.Cookie{Name: "__Host-session", Value: w.issue(who, store.Session, "", 0)})
		for _, c := range out.Result().Cookies() {
			r.AddCookie(c)
		}
		out = httptest.NewRecorder()
		w.handler.ServeHTTP(out, r)
	}
	return html.UnescapeString(out.Body.String())
}

// row returns the row of a table that contains a text, or "".
func row(page, text string) string {
	for part := range strings.SplitSeq(page, "<tr>") {
		if part, _, isRow := strings.Cut(part, "</tr>"); isRow && strings.Contains(part, text) {
			return part
		}
	}
	return ""
}

func (w *world) wantIn(text string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func (w *world) wantStatus(who, path string, want int) {
	w.Helper()
	if got := w.request(who, "GET", path, nil).Code; got != want {
		w.Errorf("%s as %s: status %d, want %d", path, who, got, want)
	}
}

// selector: the selector shows the present audience, so that pressing Change alone changes nothing.
func selector(w *world) {
	selected := regexp.MustCompile(`<option value="([^"]*)" selected>`)

	w.must(w.db.SetGroups(w.Context(), "owner", []string{"ops", "left"}))
	reports := map[string]store.ID{}
	for _, audience := range []string{store.Private, "ops", "left", store.Public} {
		reports[audience] = w.upload(audience, document(w, "prod", "192.0.2.1"))
	}
	w.must(w.db.SetGroups(w.Context(), "owner", []string{"ops"}))

	for audience, id := range reports {
		path := "/reports/" + id.String()
		if got := selected.FindAllStringSubmatch(w.page("owner", path+"/sharing"), -1); len(got) != 1 || got[0][1] != audience {
			w.Errorf("%s: selected %q", audience, got)
		}
		if out := w.request("owner", "POST", path+"/audience", []byte("audience="+audience)); out.Code != http.StatusSeeOther {
			w.Errorf("%s: Change has status %d", audience, out.Code)
		}
	}

	path := "/reports/" + reports[store.Private].String() + "/audience"
	if out := w.request("owner", "POST", path, []byte("audience=left")); out.Code != http.StatusUnprocessableEntity {
		w.Errorf("sharing with a former group has status %d", out.Code)
	}
}

// lists: a link counts as an audience for as long as it works.
func lists(w *world) {
	text := document(w, "prod", "192.0.2.1")
	linked, group, expired := w.upload(store.Private, text), w.upload("ops", text), w.upload(store.Private, text)
	w.issue("owner", store.Link, "", linked)
	w.issue("owner", store.Link, "", group)
	_, err := w.db.Issue(w.Context(), store.Token{Owner: "owner", Scope: store.Link, Report: expired, Expires: time.Now().Add(-time.Second)})
	w.must(err)

	list := w.page("owner", "/")
	w.wantIn(row(list, linked.String()), ">anyone with a link<")
	w.wantIn(row(list, expired.String()), ">private<")
	w.wantIn(row(w.page("group", "/?q=prod"), group.String()), "group ops, and anyone with a link")

	sharing := w.page("owner", "/reports/"+linked.String()+"/sharing")
	w.wantIn(sharing, "Now visible to: anyone with a link", "selected>me, and anyone with a link<")

	if answer := w.page("read key", "/api/v1/reports"); strings.Count(answer, `"linked":true`) != 2 || strings.Count(answer, `"audience":"private"`) != 2 {
		w.Errorf("API: %s", answer)
	}
}

// barOfReport: only the owner learns from the page of a report who else sees it.
func barOfReport(w *world) {
	id := w.upload("ops", document(w, "prod", "192.0.2.1"))
	link := "/s/" + w.issue("owner", store.Link, "", id)

	w.wantIn(w.page("owner", link), "group ops, and anyone with a link", id.String()+"/sharing")
	w.wantIn(w.page("anybody", link), "/login?report="+id.String())
	for _, who := range []string{"anybody", "group", "administrator"} {
		if page := w.page(who, link); strings.Contains(page, "group ops") || strings.Contains(page, "/sharing") {
			w.Errorf("%s sees the sharing", who)
		}
	}
}

// nameOfLink: the name stays text, and the cookie with a new secret shows it to no other account.
func nameOfLink(w *world) {
	path := "/reports/" + w.upload(store.Private, document(w, "prod", "192.0.2.1")).String()
	made := w.request("owner", "POST", path+"/links", []byte("days=1&name=%3Cb%3E%00%FF"))

	if page := w.request("owner", "GET", path+"/sharing", nil).Body.String(); !strings.Contains(page, "<td>&lt;b&gt;") {
		w.Errorf("the name is missing:\n%s", page)
	}
	w.wantIn(w.follow("owner", made), "https://hub.example.org/s/")

	key := w.request("owner", "POST", "/tokens", []byte("days=1&scope=read&name=a"))
	if strings.Contains(w.follow("group", key), "only once") {
		w.Error("another account sees the key")
	}
}

func findsDevice(w *world) {
	for host, query := range map[string]string{"203.0.113.250": "203.0.113.0/24", "[2001:db8::9]": "2001:db8::9", "witness.example.org": "witness"} {
		var d share.Document
		w.must(json.Unmarshal(document(w, "prod", "192.0.2.1"), &d))
		d.Report.Device = &checker.Device{Host: host}
		text, err := json.Marshal(d)
		w.must(err)

		id := w.upload(store.Private, text)
		w.wantIn(w.page("owner", "/?q="+url.QueryEscape(query)), id.String())
	}
}

func deleteAsks(w *world) {
	id := w.upload(store.Public, document(w, "prod", "192.0.2.1"))
	path := "/reports/" + id.String()

	question := w.press("owner", w.page("owner", path+"/sharing"), "Delete this report")
	w.wantStatus("anybody", path, http.StatusOK)
	w.wantIn(question, "Delete this report?", "prod", "everybody")

	w.wantIn(w.press("owner", question, "Delete the report"), "Report "+id.String()+" of prod is deleted.")
	w.wantStatus("owner", path, http.StatusNotFound)
}

// withdraw: an administrator finds each kind of shared report, and leaves it to its owner alone.
func withdraw(w *world) {
	text := document(w, "prod", "192.0.2.1")
	other := w.upload(store.Public, text)

	for _, audience := range []string{store.Public, "ops", store.Private} {
		id := w.upload(audience, text)
		path, link := "/reports/"+id.String(), "/s/"+w.issue("owner", store.Link, "", id)

		for _, q := range []string{"", "owner", id.String(), "https://hub.example.org" + path, " https://hub.example.org" + link} {
			list := w.page("administrator", "/admin/reports?q="+url.QueryEscape(q))
			if row(list, id.String()) == "" || (row(list, other.String()) != "") != (q == "" || q == "owner") {
				w.Errorf("%s, search for %q:\n%s", audience, q, list)
			}
		}

		question := w.press("administrator", row(w.page("administrator", "/admin/reports"), id.String()), "Withdraw")
		w.wantStatus("anybody", link, http.StatusOK)

		w.wantIn(w.press("administrator", question, "Withdraw the report"), "Report "+id.String()+" is withdrawn. Only owner sees it now.")
		w.wantStatus("anybody", link, http.StatusNotFound)
		w.wantStatus("group", path, http.StatusNotFound)
		w.wantStatus("administrator", path, http.StatusNotFound)
		w.wantStatus("owner", path, http.StatusOK)

		logged, err := w.db.Count(w.Context(), store.Event{Who: "administrator", Address: "192.0.2.1", Action: "withdraw a report", Subject: id.String()})
		if logged != 1 {
			w.Errorf("the audit log has the withdrawal %d times: %v", logged, err)
		}
	}
	w.wantStatus("anybody", "/reports/"+other.String(), http.StatusOK)

	for _, q := range []string{"\x00", "\xff", "/s/", "https://hub.example.org/s/unknown", "nobody"} {
		w.wantIn(w.page("administrator", "/admin/reports?q="+url.QueryEscape(q)), "No shared report found")
	}
}

// administratorReadsNothing: the pages for withdrawing show no content that the administrator could not open.
func administratorReadsNothing(w *world) {
	text := document(w, "payroll", "192.0.2.1")
	private, linked, group := w.upload(store.Private, text), w.upload(store.Private, text), w.upload("ops", text)
	w.issue("owner", store.Link, "", linked)

	pages := w.page("administrator", "/admin/reports") + w.page("administrator", "/admin/accounts/owner/delete")
	for _, id := range []store.ID{linked, group} {
		pages += w.page("administrator", "/admin/reports/"+id.String()+"/withdraw")
		w.wantStatus("administrator", "/reports/"+id.String(), http.StatusNotFound)
	}
	for _, secret := range []string{"payroll", "loss", "a1<", private.String()} {
		if strings.Contains(pages, secret) {
			w.Errorf("the administrator sees %q", secret)
		}
	}
	w.wantIn(w.page("administrator", "/admin/reports?q=payroll"), "No shared report found")
}

// removeAsks: the question and the answer count what goes, and what remains can be withdrawn.
func removeAsks(w *world) {
	text := document(w, "prod", "192.0.2.1")
	w.upload(store.Private, text)
	w.issue("owner", store.Link, "", w.upload(store.Private, text))
	public := w.upload(store.Public, text)
	path := "/reports/" + public.String()
	const goes = "2 private reports, 3 keys and 1 link" // Each upload has made a key.

	question := w.press("administrator", row(w.page("administrator", "/admin"), "<td>owner</td><td>user"), "Remove")
	w.wantIn(question, "Remove the account owner?", goes, "1 shared report")
	w.must(w.db.CheckPassword(w.Context(), "owner", password))

	w.wantIn(w.press("administrator", question, "Remove the account"), "The account owner was removed", goes, "1 shared report")
	w.wantStatus("anybody", path, http.StatusOK)
	w.wantStatus("administrator", "/admin/accounts/owner/delete", http.StatusNotFound)

	question = w.press("administrator", row(w.page("administrator", "/admin/reports?q=(removed)"), public.String()), "Withdraw")
	w.wantIn(w.press("administrator", question, "Delete the report"), "Report "+public.String()+" is deleted.")
	w.wantStatus("anybody", path, http.StatusNotFound)
	if _, err := w.db.Document(w.Context(), public); err == nil {
		w.Error("the document of a report without an owner is still stored")
	}
}

// doubleClickMakesOneLink: the link that the page shows is the only one that works.
func doubleClickMakesOneLink(w *world) {
	path := "/reports/" + w.upload(store.Private, document(w, "prod", "192.0.2.1")).String()

	w.request("owner", "POST", path+"/links", []byte("days=1&name=provider"))
	page := w.follow("owner", w.request("owner", "POST", path+"/links", []byte("days=1&name=provider")))
	if links := strings.Count(page, "<td>provider</td>"); links != 1 {
		w.Errorf("%d links:\n%s", links, page)
	}
	w.wantStatus("anybody", regexp.MustCompile(`/s/\w+`).FindString(page), http.StatusOK)
}

func revokeAsks(w *world) {
	page := w.follow("owner", w.request("owner", "POST", "/tokens", []byte("days=9&scope=read&name=grafana")))

	asked := w.press("owner", row(page, "grafana"), "Revoke")
	w.wantIn(w.page("owner", "/account"), "grafana")
	w.wantIn(w.press("owner", asked, "Revoke the key"), "is revoked")
}

// accountsAndGroups: a reload shows the new password again, and a group with a space does not become two.
func accountsAndGroups(w *world) {
	added := w.request("administrator", "POST", "/admin/accounts", []byte("name=newcomer"))
	for range 2 {
		w.wantIn(w.follow("administrator", added), "The password of newcomer")
	}

	w.wantIn(w.follow("administrator", w.request("administrator", "POST", "/admin/accounts/newcomer/groups", []byte("groups=Net+Team"))), "has a space")
	w.request("administrator", "POST", "/admin/accounts/newcomer/groups", []byte("groups=net,+ops"))
	if groups, err := w.db.Groups(w.Context(), "newcomer"); err != nil || !slices.Equal(groups, []string{"net", "ops"}) {
		w.Errorf("the groups are %q, %v", groups, err)
	}
}

func findsAfterSpace(w *world) {
	id := w.upload(store.Private, document(w, "prod", "192.0.2.1"))
	w.wantIn(w.page("owner", "/?q=cluster:+prod"), "/reports/"+id.String())
}
