package format

import (
	"strings"
	"testing"
)

func TestLists(t *testing.T) {
	for _, c := range []struct{ names, nodes, few string }{
		{"", "", ""},
		{"a", "a", "a"},
		{"a b c d", "a, b, c and d", "a, b, c and d"},
		{"a b c d e", "5 nodes", "a, b, c and 2 more"},
	} {
		names := strings.Fields(c.names)
		if got := Nodes(names); got != c.nodes {
			t.Errorf("Nodes(%q) = %q, want %q", names, got, c.nodes)
		}
		if got := Few(names); got != c.few {
			t.Errorf("Few(%q) = %q, want %q", names, got, c.few)
		}
	}

	if got := AndMore([]string{"a", "b"}, 0); got != "a, b" {
		t.Errorf("nothing is left out: got %q", got)
	}
}

func TestMargin(t *testing.T) {
	for margin, want := range map[float64]string{-0.2: "0 %", 0: "0 %", 0.001: "1 %", 0.29: "29 %", 0.999: "99 %", 1: "100 %"} {
		if got := Margin(margin); got != want {
			t.Errorf("Margin(%v) = %q, want %q", margin, got, want)
		}
	}
}

func TestCapital(t *testing.T) {
	for _, c := range []struct{ clause, always, ifArticle string }{
		{"", "", ""},
		{"the link is down", "The link is down", "The link is down"},
		{"theo is down", "Theo is down", "theo is down"},
		{"pve1 is down", "pve1 is down", "pve1 is down"},
	} {
		if got := Capital(c.clause); got != c.always {
			t.Errorf("Capital(%q) = %q", c.clause, got)
		}
		if got := CapitalIf(c.clause, "the"); got != c.ifArticle {
			t.Errorf("CapitalIf(%q) = %q", c.clause, got)
		}
	}
}
