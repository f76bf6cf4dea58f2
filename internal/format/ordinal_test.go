package format

import "testing"

func TestOrdinal(t *testing.T) {
	for n, want := range map[int]string{2: "2nd", 3: "3rd", 4: "4th", 11: "11th", 20: "20th", 21: "21st", 112: "112th"} {
		if got := Ordinal(n); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
