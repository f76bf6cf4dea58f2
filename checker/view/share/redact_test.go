package share_test

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestRedactOddNames gives a node, a site, a guest and the cluster names with any character in them.
func TestRedactOddNames(t *testing.T) {
	for inner := range strings.SplitSeq(" |&|-|_|.|/|+|:|,|'|\"|(|<|@|ü|東|. |\\|\u00a0", "|") {
		d := document(t, checkertest.Split, 3, 1)
		r := d.Report
		node := "Zyx" + inner + "wvu"
		site := "R" + inner + "D-Hamburg"
		guest := "kunde" + inner + "qrs"
		if strings.Contains(inner, ". ") {
			node = "Zyx.wvu.example" // A dot in the name of a host begins its domain.
		}

		r.Cluster.Name = "Acme" + inner + "jkl"
		r.Cluster.Nodes[1].Name = node
		r.Cluster.Nodes[1].Site = site
		r.Cluster.Nodes[2].Addresses = []string{"ring.mno.example"}
		r.Outcome.ResetCost = &checker.ResetCost{Names: []string{guest}}
		r.Outcome.Text = format.Textf("site %s, (%s/link0), lock_%s_x and %s. %s", site, node, node, guest, strings.ToUpper(r.Cluster.Name))
		d.Config = "cluster_name: " + r.Cluster.Name + "\ncluster_uuid: 7c1d\nring0_addr: " + node + " # Ms Smith\n"

		d.Redact()
		text, err := json.Marshal(d)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range []string{"zyx", "wvu", "hamburg", "kunde", "qrs", "acme", "jkl", "mno", "7c1d", "smith"} {
			if i := bytes.Index(bytes.ToLower(text), []byte(part)); i >= 0 {
				t.Errorf("with %q: %q remains: %s", inner, part, text[max(0, i-60):i+20])
			}
		}
	}
}

// TestRedactCommonWords: a name that is also a word of the product goes, and the product's own words stay.
func TestRedactCommonWords(t *testing.T) {
	d := document(t, checkertest.Split, 3, 1)
	r := d.Report
	r.Cluster.Name = "pve"
	r.Cluster.Nodes[0].Name = "storage"
	r.Cluster.Nodes[1].Name = "running"
	r.Cluster.Nodes[2].Name = "host-1"
	r.Cluster.Nodes[0].Site = "pve1"
	r.Corosync.Version = "3.1.10-pve1"
	r.Outcome.Text = format.TextOf("storage and host-1 lose quorum, and /etc/pve is read-only")
	d.Config = "cluster_name: pve\nname: storage\n"

	d.Redact()
	got := []string{r.Cluster.Name, r.Cluster.Nodes[0].Name, r.Corosync.State, r.Corosync.Version, r.Outcome.Text.String(), d.Config}
	want := []string{"cluster-1", "host-1", "running", "3.1.10-pve1", "host-1 and host-3 lose quorum, and /etc/pve is read-only", "cluster_name: cluster-1\nname: host-1\n"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if err := share.Page(io.Discard, d); err != nil {
		t.Error(err)
	}
}
