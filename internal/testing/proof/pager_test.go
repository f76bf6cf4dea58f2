//go:build linux

package proof

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// pager receives the messages of all agents. It has a web server inside each node, so that every agent reaches it during a cut.
type pager struct {
	mu  sync.Mutex
	got []page
}

// page has the needed fields of a message; see webhook.Body.
type page struct {
	Key, Status, Reason string
	Reporter            struct{ Name string }
}

const pagerAddress = "127.0.0.1:9099"

// configure writes a configuration file for agents that notify the pager.
func (p *pager) configure(t *testing.T) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "quorumwatch.yaml")
	text := fmt.Sprintf("alerts:\n  proxmox: never\n  receivers:\n    - type: webhook\n      url: http://%s/\n", pagerAddress)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

func (p *pager) serve(t *testing.T, n *lab.Node) {
	t.Helper()
	var listener net.Listener
	if err := n.Do(func() (err error) {
		listener, err = net.Listen("tcp", pagerAddress)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var b page
		if err := json.NewDecoder(r.Body).Decode(&b); err != nil {
			t.Errorf("message of %s: %v", n.Name(), err)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.got = append(p.got, b)
	})}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
}

// has reports whether there is a message about an incident.
func (p *pager) has(key string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.got, func(b page) bool { return strings.HasSuffix(b.Key, "/"+key) })
}

// check returns the errors in the messages about incidents. incidents has the worst severity of each. A critical incident must be
// reported once, or once from each side of a cut, and so must its end if it is over.
func (p *pager) check(incidents map[string]checker.Severity, over bool) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var wrong []string
	for key, worst := range incidents {
		var began, ended []string // the nodes that sent a message
		for _, b := range p.got {
			if !strings.HasSuffix(b.Key, "/"+key) { // after the cluster's name
				continue
			}
			if b.Reason == "new" {
				began = append(began, b.Reporter.Name)
			}
			if b.Status == "resolved" {
				ended = append(ended, b.Reporter.Name)
			}
		}
		slices.Sort(began)
		if worst == checker.Critical && len(began) == 0 || over && len(began) > 0 && len(ended) == 0 || len(began) > 2 || len(ended) > 2 || len(slices.Compact(began)) < len(began) {
			wrong = append(wrong, fmt.Sprintf("messages about %s: began %q, ended %q", key, began, ended))
		}
	}
	return strings.Join(wrong, ", ")
}
