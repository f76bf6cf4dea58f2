package message

import (
	"cmp"
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// labelsLength is the room for the values of labels in a subject. The text has them in full.
const labelsLength = 40

// origin names the cluster in a subject, with the values of the user's labels: "pve (acme, test)".
func (d *draft) origin() string {
	name := oneLine(cmp.Or(d.Labels[alerts.ClusterLabel], d.Report.Cluster.Name, d.Report.Node.Name, "cluster"))

	var values []string
	for _, label := range d.Labels.Names() {
		if label != alerts.ClusterLabel {
			values = append(values, d.Labels[label])
		}
	}
	if len(values) == 0 {
		return name
	}

	return name + " (" + format.Clip(strings.Join(values, ", "), labelsLength) + ")"
}
