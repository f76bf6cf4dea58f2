package main

import (
	"bytes"
	"context"
	"net/netip"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// startAgentIn runs the agent of the first node of a simulated cluster with one link, with its control socket in a folder.
func startAgentIn(t *testing.T, dir string) {
	text := scenario.Cluster{Sites: []int{3}, Links: 1}.Conf()
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	healthy := func(_, _ uint32, _ int, _ time.Time) (time.Duration, bool) { return time.Millisecond, true }
	cluster, err := sim.New(sim.Config{Software: "3.1.10", Corosync: conf, Start: time.Now(), Path: healthy})
	if err != nil {
		t.Fatal(err)
	}

	driver, address := sim.NewDriver(cluster, 0), netip.MustParseAddr(conf.Nodes[0].Addrs[0])
	host := simnet.New(1).Host("a1", address)

	a := agent.New(agent.Config{
		Hostname: "a1", Daemon: driver.Daemon(1), StateDir: dir, Control: filepath.Join(dir, "control.sock"),
		LocalAddrs: func() ([]netip.Addr, error) { return []netip.Addr{address}, nil },
		ReadConf:   func() (string, []byte, error) { return "corosync.conf", []byte(text), nil },
		Probe:      agent.Probe{Network: host, NewPacer: host.NewPacer, Port: probe.DefaultPort, Wall: host.Wall},
		Settings: agent.Settings{
			Interval: probe.DefaultInterval,
			Key:      func(*corosync.Config) (stamp.Master, error) { return stamp.DeriveKey(bytes.Repeat([]byte("k"), 128)) },
		},
	})

	var running sync.WaitGroup
	for _, task := range []func(context.Context) error{driver.Run, a.Run} {
		running.Go(func() { _ = task(t.Context()) })
	}
	t.Cleanup(running.Wait)
}

func TestSilenceOneFault(t *testing.T) {
	tier.RealTime(t)

	dir := t.TempDir()
	startAgentIn(t, dir)

	silence := func(args ...string) (status int, text string) {
		var out bytes.Buffer
		status = run(t.Context(), append([]string{"silence", "--state-dir", dir}, args...), &process{out: &out, err: &out})
		return status, out.String()
	}

	var key, listed string
	for end := time.Now().Add(time.Minute); key == ""; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the single link is not listed:\n%s", listed)
		}
		_, listed = silence()
		key = regexp.MustCompile(`single-link:\w+`).FindString(listed)
	}
	t.Log(listed)

	for _, test := range []struct {
		args  []string
		fails bool
		want  string
	}{
		{[]string{"--fault", key}, true, "needs a reason"},
		{[]string{"2h", "--fault", key, "--reason", "x"}, true, "omit the duration"},
		{[]string{"--fault", "9", "--reason", "x"}, true, "lists the keys"},
		{[]string{"--fault", key, "--reason", strings.Repeat("x", 81)}, true, "at most 80"},
		{[]string{"--fault", key, "--reason", "home\nlab"}, false, key + " is acknowledged until it ends or gets worse: home lab"},
		{nil, false, "notifications are sent, except for 1 acknowledged fault:\n" + key},
		{[]string{"off"}, false, key + " is acknowledged"},
		{[]string{"off", "--fault", key}, false, "no longer acknowledged"},
		{[]string{"off", "--fault", key}, true, "is not acknowledged"},
	} {
		if status, text := silence(test.args...); (status != 0) != test.fails || !strings.Contains(text, test.want) {
			t.Errorf("%q: status %d, %s", test.args, status, text)
		}
	}
}
