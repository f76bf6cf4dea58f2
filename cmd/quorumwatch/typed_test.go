package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// TestOtherSpellings checks that what people type has the same answer as the form in the help.
func TestOtherSpellings(t *testing.T) {
	agent := " --agent http://" + serving(t, preflightAgents()) + "/healthy"
	const plan = "plan --site a:2,b:1 --links 2 "

	for typed, usual := range map[string]string{
		"preflight reboot a2" + agent:     "preflight stop a2" + agent,
		"preflight shutdown a2" + agent:   "preflight stop a2" + agent,
		"preflight reboot" + agent:        "preflight stop a1" + agent,
		"preflight link link1 a2" + agent: "preflight link 1 a2" + agent,
		"plan --site a:2 b:1 --links 2":   plan,
		plan + "--rtt /link1=20ms":        plan + "--rtt /1=20ms",
		plan + "--down 1:b1":              plan + "--down link1:b1",
		plan + "--down 1":                 plan + "--down a1",
	} {
		status, out, errs := runCommand(t, strings.Fields(typed)...)
		wantStatus, want, _ := runCommand(t, strings.Fields(usual)...)
		if status != wantStatus || out != want || out == "" {
			t.Errorf("%s: status %d\n%s%s\nwant status %d\n%s", typed, status, out, errs, wantStatus, want)
		}
	}

	for _, mistake := range [][]string{{"reboot", ""}, {"reboot", "--wiat"}, {"link", "linkx"}, {"link", ""}} {
		if status, out, _ := runCommand(t, slices.Concat([]string{"preflight"}, mistake, strings.Fields(agent))...); status != 3 {
			t.Errorf("preflight %q: status %d\n%s", mistake, status, out)
		}
	}
}

func TestLinksInFlags(t *testing.T) {
	if p, err := readPeer(t.Context(), "b/link1=192.0.2.7"); err != nil || p.link != 1 {
		t.Errorf("--peer: %+v, %v", p, err)
	}
	if _, query, err := (&pastFlags{peer: "b1", link: "link1"}).request(); err != nil || query.Get("link") != "1" {
		t.Errorf("--link: %v, %v", query, err)
	}
}

func TestDaysEverywhere(t *testing.T) {
	found := 0
	for name, cmd := range allCommands() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "duration" {
				return
			}

			found++
			if err := f.Value.Set("1d2h"); err != nil || f.Value.String() != "26h0m0s" {
				t.Errorf("%s --%s: %v, %v", name, f.Name, f.Value, err)
			}
		})
		if strings.Contains(cmd.UsageString(), "(default 0s)") {
			t.Errorf("the help of %s shows a default of 0s", name)
		}
	}
	if found == 0 {
		t.Error("no flag takes a duration")
	}

	c, err := (&process{configFile: writeTemp(t, "q.yaml", "alerts: {repeat_interval: 2d}")}).config(nil)
	if err != nil || c.Alerts.Repeat.Hours() != 48 {
		t.Errorf("the configuration: %v, %v", c.Alerts.Repeat, err)
	}

	// It gets as far as the agent.
	_, _, errs := runCommand(t, "silence", "1d", "--reason", "work", "--state-dir", t.TempDir())
	if !strings.Contains(errs, "systemctl start quorumwatch") {
		t.Errorf("silence 1d: %s", errs)
	}
}

func TestRepeatSiteFlag(t *testing.T) {
	for typed, want := range map[string]string{
		"--site a:3 b:3 c:1,d:1":       "--site a:3 --site b:3 --site c:1,d:1",
		"--site=a=n1,n2 b=n3":          "--site=a=n1,n2 --site b=n3",
		"--site a:3 --links=2":         "",
		"--site a:3 corosync.conf":     "",
		"--site a:3 a1:b":              "",
		"--site a:3 --votes a1=2 a2=2": "",
	} {
		if want == "" {
			want = typed
		}
		if got := strings.Join(repeatSiteFlag(strings.Fields(typed)), " "); got != want {
			t.Errorf("%s: %s", typed, got)
		}
	}
}

func TestHelpBeginsWithMostUsed(t *testing.T) {
	want := []string{"status", "top", "preflight", "incidents", "explain", "plan", "silence"}
	commands := newRootCommand(&process{}).Commands()

	for i, name := range want {
		if task := strings.Fields(tasks[i].command)[0]; task != name || commands[i].Name() != name {
			t.Errorf("place %d has the task %s and the command %s, want %s", i+1, task, commands[i].Name(), name)
		}
	}
}

// TestHelpFitsOneScreen also checks that the help lists each command once.
func TestHelpFitsOneScreen(t *testing.T) {
	const rows, columns = 23, 80

	_, out, _ := runCommand(t, "--help")

	var listed []string
	height := 0
	for line := range strings.Lines(out) {
		height += (len(line) + columns - 2) / columns
		if line == "\n" {
			height++
		}

		switch _, names, isGroup := strings.Cut(line, ":  "); {
		case !strings.HasPrefix(line, "  "):
		case isGroup:
			listed = append(listed, strings.Fields(strings.ReplaceAll(names, ",", ""))...)
		default:
			listed = append(listed, strings.Fields(line)[0])
		}
	}
	if height > rows {
		t.Errorf("the help has %d lines:\n%s", height, out)
	}

	want := []string{"completion"}
	for _, cmd := range newRootCommand(&process{}).Commands() {
		if !cmd.Hidden {
			want = append(want, cmd.Name())
		}
	}
	if slices.Sort(listed); !slices.Equal(listed, slices.Sorted(slices.Values(want))) {
		t.Errorf("the help lists %v, want %v", listed, want)
	}
}
