package config

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
)

func sharing(text string, files ...string) Shared {
	s := Shared{SharedPath: []byte(text)}
	for pair := range slices.Chunk(files, 2) {
		s[pair[0]] = []byte(pair[1])
	}
	return s
}

func TestSharedPrecedence(t *testing.T) {
	shared := sharing("sites: [{name: all, nodes: [n1]}]\nalerts:\n  receivers: [{type: ntfy, url: 'https://example.org/x'}]\n")

	for name, c := range map[string]struct {
		file, variable string
		want           string // the site of n1, the receivers, and the origin of sites
		overrides      int
	}{
		"no file":         {want: "all [ntfy] " + SharedPath + ":1"},
		"only sections":   {file: "alerts:\n  receivers:\nsites:\n", want: "all [ntfy] " + SharedPath + ":1"},
		"another key":     {file: "alerts: {repeat_interval: 1h}", want: "all [ntfy] " + SharedPath + ":1"},
		"own sites":       {file: "sites: [{name: own, nodes: [n1]}]", want: "own [ntfy] f.yaml:1", overrides: 1},
		"empty lists":     {file: "sites: []\nalerts: {receivers: []}", want: " [] f.yaml:1", overrides: 2},
		"a variable":      {variable: "QUORUMWATCH_SITES=[{name: env, nodes: [n1]}]", want: "env [ntfy] QUORUMWATCH_SITES", overrides: 1},
		"an own receiver": {file: "alerts: {receivers: [{type: teams, url: 'http://a/'}]}", want: "all [teams] " + SharedPath + ":1", overrides: 1},
	} {
		got, err := Local{source: Source{Environ: []string{c.variable}}, path: "f.yaml", text: []byte(c.file)}.With(shared)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		var receivers []string
		for _, r := range got.Alerts.Receivers {
			receivers = append(receivers, r.Notifier.String())
		}
		sites := got.Settings[slices.IndexFunc(got.Settings, func(s Setting) bool { return s.Key == "sites" })]
		if text := fmt.Sprintf("%s %v %s", got.Sites["n1"], receivers, sites.Origin); text != c.want || len(got.Overrides) != c.overrides {
			t.Errorf("%s: %q with %q, want %q with %d", name, text, got.Overrides, c.want, c.overrides)
		}
	}
}

func TestSharedMistakes(t *testing.T) {
	token := func(place string) string {
		return "alerts:\n  receivers:\n    - {type: ntfy, url: 'https://example.org/x', token: '" + place + "'}\n"
	}

	for _, c := range []struct {
		shared Shared
		want   string
	}{
		{sharing(""), ": the file is empty"},
		{sharing("\n"), ": the file is empty"},
		{sharing("# sites: []\n---\n"), ": the file is empty"},
		{sharing("alerts:\n  receivers:"), ": the file is empty"},
		{sharing("\x00"), ": not a configuration file"},
		{sharing("\nsites: [{name: a}]"), ":2: sites[0]: a site needs nodes"},
		{sharing("alerts:\n  repeat_interval: 4"), ":2: alerts.repeat_interval: "},
		{sharing(token("file:/etc/pve/priv/t")), ":3: alerts.receivers[0].token: /etc/pve/priv/t does not exist"},
		{sharing(token("file:/etc/pve/priv/t"), "/etc/pve/priv/t", "\n"), ":3: alerts.receivers[0].token: /etc/pve/priv/t is empty"},
		{sharing(token("file:/etc/pve/priv/t"), "/etc/pve/priv/t", "a\x00b\x00"), ":3: alerts.receivers[0].token: /etc/pve/priv/t is not UTF-8 text"},
		{sharing(token("file:/etc/pve/priv/t"), "/etc/pve/priv/t", "file:/etc/pve/t"), ":3: alerts.receivers[0].token: /etc/pve/priv/t is empty, or refers to"},
		{sharing(token("file:/etc/pve/priv/../t"), "/etc/pve/t", "x"), ":3: alerts.receivers[0].token: the user www-data can read /etc/pve/t"},
		{sharing("alerts: {heartbeat: 'file:/etc/pve/private'}", "/etc/pve/private", "x"), ":1: alerts.heartbeat: the user www-data"},
		{sharing("alerts: {receivers: [{type: webhook, url: 'http://a/', template_file: /etc/pve/t}]}"), ":1: alerts.receivers[0].template_file: /etc/pve/t does not"},
	} {
		if err := c.shared.Check(); err == nil || !strings.HasPrefix(err.Error(), SharedPath+c.want) {
			t.Errorf("%q: %v, want %s", c.shared[SharedPath], err, c.want)
		}
	}
}

// TestShareableKeys lists the keys, so that a new one is not shared by accident.
func TestShareableKeys(t *testing.T) {
	var accepted []string
	for _, k := range keys() {
		value := "x"
		if k.kind.list || k.kind.object != nil {
			value = "[]"
		}

		err := sharing(strings.Replace(k.path, ".", ":\n  ", 1) + ": " + value).Check()
		if err == nil || !strings.Contains(err.Error(), "cannot be shared") {
			accepted = append(accepted, k.path)
		}
	}

	const want = "sites usually_off accepted failing_loss_percent unusual_delay alerts.repeat_interval alerts.cut_after alerts.labels alerts.runbook_url alerts.proxmox alerts.proxmox_details alerts.heartbeat alerts.heartbeat_interval alerts.receivers"
	if got := strings.Join(accepted, " "); got != want {
		t.Errorf("shared: %s\nwant:   %s", got, want)
	}
}

// TestSharedSecrets sends a message whose address, header and template are in /etc/pve, without reading that folder.
func TestSharedSecrets(t *testing.T) {
	requests := make(chan string, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- fmt.Sprintf("%s %s %s", r.URL.Path, r.Header.Get("Key"), body)
	}))
	defer receiver.Close()

	const text = `alerts:
  receivers:
    - type: webhook
      url: file:/etc/pve/priv/url
      headers: [{name: Key, value: "file:/etc//pve/priv/key"}]
      template_file: /etc/pve/template
    - {type: teams, url: "file:/etc/pvex/url"}
`
	names := []string{"/etc/pve/priv/key", "/etc/pve/priv/url", "/etc/pve/template"}
	if got := namedFiles([]byte(text)); !slices.Equal(got, names) {
		t.Errorf("named files: %q", got)
	}

	for _, own := range []bool{false, true} {
		local, shared := Local{}, sharing(text, names[0], "hush\n", names[1], receiver.URL+"/hidden", names[2], "text")
		if own {
			local.text = []byte(text)
			delete(shared, SharedPath)
		}

		c, err := local.With(shared)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Alerts.Receivers[0].Notifier.Notify(t.Context(), alerts.Notification{Report: &checker.Report{}}); err != nil {
			t.Fatal(err)
		}
		if got := <-requests; got != "/hidden hush text" {
			t.Errorf("own file %v: the receiver got %q", own, got)
		}
		if shown := fmt.Sprint(c.Settings); strings.Contains(shown, "hush") || strings.Contains(shown, "hidden") {
			t.Errorf("own file %v: a secret is shown: %s", own, shown)
		}
	}
}

// FuzzShared checks that a shared file without a mistake changes only keys that may be shared.
func FuzzShared(f *testing.F) {
	f.Add("sites: [{name: a, nodes: [n1]}]\nalerts: {heartbeat: 'file:/etc/pve/priv/url'}")
	f.Add("corosync: {tools_dir: /tmp}")

	f.Fuzz(func(t *testing.T, text string) {
		namedFiles([]byte(text))
		if strings.Contains(text, "template_file") {
			return // It would read a file of this machine.
		}

		c, _ := Local{}.With(sharing(text, "/etc/pve/priv/url", "http://example.org/"))
		for _, s := range c.Settings {
			if s.Origin != "default" && !(key{path: s.Key}).shareable() {
				t.Errorf("%s comes from %s", s.Key, s.Origin)
			}
		}
	})
}

// TestFailingLoss: the limit is a percentage in the shared file and in a node's own one.
func TestFailingLoss(t *testing.T) {
	for own, want := range map[string]float64{"": 0.03, "failing_loss_percent: 5": 0.05} {
		got, err := Local{path: "f.yaml", text: []byte(own)}.With(sharing("failing_loss_percent: 3\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got.FailingLoss != want {
			t.Errorf("%q gives %v, want %v", own, got.FailingLoss, want)
		}
	}
}
