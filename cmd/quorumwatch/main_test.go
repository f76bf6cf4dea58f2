package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"quorumwatch": main})
}

// TestScripts runs the command as a user would. Each script has command lines and the expected output.
func TestScripts(t *testing.T) {
	tier.NoRace(t)

	examples, err := filepath.Abs("../../examples")
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "403") {
			w.WriteHeader(http.StatusForbidden)
		}
	})
	mux.HandleFunc("/404/", http.NotFound)
	rep := checkertest.Report(time.Now(), checkertest.Split, 5, 2)
	mux.Handle("GET /api/v1/document", web.New(web.Config{
		Report: func() *checker.Report { return rep }, Share: func() (*share.Document, error) { return share.New(rep, history.New("")) },
	}))
	mux.HandleFunc("POST /api/v1/reports", fakeHub)
	servePast(t, mux)
	receiver := httptest.NewServer(mux)
	t.Cleanup(receiver.Close) // the scripts run in parallel, after this function
	testscript.Run(t, testscript.Params{
		Dir:                "testdata/script",
		RequireUniqueNames: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("EXAMPLES", examples)
			e.Setenv("PORT", freePort(t))
			e.Setenv("RECEIVER", receiver.URL)
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits, "record": recordTrace},
	})
}

// fakeHub is a hub that accepts one key.
func fakeHub(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "Bearer secret" {
		http.Error(w, `{"error": "unknown key", "hint": "create a key"}`, http.StatusForbidden)
		return
	}
	body, err := gzip.NewReader(r.Body)
	if err == nil {
		_, err = share.Decode(body)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.WriteHeader(http.StatusCreated)
	_, _ = w.Write([]byte(`{"id": "1", "url": "https://hub.example.org/r/1"}`))
}

// freePort returns a free UDP port, because several tests may run at the same time.
func freePort(t *testing.T) string {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, port, err := net.SplitHostPort(c.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// exits is a script command: "exits 2 quorumwatch ..." runs a command that must end with that status, "exits [123] ..."
// with one of several. The latter is for measurements, whose answer may be worse on a busy machine.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits status command [args]")
	}
	status := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		exit, ok := errors.AsType[interface {
			error
			ExitCode() int
		}](err)
		if !ok {
			ts.Fatalf("%v", err)
		}
		status = exit.ExitCode()
	}
	if ok, err := filepath.Match(args[0], strconv.Itoa(status)); !ok || err != nil {
		ts.Fatalf("exits with status %d, not %s", status, args[0])
	}
}

func TestVersionOf(t *testing.T) {
	info := &debug.BuildInfo{Settings: []debug.BuildSetting{
		{Key: "vcs.revision", Value: "0123456789abcdef0123"}, {Key: "vcs.time", Value: "2026-03-01T00:00:00Z"},
		{Key: "vcs.modified", Value: "true"},
	}}
	info.Main.Version = "v0.0.0-20260301000000-0123456789ab+dirty"
	v := versionOf("", info)
	if v.Version != info.Main.Version || !strings.Contains(v.String(), "(commit 0123456789ab, modified, 2026-03-01T00:00:00Z, go1.") {
		t.Errorf("%v", v)
	}
	if v := versionOf("v1.2.3", info); v.Version != "v1.2.3" {
		t.Errorf("the linker's version has no precedence: %v", v)
	}
	if v := versionOf("", &debug.BuildInfo{}); v.Version != "(devel)" || strings.Contains(v.String(), "commit") {
		t.Errorf("%v", v)
	}
}

// TestJoinedErrors: each of several errors is printed with its own hints.
func TestJoinedErrors(t *testing.T) {
	var out bytes.Buffer
	printError(&out, errors.Join(usage("do b", "a"), errors.New("c")))
	if want := "quorumwatch: a\nhint: do b\nquorumwatch: c\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
