package agent

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight/collect"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/anonymous"
)

// migrationCollector collects what this node knows about migrations, when somebody asks.
type migrationCollector struct {
	report     func() *checker.Report
	history    *history.History
	rehearsals *rehearsals
	resolver   corosync.Resolver
	proxmox    Proxmox              // nil: this is no node of Proxmox VE
	simulate   func(*migrate.Facts) // may be nil
}

// facts returns the facts, and the Report that they belong to.
func (s migrationCollector) facts(ctx context.Context) (*migrate.Facts, *checker.Report, error) {
	node := collect.Node{Report: s.report(), History: s.history, Root: os.DirFS("/"), Resolver: s.resolver}
	if node.Report == nil {
		return nil, nil, errors.New("no report yet: the agent has only just started")
	}
	if s.proxmox != nil {
		node.Proxmox = new(s.proxmox.Latest())
	}

	facts := node.Facts(ctx)
	facts.Rehearsals = s.rehearsals.all()
	if s.simulate != nil {
		s.simulate(facts)
	}

	// Proxmox VE keeps the logs of tasks from ordinary users.
	for i := range facts.Failures {
		if anonymous.Is(ctx) {
			facts.Failures[i].Reason = ""
		}
	}

	return facts, node.Report, nil
}

// ServeHTTP answers with the facts.
func (s migrationCollector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	facts, _, err := s.facts(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(facts) // It fails only when the client has gone.
}
