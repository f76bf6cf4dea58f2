package ctl_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealLinkMode follows the steps for another link_mode: a reload leaves the old one running, although cmap has the new
// one. A restart of one node after the other ends it, and the other nodes keep quorum meanwhile.
func TestRealLinkMode(t *testing.T) {
	lab.Require(t)
	tier.Nightly(t)
	tier.RealTime(t)
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	l, err := lab.New(ctx, lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: 3}}, Links: 2, Totem: []lab.Option{{Key: "link_mode", Value: "rr"}}})
	must(err)
	t.Cleanup(func() { must(l.Close()) })
	must(l.Start(ctx))
	must(l.WaitFormed(ctx))
	r := rig{t, l, followNode(t, ctx, l.Node("a1"))}

	threeReadings := func() corosync.Status {
		for range 3 {
			since := time.Now()
			r.until("a reading of the links", func(s corosync.Status) bool { return s.LinksAt.After(since) })
		}
		return r.f.Status()
	}

	changed := strings.NewReplacer("link_mode: rr", "link_mode: passive", "config_version: 1", "config_version: 2").Replace(l.Conf())
	for _, n := range l.Nodes() {
		must(os.WriteFile(filepath.Join(n.Dir(), "etc", "corosync.conf"), []byte(changed), 0o600))
	}
	_, err = l.Node("a1").Run(ctx, "corosync-cfgtool", "-R")
	must(err)
	r.until("the reload", func(s corosync.Status) bool { return s.Runtime.Values["totem.link_mode"].Text == "passive" })
	if s := threeReadings(); !s.Parallel {
		t.Errorf("after the reload, only one link is used: %+v", s.Links)
	}

	for k, n := range l.Nodes() {
		must(n.Corosync().Stop())
		others := slices.Delete(slices.Clone(l.Nodes()), k, k+1)
		must(l.WaitMembers(ctx, others...))

		must(n.Corosync().Start(ctx))
		must(l.WaitFormed(ctx))
	}
	if s := threeReadings(); s.Parallel {
		t.Errorf("after the restarts, several links are used: %+v", s.Links)
	}
}
