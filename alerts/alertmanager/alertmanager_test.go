package alertmanager_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertmanager"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

func newNotifier(t *testing.T, urls ...remote.Secret) *alertmanager.Notifier {
	t.Helper()
	n, err := alertmanager.New(alertmanager.Config{Name: "test", URLs: urls, Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestContract(t *testing.T) {
	alertstest.HTTP(t, func(t *testing.T, url string) alerts.Notifier {
		secret := strings.Replace(url, "://", "://user:"+alertstest.Secret+"@", 1)
		return newNotifier(t, remote.Secret(secret), remote.Secret(secret+"/"+alertstest.Secret))
	})
}

// TestOneInstanceIsEnough checks that Notify succeeds if one instance accepts the alert, because each one notifies people.
func TestOneInstanceIsEnough(t *testing.T) {
	up := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer up.Close()
	down := httptest.NewServer(http.NotFoundHandler())
	defer down.Close()
	if _, err := newNotifier(t, remote.Secret(down.URL), remote.Secret(up.URL)).Notify(t.Context(), alertstest.Firing()); err != nil {
		t.Error(err)
	}
	_, err := newNotifier(t, remote.Secret(down.URL), remote.Secret(down.URL)).Notify(t.Context(), alertstest.Firing())
	if err == nil || !strings.Contains(err.Error(), "instance 2: answered 404") {
		t.Errorf("error %v", err)
	}
}

// TestEndReachesEveryInstance checks that the end of an incident is sent again while an instance has its alert.
func TestEndReachesEveryInstance(t *testing.T) {
	var broken atomic.Bool
	up := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer up.Close()
	flaky := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer flaky.Close()
	n := newNotifier(t, remote.Secret(up.URL), remote.Secret(flaky.URL))

	for i, step := range []struct {
		note          alerts.Notification
		broken, fails bool
	}{
		{alertstest.Firing(), false, false},
		{alertstest.Resolved(), true, true},
		{alertstest.Resolved(), false, false},
		{alertstest.Firing(), true, false},
		{alertstest.Resolved(), true, false}, // the instance never had this alert
	} {
		broken.Store(step.broken)
		if _, err := n.Notify(t.Context(), step.note); (err != nil) != step.fails {
			t.Errorf("step %d: error %v", i, err)
		}
	}
}

// startReal runs the real Alertmanager. Each of its notifications arrives as the sorted lines of its alerts.
func startReal(t *testing.T) (remote.Secret, <-chan string) {
	t.Helper()
	program := alertstest.Find(t, "prometheus-alertmanager")
	received := make(chan string, 100)
	people := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var got struct {
			Alerts []struct {
				Status              string
				Labels, Annotations map[string]string
			}
		}
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
			t.Error(err)
		}
		var lines []string
		for _, a := range got.Alerts {
			lines = append(lines, a.Status+" "+a.Labels["severity"]+" "+a.Labels["cluster"]+" "+a.Labels["incident"]+" "+a.Annotations["summary"])
		}
		slices.Sort(lines)
		received <- strings.Join(lines, "\n")
	}))
	t.Cleanup(people.Close)

	dir, address := t.TempDir(), alertstest.FreeAddress(t)
	config := fmt.Sprintf("route: {receiver: people, group_by: [incident], group_wait: 0s, group_interval: 100ms}\nreceivers: [{name: people, webhook_configs: [{url: %q}]}]\n", people.URL)
	if err := os.WriteFile(filepath.Join(dir, "config.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	alertstest.Start(t, address, program, "--config.file="+filepath.Join(dir, "config.yml"), "--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address=")

	return remote.Secret("http://" + address), received
}

// TestRealOnce checks that the real Alertmanager notifies people of an incident that it has missed, and of each test.
func TestRealOnce(t *testing.T) {
	url, received := startReal(t)
	n := newNotifier(t, url)

	missed := alertstest.Resolved()
	missed.Reason = alerts.New
	first := alertstest.Firing()
	first.Key, first.Incident.Key = "n1/test", ""
	second := first
	second.Since = first.Since.Add(time.Second)

	for _, step := range []struct {
		note  alerts.Notification
		want  string
		count int
	}{
		{missed, "firing critical stretch stretch/4,5 [over] stretch: The network", 1},
		{first, "firing critical stretch n1/test", 1},
		{second, "firing critical stretch n1/test", 2},
	} {
		if _, err := n.Notify(t.Context(), step.note); err != nil {
			t.Fatal(err)
		}
		select {
		case got := <-received:
			if strings.Count(got, step.want) != step.count {
				t.Errorf("notification %q, want %d times %q", got, step.count, step.want)
			}
		case <-time.After(30 * time.Second):
			t.Fatalf("no notification %q", step.want)
		}
	}
}

// TestReal tests with the real Alertmanager: it combines the copies of two nodes into one alert, and sends
// notifications when the alert starts, gets worse and ends.
func TestReal(t *testing.T) {
	url, received := startReal(t)
	nodes := []*alertmanager.Notifier{newNotifier(t, url), newNotifier(t, url)}
	warning, worse := alertstest.Firing(), alertstest.Firing()
	warning.Severity, worse.Reason = checker.Warning, alerts.Worse
	const down, was = "stretch stretch/4,5 [critical] stretch: ", "The network between sites north and south "
	for _, step := range []struct {
		alerts.Notification
		want string
	}{
		{warning, "firing warning stretch stretch/4,5 [warning] stretch: " + was + "is down"},
		{worse, "firing critical " + down + was + "is down\nresolved warning " + down + was + "is down"},
		{alertstest.Resolved(), "resolved critical stretch stretch/4,5 [over] stretch: " + was + "was down"},
	} {
		for _, n := range nodes {
			if _, err := n.Notify(t.Context(), step.Notification); err != nil {
				t.Fatal(err)
			}
		}
		for { // the group may arrive in two steps; the last one counts
			select {
			case got := <-received:
				if got == step.want {
					break
				}
				t.Logf("on the way to %q: %q", step.want, got)
				continue
			case <-time.After(30 * time.Second):
				t.Fatalf("no notification %q", step.want)
			}
			break
		}
	}
}

// TestExpiry checks that a critical alert outlasts agents that were fenced, and that its end is in the past even for an
// Alertmanager whose clock is behind.
func TestExpiry(t *testing.T) {
	warning := alertstest.Firing()
	warning.Severity = checker.Warning

	for name, test := range map[string]struct {
		note     alerts.Notification
		noEnds   bool
		from, to time.Duration
	}{
		"critical":              {alertstest.Firing(), false, 24 * time.Hour, 8 * 24 * time.Hour},
		"critical without ends": {alertstest.Firing(), true, time.Minute, 10 * time.Minute},
		"warning":               {warning, false, time.Minute, 10 * time.Minute},
		"end":                   {alertstest.Resolved(), false, -10 * time.Minute, -30 * time.Second},
	} {
		var got []struct{ StartsAt, EndsAt time.Time }
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
				t.Error(err)
			}
		}))
		n, err := alertmanager.New(alertmanager.Config{Name: "test", URLs: []remote.Secret{remote.Secret(server.URL)}, Timeout: time.Minute, NoEnds: test.noEnds})
		if err != nil {
			t.Fatal(err)
		}

		test.note.Since = time.Now()
		_, err = n.Notify(t.Context(), test.note)
		server.Close()
		if err != nil || len(got) != 1 {
			t.Fatalf("%s: error %v, alerts %v", name, err, got)
		}
		if in := got[0].EndsAt.Sub(test.note.Since); in < test.from || in > test.to || got[0].EndsAt.Before(got[0].StartsAt) {
			t.Errorf("%s: ends in %v: %+v", name, in, got[0])
		}
	}
}
