package feedback

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"reflect"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/secrets"
)

// TestPlanted searches the file and its trace for secrets that were in every text.
func TestPlanted(t *testing.T) {
	for seed := range uint64(100) {
		o, in := secrets.New(seed), privateInput(t)
		fill(reflect.ValueOf(in.Incident).Elem(), o.Plant("the link is down"))
		fill(reflect.ValueOf(&in.Log).Elem(), o.Plant("the link is down"))
		in.Incident.Fault.Where, in.Incident.Result.Side = incident.Target{Sites: []string{o.Any()}}, nil

		in.Report.Cluster.Name, in.Report.Cluster.Nodes[1].Name, in.Report.Cluster.Nodes[1].Site = o.Any(), o.Any(), o.Any()
		in.Trace.Nodes[0].Site, in.Trace.Marks[1].Kind, in.Trace.Marks[1].Text = o.Any(), o.Any(), o.Any()
		in.Journal.Setup.Settings["totem."+o.Word()], in.Journal.Setup.Settings["totem.token"] = "5", o.Any()
		in.Journal.Setup.Versions["Linux"] += o.Word()

		_, f, _ := published(t, in)
		z, err := gzip.NewReader(bytes.NewReader(f.Trace))
		if err != nil {
			t.Fatal(err)
		}
		unpacked, _ := io.ReadAll(z)
		o.Check(t, "the trace", unpacked)

		f.Trace = nil
		text, _ := json.Marshal(f)
		o.Check(t, "the file", text)
	}
}
