package hub

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/caps"
	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// login tries a password and returns the status.
func (w *world) login(name, password string) int {
	form := url.Values{"name": {name}, "password": {password}}
	return w.request("anybody", "POST", "/login", []byte(form.Encode())).Code
}

// post uploads a body with a key.
func post(hub http.Handler, key string, body io.Reader, length int64) *httptest.ResponseRecorder {
	r := httptest.NewRequest("POST", "/api/v1/reports", body)
	r.ContentLength = length
	r.Header.Set("Authorization", "Bearer "+key)
	out := httptest.NewRecorder()
	hub.ServeHTTP(out, r)
	return out
}

func TestLimits(t *testing.T) {
	tier.RealTime(t)
	for name, database := range storetest.Databases(t) {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, database)
			parallelUploads(w, database)
			wrongUploads(w)

			for _, name := range []string{"a\x00b", "\xff"} {
				if got := w.login(name, password); got != http.StatusUnauthorized {
					t.Errorf("name %q: status %d", name, got)
				}
			}

			_, err := storetest.Connect(t, database).Exec("UPDATE hub_format SET version = version + 1")
			w.must(err)
			for _, path := range []string{"/healthz", "/"} {
				if out := w.request("anybody", "GET", path, nil); out.Code != http.StatusServiceUnavailable {
					t.Errorf("%s with a newer database: status %d", path, out.Code)
				}
			}
		})
	}
}

// parallelUploads sends 16 reports at once to four hubs with one database.
func parallelUploads(w *world, database string) {
	text := document(w, "prod", "198.51.100.7")
	text = append(text, bytes.Repeat([]byte(" "), 300_000-len(text))...)

	for owner, c := range map[string]struct {
		limits store.Limits
		want   map[int]int
	}{
		"account": {store.Limits{PerHour: 5, Megabytes: 100}, map[int]int{http.StatusCreated: 5, http.StatusTooManyRequests: 11}},
		"group":   {store.Limits{PerHour: 100, Megabytes: 1}, map[int]int{http.StatusCreated: 3, http.StatusUnprocessableEntity: 13}},
	} {
		var hubs []http.Handler
		for range 4 {
			db, err := store.Open(w.Context(), database)
			w.must(err)
			w.Cleanup(func() { _ = db.Close() })

			// The pause between counting and storing lets the uploads overlap on any machine.
			slow := func(netip.Addr) uint32 { time.Sleep(5 * time.Millisecond); return 0 }
			hub, err := New(Config{Store: db, URL: "https://hub.example.org", ASN: slow, Limits: c.limits})
			w.must(err)
			hubs = append(hubs, hub)
		}

		key := w.issue(owner, store.Uploads, store.Private, 0)
		statuses := make([]int, 16)
		var uploads sync.WaitGroup
		for i := range statuses {
			uploads.Go(func() { statuses[i] = post(hubs[i%len(hubs)], key, bytes.NewReader(text), -1).Code })
		}
		uploads.Wait()

		got := map[int]int{}
		for _, status := range statuses {
			got[status]++
		}
		if !maps.Equal(got, c.want) {
			w.Errorf("%+v: statuses %v, want %v", c.limits, got, c.want)
		}
	}
}

// wrongUploads sends what the hub must refuse with its reason.
func wrongUploads(w *world) {
	key := w.issue("owner", store.Uploads, store.Private, 0)
	refused := func(body io.Reader, length int64, status int, reason string) {
		w.Helper()
		if out := post(w.handler, key, body, length); out.Code != status || !strings.Contains(out.Body.String(), reason) {
			w.Errorf("got %d %s, want %d %s", out.Code, out.Body, status, reason)
		}
	}
	encoded := func(value any) io.Reader {
		text, err := json.Marshal(value)
		w.must(err)
		return bytes.NewReader(text)
	}

	refused(iotest.ErrReader(io.ErrNoProgress), share.MaxBytes+1, http.StatusRequestEntityTooLarge, "16 MB")
	refused(bytes.NewReader(make([]byte, share.MaxBytes+1)), -1, http.StatusRequestEntityTooLarge, "16 MB")

	r := checkertest.Report(time.Now(), checkertest.Degraded, 2, 1)
	refused(encoded(r), -1, http.StatusUnprocessableEntity, "status --json")

	for _, r.Schema = range []int{1, checker.SchemaVersion + 1} {
		refused(encoded(share.Document{Schema: share.SchemaVersion, Report: r}), -1, http.StatusUnprocessableEntity, "report.schema")
	}
}

func TestPageBuffer(t *testing.T) {
	ctx, hangUp := context.WithCancel(t.Context())
	b := &pageBuffer{request: ctx}

	if _, err := b.Write(make([]byte, maxPage+1)); err == nil {
		t.Error("the page may have any size")
	}

	hangUp()
	d := &share.Document{Report: checkertest.Report(time.Now(), checkertest.Healthy, 2, 1)}
	if err := share.Page(b, d); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end of the request: got %v", err)
	}
}

// FuzzQuery sends a text as the query and as the form of a route. None may panic, fail with an internal error, or exceed
// the caps.
func FuzzQuery(f *testing.F) {
	w := newWorld(f, filepath.Join(f.TempDir(), "hub.db"))
	text := document(f, "prod", "192.0.2.1")
	routes := (&hub{}).routes()

	for i := range routes {
		f.Add(uint8(i), "q=node:%00+%ff+10.0.0.0/0&before=zzzzzzzzzzzzzz&days=1&name=%00%ff&groups=%00&audience=group:%00&scope=read")
	}
	f.Add(uint8(0), "from=9999-01-01&q="+strings.Repeat("a+", 8000))

	f.Fuzz(func(t *testing.T, number uint8, query string) {
		w := &world{TB: t, db: w.db, handler: w.handler}
		route := routes[int(number)%len(routes)]

		who, id := "owner", ""
		if route.access == admin {
			who = "administrator"
		}
		if strings.Contains(route.pattern, "{id}") {
			id = w.upload(store.Private, text).String()
		}

		method, path, _ := strings.Cut(route.pattern, " ")
		path = strings.NewReplacer("{$}", "", "{id}", id, "{name}", "group", "{secret}", "x").Replace(path)
		if _, err := url.ParseRequestURI(path + "?" + query); err == nil && !strings.Contains(query, " ") {
			path += "?" + query
		}

		caps.Run(t, method+" "+path, 128<<20, func() {
			if out := w.request(who, method, path, []byte(query)); out.Code == http.StatusInternalServerError {
				t.Errorf("%s %.200s: status %d", method, path, out.Code)
			}
		})
	})
}
