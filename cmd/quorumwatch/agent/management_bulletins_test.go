package agent_test

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// inManagedRoom runs body with three nodes of Proxmox VE that have a management network.
func inManagedRoom(t *testing.T, prepare func(*simulation.Node), body func(*world)) {
	tier.NoRace(t)

	room := scenario.Cluster{Sites: []int{3}, Links: 1}
	pve := func(now time.Time) *pvesim.Cluster {
		return scenario.NewProxmox(room, nil, 0, now, rand.New(rand.NewPCG(1, 1)))
	}
	inManagedWorld(t, room, pve, prepare, body)
}

// cutOffThird cuts the third node off for a while, and returns who has sent a notification in that time.
func (w *world) cutOffThird(d time.Duration) (senders []uint32) {
	before := len(w.Messages())
	w.SetPaths(fault.Fault{What: fault.Silent, Nodes: []uint32{3}, Link: fault.AllLinks})
	w.Sleep(d)

	for _, m := range w.Messages()[before:] {
		senders = append(senders, m.From)
	}
	slices.Sort(senders)

	return senders
}

// A firewall on the management network is a hint with its rule, and no fault. Both sides of a partition then page.
func TestManagementFirewall(t *testing.T) {
	inManagedRoom(t, nil, func(w *world) {
		hint := func() (advice string) {
			for _, f := range w.Report(1).Findings {
				if f.Code == checker.CodeFirewall {
					advice = f.Advice
				}
			}
			return advice
		}
		if hint() != "" {
			w.t.Errorf("without a firewall: %s", hint())
		}

		w.manage(func(p *simulation.ManagementPath) { p.OnlyTCP = true })
		w.Sleep(35 * time.Second)
		wantWords(w.t, hint(), "`IN ACCEPT -source 10.40.0.1,10.40.0.2,10.40.0.3 -p udp -dport 5409`")

		if r := w.Report(1); len(r.Incidents) > 0 || len(r.Paths) != 2 || r.Standing.State != checker.Safe || len(w.Messages()) > 0 {
			w.t.Errorf("%v with %d paths, incidents %v and messages %v", r.Standing.State, len(r.Paths), r.Incidents, w.Messages())
		}
		if senders := w.cutOffThird(4 * time.Second); !slices.Equal(senders, []uint32{1, 3}) {
			w.t.Errorf("pages from %v", senders)
		}
	})
}

// An agent that does not use the management network, such as one of the last release, is no sign of a firewall. Nobody waits for it.
func TestNodeWithoutManagementBulletins(t *testing.T) {
	withoutAddress := func(n *simulation.Node) {
		if all := n.Config.LocalAddrs; n.ID == 3 {
			n.Config.LocalAddrs = func() ([]netip.Addr, error) {
				addrs, err := all()
				return addrs[:1], err
			}
		}
	}

	inManagedRoom(t, withoutAddress, func(w *world) {
		w.Sleep(25 * time.Second)
		if slices.ContainsFunc(w.Report(1).Findings, func(f checker.Finding) bool { return f.Code == checker.CodeFirewall }) {
			w.t.Errorf("findings: %v", w.Report(1).Findings)
		}
		if senders := w.cutOffThird(4 * time.Second); !slices.Equal(senders, []uint32{1, 3}) {
			w.t.Errorf("pages from %v", senders)
		}
	})
}

// hangingReceiver never answers.
type hangingReceiver struct{ alerts.Notifier }

func (hangingReceiver) Notify(ctx context.Context, _ alerts.Notification) (string, error) {
	<-ctx.Done()
	return "", ctx.Err()
}

// The side with quorum sends the page. If it cannot reach the receiver, the other side takes over after one turn.
func TestOtherSideTakesOver(t *testing.T) {
	hang := func(n *simulation.Node) {
		if r := &n.Config.Settings.Receivers[0]; n.ID != 3 {
			r.Notifier = hangingReceiver{r.Notifier}
		}
	}

	inManagedRoom(t, hang, func(w *world) {
		if senders := w.cutOffThird(4 * time.Second); len(senders) > 0 {
			w.t.Errorf("pages from %v", senders)
		}
		if senders := w.cutOffThird(4500 * time.Millisecond); !slices.Contains(senders, 3) {
			w.t.Errorf("no page has come after 8.5 s: %v", senders)
		}
	})
}
