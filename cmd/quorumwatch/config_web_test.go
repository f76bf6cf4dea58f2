package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
)

func TestCheckListeners(t *testing.T) {
	noCertificate := server.Login{Dir: t.TempDir()}

	for _, c := range []struct {
		web              config.Web
		warning, refusal string
	}{
		{web: config.Web{Listen: []string{"127.0.0.1:8412", "[::1]:8412", "localhost:9412"}}},
		{web: config.Web{Listen: []string{":8412"}, ConfigFile: writeTemp(t, "web.yml", "basic_auth_users: {}")}, warning: ":8412 without TLS"},
		{web: config.Web{Listen: []string{"127.0.0.1:8412"}, ConfigFile: writeTemp(t, "web.yml", "")}},
		{web: config.Web{Listen: []string{"127.0.0.1:8412", ":9412"}}, warning: " :9412 is refused"},
		{web: config.Web{Listen: []string{"127.0.0.1:8412", "192.0.2.1:8412"}}, refusal: "192.0.2.1:8412 is refused"},
		{web: config.Web{Listen: []string{":8412"}, ConfigFile: writeTemp(t, "web.yml", "users: {}")}, refusal: "web.config_file: "},
	} {
		warnings, err := checkListeners(c.web, noCertificate)

		if text := strings.Join(warnings, "\n"); (text == "") != (c.warning == "") || !strings.Contains(text, c.warning) {
			t.Errorf("%v: the warnings are %q, want %q", c.web, warnings, c.warning)
		}
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%v: the error is %v, want %q", c.web, err, c.refusal)
		}
	}
}

// TestOpenWebIsAWarning checks that status 1 remains for a file with which the agent does not work.
func TestOpenWebIsAWarning(t *testing.T) {
	file := writeTemp(t, "quorumwatch.yaml", "web: {listen: ['192.0.2.1:8412'], config_file: '"+writeTemp(t, "web.yml", "")+"'}")

	status, out, errs := runCommand(t, "config", "check", file)
	if status != 0 || !strings.Contains(out, "without TLS and without a login") || strings.Contains(out, ": valid") {
		t.Errorf("status %d\n%s%s", status, out, errs)
	}
}
