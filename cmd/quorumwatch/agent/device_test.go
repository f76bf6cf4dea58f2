package agent_test

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// withTwoSites runs body with a1, a2, b1, b2 and a quorum device. The agents notify one pager, and probe each other slowly
// to save time.
func withTwoSites(t *testing.T, algorithm string, prepare func(n *node), body func(c *cluster, p *pager)) {
	p := &pager{}

	inBubbleOf(t, twoSitesConf(algorithm), func(c *cluster) {
		for name, n := range c.nodes {
			n.config.Settings.Interval = 200 * time.Millisecond
			n.config.Settings.Sites = map[string]string{"a1": "a", "a2": "a", "b1": "b", "b2": "b"}
			n.config.Settings.Receivers = []alerts.Config{{Notifier: from{p, name}, SendResolved: true}}
			n.config.StateDir = c.dir + "/" + name
			if prepare != nil {
				prepare(n)
			}
			n.rebuild()
		}
	}, func(c *cluster) { body(c, p) })
}

// wantMessages checks the messages so far, without their senders.
func wantMessages(t *testing.T, p *pager, want ...string) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()

	var got []string
	for _, m := range p.got {
		got = append(got, strings.Join(strings.Fields(m)[1:4], " "))
	}
	if !slices.Equal(got, want) {
		t.Errorf("messages %q, want %q", p.got, want)
	}
}

// lacking returns the nodes that do not certainly reach the device according to a report, such as "a1 b2?".
func lacking(r *checker.Report) string {
	var names []string
	for _, n := range r.Device.Nodes {
		switch n.Reaches {
		case checker.No:
			names = append(names, n.Name)
		case checker.Unknown:
			names = append(names, n.Name+"?")
		}
	}

	return strings.Join(names, " ")
}

func (c *cluster) wantLacking(want string) {
	c.t.Helper()

	for name, n := range c.nodes {
		if got := lacking(n.Report()); got != want {
			c.t.Errorf("%s says that %q lack the device, want %q", name, got, want)
		}
	}
}

// repairDevice ends all faults of the quorum device.
func (c *cluster) repairDevice() {
	c.onDevice("a1 a2 b1 b2", func(s *sim.Cluster, node uint32) {
		s.SetDevicePath(node, sim.DevicePath{Delay: 5 * time.Millisecond})
		s.StartQnetd()
		s.StartQdevice(node)
		s.RefuseCertificate(node, false)
		s.FailHeuristics(node, false)
	})
}

func TestEachDeviceFaultIsOneIncident(t *testing.T) {
	tier.Long(t)

	cut := func(s *sim.Cluster, node uint32) { s.CutDevice(node, true) }
	tests := []struct {
		name   string
		nodes  string
		fault  func(s *sim.Cluster, node uint32)
		key    string
		title  string
		advice string
		lost   bool
	}{
		{
			name: "all", nodes: "a1 a2 b1 b2", fault: cut, key: "device", lost: true, advice: "start the host",
			title: "no node can reach the QDevice 10.99.0.1; this leaves the cluster with 4 of 5 votes, 3 needed",
		},
		{
			name: "site", nodes: "a1 a2", fault: cut, key: "device", lost: true, advice: "from site a",
			title: "site a cannot reach the QDevice 10.99.0.1",
		},
		{name: "node", nodes: "b2", fault: cut, key: "device", lost: true, title: "b2 cannot reach", advice: "from b2"},
		{
			name: "qnetd", nodes: "a1 a2 b1 b2", fault: func(s *sim.Cluster, _ uint32) { s.StopQnetd() },
			key: "device", lost: true, title: "corosync-qnetd is not listening", advice: "restart corosync-qnetd",
		},
		{
			name: "daemon", nodes: "a2", fault: (*sim.Cluster).KillQdevice,
			key: "device/daemon", lost: true, title: "corosync-qdevice is not running on a2", advice: "on a2",
		},
		{
			name: "certificate", nodes: "b1", fault: func(s *sim.Cluster, node uint32) { s.RefuseCertificate(node, true) },
			key: "device/daemon", lost: true, title: "refuses b1", advice: "certificate",
		},
		{
			name: "heuristics", nodes: "b1 b2", fault: func(s *sim.Cluster, node uint32) { s.FailHeuristics(node, true) },
			key: "device/heuristics", title: "fail on site b", advice: "quorum.device.heuristics",
		},
		{
			name: "loss", nodes: "a1 a2", key: "device", title: "the path from site a", advice: "drops packets",
			fault: func(s *sim.Cluster, node uint32) {
				s.SetDevicePath(node, sim.DevicePath{Loss: 0.2, Delay: 150 * time.Millisecond})
			},
		},
	}

	for _, test := range tier.Sample(t, 2, tests) {
		t.Run(test.name, func(t *testing.T) {
			withTwoSites(t, "ffsplit", nil, func(c *cluster, p *pager) {
				c.wantLacking("")
				c.onDevice(test.nodes, test.fault)

				c.pass(3500 * time.Millisecond)
				if test.lost {
					c.wantLacking(test.nodes)
				}

				c.pass(110 * time.Second)
				wantMessages(t, p)
				for name, n := range c.nodes {
					r := n.Report()
					if len(r.Incidents) != 1 || len(r.Past) > 0 {
						t.Fatalf("%s has the incidents %v, and had %v", name, r.Incidents, r.Past)
					}

					i := r.Incidents[0]
					if i.Key != test.key || !strings.Contains(i.Title.String(), test.title) || !strings.Contains(i.Advice.String(), test.advice) {
						t.Errorf("%s: %s: %s: %s", name, i.Key, i.Title, i.Advice)
					}
					if (test.lost || test.name == "loss") && r.Standing.State != checker.AtRisk {
						t.Errorf("%s is %s: %s", name, r.Standing.State, r.Standing.Reason)
					}
					if name == "b1" {
						t.Logf("%s\n%s\n%s: %s", i.Title, i.Advice, r.Standing.State, r.Standing.Reason)
					}
				}

				c.pass(12 * time.Second)
				c.repairDevice()
				c.pass(110 * time.Second)

				c.wantLacking("")
				for name, n := range c.nodes {
					if r := n.Report(); len(r.Incidents) > 0 || len(r.Past) != 1 || r.Standing.State != checker.Safe {
						t.Errorf("after the repair %s is %s, has %v, and had %v", name, r.Standing.State, r.Incidents, r.Past)
					}
				}
				if test.lost {
					wantMessages(t, p, test.key+" firing new", test.key+" resolved over")
				} else {
					wantMessages(t, p)
				}
			})
		})
	}
}

// A node whose corosync-qdevice does not run is no evidence that the server works for some nodes.
func TestDeadServerBesideStoppedDaemon(t *testing.T) {
	tier.NoRace(t)

	for advice, fault := range map[string]func(*cluster){
		"restart corosync-qnetd": func(c *cluster) { c.onDevice("a1", func(s *sim.Cluster, _ uint32) { s.StopQnetd() }) },
		"start the host":         func(c *cluster) { c.cutDevice("a1 a2 b1 b2", true) },
	} {
		t.Run(advice, func(t *testing.T) {
			withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
				c.onDevice("b2", (*sim.Cluster).KillQdevice)
				fault(c)
				c.pass(20 * time.Second)

				for name, n := range c.nodes {
					open := n.Report().Incidents
					i := slices.IndexFunc(open, func(i checker.Incident) bool { return i.Key == "device" })
					if i < 0 || !strings.Contains(open[i].Advice.String(), advice) {
						c.t.Errorf("%s has %v, want the advice %q", name, open, advice)
					}
				}
			})
		})
	}
}

// A site that loses all its lines loses the device with them. That is one fault.
func TestDeviceLostWithTheSiteIsNoSecondIncident(t *testing.T) {
	tier.Nightly(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
		for _, dead := range []bool{true, false} {
			c.cut("a1 a2", "b1 b2", 0, dead)
			c.cutDevice("a1 a2", dead)
			c.pass(130 * time.Second)
		}

		for name, n := range c.nodes {
			r := n.Report()
			if all := slices.Concat(r.Incidents, r.Past); len(all) != 1 || all[0].Cause.Condition() {
				t.Errorf("%s: %v", name, all)
			}
		}
	})
}

// A node that no longer hears of the others' fault must not call it over.
func TestDeviceIncidentOutlastsSplit(t *testing.T) {
	tier.Long(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
		c.cutDevice("a1 a2", true)
		c.pass(50 * time.Second)
		c.cut("a1 a2", "b1 b2", 0, true)
		c.pass(90 * time.Second)

		r := c.nodes["b1"].Report()
		open := slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Key == "device" })
		if got := lacking(r); !open || got != "a1? a2?" {
			t.Errorf("b1 has the incidents %v, and says that %q lack the device", r.Incidents, got)
		}
	})
}

// If a filter drops the probes, the daemon's connection is the only evidence.
func TestDeviceThatAnswersNoProbe(t *testing.T) {
	tier.NoRace(t)

	filtered := func(n *node) {
		n.config.Probe.Knock = func(ctx context.Context, _ netip.AddrPort) (time.Duration, int, error) {
			<-ctx.Done()
			return 0, 0, ctx.Err()
		}
	}

	withTwoSites(t, "lms", filtered, func(c *cluster, _ *pager) {
		c.watch(30*time.Second, func(name string, r *checker.Report) {
			if lacking(r) != "" || len(r.Incidents) > 0 {
				t.Fatalf("%s reports a fault: %s", name, describe(r))
			}
		})

		c.cutDevice("b1", true)
		c.pass(18 * time.Second)
		c.wantLacking("b1")
	})
}

func TestDeviceOfNodeWithoutAgent(t *testing.T) {
	tier.NoRace(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
		c.nodes["b2"].stop()
		c.pass(10 * time.Second)
		if got := lacking(c.nodes["a1"].Report()); got != "" {
			t.Errorf("%q lack the device", got)
		}

		c.cutDevice("b2", true)
		c.pass(30 * time.Second)
		if f, ok := has(c.nodes["a1"].Report(), checker.CodeDeviceUnreachable); !ok || f.Subject != "b2" || f.Incident != "device" {
			t.Errorf("findings: %s", describe(c.nodes["a1"].Report()))
		}
	})
}

// corosync-qdevice ends and starts with Corosync.
func TestRestartOfCorosyncIsNoDeviceFault(t *testing.T) {
	tier.NoRace(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
		for _, change := range []func(*sim.Cluster, uint32){(*sim.Cluster).StopDaemon, (*sim.Cluster).StartDaemon} {
			c.onDevice("b2", change)
			c.watch(30*time.Second, func(name string, r *checker.Report) {
				if slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Cause.Condition() }) {
					t.Fatalf("%s: %v", name, r.Incidents)
				}
			})
		}

		c.wantLacking("")
	})
}

func TestDeviceIncidentSurvivesRestartOfAgents(t *testing.T) {
	tier.Long(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, p *pager) {
		c.cutDevice("a1 a2", true)
		c.pass(80 * time.Second)

		for _, n := range c.nodes {
			n.stop()
			if err := <-n.ended; err != nil {
				t.Error(err)
			}
			n.rebuild()
			c.start(n)
		}

		c.pass(40 * time.Second)
		wantMessages(t, p, "device firing new")
	})
}

// The nodes find the server again one after the other. The incident does not end as the fault of the last one.
func TestDeadDeviceClosesAsThat(t *testing.T) {
	tier.Long(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, p *pager) {
		c.cutDevice("a1 a2 b1 b2", true)
		c.pass(125 * time.Second)
		c.cutDevice("a1 a2 b1", false)
		c.pass(12 * time.Second)
		c.repairDevice()
		c.pass(110 * time.Second)

		wantMessages(t, p, "device firing new", "device resolved over")
		for name, n := range c.nodes {
			past := n.Report().Past
			if len(past) != 1 || len(past[0].Place.Side) != 4 || len(past[0].Fault.Where.Nodes) != 4 {
				t.Fatalf("%s had %+v", name, past)
			}
			wantWords(t, past[0].Title.String(), "no node could reach the QDevice")
			wantWords(t, past[0].Fault.Past.String(), "no node could reach the QDevice")
		}
	})
}

// In a poweroff, systemd stops the agent and corosync-qdevice at once, and Corosync after the guests.
func TestPoweroffIsNoDeviceFault(t *testing.T) {
	tier.NoRace(t)

	withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
		look := func(name string, r *checker.Report) {
			if _, found := has(r, checker.CodeDeviceStopped); name != "b2" && (found || len(r.Incidents)+len(r.Past) > 0) {
				t.Fatalf("%s has %v, and had %v: %s", name, r.Incidents, r.Past, describe(r))
			}
		}

		c.nodes["b2"].stop()
		c.onDevice("b2", (*sim.Cluster).StopQdevice)
		c.watch(30*time.Second, look)
		if got := lacking(c.nodes["a1"].Report()); got != "b2" {
			t.Errorf("%q lack the device", got)
		}

		c.onDevice("b2", (*sim.Cluster).StopDaemon)
		c.watch(15*time.Second, look)
	})
}

// A corosync-qdevice that ends is told, also on a node whose agent was stopped for another reason.
func TestStoppedQdeviceBesideStoppedAgent(t *testing.T) {
	tier.Nightly(t)

	for name, tt := range map[string]struct {
		before, wait time.Duration // from the stop of the agent to that of the daemon; from then to the incident
		restarts     bool
	}{
		"the agent went earlier": {before: 10 * time.Second, wait: 15 * time.Second},
		"the agent restarts":     {restarts: true, wait: 15 * time.Second},
		"no shutdown follows":    {wait: 10*time.Minute + 5*time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			if tt.wait > time.Minute {
				tier.Long(t)
			}

			withTwoSites(t, "ffsplit", nil, func(c *cluster, _ *pager) {
				n := c.nodes["b2"]
				n.stop()
				c.pass(tt.before)
				c.onDevice("b2", (*sim.Cluster).StopQdevice)
				if tt.restarts {
					<-n.ended
					n.rebuild()
					c.start(n)
				}
				c.pass(tt.wait)

				open := c.nodes["a1"].Report().Incidents
				if len(open) != 1 {
					t.Fatalf("a1 has %v", open)
				}
				wantWords(t, open[0].Advice.String(), "on b2: `systemctl enable --now corosync-qdevice`")
			})
		})
	}
}
