package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file puts the plan of package placement into an answer.

// Move is the migration of one guest, with its time.
type Move struct {
	placement.Move

	// Time is 0 if no rate is known.
	Time format.Seconds `json:"time,omitempty"`
}

// Select limits the question to some guests, which are named like "100" or "vm:100".
func (c *Case) Select(guests []string) error {
	if c.placement == nil {
		return nil // The answer says that the guests are unknown.
	}

	for _, name := range guests {
		id, node := c.placement.Find(name)
		switch {
		case id == "":
			return fmt.Errorf("no running guest has the number %q", name)
		case !slices.Contains(namesOf(c.from), node):
			return fmt.Errorf("%s runs on %s, and not on %s", id, node, c.fromName)
		}
		c.guests = append(c.guests, id)
	}

	return nil
}

func namesOf(nodes []checker.Node) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Name)
	}

	return names
}

// plan returns where the guests go. It is empty if they are unknown.
func (c *Case) plan() placement.Plan {
	if c.placement == nil {
		return placement.Plan{}
	}

	open, _ := c.targets()

	return c.placement.Migrate(placement.Request{From: namesOf(c.from), To: open, Guests: c.guests})
}

// split returns the moves that have a target, and the others.
func split(all []placement.Move) (going, staying []placement.Move) {
	for _, m := range all {
		if m.To != "" {
			going = append(going, m)
		} else {
			staying = append(staying, m)
		}
	}

	return going, staying
}

// addGuests completes an answer about the ring with the guests, and with the commands that the ring allows.
func (c *Case) addGuests(a *Answer, plan placement.Plan) {
	going, staying := split(plan.Moves)
	c.estimate(a, plan.Moves)

	switch {
	case c.placement == nil:
		a.add("guests", preflight.Unseen, "The guests were not checked: %s.", c.unplaced)
	case len(plan.Moves) == 0:
		a.add("guests", preflight.Note, "No guest runs on %s.", c.fromName)
	case len(going) == 0:
		headline := fmt.Sprintf("%s cannot move to %s.", preflight.GuestNames(staying), c.toName)
		a.decide(preflight.No, headline, "Blocked: "+preflight.Obstacles(staying)+".")
		a.Next, a.Instead, a.Limit, a.DatacenterLimit = "", "", 0, 0

		return
	case len(staying) > 0:
		a.notMoved = preflight.NotMoved(staying, "will keep running on "+nodesOf(staying), c.placement.Names())
		a.add("guests", preflight.Condition, "%s cannot move.", format.Count(len(staying), "guest"))
	}

	if len(going) > 0 {
		if text, remedy := preflight.FailedReplications(c.placement, going); text != "" {
			a.add("replica", preflight.Condition, "%s First %s.", text, remedy)
		}
	}
	if text := preflight.Unchecked(going); text != "" {
		a.add("guests", preflight.Unseen, "%s", text)
	}
	if len(going) > 0 {
		a.add("room", preflight.Note, "%s", roomWords(plan, going))
	}

	if a.Verdict == preflight.Yes && len(going) > 0 {
		a.Headline = c.youCanMove(a, len(going), len(plan.Moves))
	}

	switch {
	case a.Verdict == preflight.Yes:
		a.Commands = preflight.MigrationCommands(going, 0)
	case a.Verdict == preflight.Conditional && a.Limit > 0:
		own := slices.DeleteFunc(slices.Clone(going), func(m placement.Move) bool { return m.Managed })
		a.Commands = preflight.MigrationCommands(own, int64(a.Limit))
		if len(own) < len(going) {
			a.add("limit", preflight.Condition, "HA ignores --bwlimit, so the commands for HA guests are only shown once the limit is set in datacenter.cfg.")
		}
	}
}

// nodesOf names the nodes that some guests run on.
func nodesOf(moves []placement.Move) string {
	var names []string
	for _, m := range moves {
		names = append(names, m.Node)
	}

	return format.Few(slices.Compact(slices.Sorted(slices.Values(names))))
}

// youCanMove returns the headline for a ring that stands the migrations.
func (c *Case) youCanMove(a *Answer, going, all int) string {
	guests := format.Count(all, "guest")
	switch {
	case going < all:
		guests = fmt.Sprintf("%d of %s", going, guests)
	case all == 1:
		guests = a.Moves[0].ID
	}

	text := fmt.Sprintf("You can migrate %s from %s to %s", guests, c.fromName, c.toName)
	if a.Time > 0 {
		text += ", in " + a.timeWords()
	}

	return text + "."
}

// roomWords says what the guests take, and what stays available.
func roomWords(plan placement.Plan, going []placement.Move) string {
	var taken int64
	used := map[string]bool{}
	for _, m := range going {
		taken += m.Memory
		used[m.To] = true
	}

	var left []string
	for _, node := range slices.Sorted(maps.Keys(used)) {
		if bytes, known := plan.Left[node]; known {
			left = append(left, format.Bytes(bytes)+" on "+node)
		}
	}

	var sentences []string
	if taken > 0 {
		sentences = append(sentences, "The guests need "+format.Bytes(taken)+" of memory.")
	}
	if len(left) > 0 {
		sentences = append(sentences, "That leaves "+format.Few(left)+" for more guests.")
	}

	return strings.Join(sentences, " ")
}
