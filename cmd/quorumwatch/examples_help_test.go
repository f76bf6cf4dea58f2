package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// example is a command line in the help of a command or in a document.
type example struct {
	command *cobra.Command // that has it in its help; nil: a document
	line    string
	words   []string // without the name of the program
}

// callsIn returns the calls of quorumwatch in lines for a shell.
func callsIn(text string) (out []example) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		call, _, _ := strings.Cut(strings.TrimPrefix(line, "$ "), " #")
		for part := range strings.SplitSeq(call, "|") {
			words := strings.Fields(part)
			for len(words) > 0 && (words[0] == "sudo" || strings.Contains(words[0], "=")) {
				words = words[1:]
			}
			if end := slices.IndexFunc(words, func(w string) bool { return strings.ContainsAny(w, "><;&") }); end > 0 {
				words = words[:end] // the rest is for the shell
			}
			if len(words) > 0 && words[0] == "quorumwatch" && !strings.Contains(part, "quorumwatch  ") { // else the head of a screen
				out = append(out, example{nil, strings.TrimSpace(line), repeatSiteFlag(words[1:])})
			}
		}
	}
	return out
}

// parse returns an error unless the example calls a command that exists, with valid flags and arguments.
func (e example) parse() error {
	cmd, args, err := newRootCommand(&process{out: io.Discard, err: io.Discard}).Find(e.words)
	if err != nil {
		return err
	}
	if err := cmd.ParseFlags(args); err != nil && !errors.Is(err, pflag.ErrHelp) {
		return err
	}
	return cmd.ValidateArgs(cmd.Flags().Args())
}

// examples returns all calls of quorumwatch in help texts and in the code blocks of documents.
func examples(t *testing.T) []example {
	t.Helper()
	var out []example
	add := func(command *cobra.Command, text string) {
		for _, e := range callsIn(text) {
			e.command = command
			out = append(out, e)
		}
	}
	var walk func(*cobra.Command)
	walk = func(cmd *cobra.Command) {
		add(cmd, cmd.Example)
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
	}
	walk(newRootCommand(&process{}))
	docs, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(docs) == 0 {
		t.Fatal("no documents", err)
	}
	for _, file := range append(docs, "../../README.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, block := range strings.Split(string(text), "```") {
			if kind, code, _ := strings.Cut(block, "\n"); i%2 == 1 && slices.Contains([]string{"", "sh", "console"}, kind) {
				add(nil, code)
			}
		}
	}
	return out
}

// TestExamplesRun runs every example with its files, but without a cluster or agent. It may fail for lack of these, but not with a usage
// error.
func TestExamplesRun(t *testing.T) {
	tier.Long(t)
	all, dir := examples(t), t.TempDir()
	conf, err1 := os.ReadFile("../../examples/plan-corosync.conf")
	record, err2 := os.ReadFile("../../examples/demo.trace")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	environ := []string{"QUORUMWATCH_STATE_DIR=" + dir, `QUORUMWATCH_ALERTS_RECEIVERS=[{type: ntfy, url: "http://127.0.0.1:9/x"}]`}
	ran := map[string]bool{}
	for _, e := range all {
		call := strings.Join(e.words, " ")
		if ran[call] {
			continue
		}
		ran[call] = true
		for i, w := range e.words {
			switch {
			case i > 0 && e.words[i-1] == "--agent":
				e.words[i] = refusing
			case i > 0 && e.words[i-1] == "--peer":
				e.words[i] = "pve5=127.0.0.9" // The file has that node, and no probe leaves this machine.
			case i > 0 && e.words[i-1] == "--qdevice":
				e.words[i] = "127.0.0.9" // check would probe it.
			case strings.HasPrefix(w, "/"):
			case strings.HasSuffix(w, ".conf"):
				_ = os.WriteFile(w, conf, 0o600) // what fails here fails below
			case strings.HasSuffix(w, ".trace"):
				_ = os.WriteFile(w, record, 0o600)
			case strings.HasSuffix(w, ".log"):
				_ = os.WriteFile(w, nil, 0o600)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		root := newRootCommand(&process{in: strings.NewReader(""), out: io.Discard, err: io.Discard, environ: environ})
		root.SetArgs(e.words)
		err := root.ExecuteContext(ctx)
		cancel()
		if usage, ok := errors.AsType[*usageError](err); ok {
			t.Errorf("%s: %v", e.line, usage)
		}
	}
	t.Logf("%d command lines ran", len(ran))
}

// TestExamplesParse: each example calls a command that exists, with valid flags and arguments.
func TestExamplesParse(t *testing.T) {
	all := examples(t)
	if len(all) < 20 {
		t.Fatalf("only %d examples found", len(all))
	}
	for _, e := range all {
		if err := e.parse(); err != nil {
			t.Errorf("%s: %v", e.line, err)
		}
	}
}

// TestPlanExamplesRun: the examples of plan that need no file have an answer.
func TestPlanExamplesRun(t *testing.T) {
	ran := 0
	for _, e := range examples(t) {
		if e.command == nil || e.command.Name() != "plan" || !strings.Contains(e.line, ":") || strings.Contains(e.line, "--config") {
			continue
		}
		status, out, errs := runCommand(t, e.words...)
		if status == int(whatif.Unknown) || out == "" || errs != "" {
			t.Errorf("%s: status %d, %s", e.line, status, errs)
		}
		ran++
	}
	if ran < 3 {
		t.Errorf("%d examples ran", ran)
	}
}

// TestPlanCompletion: flags are completed with names from the configuration, and never with file names.
func TestPlanCompletion(t *testing.T) {
	const example = "../../examples/plan-corosync.conf"
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"--config", example, "--remove-node", ""}, "pve1 pve2 pve3 pve4 pve5"},
		{[]string{"--config", example, "--ha", ""}, "all none pve1 pve2 pve3 pve4 pve5"},
		{[]string{"--site", "a:2,b:1", "--qdevice-site", ""}, "a b"},
		{[]string{"--site", "a:2,b:1", "--remove-node", ""}, "a1 a2 b1"},
		{[]string{"--config", "nowhere.conf", "--remove-node", ""}, ""},
		{[]string{"--set", ""}, ""},
	} {
		if got, files := completed(t, test.args...); got != test.want || files {
			t.Errorf("%q: %q, want %q; files: %v", test.args, got, test.want, files)
		}
	}
	newPlanCommand(&process{}).Flags().VisitAll(func(f *pflag.Flag) {
		isSwitch := f.NoOptDefVal != "" // The argument follows it, which is a corosync.conf.
		takesFile := isSwitch || slices.Contains([]string{"config", "corosync-config", "ceph-config", "agent-ca-file", "measured"}, f.Name)
		if _, files := completed(t, "--"+f.Name, ""); files != takesFile {
			t.Errorf("--%s is completed with files: %v", f.Name, files)
		}
	})
}

// completed returns the words that the shell offers, and whether it offers file names.
func completed(t *testing.T, args ...string) (words string, files bool) {
	t.Helper()
	var out bytes.Buffer
	run(t.Context(), append([]string{cobra.ShellCompRequestCmd, "plan"}, args...), &process{in: strings.NewReader(""), out: &out, err: &bytes.Buffer{}})
	all := strings.Fields(out.String())
	last := len(all) - 1
	return strings.Join(all[:last], " "), all[last] != ":4" // ShellCompDirectiveNoFileComp
}
