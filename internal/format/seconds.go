package format

import (
	"fmt"
	"strconv"
	"time"
)

// Seconds is a duration that is a number of seconds in JSON.
type Seconds time.Duration

// Duration returns s as a time.Duration.
func (s Seconds) Duration() time.Duration { return time.Duration(s) }

// String prints s as time.Duration does.
func (s Seconds) String() string { return time.Duration(s).String() }

// MarshalJSON writes s as a number of seconds, exact to the nanosecond.
func (s Seconds) MarshalJSON() ([]byte, error) {
	return strconv.AppendFloat(nil, time.Duration(s).Seconds(), 'f', -1, 64), nil
}

// UnmarshalJSON reads a number of seconds.
func (s *Seconds) UnmarshalJSON(b []byte) error {
	f, err := strconv.ParseFloat(string(b), 64)
	if err != nil {
		return fmt.Errorf("seconds: %q: not a number", b)
	}
	if f > 9e9 || f < -9e9 {
		return fmt.Errorf("seconds: %q: out of range", b)
	}
	whole := time.Duration(f) * time.Second
	rest := (f - float64(time.Duration(f))) * 1e9
	if rest < 0 {
		rest -= 0.5
	} else {
		rest += 0.5
	}
	*s = Seconds(whole + time.Duration(rest))
	return nil
}
