package pve_test

import (
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/alerts/pve"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// node simulates a node of Proxmox VE. For each connection it starts the program, as systemd would, with a PVE::Notify that writes to a file.
type node struct {
	*pve.Notifier
	dir string
	end func() // waits for all programs
}

func newNode(t *testing.T, scene string, mailWorks bool) node {
	t.Helper()
	perl := alertstest.Find(t, "perl")
	dir := t.TempDir()
	write := func(name, text string, mode os.FileMode) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	write("scene", scene, 0o600)
	if mailWorks {
		write("sendmail", "#!/bin/sh\n{ echo \"$@\"; cat; } >\"$MAIL\"\n", 0o700)
	}
	l, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	var programs sync.WaitGroup
	programs.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			programs.Go(func() {
				file, err := conn.(*net.UnixConn).File()
				if err != nil {
					t.Error(err)
					return
				}
				conn.Close()
				cmd := exec.Command(perl, "node/proxmox-notify")
				cmd.Env = []string{
					"PERL5LIB=testdata", "SCENE=" + filepath.Join(dir, "scene"), "SENT=" + filepath.Join(dir, "sent"), "MAIL=" + filepath.Join(dir, "mail"),
					"PATH=" + dir + ":/bin:/usr/bin",
				}
				var log strings.Builder
				cmd.Stdin, cmd.Stdout, cmd.Stderr = file, file, &log
				if err := cmd.Run(); err != nil && mailWorks {
					t.Errorf("%v\n%s", err, log.String())
				}
				file.Close()
			})
		}
	})
	n := node{pve.New(filepath.Join(dir, "s")), dir, func() { l.Close(); programs.Wait() }}
	t.Cleanup(n.end)
	return n
}

func (n node) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(n.dir, name))
	return string(text)
}

const targets = `"targets": [{"name": "mail-to-root"}, {"name": "chat"}, {"name": "old", "disable": 1}]`

// TestRoutes checks that Proxmox VE gets every notification, and that root gets mail unless a matcher certainly sends it to a target.
func TestRoutes(t *testing.T) {
	for name, test := range map[string]struct{ matchers, route string }{
		"default":       {`{"mode": "all", "target": ["mail-to-root"]}`, "mail-to-root"},
		"two":           {`{"target": ["mail-to-root"]}, {"target": ["chat", "mail-to-root"]}`, "chat, mail-to-root"},
		"severity":      {`{"match-severity": ["warning,error"], "target": ["chat"]}`, "chat"},
		"less severe":   {`{"match-severity": ["info", "notice"], "target": ["chat"]}`, ""},
		"field":         {`{"match-field": ["exact:type=fencing,quorumwatch", "regex:hostname=^pve"], "target": ["chat"]}`, "chat"},
		"other field":   {`{"match-field": ["exact:type=vzdump"], "target": ["chat"]}`, ""},
		"missing field": {`{"match-field": ["regex:job-id=.*"], "target": ["chat"]}`, ""},
		"any":           {`{"mode": "any", "match-field": ["exact:type=vzdump"], "match-severity": ["error"], "target": ["chat"]}`, "chat"},
		"inverted":      {`{"invert-match": 1, "match-field": ["exact:type=quorumwatch"], "target": ["chat"]}`, ""},
		"disabled":      {`{"disable": 1, "target": ["chat"]}`, ""},
		"dead target":   {`{"target": ["old", "gone"]}`, ""},
		"office hours":  {`{"match-calendar": ["mon..fri 8-17"], "target": ["chat"]}`, ""},
		"or at night":   {`{"mode": "any", "match-calendar": ["0-6"], "match-severity": ["error"], "target": ["chat"]}`, "chat"},
		"none":          {``, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, `{"matchers": [`+test.matchers+`], `+targets+`}`, true)
			if _, err := n.Notify(t.Context(), alertstest.Firing()); err != nil {
				t.Fatal(err)
			}
			n.end()
			want := "Proxmox VE sends it to " + test.route
			if test.route == "" {
				want = "mailed to root, not sent through Proxmox VE: no matcher sends it to an enabled target"
			}
			if n.Route() != want {
				t.Errorf("route %q, want %q", n.Route(), want)
			}
			if mailed := n.read("mail") != ""; mailed != (test.route == "") {
				t.Errorf("mail to root: %t", mailed)
			}
			if n.read("sent") == "" {
				t.Error("Proxmox got nothing")
			}
		})
	}
}

// TestContent checks the data that Proxmox VE gets, and the output of its templates.
func TestContent(t *testing.T) {
	n := newNode(t, `{"matchers": [{"target": ["chat"]}], `+targets+`}`, false)
	over := alertstest.Resolved()
	if _, err := n.Notify(t.Context(), over); err != nil {
		t.Fatal(err)
	}
	n.end()
	var sent struct {
		Severity, Template string
		Data, Fields       map[string]string
	}
	if err := json.Unmarshal([]byte(n.read("sent")), &sent); err != nil {
		t.Fatal(err)
	}
	if sent.Severity != "error" || sent.Template != "quorumwatch" || sent.Fields["type"] != "quorumwatch" || sent.Fields["hostname"] != "pve1" || sent.Data["cluster-name"] != "stretch" {
		t.Errorf("sent %+v", sent)
	}
	m := message.New(over, true)
	for file, want := range map[string]string{"subject.txt": m.Subject + "\n", "body.txt": m.Text(), "body.html": "<html><body>\n" + m.HTML() + "</body></html>\n"} {
		template, err := os.ReadFile("node/quorumwatch-" + file + ".hbs")
		if err != nil {
			t.Fatal(err)
		}
		got := strings.NewReplacer("{{subject}}", sent.Data["subject"], "{{text}}", sent.Data["text"], "{{{html}}}", sent.Data["html"]).Replace(string(template))
		if got != want {
			t.Errorf("%s: %q, want %q", file, got, want)
		}
	}
}

// TestSlowTarget checks that a target of Proxmox VE that does not respond causes no delay.
func TestSlowTarget(t *testing.T) {
	n := newNode(t, `{"slow": 1, "matchers": [{"target": ["chat"]}], `+targets+`}`, false)
	_, err := n.Notify(t.Context(), alertstest.Firing())
	if err != nil || n.read("sent") != "" {
		t.Errorf("error %v, sent %q", err, n.read("sent"))
	}
	if err := os.WriteFile(filepath.Join(n.dir, "sent.go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	n.end()
	if n.read("sent") == "" {
		t.Error("Proxmox got nothing")
	}
}

// TestFails checks that root gets mail if Proxmox VE's notifications fail, and that Notify returns an error if the mail fails as well.
func TestFails(t *testing.T) {
	const scene = `{"fails": "ipcc_send_rec failed: Connection refused"}`
	n := newNode(t, scene, true)
	note := alertstest.Firing()
	note.Severity, note.Incident.Title = checker.Warning, units.TextOf("a path is slow: 300 µs")
	if _, err := n.Notify(t.Context(), note); err != nil || !strings.HasSuffix(n.Route(), "ipcc_send_rec failed: Connection refused") {
		t.Errorf("route %q, error %v", n.Route(), err)
	}
	n.end()
	if mail := n.read("mail"); !strings.HasPrefix(mail, "-i root\nTo: root\nSubject: =?UTF-8?B?") || !strings.HasSuffix(mail, "\n\n"+message.New(note, true).Text()) {
		t.Errorf("mail to root:\n%s", mail)
	}
	_, err := newNode(t, scene, false).Notify(t.Context(), note)
	if err == nil || !strings.Contains(err.Error(), "Connection refused; sendmail: ") {
		t.Errorf("error %v", err)
	}
	_, err = pve.New("/nonexistent").Notify(t.Context(), note)
	if err == nil || !strings.Contains(err.Error(), "systemctl start") {
		t.Errorf("error %v", err)
	}
}
