package input

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

// withDays matches a duration that begins with days. Its groups are the number of days and the rest.
var withDays = regexp.MustCompile(`^(\d+(?:\.\d+)?)d(\d.*)?$`)

// ParseDuration is time.ParseDuration with one more unit: a duration may begin with days of 24 hours, as in 7d or 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	parts := withDays.FindStringSubmatch(text)
	if parts == nil {
		return time.ParseDuration(text)
	}

	asHours, daysErr := time.ParseDuration(parts[1] + "h")
	rest, restErr := time.ParseDuration("0s" + parts[2])
	if daysErr != nil || restErr != nil || asHours > (math.MaxInt64-rest)/24 {
		return 0, fmt.Errorf("invalid duration %q", text)
	}

	return 24*asHours + rest, nil
}

// namedLink matches a link as Proxmox VE and the answers write it. Its group is the number.
var namedLink = regexp.MustCompile(`^(?i:link) ?(\d+)$`)

// LinkNumber returns "1" for "link1" and "link 1". It returns any other text unchanged, so that an error can quote it.
func LinkNumber(text string) string {
	if parts := namedLink.FindStringSubmatch(strings.TrimSpace(text)); parts != nil {
		return parts[1]
	}

	return text
}
