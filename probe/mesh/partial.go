package mesh

import "slices"

// WithEarlierPaths returns a decoded PeerStatus with the healthy paths that had no room in it. They come from the result
// for the PeerStatus before, and have no deliveries. If the missing paths may be in trouble, they stay missing.
func (v PeerStatus) WithEarlierPaths(earlier *PeerStatus) PeerStatus {
	missingAreHealthy := countTroubled(v.Paths, v.DeliveryWindow) < len(v.Paths)
	if !v.Partial || !missingAreHealthy || v.ConfigVersion != earlier.ConfigVersion {
		return v
	}

	all := slices.Clone(v.Paths)
	for _, p := range earlier.Paths {
		if _, has := slices.BinarySearchFunc(v.Paths, p, comparePaths); !has && p.State == Up && !p.KnetDown {
			p.In, p.Out, p.KnetTurn = Record{}, nil, 0
			all = append(all, p)
		}
	}
	slices.SortFunc(all, comparePaths)

	v.Paths = all
	return v
}
