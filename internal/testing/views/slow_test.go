package views

import (
	"bytes"
	"html"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const (
	lossText   = "loses 1.5 % of its packets"
	repairText = "the port that drops packets"
)

// withNotedLoss returns a safe cluster whose last node loses packets on link 0.
func withNotedLoss(tolerated bool) (*checker.Report, checker.NodeRef) {
	r := checkertest.Cluster{Nodes: 3, Sites: 1, Links: 2}.Report(time.Now(), checkertest.Healthy)
	r.Standing.Diagnosis = checker.DiagnosisSafe
	node := r.Cluster.Nodes[2].NodeRef

	where := incident.Target{Kind: incident.TargetNetwork, Nodes: []checker.NodeRef{node}, Link: 0}
	text := format.TextOf("the network of " + node.Name + " " + lossText)
	loss := period.Count{Lost: 150, Sent: 10000}
	r.Lines = []period.Line{{Condition: period.Lossy, Loss: loss, Directions: []period.Direction{{From: 1, To: node.ID}, {From: node.ID, To: 1}, {From: 2, To: node.ID}, {From: node.ID, To: 2}}}}
	r.Noted = []checker.Incident{{
		Key: "3@0", Title: text, Cause: incident.Loss, Severity: checker.Info, Tolerated: tolerated,
		Since: r.At.Add(-time.Hour), LastEvidence: r.At.Add(-time.Minute),
		Place:       incident.Place{Side: []uint32{node.ID}, Link: 0},
		Fault:       incident.Fault{Where: where, Text: text},
		Line:        &incident.PersistentFault{Loss: loss},
		Instruction: incident.Instruction{Action: incident.ActionStopLoss, Target: where},
		Advice:      format.TextOf("find " + repairText),
	}}
	if s, i := r.Standing, &r.Noted[0]; tolerated {
		s.Headline, s.Detail = text, format.TextOf("the fault has not ended: repair it this week")
		s.Instruction, s.Advice = i.Instruction, checker.InstructionText(i.Instruction)
	}

	return r, node
}

func frontPage(r *checker.Report) string {
	w := httptest.NewRecorder()
	handler := web.New(web.Config{Report: func() *checker.Report { return r }, History: history.New("")})
	handler.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))

	return html.UnescapeString(w.Body.String())
}

// TestToleratedFault checks that all views say Safe, and still name the fault and its repair.
func TestToleratedFault(t *testing.T) {
	r, node := withNotedLoss(true)

	var nagios, content bytes.Buffer
	if status, err := text.Status(&nagios, r, r.At, false); status != whatif.Good || err != nil {
		t.Errorf("the plug-in answers %v, %v", status, err)
	}
	if err := text.Text(&content, r); err != nil {
		t.Fatal(err)
	}

	for name, shown := range map[string]string{
		"page": frontPage(r), "banner": view.CurrentHeadline(r, r.At).Line(), "plug-in": nagios.String(), "text": content.String(),
	} {
		shown = strings.Join(strings.Fields(shown), " ")
		for _, want := range []string{"Safe. The network of " + node.Name + " " + lossText, repairText, "has not ended"} {
			if !strings.Contains(shown, want) {
				t.Errorf("the %s lacks %q", name, want)
			}
		}
	}

	faults := view.NewMap(r).Sites[0].Faults()
	if want := "link 0 at " + node.Name + " has 1.5 % packet loss both ways"; len(faults) != 1 || faults[0].Text != want {
		t.Errorf("the map has %+v, want %q", faults, want)
	}

	in, err := present.Input(whatif.Cluster{}, present.Evidence{Report: r, AgentNow: r.At})
	if err != nil || len(in.Cluster.Present.Slow) != 1 {
		t.Errorf("check starts from %+v, %v", in.Cluster.Present, err)
	}
}

// TestFaultTooNewToTell checks that such a fault is only a hint.
func TestFaultTooNewToTell(t *testing.T) {
	r, _ := withNotedLoss(false)

	if page := frontPage(r); !strings.Contains(page, lossText) || strings.Contains(page, repairText) {
		t.Error("the page must name the fault, and ask for nothing")
	}
	if h := view.CurrentHeadline(r, r.At); h.State != checker.Safe || strings.Contains(h.Line(), lossText) {
		t.Errorf("the banner is %q", h.Line())
	}
}

// TestLineWithoutIncident: the map marks a line whose round trips grow, while the cluster is still Safe.
func TestLineWithoutIncident(t *testing.T) {
	const ms = checker.Seconds(time.Millisecond)

	r := checkertest.Cluster{Nodes: 2, Sites: 2, Links: 2}.Report(time.Now(), checkertest.Healthy)
	r.Lines = []period.Line{{
		Directions: []period.Direction{{From: 1, To: 2}, {From: 2, To: 1}}, Condition: period.Delayed, From: r.At.Add(-time.Minute), Growing: true,
		RoundTrip: period.Trips{Usual: 2 * ms, Typical: 100 * ms, High: 162 * ms},
	}}

	if wires := view.NewMap(r).Lines[0].Wires; !wires[0].Faulty() || wires[0].State != "delays packets by up to 160 ms" || wires[1].Faulty() {
		t.Errorf("the map has %+v", wires)
	}
}
