package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/fleet"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
)

// followClusters queries the configured clusters until ctx ends. It returns a function that has their latest state without waiting, so
// that a cluster that hangs delays neither the page nor another cluster.
func (p *process) followClusters(ctx context.Context, c config.Config) func() []fleet.Cluster {
	latest := make([]atomic.Pointer[fleet.Cluster], len(c.Clusters))
	for i, cluster := range c.Clusters {
		latest[i].Store(new(fleet.New(cluster.Name, time.Now())))

		// After the first query the clusters take turns, because decoding all reports at once would compete with the probes.
		offset := fleet.AskEvery * time.Duration(i) / time.Duration(len(c.Clusters))
		go p.followCluster(ctx, c.Login, cluster, offset, &latest[i])
	}

	return func() []fleet.Cluster {
		all := make([]fleet.Cluster, len(latest))
		for i := range latest {
			all[i] = *latest[i].Load()
		}
		return all
	}
}

// followCluster keeps the state of one cluster current. Its second query comes earlier by offset.
func (p *process) followCluster(ctx context.Context, login agentapi.Login, cluster config.Cluster, offset time.Duration, latest *atomic.Pointer[fleet.Cluster]) {
	w := watched{Cluster: cluster}

	for wait := fleet.AskEvery - offset; ; wait = fleet.AskEvery {
		next := time.After(wait)
		if w.agents == nil { // A CA file that is missing may be added later.
			w.agents, w.err = p.agentsOfCluster(login, cluster)
		}
		asked := askAll(ctx, []watched{w}, agentapi.Quick)[0]

		pages := map[string]string{}
		for k, a := range w.agents {
			pages[asked.Replies[k].Address] = view.LinkBelow(a.String(), "")
		}
		latest.Store(new(latest.Load().After(time.Now(), asked, pages)))

		select {
		case <-ctx.Done():
			return
		case <-next:
		}
	}
}

// onlyShowsClusters reports whether this machine has clusters to show, and nothing to monitor itself. A node of Proxmox VE may join a
// cluster at any time, so it always runs the whole agent.
func onlyShowsClusters(c config.Config) bool {
	if len(c.Clusters) == 0 || len(c.Targets) > 0 || measure.OnProxmox() {
		return false
	}

	_, err := os.Stat(c.Corosync.ConfigFile)
	return errors.Is(err, fs.ErrNotExist)
}

// showClusters is runAgent for such a machine.
func showClusters(ctx context.Context, c config.Config, full agent.Config) error {
	if len(c.Web.Listen) == 0 {
		return &hinted{fmt.Errorf("nothing to do: %s does not exist, and web.listen is empty", c.Corosync.ConfigFile), "set web.listen"}
	}
	full.Log.Info().Int("clusters", len(c.Clusters)).Str("missing", c.Corosync.ConfigFile).
		Msg("this machine has no Corosync: the agent only serves the page /clusters, and sends no notifications")

	warnings, _ := checkListeners(c.Web, full.Login) // The server reports the errors.
	for _, line := range warnings {
		full.Log.Warn().Msg(line)
	}

	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)

	ended := make(chan error, 1)
	go func() { ended <- agent.ServeClusters(ctx, full) }()
	for {
		select {
		case err := <-ended:
			return err
		case <-hangup:
			full.Log.Warn().Msg("reload: changes to the clusters take effect after a restart")
		}
	}
}
