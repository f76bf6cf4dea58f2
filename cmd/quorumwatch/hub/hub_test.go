package hub

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
)

const password = "correct horse"

// document returns the JSON of a report of two nodes with a router between them.
func document(t testing.TB, cluster, router string) []byte {
	t.Helper()
	r := checkertest.Report(time.Now(), checkertest.Degraded, 2, 1)
	r.Cluster.Name = cluster
	hops := []share.Hop{{TTL: 1, Addr: netip.MustParseAddr(router), Name: "core1.example.net"}}
	text, err := json.Marshal(share.Document{
		Schema: share.SchemaVersion, Made: r.At, Version: "test", Reason: "loss towards <script>alert(1)</script>", Report: r,
		Hosts: []share.Host{{Node: r.Node, Peers: []share.Peer{{Node: r.Cluster.Nodes[1].NodeRef, Hops: hops}}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// world is a hub with accounts.
type world struct {
	testing.TB
	db      *store.Store
	handler http.Handler
	n       int // number of things made
}

func newWorld(t testing.TB, database string) *world {
	t.Helper()
	db, err := store.Open(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	asn := func(a netip.Addr) uint32 {
		if a == netip.MustParseAddr("198.51.100.7") {
			return 64500
		}
		return 0
	}
	handler, err := New(Config{Store: db, URL: "https://hub.example.org", ASN: asn, Limits: store.Limits{PerHour: 10_000, Megabytes: 10_000}})
	if err != nil {
		t.Fatal(err)
	}
	w := &world{TB: t, db: db, handler: handler}
	for _, name := range []string{"account", "group", "owner", "administrator"} {
		role := store.User
		if name == "administrator" {
			role = store.Admin
		}
		w.must(db.AddAccount(t.Context(), name, role, password))
	}
	w.must(db.SetGroups(t.Context(), "group", []string{"ops"}))
	w.must(db.SetGroups(t.Context(), "owner", []string{"ops"}))
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// issue makes a token and returns its secret.
func (w *world) issue(owner string, scope store.Scope, audience string, report store.ID) string {
	w.Helper()
	secret, err := w.db.Issue(w.Context(), store.Token{Owner: owner, Scope: scope, Audience: audience, Report: report, Expires: time.Now().Add(time.Hour)})
	w.must(err)
	return secret
}

// request makes a request as somebody: "anybody", an account, or the owner's "upload key" or "read key".
func (w *world) request(who, method, path string, body []byte) *httptest.ResponseRecorder {
	w.Helper()
	r := httptest.NewRequest(method, path, bytes.NewReader(body))
	switch who {
	case "anybody":
	case "upload key":
		r.Header.Set("Authorization", "Bearer "+w.issue("owner", store.Uploads, store.Private, 0))
	case "read key":
		r.Header.Set("Authorization", "Bearer "+w.issue("owner", store.Reads, "", 0))
	default:
		r.AddCookie(&http.Cookie{Name: "__Host-session", Value: w.issue(who, store.Session, "", 0)})
	}
	if !strings.HasPrefix(path, "/api/") {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	out := httptest.NewRecorder()
	w.handler.ServeHTTP(out, r)
	return out
}

// upload adds a report of the owner, and returns its ID.
func (w *world) upload(audience string, text []byte) store.ID {
	w.Helper()
	r := httptest.NewRequest("POST", "/api/v1/reports", bytes.NewReader(text))
	r.Header.Set("Authorization", "Bearer "+w.issue("owner", store.Uploads, audience, 0))
	out := httptest.NewRecorder()
	w.handler.ServeHTTP(out, r)
	var answer struct{ ID, URL string }
	if err := json.Unmarshal(out.Body.Bytes(), &answer); err != nil || out.Code != http.StatusCreated || answer.URL != "https://hub.example.org/reports/"+answer.ID {
		w.Fatalf("upload: %d %s", out.Code, out.Body)
	}
	return store.ParseID(answer.ID)
}

// TestHub runs the tests that depend on queries on both databases.
func TestHub(t *testing.T) {
	for name, database := range storetest.Databases(t) {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, database)
			t.Run("second person", func(t *testing.T) { secondPerson(t, w) })
			t.Run("permissions", func(t *testing.T) { permissions(t, w) })
		})
	}
}

// permissions makes every request in the table of DESIGN.md as everybody in it.
func permissions(t *testing.T, w *world) {
	table := accessTable(t)
	for _, row := range table[1:] {
		for i, want := range row[2:] {
			who := table[0][i+2]
			if code := w.attempt(who, row[1]); (code < 400) != (want == "yes") || code >= 500 {
				t.Errorf("%s (%s) as %s: status %d, want %s", row[0], row[1], who, code, want)
			}
		}
	}
}

// accessTable returns the rows of the table of DESIGN.md, with its header.
func accessTable(t *testing.T) (table [][]string) {
	t.Helper()
	text, err := os.ReadFile("DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if cells := strings.Split(strings.Trim(strings.TrimSpace(line), "|"), "|"); len(cells) == 9 && !strings.HasPrefix(line, "|--") {
			for i := range cells {
				cells[i] = strings.Trim(strings.TrimSpace(cells[i]), "`")
			}
			table = append(table, cells)
		}
	}
	return table
}

// TestAccessTable: the table of DESIGN.md has every request, except those to sign in.
func TestAccessTable(t *testing.T) {
	open := []string{"GET /login", "POST /login", "GET /oidc", "GET /oidc/callback"}
	for _, r := range (&hub{}).routes() {
		mux := http.NewServeMux()
		mux.HandleFunc(r.pattern, func(http.ResponseWriter, *http.Request) {})
		listed := slices.ContainsFunc(accessTable(t)[1:], func(row []string) bool {
			method, path, _ := strings.Cut(row[1], " ")
			_, pattern := mux.Handler(httptest.NewRequest(method, path, nil))
			return pattern != ""
		})
		if !listed && !slices.Contains(open, r.pattern) {
			t.Errorf("DESIGN.md does not mention %s", r.pattern)
		}
	}
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// attempt makes a request of the table on new reports, keys and accounts, and returns its status.
func (w *world) attempt(who, request string) int {
	w.Helper()
	w.n++
	text := document(w, "prod", "198.51.100.7")
	method, path, _ := strings.Cut(placeholder.ReplaceAllStringFunc(request, func(what string) string {
		switch what {
		case "{private}":
			return w.upload(store.Private, text).String()
		case "{group}":
			return w.upload("ops", text).String()
		case "{public}":
			return w.upload(store.Public, text).String()
		case "{link}":
			return w.issue("owner", store.Link, "", w.upload(store.Private, text))
		case "{key}":
			key, err := w.db.Token(w.Context(), w.issue("owner", store.Reads, "", 0))
			w.must(err)
			return key.ID
		case "{account}":
			account, err := w.db.SignIn(w.Context(), fmt.Sprint("issuer ", w.n), fmt.Sprint("new", w.n))
			w.must(err)
			return account
		}
		w.Fatalf("unknown %s", what)
		return ""
	}), " ")
	if strings.HasPrefix(path, "/api/") {
		return w.request(who, method, path, text).Code
	}
	form := url.Values{ // for all requests
		"audience": {"private"}, "scope": {"upload"}, "days": {"1"}, "name": {fmt.Sprint("made", w.n)}, "groups": {"ops, dev"}, "old": {password}, "password": {password},
	}
	return w.request(who, method, path, []byte(form.Encode())).Code
}

// secondPerson: somebody without an account opens a public report, finds it by the address of a router, and finds no private one.
func secondPerson(t *testing.T, w *world) {
	text := document(t, "prod", "198.51.100.7")
	public := w.upload(store.Public, text)
	private, group := w.upload(store.Private, text), w.upload("ops", document(t, "other", "2001:db8::7"))
	page := w.request("anybody", "GET", "/reports/"+public.String(), nil)
	if page.Code != 200 || !strings.Contains(page.Body.String(), "198.51.100.7") || strings.Contains(page.Body.String(), "<script") {
		t.Errorf("page: status %d", page.Code)
	}
	if csp := page.Header().Get("Content-Security-Policy"); !strings.HasSuffix(csp, "sandbox") {
		t.Errorf("policy %q", csp)
	}
	if got := w.request("owner", "GET", "/api/v1/reports/"+private.String(), nil).Body.Bytes(); !bytes.Equal(got, text) {
		t.Error("the stored report is not the uploaded one")
	}
	day := time.Now().UTC()
	for query, want := range map[string][]store.ID{
		"":                                 {public, private, group},
		"198.51.100.7":                     {public, private},
		"198.51.100.0/24":                  {public, private},
		"198.51.101.0/24":                  {},
		"2001:db8::/32":                    {group},
		"AS64500":                          {public, private},
		"AS64501":                          {},
		"cluster:prod":                     {public, private},
		"cluster:pro":                      {},
		"node:A1 cluster:OTHER":            {group},
		"core1.example":                    {public, private, group},
		"towards 2001:db8::7 loss":         {group},
		"absent":                           {},
		"from:" + day.Format("2006-01-02"): {public, private, group},
		"to:" + day.AddDate(0, 0, -2).Format("2006-01-02"):                   {},
		"to:" + day.AddDate(0, 0, 1).Format("2006-01-02") + " cluster:other": {group},
	} {
		for who, sees := range map[string][]store.ID{"anybody": {public}, "account": {public}, "group": {public, group}, "owner": {public, private, group}, "administrator": {public}} {
			var answer struct{ Reports []struct{ ID string } }
			out := w.request(who, "GET", "/api/v1/reports?q="+url.QueryEscape(query), nil)
			if err := json.Unmarshal(out.Body.Bytes(), &answer); err != nil {
				t.Fatalf("%q: %v", query, err)
			}
			var got, expected []store.ID
			for _, r := range answer.Reports {
				got = append(got, store.ParseID(r.ID))
			}
			for _, id := range want {
				if slices.Contains(sees, id) {
					expected = append(expected, id)
				}
			}
			slices.Sort(got)
			slices.Sort(expected)
			if !slices.Equal(got, expected) {
				t.Errorf("%s searches %q: %v, want %v", who, query, got, expected)
			}
		}
	}
	if list := w.request("owner", "GET", "/?q=prod", nil).Body.String(); !strings.Contains(list, private.String()) || strings.Contains(list, "<script") {
		t.Errorf("list: %s", list)
	}
	w.must(w.db.Expire(t.Context(), time.Now().Add(time.Hour), time.Now()))
	if got := w.request("owner", "GET", "/reports/"+public.String(), nil).Code; got != http.StatusNotFound {
		t.Errorf("expired report: status %d", got)
	}
}

// TestLink: a key can return links, which open the private report without an account until they expire.
func TestLink(t *testing.T) {
	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	r := httptest.NewRequest("POST", "/api/v1/reports", bytes.NewReader(document(t, "prod", "192.0.2.1")))
	r.Header.Set("Authorization", "Bearer "+w.issue("owner", store.Uploads, store.ByLink, 0))
	out := httptest.NewRecorder()
	w.handler.ServeHTTP(out, r)
	var answer struct{ ID, URL string }
	w.must(json.Unmarshal(out.Body.Bytes(), &answer))
	path := strings.TrimPrefix(answer.URL, "https://hub.example.org")
	for _, step := range []struct {
		path string
		now  time.Time // at which expired links are deleted
		want int
	}{
		{path, time.Now(), http.StatusOK},
		{path, time.Now(), http.StatusOK},
		{"/reports/" + answer.ID, time.Now(), http.StatusNotFound},
		{path, time.Now().Add(linkLifetime), http.StatusNotFound},
	} {
		w.must(w.db.Expire(t.Context(), time.Unix(0, 0), step.now))
		if got := w.request("anybody", "GET", step.path, nil).Code; got != step.want {
			t.Errorf("%s: status %d, want %d", step.path, got, step.want)
		}
	}
	events, err := w.db.Events(t.Context(), 10)
	w.must(err)
	if len(events) != 2 || events[0].Action != "read a report" || events[0].Subject != answer.ID || events[0].Address != "192.0.2.1" { // the other is the upload
		t.Errorf("audit log: %+v", events)
	}
}

// TestLogin signs in with a form as a browser does, and checks that other sites cannot make requests.
func TestLogin(t *testing.T) {
	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	login := func(password string) *http.Response {
		form := url.Values{"name": {"owner"}, "password": {password}, "report": {"abc"}}
		return w.request("anybody", "POST", "/login", []byte(form.Encode())).Result()
	}
	in := login(password)
	if in.StatusCode != http.StatusSeeOther || in.Header.Get("Location") != "/reports/abc" {
		t.Errorf("sign in: status %d, to %q", in.StatusCode, in.Header.Get("Location"))
	}
	cookie := in.Cookies()[0]
	if !cookie.Secure || !cookie.HttpOnly || cookie.SameSite != http.SameSiteLaxMode || !strings.HasPrefix(cookie.Name, "__Host-") {
		t.Errorf("cookie %v", cookie)
	}
	for site, want := range map[string]int{"same-origin": http.StatusSeeOther, "cross-site": http.StatusForbidden} {
		r := httptest.NewRequest("POST", "/logout", nil)
		r.AddCookie(cookie)
		r.Header.Set("Sec-Fetch-Site", site)
		out := httptest.NewRecorder()
		if w.handler.ServeHTTP(out, r); out.Code != want {
			t.Errorf("sign out from %s: status %d, want %d", site, out.Code, want)
		}
		cookie.Value = w.issue("owner", store.Session, "", 0)
	}
	for i := range maxRefused + 1 {
		if got, want := login("wrong").StatusCode, http.StatusUnauthorized; (got == want) != (i < maxRefused) {
			t.Errorf("wrong password %d: status %d", i+1, got)
		}
	}
	if got := login(password).StatusCode; got != http.StatusTooManyRequests {
		t.Errorf("after many wrong passwords: status %d", got)
	}
}

// TestConcurrentGuesses checks that the limit on wrong passwords also holds for requests that arrive together.
func TestConcurrentGuesses(t *testing.T) {
	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	var checked atomic.Int32
	var all sync.WaitGroup
	for range 3 * maxRefused {
		all.Go(func() {
			if w.request("anybody", "POST", "/login", []byte("name=owner&password=wrong")).Code == http.StatusUnauthorized {
				checked.Add(1)
			}
		})
	}
	all.Wait()
	if n := checked.Load(); n != maxRefused {
		t.Errorf("%d passwords were checked, want %d", n, maxRefused)
	}
}

// TestLinkNotLogged checks that a failed request does not put the secret of a link into the log.
func TestLinkNotLogged(t *testing.T) {
	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	var log strings.Builder
	handler, err := New(Config{Store: w.db, URL: "https://hub.example.org", Log: zerolog.New(&log)})
	w.must(err)
	w.must(w.db.Close())
	handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/s/opensesame", nil))
	if got := log.String(); got == "" || strings.Contains(got, "opensesame") {
		t.Errorf("log: %q", got)
	}
}

// FuzzUpload checks that no upload crashes the hub, and that what it accepts can be shown.
func FuzzUpload(f *testing.F) {
	w := newWorld(f, filepath.Join(f.TempDir(), "hub.db"))
	f.Add(document(f, "prod", "192.0.2.1"))
	f.Add([]byte(`{"schema":1,"report":{}}`))
	f.Add([]byte(`{"schema":1,"report":{"cluster":{"nodes":[{"id":1}]},"paths":[{}],"mesh":[{}]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		w := &world{TB: t, db: w.db, handler: w.handler}
		out := w.request("upload key", "POST", "/api/v1/reports", text)
		var answer struct{ ID, Error, Hint string }
		if err := json.Unmarshal(out.Body.Bytes(), &answer); err != nil || out.Code >= 500 {
			t.Fatalf("status %d: %s", out.Code, out.Body)
		}
		if out.Code != http.StatusCreated {
			if answer.Error == "" || answer.Hint == "" {
				t.Errorf("answer without reason and hint: %s", out.Body)
			}
			return
		}
		for _, path := range []string{"/reports/" + answer.ID, "/api/v1/reports/" + answer.ID, "/"} {
			shown := w.request("owner", "GET", path, nil)
			if shown.Code != http.StatusOK {
				t.Errorf("%s: status %d", path, shown.Code)
			}
			if path == "/api/v1/reports/"+answer.ID && !bytes.Equal(shown.Body.Bytes(), text) {
				t.Error("the stored report is not the uploaded one")
			}
		}
	})
}
