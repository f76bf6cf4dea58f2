package logs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

func scanLines(t *testing.T, text string, latest time.Time) (events []logs.Event) {
	s := logs.Scanner{Latest: latest, Event: func(e logs.Event, _ string) { events = append(events, e) }}
	if err := s.Scan(strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	return events
}

func TestLeapDay(t *testing.T) {
	const line = "Feb 29 16:31:48 elm corosync[1]: [KNET  ] link: host: 3 link: 0 is down\n"

	for latest := time.Date(2024, 3, 1, 0, 0, 0, 0, time.UTC); latest.Year() < 2033; latest = latest.AddDate(0, 1, 0) {
		year := latest.AddDate(0, -2, 0).Year() / 4 * 4
		want := time.Date(year, 2, 29, 16, 31, 48, 0, time.UTC)

		events := scanLines(t, line, latest)
		if err := logs.Read(strings.NewReader(line), latest, func(e logs.Event) { events = append(events, e) }); err != nil {
			t.Fatal(err)
		}
		if len(events) != 2 || !events[0].At.Equal(want) || !events[1].At.Equal(want) {
			t.Errorf("on %s: %v, want %s", latest, events, want)
		}

		events = scanLines(t, strings.Replace(line, "29", "28", 1)+line+strings.Replace(line, "Feb 29", "Mar 01", 1), latest)
		if len(events) != 3 || events[2].At.Sub(events[0].At) != 48*time.Hour {
			t.Errorf("on %s, with the days around it: %v", latest, events)
		}
	}
}

func TestEditedLines(t *testing.T) {
	const down = "corosync: link: host: 2 link: 0 is down"

	for line, want := range map[string]logs.Kind{
		down + "      <- here it starts":  logs.LinkDown,
		down + " ← !!":                    logs.LinkDown,
		down + " # again":                 logs.LinkDown,
		down + " (the first time)":        logs.LinkDown,
		down + "   why?":                  logs.LinkDown,
		down + "ward":                     "",
		"pmxcfs: node lost quorum <=== !": logs.PmxcfsNoQuorum,

		"kernel: e1000e eno1: Detected Hardware Unit Hang":        logs.CardHangs,
		"kernel: eno1: Detected Hardware Unit Hang":               logs.CardHangs,
		"corosync: A processor failed, forming new configuration": logs.TokenLost,

		"crmd: notice: crm_update_peer_state: pcmk_quorum_notification: Node oak[2] - state is now lost (was member)": logs.PeerState,

		"lrmd: warning: db_stop_0:31 - timed out after 20000ms":            logs.StopFailed,
		"crmd: error: Result of stop operation for db on oak: Timed Out":   logs.StopFailed,
		"crmd: notice: Result of stop operation for db on oak: 0 (ok)":     logs.Routine,
		"pvestatd: authkey rotation error: cfs-lock 'a' error: no quorum!": logs.WriteNoQuorum,
	} {
		// The second line is longer, so that the first does not pass for one that a pager has cut.
		events := scanLines(t, "18:22:03 "+line+"\n18:22:04 CRON: "+strings.Repeat("job ", 40)+"\n", time.Now())
		if len(events) != 2 || events[0].Kind != want {
			t.Errorf("%s: %+v, want %q", line, events, want)
		}
	}
}

func TestCapitalLevelIsNoHost(t *testing.T) {
	events := scanLines(t, "2026-05-17 09:30:02,215 INFO spawned: 'corosync-qnetd' with pid 8\n"+
		"2026-05-17 09:30:02,340 WARN exited: corosync-qnetd (exit status 1; not expected)\n"+
		"2026-05-17 09:30:03,000 [ERROR] app: no database\n", time.Now())

	if len(events) != 3 || events[1].Program != "supervisord" || events[0].Host+events[1].Host+events[2].Host != "" {
		t.Errorf("%+v", events)
	}
}
