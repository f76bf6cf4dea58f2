package agent_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRoughJitter: long and short stalls follow each other before the survey knows the line.
func TestRoughJitter(t *testing.T) {
	tier.Long(t)

	for _, seed := range tier.Series(t, 0, 1, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, slowfault.RoughJitter(seed, 12*time.Minute), 4*time.Hour, func(*slowfault.Result) {})
		})
	}
}
