package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file joins the verdict about migrations to a question that stops nodes.

// topicUnknown is that of the line about what was not examined of the migrations. Only IgnoreGuests accepts it.
const topicUnknown = "unknown"

// migrates reports whether the commands of an answer, or the shutdown itself, start a migration of a guest.
func migrates(p placement.Prospect) bool {
	sent := p.Remedy.To != "" || p.ByHand != nil
	tried := p.Remedy.Action == 0 && (p.Maintenance.Moves() || p.Maintenance == placement.Unknown)

	return len(p.Targets) > 0 && (sent || tried)
}

// arrives reports whether the commands of an answer are known to take a guest to another node.
func arrives(p placement.Prospect) bool {
	return p.Remedy.To != "" || p.Maintenance.Moves() || p.ByHand != nil && p.ByHand.To != ""
}

// goesDown reports whether a guest that no command moves is shut down, by a command or with its node.
func goesDown(p placement.Prospect, withheld bool) bool {
	if withheld || p.Maintenance == "" && p.Remedy.Action == 0 {
		return p.Reboot == placement.Stopped
	}

	return p.Remedy.Action == placement.Stop || p.Remedy.Action == placement.Release
}

// traffic returns the migrations of some guests.
func (all prospects) traffic() (t Traffic) {
	for _, p := range all.where(migrates) {
		t.From, t.To = append(t.From, p.Node), append(t.To, p.Targets...)
		t.Moves = append(t.Moves, placement.Move{ID: p.ID, Node: p.Node, Managed: p.ByHand == nil, Gaps: p.Gaps, Unthrottled: p.Unthrottled})
	}
	slices.Sort(t.From)
	slices.Sort(t.To)
	t.From, t.To = slices.Compact(t.From), slices.Compact(t.To)

	return t
}

// departure is what an answer says about the migrations that empty the stopping nodes.
type departure struct {
	checks []Check
	first  string

	// withheld says that the answer must not propose them.
	withheld bool
}

// departure asks about the migrations of some guests.
func (s *State) departure(all prospects) (d departure) {
	t := all.traffic()
	if len(t.Moves) == 0 {
		return d
	}

	passage := Unexamined
	if s.Judge != nil {
		passage = s.Judge(t)
	}

	// Who accepts that guests go down needs no migration, unless the shutdown itself starts some.
	needless := s.IgnoreGuests && !slices.ContainsFunc(all, func(p placement.Prospect) bool { return p.Reboot != placement.Stopped })

	switch {
	case passage.Text == "":
	case passage.Verdict == Yes:
		d.checks = []Check{{"migrate", Fine, passage.Text}}
	case needless:
		d.checks, d.withheld = []Check{{"migrate", Note, passage.Text + " So no command is given that moves guests."}}, true
	default:
		d.checks, d.withheld, d.first = []Check{{"migrate", Condition, passage.Text}}, passage.Verdict == No, passage.First
	}

	if text, remedy := FailedReplications(s.placement(), t.Moves); text != "" && !d.withheld {
		check := Check{"replica", Condition, text}
		if needless {
			check.Mark = Note
		}
		d.checks, d.first = append(d.checks, check), remedy
	}

	if unseen := strings.TrimSpace(Unchecked(t.Moves) + " " + passage.Unseen); unseen != "" && !d.withheld {
		d.checks = append(d.checks, Check{topicUnknown, Unseen, unseen})
	}

	return d
}

// isCondition reports whether a check makes a yes conditional.
func (s *State) isCondition(c Check) bool {
	return c.Mark == Condition || c.Topic == topicUnknown && !s.IgnoreGuests
}

// propose fills in the commands of a yes.
func (s *State) propose(a *Answer, action whatif.Action, d departure) {
	all := prospects(a.Guests)
	withheld := d.withheld || len(s.onForeignStorage(all)) > 0

	if c := s.placement(); c != nil {
		a.names = c.Names()
	}

	var byHand []placement.Move
	for _, p := range all {
		switch {
		case p.Reason == placement.Arriving:
		case withheld, !arrives(p):
			a.Stays = append(a.Stays, p.ID)
			if goesDown(p, withheld) {
				a.ShutDown = append(a.ShutDown, p.ID)
			}
		case p.ByHand != nil:
			byHand = append(byHand, *p.ByHand)
		}
	}

	if a.withheld = d.withheld; withheld {
		a.Next, a.Afterwards = s.withNoout("", "")
		return
	}

	moves, planned := s.planOfSite(action, all)
	if !planned {
		moves = byHand
	}

	a.First, a.Commands, a.Returns = cmp.Or(all.updateFirst(), d.first), MigrationCommands(moves, 0), returnCommands(moves)
	a.Next, a.Afterwards = s.withNoout(s.commands(action, all, moves))
}

// updateFirst returns the step for guests that stay only because the other nodes have not been updated yet, or "".
func (all prospects) updateFirst() string {
	waiting := all.where(func(p placement.Prospect) bool {
		return p.Obstacle.Reason == placement.OldNode && p.Obstacle.Node != "" && !arrives(p)
	})
	if len(waiting) == 0 {
		return ""
	}

	return fmt.Sprintf("update the packages of %s, so that it can take %v. It needs no reboot for that", waiting[0].Obstacle.Node, waiting)
}

// planOfSite returns the migrations with which `preflight migrate` would empty a site, so that both print the same
// commands. planned is false if they leave a guest behind that maintenance would move.
func (s *State) planOfSite(action whatif.Action, all prospects) (moves []placement.Move, planned bool) {
	c := s.placement()
	if c == nil || action.Site == "" {
		return nil, false
	}

	request := placement.Request{From: s.stoppingMembers(action), To: all.traffic().To}
	for _, p := range all.where(arrives) {
		request.Guests = append(request.Guests, p.ID)
	}
	if len(request.Guests) == 0 {
		return nil, false
	}

	moves = c.Migrate(request).Moves
	fails := func(m placement.Move) bool { return m.To == "" }

	return moves, len(moves) == len(request.Guests) && !slices.ContainsFunc(moves, fails)
}
