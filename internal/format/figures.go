package format

import (
	"fmt"
	"time"
)

// Loss formats a share of lost packets. Around 0.1 % one decimal would be too coarse.
func Loss(ratio float64) string {
	if ratio >= 0.001 && ratio < 0.00995 {
		return fmt.Sprintf("%.2f %%", 100*ratio)
	}

	return Percent(ratio)
}

// RoundWait rounds a wait, which changes with each packet.
func RoundWait(wait Seconds) time.Duration {
	switch d := wait.Duration(); {
	case d < 30*time.Millisecond:
		return d.Round(time.Millisecond)
	case d < time.Second:
		return d.Round(10 * time.Millisecond)
	default:
		return d.Round(100 * time.Millisecond)
	}
}
