package explain_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// TestKinds: causes that the archive has no case of, as small logs. A line is seconds after 11:00, node, program and message.
func TestKinds(t *testing.T) {
	const (
		boot   = "90 elm kernel: Linux version 6.8.12-17-pve\n90 elm kernel: EXT4-fs (dm-1): recovery complete\n"
		active = "-900 elm pve-ha-lrm: status change wait_for_agent_lock => active\n"
		cut    = "0 elm corosync: [KNET  ] link: host: 2 link: 0 is down\n0 elm corosync: [KNET  ] link: host: 3 link: 0 is down\n" +
			"0 elm corosync: [KNET  ] host: host: 2 has no active links\n"
	)
	for _, tt := range []struct {
		name, log  string
		cause      explain.Cause
		confidence explain.Confidence
		by         explain.By // how the boot of elm ended
		says       string
	}{
		{"a storage hangs, and HA with it", active + "10 elm kernel: INFO: task vgs:12 blocked for more than 120 seconds.\n" +
			"50 elm watchdog-mux: client (PID 15) watchdog expired - disable watchdog updates\n51 elm CRON: x\n" + boot,
			"storage-hang", explain.Likely, explain.ByWatchdog, "^elm was fenced by Proxmox HA's watchdog soon after 11:00:51. A disk or a network storage hung"},
		{"an HA daemon is killed", active + "10 elm kernel: Out of memory: Killed process 15 (pve-ha-lrm) total-vm:3kB\n" +
			"10 elm watchdog-mux: client (PID 15) did not stop watchdog - disable watchdog updates\n" + boot,
			"ha-daemon-died", explain.Certain, explain.ByWatchdog, "can happen without a quorum loss"},
		{"the watchdog's last lines are lost", active + cut + "8 elm pmxcfs: [status] notice: node lost quorum\n" +
			"8 elm pve-ha-lrm: lost lock 'ha_agent_elm_lock - cfs lock update failed - Permission denied\n60 elm CRON: x\n" + boot,
			"network-cut", explain.Likely, explain.ByWatchdog, "^elm was most likely fenced by Proxmox HA's watchdog"},
		{"the power fails for all", "-5 elm CRON: x\n-5 oak CRON: x\n-4 fir CRON: x\n" + boot + strings.ReplaceAll(boot, "elm", "oak") + strings.ReplaceAll(boot, "elm", "fir"),
			"power-loss", explain.Likely, explain.ByStop, "^elm, fir and oak stopped suddenly, most likely because the power failed. They stopped together.*elm, fir and oak were back"},
		{"the kernel panics", "-5 elm kernel: Kernel panic - not syncing: Fatal exception\n" + boot,
			"kernel-panic", explain.Certain, explain.ByStop, `crashed \(Fatal exception\)`},
		{"the log begins after the stop", boot + "91 elm kernel: x86/amd: Previous system reset reason [0x8]: hardware watchdog timer expired\n",
			"unknown", explain.None, "", "(?s)log from before that start is missing.*reported why it was reset: hardware watchdog timer expired"},
		{"one of two nodes is shut down", active + "0 elm corosync: [CFG   ] Node 2 was shut down by sysadmin\n" +
			"0 elm corosync: [TOTEM ] A new membership (1.8d) was formed. Members left: 2\n0 elm corosync: [QUORUM] Members[1]: 1\n" +
			"0 elm pmxcfs: [status] notice: node lost quorum\n56 elm watchdog-mux: client watchdog expired - disable watchdog updates\n" + boot,
			"admin-shutdown", explain.Likely, explain.ByWatchdog, "(?s)for about 60 s. Node 2 left the cluster cleanly.*third vote"},
		{"a network card loses its carrier", "-2 elm kernel: igb 0000:01:00.0 eno1: igb: eno1 NIC Link is Down\n" + cut,
			"network-cut", explain.Likely, "", "card of elm lost its carrier. The cause is the cable, the card or the switch port"},
		{"Corosync 2, without links", "0 elm corosync: [TOTEM ] A new membership (10.0.0.1:1184) was formed. Members left: 2 3\n" +
			"0 elm corosync: [TOTEM ] Failed to receive the leave message. failed: 2 3\n0 elm corosync: [QUORUM] Members[1]: 1\n" +
			"120 elm corosync: [TOTEM ] A new membership (10.0.0.1:1188) was formed. Members joined: 2 3\n",
			"network-cut", explain.Likely, "", "no packets got through for 2 min"},
		{"a firewall", "0 elm corosync: [MAIN  ] Totem is unable to form a cluster because of an operating system or network fault (reason: totem is continuously in gather state).\n",
			"network-cut", explain.Likely, "", "cannot reach any other node: a firewall"},
		{"Corosync's lines alone, after a restart without quorum", cut + "8 elm corosync: [QUORUM] This node is within the non-primary component and will NOT provide any services.\n" +
			"90 elm journalctl: boot\n91 elm corosync: [MAIN  ] Corosync Cluster Engine  starting up\n",
			"network-cut", explain.Likely, explain.ByStop, "^elm lost quorum.*fencing is a possible cause, but the logs do not show that HA was active.*journalctl"},
		{"the same without a line between boots", cut + "8 elm corosync: [QUORUM] This node is within the non-primary component and will NOT provide any services.\n" +
			"91 elm corosync: [MAIN  ] Corosync Cluster Engine  starting up\n",
			"network-cut", explain.Likely, explain.ByStop, "^elm lost quorum.*fencing is a possible cause, but the logs do not show that HA was active.*journalctl"},
		{"Corosync's lines alone, after a crash", "0 elm corosync: [QUORUM] Members[3]: 1 2 3\n90 elm journalctl: boot\n91 elm corosync: [MAIN  ] Corosync Cluster Engine  starting up\n",
			"unknown", explain.None, explain.ByStop, "^Corosync stopped suddenly on elm"},
		{"Corosync's lines alone, after a shutdown", "0 elm corosync: [SERV  ] Unloading all Corosync service engines.\n90 elm journalctl: boot\n" +
			"91 elm corosync: [MAIN  ] Corosync Cluster Engine  starting up\n",
			"admin-shutdown", explain.Likely, explain.ByShutdown, "left the cluster cleanly: somebody shut it down, or stopped its Corosync"},
		{"a member started anew meanwhile", "-900 elm pmxcfs: [dcdb] notice: members: 1/15, 2/1420\n0 elm corosync: [KNET  ] link: host: 2 link: 0 is down\n" +
			"200 elm corosync: [KNET  ] rx: host: 2 link: 0 is up\n201 elm pmxcfs: [dcdb] notice: members: 1/15, 2/1188\n",
			"unknown", explain.None, "", "(?s)was back after 3 min 20 s.*node 2 restarted in the meantime"},
	} {
		var log strings.Builder
		for line := range strings.Lines(tt.log) {
			var seconds int
			var host, program string
			if _, err := fmt.Sscan(line, &seconds, &host, &program); err != nil {
				t.Fatal(err)
			}
			_, text, _ := strings.Cut(line, program)
			if program == "journalctl:" {
				log.WriteString("-- Boot 5 --\n")
				continue
			}
			at := time.Date(2026, 5, 3, 11, 0, seconds, 0, time.UTC)
			fmt.Fprintf(&log, "%s %s %s[15]:%s", at.Format(time.RFC3339), host, strings.TrimSuffix(program, ":"), text)
		}
		var l explain.Logs
		if err := logs.Read(strings.NewReader(log.String()), time.Now(), l.File().Add); err != nil {
			t.Fatal(err)
		}
		r := l.Explain()
		all := strings.Join(r.Answer, " ") + "\n" + strings.Join(append(r.Why, r.Advice...), "\n")
		if r.Cause != tt.cause || r.Confidence != tt.confidence || r.Resets["elm"].By != tt.by || !regexp.MustCompile(tt.says).MatchString(all) {
			t.Errorf("%s: %s (%s), %+v, want %s (%s), %q\n%s", tt.name, r.Cause, r.Confidence, r.Resets, tt.cause, tt.confidence, tt.says, all)
		}
	}
}
