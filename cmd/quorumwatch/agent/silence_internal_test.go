package agent

import (
	"context"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// TestControl: a silence can be requested and ended through the socket, but only by the owner.
func TestControl(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	first := &control{socket: socket, silences: newSilences(zerolog.Nop()), role: &role{}}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- first.run(ctx) }()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		for {
			if conn, err := (&net.Dialer{}).DialContext(ctx, "unix", socket); err == nil || ctx.Err() != nil {
				return conn, err
			}
		}
	}}}
	for _, tt := range []struct{ method, query, want string }{
		{"GET", "", "null"},
		{"PUT", "for=2h", "needs a reason"},
		{"PUT", "for=2000h&reason=x", "from 1m to 168h"},
		{"PUT", "for=2h&reason=new+switch", `"reason":"new switch"`},
		{"GET", "", `"reason":"new switch"`},
		{"DELETE", "", "null"},
		{"POST", "", "use GET, PUT or DELETE"},
	} {
		req, err := http.NewRequestWithContext(t.Context(), tt.method, "http://agent/silence?"+tt.query, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		if _ = resp.Body.Close(); err != nil || !strings.Contains(string(body), tt.want) {
			t.Errorf("%s %s: %v %s, want %s", tt.method, tt.query, err, body, tt.want)
		}
	}
	second := &control{socket: socket, role: &role{}}
	if err := second.serve(t.Context()); err == nil || !second.role.rival.Load() {
		t.Errorf("a second agent took the socket: %v", err)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// TestSilenceSpreads: the newest request counts on every node, including the end of a silence.
func TestSilenceSpreads(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	from := func(s silence) []checker.PeerView {
		var v mesh.PeerStatus
		s.share(now, &v)
		return []checker.PeerView{{PeerStatus: v, At: now}}
	}
	on := silence{Stamp: 5, Until: now.Add(time.Hour), Reason: "x"}
	off := silence{Stamp: 6, Until: now.Add(time.Hour), Off: true}
	if got := (silence{}).newest(now, from(on)); got != on {
		t.Errorf("%+v, want %+v", got, on)
	}
	if got := on.newest(now, from(off)); got != off || got.report(now) != nil {
		t.Errorf("%+v, want %+v", got, off)
	}
	if got := off.newest(now, from(on)); got != off {
		t.Errorf("an old silence came back: %+v", got)
	}
}

// TestSilenceAfterRestart: a silence continues after a restart, and ends in time even if the clock has been set.
func TestSilenceAfterRestart(t *testing.T) {
	now := time.Now()
	for _, back := range []time.Duration{0, 24 * time.Hour} {
		a := New(Config{StateDir: t.TempDir(), Log: zerolog.Nop()})
		m := memory{Silence: silence{Stamp: 1, Until: now.Add(back + time.Hour), Reason: "x"}}
		m.State.Incidents.At = now.Add(back)
		if err := a.state.Save(memoryFile, memoryFormat, m); err != nil {
			t.Fatal(err)
		}
		a.judge.recall(now, <-a.judge.readStored())
		if s := a.silences.Latest().report(now); s == nil || s.Left.Duration().Round(time.Minute) != time.Hour {
			t.Errorf("clock set back by %v: %+v", back, s)
		}
	}
}
