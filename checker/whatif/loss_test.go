package whatif

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestLossAgainstCorosync checks that the token losses that plan computes are within a factor of two of those of real daemons, given the
// uncertainty of the measurement.
func TestLossAgainstCorosync(t *testing.T) {
	tier.Nightly(t)

	file, err := os.Open("../../internal/testing/proof/testdata/measured.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cells := 0
	for lines := json.NewDecoder(file); lines.More(); {
		var c struct {
			Cell                            string
			Nodes                           []int
			Links, Token, Runs, Disruptions int
			Seconds                         float64
		}
		if err := lines.Decode(&c); err != nil {
			t.Fatal(err)
		}
		var percent float64
		if _, err := fmt.Sscanf(c.Cell, "loss %g", &percent); err != nil {
			continue // a cut
		}
		cells++
		token, coefficient := c.Token, 0
		if token == 0 { // as pvecm configures it
			token, coefficient = 3000, 125
		}
		sites := ""
		for i, n := range c.Nodes {
			sites += fmt.Sprintf("%c:%d,", 'a'+i, n)
		}
		cluster := planned(t, strings.TrimSuffix(sites, ","), c.Links, Changes{Set: []string{
			fmt.Sprintf("totem.token=%d", token), fmt.Sprintf("totem.token_coefficient=%d", coefficient),
		}})
		cluster.FastDataUp = totem.FastDataUp("1.25") // as in the laboratory
		network, err := Network{RTT: []string{"10ms"}, Loss: []string{fmt.Sprint(percent / 100)}}.of(&cluster)
		if err != nil {
			t.Fatal(err)
		}
		real := forecast.RateOf(float64(c.Disruptions), time.Duration(c.Seconds*float64(c.Runs)*float64(time.Second)))
		model := forecast.Assume(cluster.Cluster, network.lines(), rand.New(rand.NewPCG(1, 1)), DefaultRuns)
		if model == nil || model.PerHour < real.Low/2 || model.PerHour > real.High*2 {
			t.Errorf("%+v: Corosync lost the token %s, the model %s", c, real, model)
		}
	}
	if cells < 38 {
		t.Errorf("%d cells", cells)
	}
}
