package heartbeat_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// healthchecks runs a server with the documented behaviour of Healthchecks. alarms has, for the slug of each check that
// notifies somebody, the time from the last call to the alarm.
func healthchecks(t *testing.T) (url string, alarms map[string]time.Duration) {
	t.Helper()
	alarms = map[string]time.Duration{}
	valid := regexp.MustCompile(`^[a-z0-9_-]+$`)

	mux := http.NewServeMux()
	mux.HandleFunc("GET /your-ping-key/{slug}", func(w http.ResponseWriter, r *http.Request) {
		slug := r.PathValue("slug")
		switch {
		case !valid.MatchString(slug):
			http.Error(w, "invalid url format", http.StatusBadRequest)
		case alarms[slug] > 0:
			_, _ = io.WriteString(w, "OK")
		case r.URL.Query().Get("create") == "1":
			alarms[slug] = 25 * time.Hour
			w.WriteHeader(http.StatusCreated)
		default:
			http.Error(w, "not found", http.StatusNotFound)
		}
	})
	mux.HandleFunc("GET /uuid", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "OK (not found)")
	})
	mux.HandleFunc("POST /api/v3/checks/", func(w http.ResponseWriter, r *http.Request) {
		check := struct {
			Slug, Channels string
			Timeout, Grace int
		}{Timeout: 86400, Grace: 3600}
		err := json.NewDecoder(r.Body).Decode(&check)

		switch {
		case r.Header.Get("X-Api-Key") == "":
			w.WriteHeader(http.StatusUnauthorized)
		case err != nil || !valid.MatchString(check.Slug) || min(check.Timeout, check.Grace) < 60:
			w.WriteHeader(http.StatusBadRequest)
		case check.Channels == "*":
			alarms[check.Slug] = time.Duration(check.Timeout+check.Grace) * time.Second
		}
	})

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL, alarms
}

// TestAsDocumented follows docs/alerts.md, and checks that the alarm then comes within minutes.
func TestAsDocumented(t *testing.T) {
	alertstest.Find(t, "curl")
	server, alarms := healthchecks(t)
	doc, err := os.ReadFile("../../docs/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	local := strings.NewReplacer("https://hc-ping.com", server, "https://healthchecks.io", server).Replace(string(doc))
	address := regexp.MustCompile(`heartbeat: (\S+)`).FindStringSubmatch(local)[1]
	commands := regexp.MustCompile(`(?s)for slug in .*?done\n`).FindString(local)
	if !strings.HasPrefix(address, server) || strings.Contains(commands, "https://") {
		t.Fatalf("the example has another server: %s\n%s", address, commands)
	}

	heart := heartbeat.New(heartbeat.Config{URL: remote.Secret(address)})
	if err := heart.Beat(t.Context(), "PVE1"); err == nil || !strings.HasSuffix(err.Error(), "with the slug pve1") {
		t.Errorf("before the check exists: error %v", err)
	}

	if out, err := exec.Command("sh", "-e", "-c", commands).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := heart.Beat(t.Context(), "PVE1"); err != nil || alarms["pve1"] > 5*time.Minute || heart.Caveat() != "" {
		t.Errorf("error %v, alarm after %v, caveat %q", err, alarms["pve1"], heart.Caveat())
	}
}

// TestEveryName checks that each node gets a check of its own from create=1, and that the late alarm is pointed out.
func TestEveryName(t *testing.T) {
	server, alarms := healthchecks(t)
	heart := heartbeat.New(heartbeat.Config{URL: remote.Secret(server + "/your-ping-key/{node}?create=1")})

	names := []string{"pve1", "PVE01", "a.b", "a-b", "a b", "a/b", "ü1", "ö1", "192.0.2.1", "fd00::1"}
	for _, name := range names {
		if err := heart.Beat(t.Context(), name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if len(alarms) != len(names) || alarms["pve1"] == 0 || !strings.Contains(heart.Caveat(), "25 hours") {
		t.Errorf("checks %v, caveat %q", alarms, heart.Caveat())
	}
}

func TestIgnoredCall(t *testing.T) {
	server, _ := healthchecks(t)
	if err := heartbeat.New(heartbeat.Config{URL: remote.Secret(server + "/uuid")}).Beat(t.Context(), "n1"); err == nil {
		t.Error("no error")
	}
}
