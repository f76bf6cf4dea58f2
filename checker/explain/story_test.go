package explain_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
)

var midnight = time.Date(2026, 5, 3, 0, 0, 0, 0, time.UTC)

// logLine returns a line of a node at a time after midnight.
func logLine(after time.Duration, node, text string) string {
	return midnight.Add(after).Format(time.RFC3339) + " " + node + " " + text + "\n"
}

func TestThreeSentences(t *testing.T) {
	twoSentences := regexp.MustCompile(`[a-z)]\. [A-Z]`)
	quotation := regexp.MustCompile(`".*"`)

	for _, c := range allCases(t) {
		answer := read(t, c.files).Explain().Answer
		if len(answer) < 3 || !strings.HasPrefix(answer[2], "What to do: ") {
			t.Errorf("%s: %q", c.name, answer)
			continue
		}
		for _, sentence := range answer[:3] {
			if twoSentences.MatchString(quotation.ReplaceAllString(sentence, "")) {
				t.Errorf("%s: more than one sentence: %s", c.name, sentence)
			}
		}
	}
}

func TestAllClearNamesItsLimits(t *testing.T) {
	answer := explainText(t, healthy).Answer
	if !regexp.MustCompile(`looked for an /etc/pve that.*no messages from Corosync, HA and the kernel`).MatchString(answer[1]) {
		t.Error(answer)
	}
}

func TestUnknownErrorComesFirst(t *testing.T) {
	log := logLine(0, "elm", "corosync[9]: [TOTEM ] the flux capacitor failed") +
		logLine(5*time.Second, "elm", "corosync[9]: [KNET  ] link: host: 2 link: 0 is down")
	if answer := explainText(t, log).Answer; !strings.Contains(answer[2], "flux capacitor") {
		t.Error(answer)
	}
}

// TestErrorBesideAFault: a fault does not hide an error that it does not explain.
func TestErrorBesideAFault(t *testing.T) {
	log := logLine(0, "elm", "corosync[9]: [KNET  ] link: host: 2 link: 0 is down") +
		logLine(time.Hour, "elm", "pmxcfs[8]: [dcdb] crit: wrong checksum 01 != 02 - restarting")
	if text := words(explainText(t, log)); !strings.Contains(text, "copy of /etc/pve differs") {
		t.Error(text)
	}
}

func TestMemoryBehindACrash(t *testing.T) {
	log := logLine(0, "elm", "kernel: kvm invoked oom-killer: gfp_mask=0x140cca") +
		logLine(time.Second, "elm", "systemd[1]: corosync.service: Main process exited, code=killed, status=9/KILL")
	if r := explainText(t, log); r.Cause != explain.CauseCorosyncCrash || !strings.Contains(r.Answer[1], "run out of memory") {
		t.Error(r.Cause, r.Answer)
	}
}

func TestPickedMembersProveNoShutdown(t *testing.T) {
	log := logLine(0, "elm", "corosync[9]: [TOTEM ] A new membership (1.5b) was formed. Members left: 2") +
		logLine(0, "elm", "corosync[9]: [QUORUM] Members[2]: 1 3")
	if r := explainText(t, log); r.Cause != explain.CauseUnknown {
		t.Error(r.Cause, r.Answer)
	}

	log += logLine(0, "elm", "corosync[9]: [MAIN  ] Completed service synchronization, ready to provide service.")
	if r := explainText(t, log); r.Cause != explain.CauseAdminShutdown {
		t.Error(r.Cause, r.Answer)
	}
}

// TestSeries generates stalls of one node, every night or at any time, beside one stall of another node.
func TestSeries(t *testing.T) {
	const stall = "corosync[9]: [TOTEM ] Process pause detected for 3000 ms, flushing membership messages."

	random := rand.New(rand.NewPCG(3, 0))
	for round := range rounds(t, 30) {
		count, nightly := 3+random.IntN(30), round%2 == 0
		log := logLine(0, "oak", stall)
		at := 2 * time.Hour
		for day := range count {
			if at += 2*time.Hour + time.Duration(5+random.IntN(50))*time.Minute; nightly {
				at = time.Duration(24*day+2)*time.Hour + time.Duration(random.IntN(600))*time.Second
			}
			log += logLine(at, "elm", stall)
		}

		r := explainText(t, log)
		counted := len(r.Series) == 1 && r.Series[0].Count == count && strings.Contains(r.Answer[0], fmt.Sprint(count, " times"))
		if !counted || !strings.Contains(r.Answer[0], "always affecting elm") || strings.Contains(r.Answer[2], "job that runs at about") != nightly {
			t.Errorf("%d stalls, nightly %v: %+v, %s", count, nightly, r.Series, r.Answer)
		}
	}
}

// TestStopsTogether generates nodes with quiet logs that lose their power together, or one after the other.
func TestStopsTogether(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 0))
	seconds := func(most int) time.Duration { return time.Duration(random.IntN(most)) * time.Second }

	for round := range rounds(t, 30) {
		nodes, together := 2+random.IntN(6), round%2 == 0
		var log string
		for i := range nodes {
			name, stop := fmt.Sprint("n", i), time.Hour
			if !together {
				stop += time.Duration(i) * 20 * time.Minute
			}
			log += logLine(stop-seconds(600), name, "CRON[5]: a job") + logLine(stop+time.Minute+seconds(90), name, "kernel: Linux version 6.8")
		}

		r := explainText(t, log)
		one := len(r.Incidents) == 1 && len(r.Incidents[0].Resets) == nodes && r.Cause == explain.CausePowerLoss
		if together && !one || !together && len(r.Incidents) != nodes {
			t.Errorf("together %v: %d incidents\n%s", together, len(r.Incidents), log)
		}
	}
}

func TestLackOfMemory(t *testing.T) {
	const (
		invoked = "kernel: kvm invoked oom-killer: gfp_mask=0x140cca"
		unit    = "systemd[1]: 101.scope: A process of this unit has been killed by the OOM killer."
	)
	killed := func(program string) string { return "Killed process 812 (" + program + ") total-vm:8123kB" }

	for _, c := range []struct {
		lines      []string
		want, says string
	}{
		{[]string{invoked, "kernel: Out of memory: " + killed("kvm"), unit}, "host-stall likely out-of-memory", "program kvm was killed.*do: compare the memory"},
		{[]string{unit}, "host-stall possible out-of-memory", "a program was killed"},
		{[]string{"kernel: Out of memory: " + killed("corosync")}, "corosync-crash certain out-of-memory", "run out of memory.*do: compare the memory"},
		{[]string{invoked, "kernel: Memory cgroup out of memory: " + killed("java"), unit}, "unknown none ", "container or service reached its memory limit"},
	} {
		var log string
		for _, line := range c.lines {
			log += logLine(0, "elm", line)
		}

		r := explainText(t, log)
		got := fmt.Sprint(r.Cause, " ", r.Confidence, " ", r.Detail)
		if got != c.want || !regexp.MustCompile(c.says).MatchString(strings.Join(r.Answer[:3], " ")) {
			t.Errorf("%s: %s\n%s", got, r.Answer, log)
		}
	}
}

func TestThreeSentencesWithoutTimes(t *testing.T) {
	for _, line := range []string{
		"corosync[9]: [KNET  ] link: host: 2 link: 0 is down",
		"corosync[9]: [QUORUM] Members[2]: 1 3",
		"corosync[9]: [TOTEM ] Process pause detected for 3000 ms, flushing membership messages.",
		"kernel: Out of memory: Killed process 812 (corosync) total-vm:8123kB",
		"pmxcfs[8]: [database] crit: commit transaction failed: database or disk is full",
	} {
		answer := explainText(t, line+"\n").Answer
		if len(answer) < 3 || !strings.HasPrefix(answer[2], "What to do: ") || strings.Contains(strings.Join(answer, " "), "00:00") {
			t.Errorf("%s: %q", line, answer)
		}
	}
}

// TestCureOfFlaps: the settings come from advise alone, and a node that is still missing comes before them.
func TestCureOfFlaps(t *testing.T) {
	var log string
	for at := time.Duration(0); at < 3*time.Minute; at += time.Minute {
		log += logLine(at, "elm", "corosync[9]: [KNET  ] link: host: 2 link: 0 is down")
		log += logLine(at+3*time.Second, "elm", "corosync[9]: [KNET  ] rx: host: 2 link: 0 is up")
	}
	const cure = "once all nodes are online, run 'quorumwatch advise'"

	if r := explainText(t, log); !strings.HasPrefix(r.Advice[0], cure) || strings.Contains(words(r), "knet_") {
		t.Error(r.Advice)
	}

	log += logLine(150*time.Second, "elm", "corosync[9]: [KNET  ] link: host: 2 link: 0 is down")
	log += logLine(156*time.Second, "elm", "corosync[9]: [TOTEM ] A new membership (1.5b) was formed. Members left: 2")
	if r := explainText(t, log); !strings.HasPrefix(r.Advice[0], "first repair the connection: at the end of these logs, elm is still separated from node 2") || !strings.HasPrefix(r.Advice[1], cure) {
		t.Error(r.Advice)
	}
}

// TestLevelIsNoHost reads what corosync-qnetd -f and corosync-qdevice -f print.
func TestLevelIsNoHost(t *testing.T) {
	r := explainText(t, "May 03 08:06:52 warning Client 10.50.1.1:58396 doesn't sent any message during 1800ms. Disconnecting\n"+
		"May 03 08:06:53 debug   ffsplit: Membership for cluster lab is now stable\n"+
		"May 03 08:06:54 error   Server didn't send echo reply message on time\n")
	if r.Cause != explain.CauseQuorumDevice || len(r.Covers) != 1 || regexp.MustCompile(`^(error|warning|debug)$`).MatchString(r.Covers[0].Node) {
		t.Error(r.Cause, r.Covers)
	}
}

// TestLastNodeStanding: a node that lost all others was probably cut off, unless lines show that they restarted.
func TestLastNodeStanding(t *testing.T) {
	for after, want := range map[string]explain.Confidence{"2/20, 3/30": explain.Likely, "2/21, 3/31": explain.Possible} {
		log := logLine(0, "elm", "pmxcfs[10]: [dcdb] notice: members: 1/10, 2/20, 3/30")
		for _, peer := range []string{"2", "3"} {
			log += logLine(time.Minute, "elm", "corosync[9]: [KNET  ] link: host: "+peer+" link: 0 is down")
			log += logLine(4*time.Minute, "elm", "corosync[9]: [KNET  ] rx: host: "+peer+" link: 0 is up")
		}
		log += logLine(4*time.Minute, "elm", "pmxcfs[10]: [dcdb] notice: members: 1/10, "+after)

		if r := explainText(t, log); r.Cause != explain.CauseNetworkCut || r.Confidence != want {
			t.Errorf("%s: %s (%s)", after, r.Cause, r.Confidence)
		}
	}
}
