package rules

import (
	"encoding/json"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestExampleRulesMargin: Prometheus' rules call the same margin low as the agent does.
func TestExampleRulesMargin(t *testing.T) {
	text, err := os.ReadFile("../../../examples/prometheus/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	limits := regexp.MustCompile(`quorumwatch_margin:min < (\S+)`).FindAllStringSubmatch(string(text), -1)
	if len(limits) == 0 {
		t.Error("no rule has a limit for the margin")
	}
	for _, m := range limits {
		if limit, _ := strconv.ParseFloat(m[1], 64); limit != lowMargin {
			t.Errorf("%s, want %v", m[0], lowMargin)
		}
	}
}

// TestExampleBoardMargin: Grafana's board warns of the same margin as the agent does.
func TestExampleBoardMargin(t *testing.T) {
	text, err := os.ReadFile("../../../examples/grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			Title       string
			FieldConfig struct {
				Defaults struct {
					Thresholds struct{ Steps []struct{ Value float64 } }
				}
			}
		}
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	found := false
	for _, p := range board.Panels {
		if !strings.HasPrefix(p.Title, "Margin") {
			continue
		}
		found = true
		if steps := p.FieldConfig.Defaults.Thresholds.Steps; len(steps) == 0 || steps[len(steps)-1].Value != lowMargin {
			t.Errorf("panel %q: thresholds %v, want %v as the last", p.Title, steps, lowMargin)
		}
	}
	if !found {
		t.Error("no panel shows the margin")
	}
}
