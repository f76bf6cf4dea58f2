package sim_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
)

func reload(t *testing.T, c *sim.Cluster, links int, settings string) error {
	t.Helper()

	text := strings.Replace(corosynctest.StretchedConf(links), "totem {\n", "totem {\n"+settings+"\n", 1)
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return c.Reload(conf)
}

// TestReloadKeepsFaults: a reload changes the timers of a ring that is split, and leaves it so.
func TestReloadKeepsFaults(t *testing.T) {
	const s = time.Second

	c := newCluster(t, 1, network(downtime{5 * s, 40 * s, -1, sites}, downtime{100 * s, 108 * s, -1, sites}))
	c.WriteCmap(1, corosync.Edit{Key: "totem.token", Value: "5000"})
	run(c, 30*s)

	before := c.Status(1)
	if err := reload(t, c, 1, "token: 20000\ninterface {\nlinknumber: 0\nknet_ping_interval: 200\n}"); err != nil {
		t.Fatal(err)
	}
	if now := c.Status(1); now.RingID != before.RingID || now.Quorum.Quorate || now.Runtime.Timeouts.Token < 20*s {
		t.Errorf("after the reload: %+v", now)
	}

	run(c, 90*s)
	before = c.Status(1)
	if run(c, 150*s); c.Status(1).SRP.OperationalTokenLost != before.SRP.OperationalTokenLost || !before.Quorum.Quorate {
		t.Errorf("the longer token has not stood a gap of 8 s: %+v", c.Status(1).SRP)
	}

	if err := reload(t, c, 2, ""); err == nil {
		t.Error("a link was added")
	}
}
