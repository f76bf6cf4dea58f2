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
	if !regexp.MustCompile(`looked for an /etc/pve that.*no lines of Corosync, HA and the kernel`).MatchString(answer[1]) {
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
	for round := range rounds(30) {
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
		if !counted || !strings.Contains(r.Answer[0], "always to elm") || strings.Contains(r.Answer[2], "job that runs at about") != nightly {
			t.Errorf("%d stalls, nightly %v: %+v, %s", count, nightly, r.Series, r.Answer)
		}
	}
}

// TestStopsTogether generates nodes with quiet logs that lose their power together, or one after the other.
func TestStopsTogether(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 0))
	seconds := func(most int) time.Duration { return time.Duration(random.IntN(most)) * time.Second }

	for round := range rounds(30) {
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
