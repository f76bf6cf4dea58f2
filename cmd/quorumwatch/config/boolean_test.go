package config

import (
	"fmt"
	"testing"
)

// TestBooleans: a receiver's switches take the three spellings that YAML has for each value.
func TestBooleans(t *testing.T) {
	read := func(value string) (resolved, updates bool, err error) {
		const format = `alerts: {receivers: [{type: webhook, url: "http://a/", send_resolved: %s, send_updates: %[1]s}]}`

		c, err := Local{text: fmt.Appendf(nil, format, value)}.With(nil)
		if err != nil {
			return false, false, err
		}
		_, declines := c.Alerts.Receivers[0].Notifier.(withoutUpdates)
		return c.Alerts.Receivers[0].SendResolved, !declines, nil
	}

	for value, want := range map[string]bool{"false": false, "False": false, "FALSE": false, "true": true, "True": true, "TRUE": true} {
		if resolved, updates, err := read(value); err != nil || resolved != want || updates != want {
			t.Errorf("%s: %t, %t, %v", value, resolved, updates, err)
		}
	}
	if _, _, err := read("flase"); err == nil {
		t.Error("a misspelled value is accepted")
	}
}
