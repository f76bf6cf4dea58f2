package incident

import "testing"

func TestCauseOf(t *testing.T) {
	for number, want := range map[uint8]Cause{0: Unknown, 2: Cut, 9: Corosync, uint8(causes): Unknown, 255: Unknown} {
		if got := CauseOf(number); got != want {
			t.Errorf("CauseOf(%d) = %d, want %d", number, got, want)
		}
	}
}
