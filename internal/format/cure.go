package format

import (
	"fmt"
	"strings"
	"time"
)

// Setting words edits of corosync.conf. If they delay a failover, it adds that price.
func Setting(set []string, failover, before Seconds) string {
	var edits []string
	for _, edit := range set {
		edits = append(edits, editText(edit))
	}
	if failover <= before {
		return List(edits)
	}

	seconds := func(s Seconds) float64 { return s.Duration().Round(time.Second).Seconds() }

	return fmt.Sprintf("%s (a failed node is then noticed after %.0f s instead of %.0f)", List(edits), seconds(failover), seconds(before))
}

// editText words an edit such as "totem.interface.*.knet_ping_interval=200".
func editText(edit string) string {
	key, value, _ := strings.Cut(edit, "=")
	parts := strings.Split(key, ".")
	name := parts[len(parts)-1]

	where := "in the section totem"
	switch link := parts[max(len(parts)-2, 0)]; {
	case link == "*":
		where = "for each interface"
	case len(parts) > 2:
		where = "for interface " + link
	}

	if value == "" {
		return fmt.Sprintf("remove `%s` %s", name, where)
	}
	return fmt.Sprintf("set `%s: %s` %s", name, value, where)
}
