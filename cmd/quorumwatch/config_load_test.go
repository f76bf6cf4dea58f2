package main

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// TestSharedSettings runs the commands of the configuration on a node of Proxmox VE.
func TestSharedSettings(t *testing.T) {
	const good, broken = "sites: [{name: north, nodes: [n1]}]", "\nweb: {listen: []}"

	for name, c := range map[string]struct {
		file, shared, own, command string
		status                     int
		want, not                  string
	}{
		"check":             {shared: good, command: "check", want: config.SharedPath + ": valid"},
		"check, by name":    {shared: broken, command: "check " + config.SharedPath, status: 1, want: ".yaml:2: web.listen: this key cannot be shared"},
		"check, overridden": {shared: good, own: "sites: []", command: "check", want: "sites: this node uses "},
		"check, broken":     {shared: broken, command: "check", status: 1, want: "move this key to"},
		"check, other host": {shared: broken, command: "check --other-host", not: "/etc/pve"},
		"check, not read":   {shared: broken, own: "proxmox: {files: never}", command: "check", not: "/etc/pve"},
		"check, misplaced":  {file: "/etc/pve/quorumwatch.yaml", shared: good, command: "check", want: "belong in " + config.SharedPath},
		"check, missing":    {file: "/etc/pve/other", command: "check " + config.SharedPath, status: 1, want: "does not exist"},
		"check, no key":     {shared: "alerts:\n  receivers:", command: "check", status: 1, want: "no key has a value"},
		"show":              {shared: good, command: "show --changed", want: "[{name: north, nodes: [n1]}]  " + config.SharedPath + ":1"},
		"show, broken":      {shared: broken, command: "show", want: "the command continues without the shared settings"},
	} {
		if c.file == "" {
			c.file = config.SharedPath
		}

		var out bytes.Buffer
		status := run(t.Context(), strings.Fields("config "+c.command), &process{
			out: &out, err: &out,
			environ:     []string{"QUORUMWATCH_CONFIG=" + writeTemp(t, "own.yaml", "state_dir: '"+t.TempDir()+"'\n"+c.own)},
			sharedFiles: fstest.MapFS{c.file[1:]: {Data: []byte(c.shared)}},
		})

		text := strings.Join(strings.Fields(out.String()), " ")
		if status != c.status || !strings.Contains(text, strings.Join(strings.Fields(c.want), " ")) || c.not != "" && strings.Contains(text, c.not) {
			t.Errorf("%s: status %d\n%s", name, status, &out)
		}
	}
}

// TestCheckLostCopy: config check is what the finding recommends, so it must show a damaged copy while /etc/pve is away.
func TestCheckLostCopy(t *testing.T) {
	stateDir := filepath.Dir(writeTemp(t, "shared-config.json", `{"format":1,"fil`))

	var out bytes.Buffer
	status := run(t.Context(), []string{"config", "check"}, &process{
		out: &out, err: &out, sharedFiles: fstest.MapFS{},
		environ: []string{"QUORUMWATCH_CONFIG=" + writeTemp(t, "own.yaml", "state_dir: '"+stateDir+"'")},
	})
	if status != 1 || !strings.Contains(out.String(), "the file is damaged") {
		t.Errorf("status %d\n%s", status, &out)
	}
}

// TestCheckTemplates: config check refuses a template that fails for one kind of message, and an agent still starts with it.
func TestCheckTemplates(t *testing.T) {
	for template, want := range map[string]string{
		`{{if and (eq .severity "critical") (not .clear)}}urgent{{end}} {{.page}} {{.result}}`: "",
		`{{with .outcome}}{{index .keeps 0}}{{end}} {{range .findings}}{{.title}}{{end}}`:      "",
		`{{if eq .severity "warning"}}{{.titel}}{{end}}`:                                       "a warning",
		`{{if eq .severity "critical"}}{{.outcome.text}}{{end}}`:                               "a critical notification",
		`{{with .outcome}}{{.looses}}{{end}}`:                                                  "the notification about a network partition",
		`{{if .result}}{{.titel}}{{end}}`:                                                      "the result of a network partition",
		`{{if .clear}}{{index .findings 0}}{{end}}`:                                            "the all-clear",
		`{{if eq .reason "repeat"}}{{.titel}}{{end}}`:                                          "a reminder",
		`{{if eq .status "resolved"}}{{.lasted}}{{end}}`:                                       "the closing notification",
	} {
		file := writeTemp(t, "own.yaml", "alerts: {receivers: [{type: webhook, url: 'http://a/', template_file: '"+writeTemp(t, "t", template)+"'}]}")

		status, text := runLine(t, "config check --other-host "+file)
		refused := status == 1 && strings.Contains(text, ":1: alerts.receivers[0].template_file: "+want+" cannot be sent")
		if want == "" && status != 0 || want != "" && !refused {
			t.Errorf("%s: status %d: %s", template, status, text)
		}

		if _, err := (&process{configFile: file}).config(nil); err != nil {
			t.Errorf("%s: an agent would not start: %v", template, err)
		}
	}
}

// TestLinkToSharedFile: a node's own file may be a link to the place of the shared one, and then has all keys.
func TestLinkToSharedFile(t *testing.T) {
	dir := t.TempDir()
	for name, target := range map[string]string{"file": config.SharedPath, "folder": config.PrivateDir + "/", "other": config.PrivateDir + "/other"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}

	for name, want := range map[string]bool{"file": false, "folder/quorumwatch.yaml": false, "other": true, "plain": true} {
		c := loaded{File: filepath.Join(dir, name), Proxmox: config.Proxmox{Files: true}}
		if c.usesShared() != want {
			t.Errorf("%s is also read as shared settings: %t", name, !want)
		}
	}
}

// untouchable is a file system that fails a test if it is used.
type untouchable struct{ t *testing.T }

func (u untouchable) Open(name string) (fs.File, error) {
	u.t.Errorf("%s is opened", name)
	return nil, fs.ErrNotExist
}

// TestConfigNeverWaitsForProxmox covers the start of the agent, and all commands that do not test the configuration.
func TestConfigNeverWaitsForProxmox(t *testing.T) {
	p := &process{configFile: writeTemp(t, "own.yaml", "state_dir: '"+t.TempDir()+"'"), sharedFiles: untouchable{t}}
	if _, err := p.config(nil); err != nil {
		t.Error(err)
	}
}
