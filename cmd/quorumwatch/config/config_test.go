package config

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/rs/zerolog"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/proxmox/api"
)

const examplePath = "../../../examples/quorumwatch.yaml"

// defaults is the result of an empty configuration.
func defaults() Config {
	return Config{
		Corosync: Corosync{ConfigFile: "/etc/corosync/corosync.conf"},
		Proxmox:  Proxmox{Files: true, Interval: 10 * time.Second, API: api.Config{Endpoints: []string{}, Fingerprints: []string{}}},
		Probe: Probe{
			Port: 5412, Interval: 50 * time.Millisecond, FullSize: 1472, FullSizeInterval: 500 * time.Millisecond,
			Auth: AuthCorosyncKey, Allow: []netip.Prefix{},
		},
		Sites:        map[string]string{},
		Targets:      []string{},
		UsuallyOff:   []string{},
		FailingLoss:  0.01,
		UnusualDelay: 20 * time.Millisecond,
		Web:          Web{Listen: []string{"127.0.0.1:8412"}},
		Log:          Log{Level: zerolog.InfoLevel, Format: FormatAuto},
		StateDir:     "/var/lib/quorumwatch",
		Trace:        Trace{Keep: time.Hour, Files: 100, Size: 200 << 20},
		Alerts:       Alerts{Repeat: 4 * time.Hour, Receivers: []alerts.Config{}, Proxmox: true, Heartbeat: heartbeat.Config{Every: time.Minute}},
	}
}

// parse reads a file's text, with nothing but the defaults besides.
func parse(text string) (Config, error) { return Local{path: "f.yaml", text: []byte(text)}.With(nil) }

// named is a Notifier in a Config that a test expects: only names are compared.
type named string

func (n named) String() string                                            { return string(n) }
func (named) Notify(context.Context, alerts.Notification) (string, error) { return "", nil }

func ignoreSources() cmp.Option {
	return cmp.Options{
		cmpopts.IgnoreFields(Config{}, "Settings", "File"), cmpopts.IgnoreFields(alerts.Config{}, "Log"),
		cmp.Comparer(func(a, b alerts.Notifier) bool { return a.String() == b.String() }), cmp.Comparer(func(a, b netip.Prefix) bool { return a == b }),
	}
}

func TestDefaults(t *testing.T) {
	for name, text := range map[string]string{
		"empty": "", "comments": "# nothing\n", "empty sections": "probe:\nweb: {}\nsites:\nalerts:\n  receivers:\n", "null": "~\n",
		"marker": "---\n...\n",
	} {
		got, err := parse(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if d := cmp.Diff(defaults(), got, ignoreSources()); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}

const everything = `
corosync: {config: ./c.conf, authkey: /k, node: 3, tools_dir: /opt/bin, log_file: /var/log/c.log}
proxmox:
  files: never
  endpoints: [pve1, "https://[fd00::1]:8006"]
  token_file: /tok
  ca_file: /ca.pem
  fingerprints: [AB:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:01]
  interval: 1m
probe:
  port: 862
  interval: 1s
  full_size: 0
  full_size_interval: 1s
  auth: key-file
  key_file: /etc/key
  allow: [10.0.0.1, 10.1.0.0/16, "fd00::/8", "::ffff:10.0.0.9"]
sites:
  - name: A
    nodes: [PVE-Node1, 2]
  - {name: b, nodes: n.example.org}
targets: [site-b.example.org, 198.51.100.7]
web:
  listen: [":8412", "[::1]:80", localhost:81]
  config_file: /w.yml
log: {level: warn, format: json}
state_dir: /s
trace: {keep: 2h, files: 0, size: 1}
alerts:
  repeat_interval: 0
  proxmox: never
  heartbeat: https://hc.example.org/{node}
  heartbeat_interval: 2m
  receivers:
    - {type: ntfy, url: https://h/x}
    - {type: alertmanager, urls: http://h}
    - type: webhook
      name: two
      url: file:/u
      headers: [{name: X-Secret.Key, value: "v: 1"}, {name: B, value: "env:B"}]
      min_severity: info
      send_resolved: false
      details: full
reports: {make: loss, hub: https://hub.example.org, key_file: /etc/hub.key}
`

func TestEverything(t *testing.T) {
	want := Config{
		Corosync: Corosync{ConfigFile: "./c.conf", AuthKey: "/k", Node: "3", ToolsDir: "/opt/bin", LogFile: "/var/log/c.log"},
		Proxmox: Proxmox{Interval: time.Minute, API: api.Config{
			Endpoints: []string{"pve1", "https://[fd00::1]:8006"}, TokenFile: "/tok", CAFile: "/ca.pem",
			Fingerprints: []string{"AB:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:01"},
		}},
		Probe: Probe{
			Port: 862, Interval: time.Second, FullSizeInterval: time.Second, Auth: AuthKeyFile, KeyFile: "/etc/key",
			Allow: []netip.Prefix{
				netip.MustParsePrefix("10.0.0.1/32"), netip.MustParsePrefix("10.1.0.0/16"), netip.MustParsePrefix("fd00::/8"),
				netip.MustParsePrefix("10.0.0.9/32"),
			},
		},
		Sites:        map[string]string{"PVE-Node1": "A", "2": "A", "n.example.org": "b"},
		UsuallyOff:   []string{},
		FailingLoss:  0.01,
		UnusualDelay: 20 * time.Millisecond,
		Targets:      []string{"site-b.example.org", "198.51.100.7"},
		Web:          Web{Listen: []string{":8412", "[::1]:80", "localhost:81"}, ConfigFile: "/w.yml"},
		Log:          Log{Level: zerolog.WarnLevel, Format: FormatJSON},
		StateDir:     "/s",
		Trace:        Trace{Keep: 2 * time.Hour, Files: 0, Size: 1 << 20},
		Alerts: Alerts{Receivers: []alerts.Config{
			{Notifier: named("ntfy"), MinSeverity: checker.Warning, SendResolved: true},
			{Notifier: named("alertmanager"), MinSeverity: checker.Warning, SendResolved: true, Everyone: true, Repeat: time.Minute},
			{Notifier: named("two"), MinSeverity: checker.Info},
		}, Heartbeat: heartbeat.Config{URL: "https://hc.example.org/{node}", Every: 2 * time.Minute}},
		Reports: Reports{Loss: true, Hub: "https://hub.example.org", Key: "file:/etc/hub.key"},
	}
	got, err := parse(everything)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got, ignoreSources()); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// TestRemovedKey: in each place, the error names what replaces the key.
func TestRemovedKey(t *testing.T) {
	const text = "alerts:\n  webhooks: [{url: http://h}]\n"

	_, inFile := parse(text)
	_, inShared := Local{}.With(sharing(text))
	_, inVariable := Load(Source{Environ: []string{"QUORUMWATCH_ALERTS_WEBHOOKS=[]"}, NoFile: true})

	for want, err := range map[string]error{
		"f.yaml:2: alerts.webhooks: this key was removed":            inFile,
		SharedPath + ":2: alerts.webhooks: this key was removed":     inShared,
		"environment: QUORUMWATCH_ALERTS_WEBHOOKS: unknown variable": inVariable,
	} {
		if got := problems(err); !strings.HasPrefix(got, want+" | use alerts.receivers, with type: webhook") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// TestMistakes: every error names its place and, if there is one, a remedy.
func TestMistakes(t *testing.T) {
	tests := map[string]string{ // text: "error | hint"
		"proxmox:\n  endpoints: [http://pve1]\n":                   `f.yaml:2: proxmox.endpoints[0]: "http://pve1" is not encrypted | write https://: the token is never sent unencrypted`,
		"proxmox:\n  endpoints: [pve1]\n":                          `f.yaml:2: proxmox.endpoints: the API needs a token | set proxmox.token_file; 'quorumwatch proxmox token' shows how to make a token`,
		"proxmox:\n  token_file: /t\n":                             `f.yaml:2: proxmox.token_file: has no effect without proxmox.endpoints | set proxmox.endpoints`,
		"proxmox:\n  fingerprints: [\"12:34\"]\n":                  `f.yaml:2: proxmox.fingerprints[0]: "12:34" is not a SHA-256 fingerprint | 'pvenode cert info' shows it: 32 bytes in hexadecimal, separated by colons`,
		"proxmox:\n  ca_file: /c\n":                                `f.yaml:2: proxmox.ca_file: has no effect without proxmox.endpoints | set proxmox.endpoints`,
		"prob:\n  port: 1\n":                                       `f.yaml:1: prob: unknown key | did you mean "probe"?`,
		"probe:\n  intervall: 50ms\n":                              `f.yaml:2: probe.intervall: unknown key | did you mean "interval"?`,
		"Probe:\n  port: 1\n":                                      `f.yaml:1: Probe: unknown key | did you mean "probe"?`,
		"port: 1\n":                                                `f.yaml:1: port: unknown key | did you mean probe.port?`,
		"probe.port: 1\n":                                          `f.yaml:1: probe.port: unknown key | keys are nested: write port: below probe:`,
		"web:\n  xyzzy: 1\n":                                       `f.yaml:2: web.xyzzy: unknown key | known here: config_file, listen, url`,
		"probe:\n  interval: 50\n":                                 `f.yaml:2: probe.interval: "50" lacks a unit | write 50ms or 50s`,
		"probe:\n  interval: 9ms\n":                                `f.yaml:2: probe.interval: 9ms is out of range: 10ms to 1s | `,
		"probe:\n  interval: fast\n":                               `f.yaml:2: probe.interval: "fast" is not a duration | units are us, ms, s, m, h and d: 50ms, 1.5s, 4h`,
		"probe:\n  interval: \"\"\n":                               `f.yaml:2: probe.interval: empty | omit the key to use the default: 50ms`,
		"probe:\n  interval: [50ms]\n":                             `f.yaml:2: probe.interval: one value is expected here, not a list | `,
		"probe:\n  port: 65536\n":                                  `f.yaml:2: probe.port: 65536 is out of range: 1 to 65535 | `,
		"probe:\n  port: -1\n":                                     `f.yaml:2: probe.port: -1 is out of range: 1 to 65535 | `,
		"probe:\n  port: http\n":                                   `f.yaml:2: probe.port: "http" is not a whole number (1 to 65535) | `,
		"probe:\n  port: true\n":                                   `f.yaml:2: probe.port: "true" is not a whole number (1 to 65535) | `,
		"probe:\n  full_size: 100\n":                               `f.yaml:2: probe.full_size: 100 is out of range: 512 to 65507, or 0: none | `,
		"probe:\n  full_size_interval: 199ms\n":                    `f.yaml:2: probe.full_size_interval: 199ms is out of range: 200ms to 1s | `,
		"probe:\n  full_size_interval: 2s\n":                       `f.yaml:2: probe.full_size_interval: 2s is out of range: 200ms to 1s | `,
		"probe:\n  full_size_interval: 250ms\n  interval: 300ms\n": `f.yaml:2: probe.full_size_interval: 250ms is shorter than probe.interval, 300ms | full-size probes must not be sent more often than the small ones`,
		"probe:\n  auth: corosync_key\n":                           `f.yaml:2: probe.auth: "corosync_key" is not one of corosync-key, key-file or none | did you mean "corosync-key"?`,
		"probe:\n  auth: key-file\n":                               `f.yaml:2: probe.auth: key-file needs probe.key_file | set both, such as auth: key-file and key_file: /etc/quorumwatch/probe.key, or neither`,
		"probe:\n  key_file: /k\n":                                 `f.yaml:2: probe.key_file: has no effect with probe.auth corosync-key | set both, such as auth: key-file and key_file: /etc/quorumwatch/probe.key, or neither`,
		"probe:\n  allow: [10.0.0.1, 10.1.1.1/16]\n":               `f.yaml:2: probe.allow[1]: "10.1.1.1/16" has host bits set | write 10.1.0.0/16`,
		"probe:\n  allow:\n    - n1\n":                             `f.yaml:3: probe.allow[0]: "n1" is not an address or network | write an address or a network, such as 10.1.2.3 or 10.1.0.0/16`,
		"probe:\n  port: 1\n  port: 2\n":                           `f.yaml:3: probe.port: set twice, first on line 2 | `,
		"web:\n  listen: [8412]\n":                                 `f.yaml:2: web.listen[0]: "8412" is not host:port | write host:port, such as 127.0.0.1:8412, [::1]:8412 or :8412`,
		"web:\n  listen: [\":x\"]\n":                               `f.yaml:2: web.listen[0]: ":x": port "x" is out of range: 1 to 65535 | `,
		"web:\n  listen: [\":1\", \":1\"]\n":                       `f.yaml:2: web.listen[1]: :1 is listed twice | `,
		"web:\n  listen: {a: 1}\n":                                 `f.yaml:2: web.listen: a list is expected here, not a mapping | write [a, b], or each on a line with a dash`,
		"web:\n  listen: [~]\n":                                    `f.yaml:2: web.listen[0]: empty element | `,
		"log:\n  level: debgu\n":                                   `f.yaml:2: log.level: "debgu" is not one of trace, debug, info, warn or error | did you mean "debug"?`,
		"log: loud\n":                                              `f.yaml:1: log: a mapping of keys is expected here, not "loud" | `,
		"- a\n":                                                    `f.yaml:1: a mapping of keys is expected here, not a list | `,
		"sites:\n  - name: a\n":                                    `f.yaml:2: sites[0]: a site needs nodes | write nodes: [n1, n2]`,
		"sites:\n- {name: a, storages: [x]}\n- {name: b, storages: [x]}\n": `f.yaml:3: sites[1].storages[0]: storage "x" is already in site "a" | give a storage that survives the loss of any site a site of its own, without nodes`,
		"sites:\n- {name: a, storages: ['nas:iso']}\n":                     `f.yaml:2: sites[0].storages[0]: "nas:iso" is not the name of a storage | write its name as in /etc/pve/storage.cfg: storages: [nas, san]`,
		"sites:\n- {name: a, qdevice: true}\n- {name: b, qdevice: true}\n": `f.yaml:3: sites[1].qdevice: the QDevice is already in site "a" | `,
		"sites:\n  - nodes: [a]\n":                                         `f.yaml:2: sites[0]: a site needs a name | `,
		"sites:\n- {name: a, nodes: [x]}\n- {name: a, nodes: [y]}\n":       `f.yaml:3: sites[1].name: two sites are named "a" | `,
		"sites:\n- {name: a, nodes: [x]}\n- {name: b, nodes: [x]}\n":       `f.yaml:3: sites[1].nodes[0]: node "x" is already in site "a" | `,
		"sites:\n  a: [x]\n":                                                                            `f.yaml:2: sites: a list is expected here, not a mapping | write [a, b], or each on a line with a dash`,
		"sites:\n  - name: a\n    node: [x]\n":                                                          `f.yaml:3: sites[0].node: unknown key | did you mean "nodes"?` + "\nf.yaml:2: sites[0]: a site needs nodes | write nodes: [n1, n2]",
		"alerts:\n  receivers:\n    - type: ntfy\n":                                                     `f.yaml:3: alerts.receivers[0]: ntfy: url: missing | `,
		"alerts:\n  receivers:\n  - {type: teams, url: http://h,\n    token: x}\n":                      `f.yaml:4: alerts.receivers[0].token: not used with type teams | `,
		"alerts:\n  receivers:\n  - {type: ntfy, url: http://h,\n    min_severity: ok}\n":               `f.yaml:4: alerts.receivers[0].min_severity: "ok" is not one of info, warning or critical | known here: critical, info, warning`,
		"alerts:\n  receivers:\n  - {type: ntfy, url: http://h,\n    send_resolved: yes}\n":             `f.yaml:4: alerts.receivers[0].send_resolved: "yes" is not one of false or true | known here: false, true`,
		"alerts:\n  receivers:\n  - {type: webhook, url: http://h, headers: [{name: a b, value: x}]}\n": `f.yaml:3: alerts.receivers[0]: webhook: headers[0]: name: not a header name | `,
		"alerts:\n  receivers:\n  - {type: ntfy, url: http://h}\n  - {type: ntfy, url: http://i}\n":     `f.yaml:4: alerts.receivers[1].name: two receivers are named "ntfy" | give each a unique name`,
		"alerts:\n  repeat_interval: 10s\n":                                                             `f.yaml:2: alerts.repeat_interval: 10s is out of range: 1m to 168h, or 0: never | `,
		"a: &x 1\nb: *x\n":                                                                              "f.yaml:1: a: unknown key | known here: accepted, agent, alerts, clusters, corosync, failing_loss_percent, log, probe, proxmox, reports, sites, state_dir, targets, trace, unusual_delay, usually_off, web\nf.yaml:2: b: unknown key | known here: accepted, agent, alerts, clusters, corosync, failing_loss_percent, log, probe, proxmox, reports, sites, state_dir, targets, trace, unusual_delay, usually_off, web",
		"probe:\n  port: &x 1\n":                                                                        `f.yaml:2: probe.port: anchors and aliases are not supported | write the value itself`,
		"probe:\n\tport: 1\n":                                                                           `f.yaml:2: not YAML: the line is indented with a tab | indent with spaces`,
		"probe: {port: 1\n":                                                                             `f.yaml:1: not YAML: did not find expected ',' or '}' | 'quorumwatch config example' prints a file to start from`,
		"probe: {port: 1}\n---\nweb: {listen: []}\n":                                                    `f.yaml:3: a second YAML document begins here | keep everything in one document: remove the line ---`,
		"---\n---\nweb: {listen: []}\n":                                                                 `f.yaml:3: a second YAML document begins here | keep everything in one document: remove the line ---`,
		"log: {level: info}\n---\n\t\n":                                                                 `f.yaml:3: not YAML: the line is indented with a tab | indent with spaces`,
	}
	for text, want := range tests {
		want = strings.TrimSuffix(want, "\n")
		_, err := parse(text)
		if got := problems(err); got != want {
			t.Errorf("%q:\n got  %s\n want %s", text, got, want)
		}
	}
}

// TestNoSecretInErrors: no error repeats a secret that stands in the wrong place.
func TestNoSecretInErrors(t *testing.T) {
	for _, text := range []string{
		"alerts: https://h/SECRET\n",
		"alerts: {receivers: https://h/SECRET}\n",
		"alerts: {receivers: [https://h/SECRET]}\n",
		"alerts: {receivers: [{https://h/SECRET: x}]}\n",
		"alerts: {receivers: [{url.SECRET: x}]}\n",
		"alerts: {receivers: [{type: webhook, url: h/SECRET}]}\n",
		"alerts: {heartbeat: h/SECRET}\n",
		"alerts: {receivers: [{type: alertmanager, urls: [h/SECRET]}]}\n",
		"alerts: {receivers: [{type: smtp, server: h, to: [a@b], from: a@b, password: SECRET}]}\n",
		"alerts: {receivers: [{type: webhook, url: [https://h/SECRET]}]}\n",
		"alerts: {receivers: [{type: webhook, url: \"file:SECRET\"}]}\n",
		"alerts: {receivers: [{type: webhook, url: \"https://h/%SECRET\"}]}\n",
		"alerts: {receivers: [{type: webhook, url: *SECRET }]}\n",
		"alerts: {receivers: [{type: webhook, url: https://h, headers: [\"Authorization: SECRET\"]}]}\n",
		"alerts: {receivers: [{type: webhook, url: https://h, headers: {Authorization: SECRET, 2SECRET: x}}]}\n",
		"alerts: {receivers: [{type: webhook, url: https://h, headers: [{name: \"Authorization: SECRET\", value: x}]}]}\n",
		"alerts: {receivers: [{type: webhook, url: https://h, headers: [{name: A, value: \"SECRET\\n\"}]}]}\n",
		"alerts: {receivers: [{type: webhook, url: https://h, headers: [{name: A, value: \"file:Bearer SECRET\"}]}]}\n",
		"alerts: {webhooks: [https://h/SECRET]}\n",
		"proxmox: {endpoints: [pve1], token_file: root@pam!q=SECRET}\n",
		"proxmox: {endpoints: [\"https://root:SECRET@pve1\"], token_file: /t}\n",
		"probe: {auth: key-file, key_file: SECRET}\n",
	} {
		_, err := parse(text)
		if got := problems(err); err == nil || strings.Contains(got, "SECRET") {
			t.Errorf("%s: %s", text, got)
		}
		_, err = Load(Source{Environ: []string{"QUORUMWATCH_ALERTS_RECEIVERS=" + strings.TrimPrefix(text, "alerts: ")}, NoFile: true})
		if got := problems(err); err == nil || strings.Contains(got, "SECRET") {
			t.Errorf("variable with %s: %s", text, got)
		}
	}
}

// problems formats an error of this package as "error | hint" lines.
func problems(err error) string {
	if err == nil {
		return "no error"
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var lines []string
		for _, e := range joined.Unwrap() {
			lines = append(lines, problems(e))
		}
		return strings.Join(lines, "\n")
	}
	p, ok := errors.AsType[*Problem](err)
	if !ok {
		return err.Error()
	}
	return p.Error() + " | " + strings.Join(p.Hints(), ";")
}

func TestManyMistakesDoNotFlood(t *testing.T) {
	_, err := parse(strings.Repeat("x", 70) + ": 1\n" + strings.Repeat("- a\n", 3))
	if err == nil {
		t.Fatal("no error")
	}
	var text strings.Builder
	for i := range 5000 {
		text.WriteString("key" + strings.Repeat("y", i%90) + string(rune('a'+i%26)) + ":\n")
	}
	_, err = parse(text.String())
	if n := strings.Count(err.Error(), "\n"); n != 20 || len(err.Error()) > 4000 {
		t.Errorf("%d lines, %d bytes", n+1, len(err.Error()))
	}
}

func TestFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	load := func(path string) error {
		_, err := Load(Source{Environ: []string{"QUORUMWATCH_CONFIG=" + path}})
		return err
	}
	for path, want := range map[string]string{
		filepath.Join(dir, "none"): ": no such file or directory | without --config",
		dir:                        ": not a regular file | ",
		"/dev/zero":                ": not a regular file | ",
		write("big", strings.Repeat("# x\n", 3e6)):              ": larger than 1 MiB | ",
		write("latin1", "probe: # f\xfcr\n"):                    ": not a configuration file: not UTF-8 text | ",
		write("binary", "\x7fELF\x00"):                          ": not a configuration file: not UTF-8 text | ",
		write("cut", "probe:\n  interval: 5"):                   `:2: probe.interval: "5" lacks a unit`,
		write("half", "probe:\n  interval: 50ms\n  auth: coro"): `:3: probe.auth: "coro" is not one of`,
	} {
		if got := problems(load(path)); !strings.HasPrefix(got, path+want) {
			t.Errorf("%s: %s", path, got)
		}
	}
	if err := load(write("good", everything)); err != nil {
		t.Error(err)
	}
	if err := load(filepath.Join(dir, "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the cause is lost: %v", err)
	}
	if os.Geteuid() != 0 {
		path := write("secret", "")
		if err := os.Chmod(path, 0); err != nil {
			t.Fatal(err)
		}
		if got := problems(load(path)); !strings.HasPrefix(got, path+": permission denied | run as root") {
			t.Error(got)
		}
	}
}

// TestPrecedence: flags before environment before file before defaults, key by key.
func TestPrecedence(t *testing.T) {
	path := filepath.Join(t.TempDir(), "q.yaml")
	if err := os.WriteFile(path, []byte("probe:\n  port: 1001\n  interval: 11ms\n  full_size: 601\nweb:\n  listen: [\":1\"]\nsites:\n- {name: a, nodes: [x]}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	RegisterFlags(fs)
	if err := fs.Parse([]string{"--config", path, "--probe-port", "1003", "--probe-allow", "10.0.0.1, 10.0.0.2", "--web-listen="}); err != nil {
		t.Fatal(err)
	}
	s := Source{Flags: fs, Environ: []string{
		"PATH=/bin", "QUORUMWATCH_PROBE_PORT=1002", "QUORUMWATCH_PROBE_INTERVAL=12ms", "QUORUMWATCH_LOG_LEVEL=",
		"QUORUMWATCH_CONFIG=/nonexistent", "QUORUMWATCH_SITES=[{name: Z, nodes: [N1]}]", "QUORUMWATCH_PROBE_ALLOW=10.9.9.9",
		"QUORUMWATCH_ALERTS_RECEIVERS=[{type: webhook, url: 'https://u:p@h/secret', headers: [{name: A, value: secret}, {name: B, value: 'file:/b'}]}]",
	}}
	c, err := Load(s)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range c.Settings {
		if s.Origin != "default" {
			got = append(got, s.Key+" = "+s.Value+" "+strings.ReplaceAll(s.Origin, path, "FILE"))
		}
	}
	want := []string{
		"probe.port = 1003 --probe-port",
		"probe.interval = 12ms QUORUMWATCH_PROBE_INTERVAL",
		"probe.full_size = 601 FILE:4",
		"probe.allow = [10.0.0.1, 10.0.0.2] --probe-allow",
		"sites = [{name: Z, nodes: [N1]}] QUORUMWATCH_SITES",
		"web.listen = [] --web-listen",
		"alerts.receivers = [{type: webhook, url: 'https://h/***', headers: [{name: A, value: '***'}, {name: B, value: 'file:/b'}]}] QUORUMWATCH_ALERTS_RECEIVERS",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("settings (-want +got):\n%s", d)
	}
	if c.Probe.Port != 1003 || c.Probe.Interval != 12*time.Millisecond || c.Sites["N1"] != "Z" || len(c.Web.Listen) != 0 || c.File != path {
		t.Errorf("%+v", c)
	}
}

func TestEnvironmentMistakes(t *testing.T) {
	for variable, want := range map[string]string{
		"QUORUMWATCH_PROBE_PORT=x":                 `environment: QUORUMWATCH_PROBE_PORT: "x" is not a whole number (1 to 65535) | `,
		"QUORUMWATCH_PROBE_INTERVALL=1s":           `environment: QUORUMWATCH_PROBE_INTERVALL: unknown variable | did you mean QUORUMWATCH_PROBE_INTERVAL?`,
		"QUORUMWATCH_BANANA=1":                     `environment: QUORUMWATCH_BANANA: unknown variable | 'quorumwatch config example' lists all of them`,
		"QUORUMWATCH_PROBE_ALLOW=10.0.0.1,x":       `environment: QUORUMWATCH_PROBE_ALLOW[1]: "x" is not an address or network | write an address or a network, such as 10.1.2.3 or 10.1.0.0/16`,
		"QUORUMWATCH_SITES=[{nam: a}]":             `QUORUMWATCH_SITES:1: [0].nam: unknown key | did you mean "name"?` + "\nenvironment: QUORUMWATCH_SITES[0]: a site needs a name | \nenvironment: QUORUMWATCH_SITES[0]: a site needs nodes | write nodes: [n1, n2]",
		"QUORUMWATCH_SITES=a":                      `QUORUMWATCH_SITES:1: a list is expected here, not "a" | write [a, b], or each on a line with a dash`,
		"QUORUMWATCH_SITES=[{name: a, nodes: []}]": `environment: QUORUMWATCH_SITES[0]: a site needs nodes | write nodes: [n1, n2]`,
		"QUORUMWATCH_SITES=[":                      `QUORUMWATCH_SITES:1: not YAML: did not find expected node content | 'quorumwatch config example' prints a file to start from`,
	} {
		_, err := Load(Source{Environ: []string{variable}})
		if got := problems(err); got != want {
			t.Errorf("%s:\n got  %s\n want %s", variable, got, want)
		}
	}
}

func TestFlagMistakes(t *testing.T) {
	for _, args := range [][]string{{"--probe-interval", "50"}, {"--web-listen", "x"}, {"--probe-auth", "all"}, {"--nonsense"}} {
		fs := pflag.NewFlagSet("", pflag.ContinueOnError)
		RegisterFlags(fs)
		if err := fs.Parse(args); err == nil {
			t.Errorf("%q: accepted", args)
		}
	}
}

// TestExample: the file in examples is what the program prints. It changes nothing as it is, and with all keys uncommented it has the defaults,
// and sites and receivers.
func TestExample(t *testing.T) {
	var got bytes.Buffer
	if err := WriteExample(&got); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, examplePath, got.String())
	as, err := parse(got.String())
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(defaults(), as, ignoreSources()); d != "" {
		t.Errorf("as it is, it changes something:\n%s", d)
	}

	all := regexp.MustCompile(`(?m)^( *)#([^ \n]|  )`).ReplaceAll(got.Bytes(), []byte("$1$2"))
	uncommented, err := parse(string(all))
	if err != nil {
		t.Fatalf("%v\n%s", err, all)
	}
	if len(uncommented.Sites) != 4 || len(uncommented.Alerts.Receivers) < 2 || len(uncommented.Clusters) != 1 {
		t.Errorf("sites %v, receivers %v, clusters %v", uncommented.Sites, uncommented.Alerts.Receivers, uncommented.Clusters)
	}
	if got := uncommented.StorageSites; len(got) != 1 || got["nas"] != "basement" {
		t.Errorf("the sites of the storages are %v", got)
	}
	if uncommented.DeviceSite != "basement" {
		t.Errorf("the site of the QDevice is %q", uncommented.DeviceSite)
	}
	if got := uncommented.Accepted; len(got) != 1 || got[0].Until != "2030-06-30" {
		t.Errorf("the acceptances are %v", got)
	}
	uncommented.Accepted = nil
	if got := uncommented.Alerts.Labels.String(); got != "customer=acme" {
		t.Errorf("the labels are %q", got)
	}
	uncommented.Clusters, uncommented.StorageSites, uncommented.DeviceSite, uncommented.Alerts.Labels = nil, nil, "", nil
	uncommented.Sites, uncommented.Alerts.Receivers = map[string]string{}, []alerts.Config{}
	if d := cmp.Diff(defaults(), uncommented, ignoreSources()); d != "" {
		t.Errorf("uncommented, it does not show the defaults:\n%s", d)
	}
	for _, s := range uncommented.Settings {
		if s.Origin == "default" {
			t.Errorf("%s is not in the example", s.Key)
		}
	}

	// Every field of the listed objects is shown, too.
	for _, typ := range []reflect.Type{reflect.TypeFor[rawSite](), reflect.TypeFor[rawReceiver](), reflect.TypeFor[rawHeader]()} {
		for name := range fieldsOf(typ) {
			if !regexp.MustCompile(`\b` + name + `\b`).Match(got.Bytes()) {
				t.Errorf("%s: %s is not in the example", typ.Name(), name)
			}
		}
	}
}

// TestDocuments: the examples in the documents are valid, and there is one of every type of receiver.
func TestDocuments(t *testing.T) {
	types := maps.Clone(receiverTypes)
	for _, file := range []string{"docs/agent.md", "docs/alerts.md", "docs/guide/install.md", "docs/guide/monitoring.md", "docs/remote.md", "docs/clusters.md"} {
		text, err := os.ReadFile("../../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(text, -1)
		if len(blocks) == 0 {
			t.Errorf("no configuration in %s", file)
		}
		for _, b := range blocks {
			if _, err := parse(string(b[1])); err != nil {
				t.Errorf("%v\n%s", err, b[1])
			}
			for _, name := range regexp.MustCompile(`type: (\w+)`).FindAllSubmatch(b[1], -1) {
				delete(types, string(name[1]))
			}
		}
	}
	if len(types) > 0 {
		t.Errorf("no example of %v", slices.Collect(maps.Keys(types)))
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(everything))
	f.Add([]byte("probe:\n  interval: 50\n"))
	f.Add([]byte("a: &a [*a]\n"))
	f.Add([]byte("? {a: b}\n: c\n<<: [x]\n"))
	f.Add([]byte("sites: [{name: [], nodes: {}}, ~]\nalerts: {receivers: [1]}\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := parse(string(data))
		if err != nil {
			if strings.TrimSpace(err.Error()) == "" {
				t.Error("an empty error")
			}
			return
		}
		if c.Probe.Interval < 10*time.Millisecond || c.Probe.Interval > time.Second || c.Probe.Port == 0 || len(c.Settings) < len(keys())-1 {
			t.Errorf("out of range: %+v", c)
		}
	})
}

func TestExporterFlags(t *testing.T) {
	fs := pflag.NewFlagSet("agent", pflag.ContinueOnError)
	RegisterFlags(fs)
	AcceptExporterFlags(fs)
	if err := fs.Parse([]string{"--web.listen-address=:9100", "--web.config.file", "/etc/web.yaml"}); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"web-listen": ":9100", "web-config-file": "/etc/web.yaml"} {
		if got := fs.Lookup(name).Value.String(); got != want {
			t.Errorf("--%s is %q, want %q", name, got, want)
		}
	}
}
