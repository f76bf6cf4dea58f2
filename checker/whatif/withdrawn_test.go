package whatif

import (
	"slices"
	"strings"
	"testing"
)

const (
	withdrawnTimers = "totem.interface.*.knet_ping_interval=200 totem.interface.*.knet_ping_timeout=2150 totem.token_retransmit=100 totem.miss_count_const=2 "
	withdrawnNetMTU = "totem.netmtu=1200"
)

// TestWayOut asks advise in each state on the way out of the withdrawn settings.
func TestWayOut(t *testing.T) {
	const (
		reloads  = "print-conf"
		restarts = "disarm-ha print-conf restart arm-ha"
	)

	for name, tt := range map[string]struct {
		set           string
		pending       []string
		forward, back string
		restarted     string
	}{
		"the timers":                   {set: withdrawnTimers, forward: reloads, back: reloads},
		"both stages":                  {set: withdrawnTimers + withdrawnNetMTU, forward: restarts, back: restarts, restarted: "a1, a2 and a3"},
		"only netmtu is left":          {set: withdrawnNetMTU, forward: restarts, back: restarts, restarted: "a1, a2 and a3"},
		"netmtu went, without restart": {set: withdrawnTimers, pending: []string{"a2"}, forward: restarts, back: restarts, restarted: "a2"},
		"two restarts are left":        {pending: []string{"a2", "a3"}, forward: "disarm-ha restart arm-ha", restarted: "a2 and a3"},
	} {
		t.Run(name, func(t *testing.T) {
			c := fileOf(t, "a:3", 2, strings.Fields(tt.set)...)
			c.Unapplied = Unapplied{Differs: tt.pending != nil, Restart: tt.pending}

			r, err := Judge(Input{Cluster: c, Propose: true, HAVersion: "5.2.8"})
			if err != nil || r.Answer != Change || len(r.Proposals) != 1 {
				t.Fatalf("%v: %v", err, r)
			}
			p := r.Proposals[0]

			if got := actionsOf(p); got != tt.forward {
				t.Errorf("the steps are: %s", got)
			}
			if got := actionsOf(Proposal{Steps: p.Request.WayBack}); got != tt.back {
				t.Errorf("the way back is: %s", got)
			}
			for _, step := range p.Steps {
				if slices.Contains(step.Commands, "systemctl restart corosync") && !strings.Contains(step.Text, "on "+tt.restarted+",") {
					t.Errorf("the restart is: %s", step.Text)
				}
			}

			for _, k := range p.Request.Keys {
				if removed := k.New == "" && k.Reason == reasonsForDefault[k.name()]; k.Old == "" || !removed && !k.resetsNetMTU() {
					t.Errorf("the request has %+v", k)
				}
			}
			if changed, err := c.With(p.changes); err != nil || len(changed.Conf.Withdrawn().Keys) > 0 {
				t.Errorf("%s leaves withdrawn settings: %v", p.Change, err)
			}
		})
	}
}

// actionsOf names the commands of a proposal that change something, in their order.
func actionsOf(p Proposal) string {
	var actions []string
	for _, command := range commandsOf(p, ".") {
		for _, action := range []string{"disarm-ha", "print-conf", "restart", " arm-ha"} {
			if strings.Contains(command, action) {
				actions = append(actions, strings.TrimSpace(action))
			}
		}
	}

	return strings.Join(actions, " ")
}

// TestPlanNamesWithdrawnSettings: plan is not good with them, and proposes to remove all of them.
func TestPlanNamesWithdrawnSettings(t *testing.T) {
	c := fileOf(t, "a:3", 2, strings.Fields(withdrawnTimers+withdrawnNetMTU)...)

	r, err := Judge(Input{Cluster: c, Failures: true, Propose: true})
	if err != nil || r.Answer != Change || len(r.Proposals) == 0 || r.Proposals[0].Change != (Changes{Set: c.Conf.Withdrawn().Edits()}).String() {
		t.Errorf("%v: %v", err, r)
	}
}

// TestToleranceNeedsRunningSettings: small packets raise the figure only once every daemon has restarted.
func TestToleranceNeedsRunningSettings(t *testing.T) {
	c := fileOf(t, "a:3", 2, strings.Fields(withdrawnTimers+withdrawnNetMTU)...)
	c.Unapplied.Differs = true

	if r := recommended(t, c, 0); r.Last().Tolerance != nil || !strings.Contains(r.Recommendation.Text, "unknown until every node runs") {
		t.Errorf("%+v", r.Recommendation)
	}
}
