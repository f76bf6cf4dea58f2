package placement

import "slices"

// Recovery is what becomes of a guest of HA after its node was fenced.
type Recovery struct {
	ID, Node string

	// Fate is Restart, Stopped or Unknown.
	Fate Fate
}

// Fence returns what becomes of HA's guests if nodes are lost, and the others keep quorum.
func (c *Cluster) Fence(lost []string) []Recovery {
	if c.Disarm != "" {
		return nil
	}

	fates := [...]Fate{surely: Restart, perhaps: Unknown, never: Stopped}
	ch := c.without(lost)

	var all []Recovery
	for _, g := range ch.guests {
		if g.active() && slices.Contains(lost, g.Node) {
			sure, _ := ch.reaches(ch.candidates(g), g.needs.Start)
			all = append(all, Recovery{g.id, g.Node, fates[sure]})
		}
	}

	return all
}
