package placement

import (
	"cmp"
	"slices"
)

// makeRoom plans a node for each guest of some stopping nodes, and marks those that HA could take to a node without room.
func (ch *choice) makeRoom(stopping []string) {
	guests := slices.DeleteFunc(slices.Clone(ch.guests), func(g *guest) bool {
		return g.State == Down || !slices.Contains(stopping, g.Node)
	})

	free := ch.room()
	for _, g := range guests {
		ch.narrow(g, byMigration, free)
		ch.narrow(g, byRecovery, free)
	}
	ch.packWay(guests, byMigration, free, func(g *guest) []string { return ch.exits(g, stopping) })
	ch.spread(guests, stopping, free)

	for _, g := range guests {
		g.risk = riskAmong(ch.gapsOn(g, g.needs.Move.among(ch.candidates(g).likely), byMigration))
	}
}

// exits returns the nodes on which a guest may end when its node is emptied.
func (ch *choice) exits(g *guest, stopping []string) []string {
	if g.State == Unmanaged {
		nodes, _ := ch.byHand(g, ch.open)
		return nodes
	}
	if g.State == Failed {
		return nil
	}

	c := ch.candidates(g)
	if nodes := ch.destinations(g, c, stopping); len(nodes) > 0 {
		return nodes
	}

	return g.needs.Move.among(c.likely)
}

// spread marks the guests that may overload a node if HA chooses for them, since it does not look at the room. It takes
// the largest first, and counts on the planned node for those that can be sent there, until the rest fits anywhere.
func (ch *choice) spread(guests []*guest, stopping []string, free room) {
	// chosen has the guests for which HA chooses, with its choice.
	chosen := map[*guest][]string{}
	var order []*guest
	for _, g := range guests {
		c := ch.candidates(g)
		fate, _ := ch.move(g, c)
		sent := ch.strays(g, c) && len(ch.destinations(g, c, stopping)) > 0
		if g.active() && fate.Moves() && !sent {
			chosen[g], order = c.likely, append(order, g)
		}
	}

	left := ch.worstCase(guests, byMigration, free, func(g *guest) []string {
		if chosen[g] != nil || g.planned() == "" {
			return chosen[g]
		}

		return []string{g.planned()}
	})

	slices.SortStableFunc(order, func(a, b *guest) int { return cmp.Compare(b.bundle.memory(), a.bundle.memory()) })
	for _, g := range order {
		if !slices.Contains(ch.destinations(g, ch.candidates(g), stopping), g.planned()) {
			continue
		}

		g.crowds = ch.crowding(g, chosen[g], byMigration, left)
		for _, node := range chosen[g] {
			if g.crowds != "" && node != g.planned() {
				left.giveBack(node, ch.try(g, node, byMigration).load)
			}
		}
	}

	for _, g := range order {
		g.crowds = cmp.Or(g.crowds, ch.crowding(g, chosen[g], byMigration, left))
	}
}
