package main

import (
	"bytes"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorumwatch/quorumwatch/internal/config"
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
