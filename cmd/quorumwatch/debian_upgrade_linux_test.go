package main

import (
	"os"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// standInSystemd lets the script of the package see an agent that runs if /run/active exists, and that starts unless
// /run/fails does. TestPackage in cmd/quorumlab has the real systemd.
const standInSystemd = `mkdir -p /run/systemd/system
script() { printf '#!/bin/sh\n%s\n' "$2" > /tmp/new; chmod 755 /tmp/new; mv /tmp/new /usr/bin/$1; }
script deb-systemd-helper :
script journalctl 'echo the last line of the log'
script systemctl 'case $* in *is-active*hub*) false ;; *is-active*) test -e /run/active ;; esac'
script deb-systemd-invoke 'echo "invoked: $*"; test ! -e /run/fails'
`

// TestUpgradeChecksFirst: the package never ends the agent in silence.
func TestUpgradeChecksFirst(t *testing.T) {
	tier.RealTime(t)
	needs(t)
	postinst, err := os.ReadFile("debian/postinst")
	if err != nil {
		t.Fatal(err)
	}

	const (
		active   = "touch /run/active; "
		oldKey   = "echo 'alerts: {webhooks: []}' >> /etc/quorumwatch/quorumwatch.yaml; "
		inShared = "mkdir -p /etc/pve/priv; echo 'alerts: {webhooks: []}' > /etc/pve/priv/quorumwatch.yaml; mkdir -p /var/lib/pve-cluster; "
		reason   = "this key was removed"
	)

	for name, c := range map[string]struct{ before, from, says, invoked string }{
		"valid":              {active, "0.6.0", "", "restart"},
		"removed key":        {active + oldKey, "0.6.0", reason, ""},
		"shared file":        {active + inShared, "0.6.0", "/etc/pve/priv/quorumwatch.yaml:1", ""},
		"first installation": {oldKey, "", reason, "start"},
		"no start":           {active + "touch /run/fails; ", "0.6.0", "the last line of the log", "restart"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			install := "cat > /tmp/postinst <<'SCRIPT'\n" + string(postinst) + "SCRIPT\nsh /tmp/postinst configure " + c.from
			out := debianHost{}.run(t, standInSystemd+c.before+install+" && echo installed")

			if !strings.Contains(out, "installed\n") || !strings.Contains(out, c.says) || strings.Contains(out, "WARNING") != (c.says != "") {
				t.Errorf("want a success that says %q:\n%s", c.says, out)
			}
			if strings.Contains(out, "invoked: "+c.invoked) != (c.invoked != "") {
				t.Errorf("want the action %q:\n%s", c.invoked, out)
			}
		})
	}
}
