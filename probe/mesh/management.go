package mesh

import "slices"

// ForManagement returns the bulletin for the management network, which more people can read than Corosync's links. It lacks
// everything that can name a guest: the inventory, tasks, and what operators have typed. It also lacks the deliveries, so
// that it adds nothing to the measurements of any path.
func (v PeerStatus) ForManagement() PeerStatus {
	v.Inventory, v.Silence, v.Acknowledged = Inventory{}, Silence{}, nil
	v.Counters, v.DeliveryWindow = nil, DeliveryWindow{} // The owner of a counter may be the interface of a guest.

	v.Paths = slices.Clone(v.Paths)
	for k := range v.Paths {
		p := &v.Paths[k]
		p.In, p.Out, p.KnetTurn = Record{}, nil, 0
	}

	v.Queues = slices.Clone(v.Queues)
	for k := range v.Queues {
		q := &v.Queues[k]
		q.Task, q.TaskFor, q.Rate, q.Load = "", 0, 0, ""
	}

	return v
}
