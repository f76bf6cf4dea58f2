package explain_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/explain"
)

func explainText(t *testing.T, text string) *explain.Report {
	return read(t, map[string][]byte{"elm.log": []byte(text)}).Explain()
}

const healthy = "2026-05-03T10:00:00Z elm pmxcfs[8]: [dcdb] notice: data verification successful\n" +
	"2026-05-03T10:17:00Z elm pmxcfs[8]: [dcdb] notice: data verification successful\n"

func TestNoAllClearBesideTrouble(t *testing.T) {
	if r := explainText(t, healthy); r.Cause != explain.CauseNone {
		t.Fatal(r.Answer)
	}

	for _, line := range []string{
		"kernel: Unable to handle kernel NULL pointer dereference at virtual address 0000000000000008",
		"kernel: Internal error: Oops: 96000004 [#1] SMP",
		"kernel: invalid opcode: 0000 [#1] SMP PTI",
		"kernel: watchdog: CPU3: Watchdog detected hard LOCKUP on cpu 3",
		"kernel: INFO: rcu_sched detected stalls on CPUs/tasks:",
		"kernel: INFO: task txg_sync:611 blocked in I/O wait for more than 122 seconds.",
		"kernel: mce: Uncorrected hardware memory error in user-access at 3f5a1c000",
		"kernel: EDAC MC0: 1 UE on mc#0csrow#2channel#1 (csrow:2 channel:1 page:0x0 offset:0x0 grain:64)",
		"kernel: thermal thermal_zone0: acpitz: critical temperature reached, shutting down",
		"kernel: WARNING: Pool 'rpool' has encountered an uncorrectable I/O failure and has been suspended.",
		"kernel: Out of memory: Kill process 2211 (kvm) score 412 or sacrifice child",
		"mcelog[5]: Hardware event. This is not a software error.",
		"rasdaemon[7]:            <...>-15467 [4275616]     0.139593: mce_record:           2026-05-03 10:20:00 +0000 bank=1, status= 9400000000000000",
		"rasdaemon[7]: <...>-13676 [026] d.H. 0.024825 mc_event [CRIT] 2026-05-03 10:20:00 +0000 1 Uncorrected error: multi-bit ECC on unknown memory",
		"rasdaemon[7]: cpu 00:rasdaemon: mce_record store: 0x1d3ab48",
		"rasdaemon[7]: rasdaemon: mc_event store: 0x1d3ab48",
		"systemd[1]: 101.scope: A process of this unit has been killed by the OOM killer.",
		"systemd[1]: 101.scope: Failed with result 'oom-kill'.",
		"kernel: oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=/,mems_allowed=0,global_oom,task=kvm,pid=2211,uid=0",
		"kernel: WARNING: net/sched/sch_generic.c:525 at dev_watchdog+0x260/0x270, CPU#3: swapper/3/0",
		"systemd-fsck[2]: /dev/sda2: recovering journal",
		"systemd-journald[2]: Time jumped backwards, rotating.",
		"ntpd[3]: CLOCK: time stepped by 3600.123456",
	} {
		if r := explainText(t, healthy+"2026-05-03T10:20:00Z elm "+line); r.Cause == explain.CauseNone {
			t.Errorf("%s: %s", line, r.Answer)
		}
	}
}

func TestForcedQuorum(t *testing.T) {
	at := func(second, line string) string {
		return "2026-05-03T10:20:" + second + "Z elm corosync[9]: " + line + "\n"
	}
	cut := healthy + at("05", "[KNET  ] link: host: 2 link: 0 is down") + at("05", "[KNET  ] host: host: 2 has no active links") +
		at("11", "[TOTEM ] A new membership (1.2f) was formed. Members left: 2") +
		at("11", "[TOTEM ] Failed to receive the leave message. failed: 2")
	lost := at("11", "[QUORUM] This node is within the non-primary component and will NOT provide any services.") + at("11", "[QUORUM] Members[1]: 1")
	gained := at("40", "[QUORUM] This node is within the primary component and will provide service.")
	alone := at("40", "[QUORUM] Members[1]: 1")

	for name, c := range map[string]struct {
		log    string
		forced bool
	}{
		"nothing else":        {cut + lost + gained + alone, true},
		"a device":            {cut + at("11", "[VOTEQ ] waiting for quorum device Qdevice poll (but maximum for 30000 ms)") + lost + gained + alone, false},
		"a new configuration": {cut + lost + at("40", "[CFG   ] Config reload requested by node 1") + gained + alone, false},
		"the other returns":   {cut + lost + gained + at("40", "[QUORUM] Members[2]: 1 2"), false},
	} {
		answer := strings.Join(explainText(t, c.log).Answer, " ")
		if strings.Contains(answer, "pvecm expected") != c.forced || strings.Contains(answer, "run twice") != c.forced {
			t.Errorf("%s: %s", name, answer)
		}
	}
}

// TestBootWithClockBehind has no line that gives the step of the clock.
func TestBootWithClockBehind(t *testing.T) {
	boot := func(at string) string { return "-- Boot 11 --\n" + at + " elm kernel: Linux version 6.8.12\n" }
	const shutdown = "2026-05-03T10:18:00Z elm systemd[1]: Shutting down.\n"

	for _, c := range []struct {
		log   string
		cause explain.Cause
		says  string
	}{
		{boot("2012-01-01T00:00:05Z"), explain.CauseHostHang, "stopped suddenly after 10:17:00.*clock that was behind"},
		{boot("2026-05-03T09:55:00Z") + "2026-05-03T10:25:00Z elm CRON[1]: x\n", explain.CauseHostHang, "back after 8 min"},
		{shutdown + boot("2012-01-01T00:00:05Z"), explain.CauseAdminShutdown, "on purpose"},
	} {
		if r := explainText(t, healthy+c.log); r.Cause != c.cause || !regexp.MustCompile("(?s)"+c.says).MatchString(words(r)) {
			t.Errorf("%s%s: %s", c.log, r.Cause, r.Answer)
		}
	}
}

func TestLinesWithoutTime(t *testing.T) {
	const (
		down     = "[KNET  ] link: host: 2 link: 0 is down\n"
		noQuorum = "[status] notice: node lost quorum\n"
	)
	for _, c := range []struct{ log, is, says string }{
		{down + "kernel: e1000e 0000:00:19.0 nic0: Detected Hardware Unit Hang:\n" + noQuorum, "nic-hang likely", "card of elm hung.*elm lost quorum.*tso off"},
		{"[ 8123.000017] BUG: kernel NULL pointer dereference, address: 0000000000000008\n", "kernel-panic likely", "at an unknown time with an oops"},
		{down + noQuorum, "unknown none", "not its cause.*elm lost quorum.*no time of day"},
		{"[QUORUM] Members[3]: 1 2 3\n", "unknown none", "None of these lines"},
	} {
		r := explainText(t, c.log)
		if is, _ := verdict(r); is != c.is || !regexp.MustCompile("(?s)"+c.says).MatchString(words(r)) || strings.Contains(words(r), "00:00:00") {
			t.Errorf("%s%s:\n%s", c.log, is, words(r))
		}
	}

	if r := explainText(t, noQuorum+healthy); r.Lines.Read != 2 || r.Lines.Unreadable != 1 {
		t.Errorf("beside lines with a time: %+v", r.Lines)
	}
}

// TestLinksLane has links whose return only the line about the MTU shows.
func TestLinksLane(t *testing.T) {
	cases := pasted(t)
	i := slices.IndexFunc(cases, func(c logCase) bool { return c.name == "pve-three-incidents-one-log" })

	var texts []string
	for _, lane := range read(t, cases[i].files).Explain().Lanes {
		if lane.Name == "Links" && slices.Contains(lane.Nodes, "pve3") {
			for _, span := range lane.Spans {
				texts = append(texts, span.Text)
			}
		}
	}
	if want := []string{"down for 1 min 56 s", "down for 19 s"}; !slices.Equal(texts, want) {
		t.Errorf("%q, want %q", texts, want)
	}
}

// TestWorkOfAnAdministrator has lines of real nodes: a logout, and the repairs that the agent advises.
func TestWorkOfAnAdministrator(t *testing.T) {
	for _, c := range []struct {
		lines []string
		cause explain.Cause
	}{
		{[]string{"systemd[311]: Reached target shutdown.target - Shutdown."}, explain.CauseNone},
		{[]string{
			"systemd[1]: pve-cluster.service: State 'stop-sigterm' timed out. Killing.",
			"systemd[1]: pve-cluster.service: Main process exited, code=killed, status=9/KILL",
		}, explain.CausePmxcfsHang},
		{[]string{
			"systemd[1]: corosync.service: Sent signal SIGKILL to main process 120 (corosync) on client request.",
			"systemd[1]: corosync.service: Main process exited, code=killed, status=9/KILL",
		}, explain.CauseCorosyncStopped},
	} {
		log := healthy
		for _, line := range c.lines {
			log += "2026-05-03T10:20:00Z elm " + line + "\n"
		}

		if r := explainText(t, log); r.Cause != c.cause {
			t.Errorf("%s: %s: %s", c.lines[0], r.Cause, r.Answer)
		}
	}
}

// TestKillOfAHungCorosync has the journals of real nodes on which the agent's command for a hung Corosync was run.
func TestKillOfAHungCorosync(t *testing.T) {
	log, err := os.ReadFile("testdata/killed-late.log")
	if err != nil {
		t.Fatal(err)
	}

	r := explainText(t, string(log))
	if r.Cause != explain.CauseUnknown || !strings.Contains(r.Answer[0], "Corosync probably hung on pve2") {
		t.Errorf("%s: %s", r.Cause, r.Answer)
	}
}
