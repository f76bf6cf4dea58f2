package ctl_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
)

func TestLog(t *testing.T) {
	follow(t, ctl.Config{}, corosync.DaemonRunning, func(b bench) {
		b.until("complete", time.Second, complete)
		b.tools.Answer(corosynctest.Recorded("link0down"))
		log := func(text string) {
			if !b.tools.Print("journalctl", "1795236294.131456 pve1 corosync[10]:   "+text) {
				t.Fatal("the journal is not read")
			}
			synctest.Wait()
		}
		log("[MAIN  ] an error, in a log that is limited to such")
		b.until("no log that shows all", 0, func(s corosync.Status) bool { return s.LogSince.IsZero() })
		log("[KNET  ] link: host: 3 link: 0 is down")
		b.until("link down", 0, func(s corosync.Status) bool { return !s.Links[2].Connected && !s.LogSince.IsZero() })
		took := b.until("down count", time.Second, func(s corosync.Status) bool { return s.Links[2].DownCount == 2 })
		if took > 300*time.Millisecond {
			t.Errorf("down count read after %v", took)
		}
		log("[SERV  ] means nothing")
		log("[TOTEM ] Token has not been received in 2343 ms ")
		log("[TOTEM ] A processor failed, forming new configuration: token timed out (3125ms), waiting 3750ms for consensus.")
		b.until("token", 0, func(s corosync.Status) bool {
			return s.TokenAt.Warned.UnixMicro() == 1795236294131456 && s.TokenAt.Lost.Equal(s.TokenAt.Warned)
		})
		b.until("counters", time.Second, func(s corosync.Status) bool { return s.SRP.OperationalTokenLost == 1 })
	})
}

// TestEnd: a daemon that is being stopped no longer responds a second before its last log line. This counts as an
// orderly stop unless it fails, until a daemon responds again.
func TestEnd(t *testing.T) {
	follow(t, ctl.Config{}, corosync.DaemonRunning, func(b bench) {
		time.Sleep(2 * time.Second)
		for _, line := range []struct {
			text  string
			ended bool
		}{
			{"[SERV  ] Unloading all Corosync service engines.", true},
			{"[MAIN  ] Corosync Cluster Engine exiting normally", true},
			{"[MAIN  ] Corosync Cluster Engine 3.1.7 starting up", true},
			{"[SERV  ] Unloading all Corosync service engines.", true},
			{"[MAIN  ] Corosync Cluster Engine exiting with status 20 at service.c:356.", false},
		} {
			b.tools.Print("journalctl", fmt.Sprintf("%d.131456 pve1 corosync[10]:   %s", time.Now().Unix(), line.text))
			synctest.Wait()
			if got := b.f.Status().Ended; got != line.ended {
				t.Errorf("%s: ended in order %v, want %v", line.text, got, line.ended)
			}
		}
		b.tools.Print("journalctl", fmt.Sprintf("%d.131456 pve1 corosync[10]:   [MAIN  ] Corosync Cluster Engine exiting normally", time.Now().Unix()))
		for _, state := range []corosync.Daemon{corosync.DaemonStopped, corosync.DaemonRunning} {
			b.tools.Set(state)
			b.until(fmt.Sprint(state), time.Minute, func(s corosync.Status) bool {
				return s.Daemon == state && s.Ended == (state == corosync.DaemonStopped)
			})
		}
	})
}

// TestDepartures: which nodes left, and how, for a Follower that was running and for one that starts afterwards.
func TestDepartures(t *testing.T) {
	const left, failed = "[TOTEM ] A new membership (1.2f) was formed. Members left: 2 3", "[TOTEM ] Failed to receive the leave message. failed: 3"
	const next = "[QUORUM] Members[1]: 1"
	tests := []struct {
		name  string
		lines []string
		want  string // node ids; ! for those that failed
	}{
		{"undecided", []string{left}, ""},
		{"both ways", []string{left, failed}, "2 3!"},
		{"in order", []string{left, next}, "2 3"},
		{"one is back", []string{left, failed, "[TOTEM ] A new membership (1.33) was formed. Members joined: 3", next}, "2"},
		{"back at once", []string{"[TOTEM ] A new membership (1.2f) was formed. Members joined: 3 left: 2 3", failed}, "2"},
		{"lost again", []string{left, next, "[TOTEM ] A new membership (1.33) was formed. Members joined: 3", "[TOTEM ] A new membership (1.37) was formed. Members left: 3", failed}, "2 3!"},
		{"lost again, undecided", []string{left, next, "[TOTEM ] A new membership (1.37) was formed. Members left: 3"}, "2"},
		{"restarted", []string{left, failed, "[MAIN  ] Corosync Cluster Engine 3.1.7 starting up"}, ""},
	}
	text := func(s corosync.Status) string {
		var b strings.Builder
		for _, d := range s.Departures {
			fmt.Fprintf(&b, " %d%s", d.Node, map[bool]string{true: "!"}[d.Failed])
		}
		return strings.TrimSpace(b.String())
	}
	for _, tt := range tests {
		follow(t, ctl.Config{}, corosync.DaemonRunning, func(b bench) {
			past := append([]string{"[TOTEM ] Token has not been received in 2343 ms"}, tt.lines...)
			for i, line := range past { // with times in the last hour
				b.tools.Print("journalctl", fmt.Sprintf("%d.131456 pve1 corosync[10]:   %s", time.Now().Add(time.Duration(i-60)*time.Minute).Unix(), line))
				if got := text(b.f.Status()); got != "" {
					t.Errorf("%s: %q in the midst of the past", tt.name, got)
				}
			}
			time.Sleep(2 * time.Second)
			synctest.Wait()
			s := b.f.Status()
			if got := text(s); got != tt.want || !s.TokenAt.Warned.IsZero() || s.LogSince.IsZero() {
				t.Errorf("%s, past: %q, want %q; %+v", tt.name, got, tt.want, s.TokenAt)
			}
		})
		follow(t, ctl.Config{}, corosync.DaemonRunning, func(b bench) {
			time.Sleep(10 * time.Second)
			for _, line := range tt.lines {
				b.tools.Print("journalctl", fmt.Sprintf("%d.131456 pve1 corosync[10]:   %s", time.Now().Unix(), line))
			}
			synctest.Wait()
			if got := text(b.f.Status()); got != tt.want {
				t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
			}
			b.tools.Print("journalctl", fmt.Sprintf("%d.131456 pve1 systemd[1]: Started corosync.service.", time.Now().Unix()))
			synctest.Wait()
			if got := text(b.f.Status()); got != tt.want {
				t.Errorf("%s: %q after another program's line, want %q", tt.name, got, tt.want)
			}
		})
	}
}

// TestLogSources: the daemon may log to a file, and a missing log is not an error.
func TestLogSources(t *testing.T) {
	tests := []struct {
		log  ctl.LogSource
		want string
	}{
		{ctl.LogSource{}, "journalctl -f -n 1000 -o short-unix -u corosync.service"},
		{ctl.LogSource{File: "/var/log/corosync.log"}, "tail -n 1000 -F /var/log/corosync.log"},
		{ctl.LogSource{None: true}, ""},
	}
	for _, tt := range tests {
		follow(t, ctl.Config{Log: tt.log}, corosync.DaemonRunning, func(b bench) {
			b.until("complete", time.Second, complete)
			log := ""
			for command := range b.tools.Calls() {
				if !strings.HasPrefix(command, "corosync") && !strings.HasPrefix(command, "dpkg-query") {
					log = command
				}
			}
			if log != tt.want {
				t.Errorf("%+v: %q, want %q", tt.log, log, tt.want)
			}
		})
	}
}

// TestLogMoves: after a start or reload of the daemon, its present log is followed. If that is unknown, nothing
// changes.
func TestLogMoves(t *testing.T) {
	var at ctl.LogSource
	unreadable := errors.New("corosync.conf: no such file")
	cfg := ctl.Config{LogNow: func() (ctl.LogSource, error) { return at, unreadable }}
	follow(t, cfg, corosync.DaemonStopped, func(b bench) {
		follows := func(when, tool, other string) {
			t.Helper()
			time.Sleep(time.Second)
			synctest.Wait()
			if !b.tools.Print(tool, "1795236294.131456 pve1 corosync[10]:   [KNET  ] link: host: 3 link: 0 is up") {
				t.Errorf("%s: %s is not followed", when, tool)
			}
			if b.tools.Print(other) {
				t.Errorf("%s: %s is followed", when, other)
			}
		}
		reload := func() { b.tools.Print("corosync-cmapctl", "modify> config.reload_in_progress (u8) = 0") }
		follows("no corosync.conf", "journalctl", "tail")
		at, unreadable = ctl.LogSource{File: "/var/log/corosync.log"}, nil
		b.tools.Set(corosync.DaemonRunning)
		b.until("complete", 5*time.Second, complete)
		follows("the daemon came up", "tail", "journalctl")
		b.tools.Reset()
		reload()
		follows("a reload that changes nothing", "tail", "journalctl")
		if n := b.tools.Calls()["tail -n 1000 -F /var/log/corosync.log"]; n != 0 {
			t.Errorf("started again %d times", n)
		}
		at, unreadable = ctl.LogSource{}, errors.New("corosync.conf: line 3")
		reload()
		follows("a file that is not understood", "tail", "journalctl")
		unreadable = nil
		reload()
		follows("a reload", "journalctl", "tail")
		at.None = true
		reload()
		time.Sleep(20 * time.Second)
		if b.tools.Print("journalctl") || b.tools.Print("tail") {
			t.Error("a log is followed although there is none")
		}
	})
}

// TestSlowJournal: a line that arrives late is no news, whether it is older than the Follower or not.
func TestSlowJournal(t *testing.T) {
	for age, news := range map[time.Duration]bool{22 * time.Minute: false, 6 * time.Second: false, 0: true} {
		follow(t, ctl.Config{}, corosync.DaemonRunning, func(b bench) {
			time.Sleep(10 * time.Second)
			for _, line := range []string{
				"[TOTEM ] A processor failed, forming new configuration: token timed out (3125ms), waiting 3750ms for consensus.",
				"[TOTEM ] A new membership (1.2f) was formed. Members left: 3",
				"[TOTEM ] Failed to receive the leave message. failed: 3",
			} {
				b.tools.Print("journalctl", fmt.Sprintf("%d.000000 pve1 corosync[10]:   %s", time.Now().Add(-age).Unix(), line))
			}
			time.Sleep(2 * time.Second)
			synctest.Wait()

			if s := b.f.Status(); s.TokenAt.Lost.IsZero() == news || len(s.Departures) != 1 {
				t.Errorf("lines that are %v old: %+v, departures %+v", age, s.TokenAt, s.Departures)
			}
		})
	}
}
