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
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/alerts/pve"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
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
	write("user.cfg", "user:ann@pve:1:0:::ann@example.org:::\nuser:root@pam:1:0:::admin@example.org:::\n", 0o600)
	library := "testdata"
	if strings.Contains(scene, `"version": "8.1"`) {
		library = "testdata/8.1"
	}
	if mailWorks {
		write("sendmail", "#!/bin/sh\n{ echo \"$@\"; cat; } >>\"$MAIL\"\n", 0o700)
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
				cmd := exec.Command(perl, "node/proxmox-notify", dir)
				cmd.Env = []string{
					"PERL5LIB=" + library, "PVE_LOG=error",
					"SCENE=" + filepath.Join(dir, "scene"), "SENT=" + filepath.Join(dir, "sent"), "MAIL=" + filepath.Join(dir, "mail"),
					"PATH=" + dir + ":/bin:/usr/bin",
				}
				var log strings.Builder
				cmd.Stdin, cmd.Stdout, cmd.Stderr = file, file, &log
				if err := cmd.Run(); err != nil {
					t.Errorf("%v\n%s", err, log.String())
				}
				file.Close()
			})
		}
	})
	n := node{pve.New(filepath.Join(dir, "s"), true), dir, func() { l.Close(); programs.Wait() }}
	t.Cleanup(n.end)
	return n
}

func (n node) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(n.dir, name))
	return string(text)
}

const targets = `"targets": [
	{"name": "mail-to-root", "type": "sendmail"},
	{"name": "chat", "type": "gotify"},
	{"name": "old", "type": "smtp", "disable": 1},
	{"name": "slow", "type": "smtp", "slow": 1},
	{"name": "nobody", "type": "sendmail", "error": "no recipients provided for the mail, cannot send it."},
	{"name": "hook", "type": "webhook", "error": "https://u:s3cr3t-t0ken@chat.example.org/s3cr3t-t0ken: status code 404"}
]`

// routed returns a scene in which a matcher sends everything to these targets.
func routed(more string, names ...string) string {
	list, _ := json.Marshal(names)
	return `{` + more + `"matchers": [{"target": ` + string(list) + `}], "matched": ` + string(list) + `, ` + targets + `}`
}

// TestResults checks that only a message that a target has confirmed is delivered, and that root@pam gets mail if no
// target has it.
func TestResults(t *testing.T) {
	const (
		queue = "mail-to-root put it into this node's mail queue"
		hook  = "target hook: https://chat.example.org status code 404"
		mail  = "; it is in this node's mail queue for root@pam"
	)
	delivered := alerts.Receipt{Detail: "delivered to chat"}

	for name, test := range map[string]struct {
		scene string
		want  alerts.Receipt
		err   string
	}{
		"confirmed":    {scene: routed("", "chat"), want: delivered},
		"coloured log": {scene: routed(`"log": "coloured",`, "chat"), want: delivered},
		"version 8.1":  {scene: routed(`"version": "8.1",`, "chat"), want: delivered},
		"the default":  {scene: routed("", "mail-to-root"), want: alerts.Receipt{HandedOver: true, Detail: queue}},
		"the default in version 8.2": {
			scene: routed(`"version": "8.2",`, "mail-to-root"),
			want:  alerts.Receipt{HandedOver: true, Detail: queue},
		},
		"one of three fails": {
			scene: routed("", "hook", "mail-to-root", "chat"),
			want:  alerts.Receipt{Detail: "delivered to chat; " + queue, Failures: hook},
		},
		"only the queue works": {
			scene: routed("", "hook", "mail-to-root"),
			want:  alerts.Receipt{HandedOver: true, Detail: queue, Failures: hook},
		},
		"no log in a version that may log only to the journal": {
			scene: routed(`"log": "none", "version": "8.2",`, "chat"),
			want:  alerts.Receipt{HandedOver: true, Detail: "Proxmox VE sends it to chat, and has not logged the result"},
		},
		"in office hours": {
			scene: `{"matchers": [{"match-calendar": ["8-17"], "target": ["chat"]}], "matched": ["chat"], ` + targets + `}`,
			want:  delivered,
		},
		"all fail": {
			scene: routed("", "hook", "gone", "old"),
			err:   "every target failed (target gone: it does not exist; " + hook + ")" + mail,
		},
		"a user without an address": {
			scene: routed("", "nobody"),
			err:   "every target failed (target nobody: no recipients provided for the mail, cannot send it.)" + mail,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, test.scene, true)
			got, err := n.Deliver(t.Context(), alertstest.Firing())
			n.end()

			if got != test.want || (err == nil) != (test.err == "") || err != nil && err.Error() != test.err {
				t.Errorf("got %+v, error %v\nwant %+v, error %s", got, err, test.want, test.err)
			}
			if mailed := n.read("mail") != ""; mailed != (test.err != "") {
				t.Errorf("mail to root@pam: %t", mailed)
			}
		})
	}
}

// TestRetriesMailOnce checks that root@pam gets each message once, however often it is tried.
func TestRetriesMailOnce(t *testing.T) {
	n := newNode(t, routed("", "hook"), true)
	for _, note := range []alerts.Notification{alertstest.Firing(), alertstest.Firing(), alertstest.Resolved()} {
		if _, err := n.Notify(t.Context(), note); err == nil {
			t.Error("no error")
		}
	}
	n.end()

	if got := strings.Count(n.read("mail"), "To: admin@example.org"); got != 2 {
		t.Errorf("%d mails, want 2", got)
	}
}

// TestOldVersions checks what the versions without common_template_data get.
func TestOldVersions(t *testing.T) {
	for version, template := range map[string]string{"8.1": "{{subject}}|{{verbatim text}}", "8.2": "quorumwatch"} {
		n := newNode(t, routed(`"version": "`+version+`",`, "chat"), false)
		if _, err := n.Notify(t.Context(), alertstest.Firing()); err != nil {
			t.Fatal(err)
		}

		var sent struct {
			Template     string
			Data, Fields map[string]string
		}
		if err := json.Unmarshal([]byte(n.read("sent")), &sent); err != nil {
			t.Fatal(err)
		}
		if sent.Template != template || sent.Fields["hostname"] == "" || sent.Data["cluster-name"] != "stretch" {
			t.Errorf("%s: sent %+v", version, sent)
		}
	}
}

// TestNoResultLogged checks that root@pam gets mail if a version that logs each result has logged none, whatever its
// matchers seem to say.
func TestNoResultLogged(t *testing.T) {
	for matcher, problem := range map[string]string{
		`{"target": ["chat"]}`: "it has logged no result for any target",
		expression(backups):    "no matcher sends it to an enabled target",
	} {
		n := newNode(t, `{"matchers": [`+matcher+`], `+targets+`}`, true)
		got, err := n.Deliver(t.Context(), alertstest.Firing())
		n.end()

		if err != nil || !strings.HasSuffix(got.Detail, problem) || n.read("mail") == "" {
			t.Errorf("%s: got %+v, error %v, mail %q", matcher, got, err, n.read("mail"))
		}
	}
}

// These are nodes of the expression of a matcher, as Proxmox VE 9.3 stores them.
const (
	backups     = `{"match": {"type": "field", "field": "type", "values": ["vzdump"]}}`
	ours        = `{"match": {"type": "field", "field": "type", "values": ["fencing", "quorumwatch"]}}`
	serious     = `{"match": {"type": "severity", "severities": ["warning", "error"]}}`
	officeHours = `{"match": {"type": "calendar", "schedule": "mon..fri 9-17"}}`
	lunchtime   = `{"match": {"type": "calendar", "schedule": "12-13"}}`
)

// expression returns a matcher with this expression and the target chat.
func expression(text string) string {
	quoted, _ := json.Marshal(text)
	return `{"expression": ` + string(quoted) + `, "target": ["chat"]}`
}

func combine(operator string, nodes ...string) string {
	return `{"` + operator + `": [` + strings.Join(nodes, ",") + `]}`
}

func not(node string) string { return `{"not": ` + node + `}` }

// TestRoutes checks that Proxmox VE gets every notification. If an old version logs nothing, root@pam gets mail unless a
// matcher certainly sends the message to a target.
func TestRoutes(t *testing.T) {
	for name, test := range map[string]struct{ matchers, route string }{
		"default":       {`{"mode": "all", "target": ["mail-to-root"]}`, "mail-to-root"},
		"two":           {`{"target": ["mail-to-root"]}, {"target": ["chat", "mail-to-root"]}`, "chat, mail-to-root"},
		"severity":      {`{"match-severity": ["warning,error"], "target": ["chat"]}`, "chat"},
		"less severe":   {`{"match-severity": ["info", "notice"], "target": ["chat"]}`, ""},
		"field":         {`{"match-field": ["exact:type=fencing,quorumwatch", "regex:hostname=^.+$"], "target": ["chat"]}`, "chat"},
		"other field":   {`{"match-field": ["exact:type=vzdump"], "target": ["chat"]}`, ""},
		"missing field": {`{"match-field": ["regex:job-id=.*"], "target": ["chat"]}`, ""},
		"any":           {`{"mode": "any", "match-field": ["exact:type=vzdump"], "match-severity": ["error"], "target": ["chat"]}`, "chat"},
		"inverted":      {`{"invert-match": 1, "match-field": ["exact:type=quorumwatch"], "target": ["chat"]}`, ""},
		"disabled":      {`{"disable": 1, "target": ["chat"]}`, ""},
		"dead target":   {`{"target": ["old", "gone"]}`, ""},
		"office hours":  {`{"match-calendar": ["mon..fri 8-17"], "target": ["chat"]}`, ""},
		"or at night":   {`{"mode": "any", "match-calendar": ["0-6"], "match-severity": ["error"], "target": ["chat"]}`, "chat"},
		"none":          {``, ""},

		"expression for backups":    {expression(backups), ""},
		"all of":                    {expression(combine("all-of", ours, serious, not(backups))), "chat"},
		"any of":                    {expression(combine("any-of", officeHours, serious)), "chat"},
		"any of nothing":            {expression(combine("any-of")), ""},
		"one of":                    {expression(combine("one-of", backups, serious)), "chat"},
		"two of":                    {expression(combine("one-of", ours, serious)), ""},
		"one or two of":             {expression(combine("one-of", ours, officeHours)), ""},
		"two calendars":             {expression(combine("any-of", officeHours, not(lunchtime))), ""},
		"always":                    {expression(`{"constant": true}`), "chat"},
		"never":                     {expression(`{"constant": false}`), ""},
		"regular expression":        {expression(`{"match": {"type": "field", "field": "type", "regex": "^quorum"}}`), "chat"},
		"bad regular expression":    {expression(not(`{"match": {"type": "field", "field": "type", "regex": "("}}`)), ""},
		"match of a later version":  {expression(not(`{"match": {"type": "weather"}}`)), ""},
		"node of a later version":   {expression(not(combine("two-of", ours))), ""},
		"option of a later version": {`{"script": "false", "target": ["chat"]}`, ""},
		"wrong type":                {expression(`{"all-of": 7}`), ""},
		"no JSON":                   {expression(`{"all-of`), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, `{"version": "8.2", "matchers": [`+test.matchers+`], `+targets+`}`, true)
			if _, err := n.Notify(t.Context(), alertstest.Firing()); err != nil {
				t.Fatal(err)
			}
			n.end()
			want := "Proxmox VE sends it to " + test.route + ", and has not logged the result"
			if test.route == "" {
				want = "it is in this node's mail queue for root@pam, not sent through Proxmox VE: no matcher sends it to an enabled target"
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
	n := newNode(t, routed("", "chat"), false)
	over := alertstest.Resolved()
	over.Labels = alerts.Labels{"customer": "acme"}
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
	if sent.Severity != "info" || sent.Template != "quorumwatch" || sent.Fields["type"] != "quorumwatch" || sent.Fields["hostname"] != "pve1" || sent.Data["cluster-name"] != "stretch" {
		t.Errorf("sent %+v", sent)
	}
	if sent.Fields["customer"] != "acme" {
		t.Errorf("the matchers get the fields %v", sent.Fields)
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

// TestGoodNews checks that good news has the severity info, and that no target misses the end of an incident for that.
func TestGoodNews(t *testing.T) {
	allClear, reunion, missed := alertstest.Firing(), alertstest.Firing(), alertstest.Resolved()
	allClear.Reason, allClear.Incident.Alarm.Summary = alerts.Update, []format.Text{format.TextOf("all nodes have quorum")}
	reunion.Reason, reunion.Reunited = alerts.Update, true
	missed.Unheard = true

	const (
		all    = `{"target": ["chat"]}`
		errors = `{"match-severity": ["error"], "target": ["chat"]}`
		infos  = `{"match-severity": ["info"], "target": ["chat"]}`
		byDay  = `{"match-severity": ["error"], "match-calendar": ["8-17"], "target": ["mail-to-root"]}`
	)
	for name, test := range map[string]struct {
		matchers string
		note     alerts.Notification
		want     string
	}{
		"page":                        {all, alertstest.Firing(), "error"},
		"all-clear":                   {all, allClear, "info"},
		"all-clear, for a pager":      {errors, allClear, "info"},
		"end of a split":              {all, reunion, "info"},
		"end":                         {all, alertstest.Resolved(), "info"},
		"end, with two matchers":      {errors + "," + infos, alertstest.Resolved(), "info"},
		"end, for a pager":            {errors, alertstest.Resolved(), "error"},
		"end, for a pager by day":     {all + "," + byDay, alertstest.Resolved(), "error"},
		"end of what nobody heard of": {all, missed, "error"},

		"end, for an expression with severities": {expression(serious), alertstest.Resolved(), "error"},
		"end, for an expression with a calendar": {expression(combine("all-of", ours, officeHours)), alertstest.Resolved(), "info"},
		"end, for a pager except at lunchtime": {
			expression(combine("all-of", serious, officeHours, not(lunchtime))), alertstest.Resolved(), "error",
		},
		"end, for an expression of a later version": {expression(`{"later": 1}`), alertstest.Resolved(), "error"},
	} {
		n := newNode(t, `{"matchers": [`+test.matchers+`], "matched": ["chat"], `+targets+`}`, true)
		_, err := n.Notify(t.Context(), test.note)
		n.end()

		if sent := n.read("sent"); err != nil || !strings.Contains(sent, `"severity":"`+test.want+`"`) || n.read("mail") != "" {
			t.Errorf("%s: error %v, mail %q, sent %s", name, err, n.read("mail"), sent)
		}
	}
}

// TestUnwantedAllClear checks that an all-clear that no matcher takes is neither mailed nor counted as delivered.
func TestUnwantedAllClear(t *testing.T) {
	allClear := alertstest.Firing()
	allClear.Reason, allClear.Incident.Alarm.Summary = alerts.Update, []format.Text{format.TextOf("all nodes have quorum")}

	n := newNode(t, `{"matchers": [`+expression(serious)+`], `+targets+`}`, true)
	got, err := n.Deliver(t.Context(), allClear)
	n.end()

	if err != nil || !got.Skipped || got.Confirmed() || n.read("mail") != "" {
		t.Errorf("got %+v, error %v, mail %q", got, err, n.read("mail"))
	}
}

// FuzzExpression checks that no expression keeps a critical message from both the targets and root@pam.
func FuzzExpression(f *testing.F) {
	f.Add(combine("one-of", not(serious), officeHours, backups))
	f.Add(`{"match": {"type": "field", "field": "type", "regex": "(?{ exit })"}}`)

	f.Fuzz(func(t *testing.T, text string) {
		n := newNode(t, `{"matchers": [`+expression(text)+`], `+targets+`}`, true)
		_, err := n.Deliver(t.Context(), alertstest.Firing())
		n.end()

		if err != nil || n.read("sent") == "" || n.read("mail") == "" {
			t.Errorf("error %v, sent %q, mail %q", err, n.read("sent"), n.read("mail"))
		}
	})
}

// TestSlowTarget checks that a target that does not respond delays no message that another one has delivered.
func TestSlowTarget(t *testing.T) {
	t.Parallel()
	n := newNode(t, routed("", "chat", "slow"), false)

	got, err := n.Deliver(t.Context(), alertstest.Firing())
	if err != nil || got.Detail != "delivered to chat" {
		t.Errorf("got %+v, error %v", got, err)
	}

	if err := os.WriteFile(filepath.Join(n.dir, "sent.go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestHangs checks that a call that hangs is an error, and that it ends: the agent will send the message again.
func TestHangs(t *testing.T) {
	for name, scene := range map[string]string{"configuration": `{"hangs": 1}`, "target": routed("", "slow")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, scene, true)
			n.SetTimeouts(time.Second, time.Second)

			if got, err := n.Deliver(t.Context(), alertstest.Firing()); err == nil {
				t.Errorf("got %+v", got)
			}
			n.end()
		})
	}
}

// TestFails checks that root gets mail if Proxmox VE's notifications fail, and that Notify returns an error if the mail fails as well.
func TestFails(t *testing.T) {
	const scene = `{"fails": "ipcc_send_rec failed: Connection refused"}`
	n := newNode(t, scene, true)
	note := alertstest.Firing()
	note.Severity, note.Incident.Fault.Text = checker.Warning, format.TextOf("a path is slow: 300 µs")
	if _, err := n.Notify(t.Context(), note); err != nil || !strings.HasSuffix(n.Route(), "ipcc_send_rec failed: Connection refused") {
		t.Errorf("route %q, error %v", n.Route(), err)
	}
	n.end()
	if mail := n.read("mail"); !strings.HasPrefix(mail, "-i -- admin@example.org\nTo: admin@example.org\nSubject: =?UTF-8?B?") || !strings.HasSuffix(mail, "\n\n"+message.New(note, true).Text()) {
		t.Errorf("mail to root:\n%s", mail)
	}
	_, err := newNode(t, scene, false).Notify(t.Context(), note)
	if err == nil || !strings.Contains(err.Error(), "Connection refused; no mail either: sendmail: ") {
		t.Errorf("error %v", err)
	}

	// Mail to the local user root would go to the same matchers.
	for _, user := range []string{"user:root@pam:1:0::::::\n", "user:root@pam:1:0:::root@localhost:::\n"} {
		n = newNode(t, `{}`, true)
		if err := os.WriteFile(filepath.Join(n.dir, "user.cfg"), []byte(user), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = n.Notify(t.Context(), note)
		if err == nil || !strings.HasSuffix(err.Error(), "root@pam has no mail address") || n.read("mail") != "" {
			t.Errorf("error %v, mail %q", err, n.read("mail"))
		}
	}

	_, err = pve.New("/nonexistent", true).Notify(t.Context(), note)
	if err == nil || !strings.Contains(err.Error(), "systemctl start") {
		t.Errorf("error %v", err)
	}
}
