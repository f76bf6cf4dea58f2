package scenario

import (
	"math/rand/v2"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
)

// TestEveryQuestionIsCarriedOut checks that no question of the table escapes the comparison with the daemons.
func TestEveryQuestionIsCarriedOut(t *testing.T) {
	c := Cluster{Sites: []int{2, 2}, Links: 2, Device: &Device{}}
	p := &player{Cluster: c}

	// TestRealPreflight stops sites; a generated scenario may not know its sites yet.
	done := map[string]bool{preflight.KindOf(c.SiteWork(SiteName(0)).Question).Name: true}

	random := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		done[preflight.KindOf(p.drawWork(random, c.all()).Question).Name] = true
	}

	for _, kind := range preflight.Kinds() {
		if !kind.Migration && !done[kind.Name] {
			t.Errorf("drawWork never asks %q", kind.Name)
		}
	}
}
