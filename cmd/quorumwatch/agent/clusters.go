package agent

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
)

// ServeClusters serves only the page of Config.Clusters until ctx ends. It is for a machine that has nothing to monitor itself, so it
// sends no probes and stores nothing.
func ServeClusters(ctx context.Context, c Config) error {
	serving := make(chan struct{})
	pages := server.NewTurns().Quick(web.WithClusters(nil, c.Clusters))

	return runTasks(ctx, c.Log, []task{
		{"web", func(ctx context.Context) error { return serve(ctx, c, pages, serving) }},
		{"systemd", func(ctx context.Context) error {
			return feedSystemd(ctx, func(time.Time) bool { return true }, serving)
		}},
	})
}
