package alerts

import (
	"maps"
	"slices"
	"strings"
)

// Labels are the names and values that the user adds to every notification, such as the customer who owns the cluster.
//
// Some receivers identify an alert by its labels. If those changed while the alert is open, it would page again, and the old one would
// never be resolved. Such a receiver returns what it made of the labels as its thread, and so gets that back with each later notification.
type Labels map[string]string

// ClusterLabel is the label that replaces the name of the cluster in notifications.
const ClusterLabel = "cluster"

// Names returns the names in ascending order.
func (l Labels) Names() []string { return slices.Sorted(maps.Keys(l)) }

// String returns the labels as in "customer=acme, stage=test".
func (l Labels) String() string {
	var pairs []string
	for _, name := range l.Names() {
		pairs = append(pairs, name+"="+l[name])
	}

	return strings.Join(pairs, ", ")
}
