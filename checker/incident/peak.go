package incident

import "slices"

// Peak is the greatest extent of a condition. Nodes recover one after the other, so the last state of a condition names only the
// slowest.
type Peak struct {
	// Cause is the worst one that it has had.
	Cause Cause `json:"cause"`

	// Nodes have had that cause at some time, ascending.
	Nodes []uint32 `json:"nodes,omitempty"`

	// Everywhere says that all running nodes had it at once.
	Everywhere bool `json:"everywhere,omitempty"`
}

// with adds one state of a condition. Among causes that share a key, the lower value is the worse cause.
func (p Peak) with(state Peak) Peak {
	switch {
	case len(p.Nodes) == 0, state.Cause < p.Cause:
		return state
	case state.Cause > p.Cause:
		return p
	}

	nodes := slices.Concat(p.Nodes, state.Nodes)
	slices.Sort(nodes)

	return Peak{Cause: p.Cause, Nodes: slices.Compact(nodes), Everywhere: p.Everywhere || state.Everywhere}
}
