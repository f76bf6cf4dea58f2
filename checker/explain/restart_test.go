package explain

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

func TestOrderOfRestarts(t *testing.T) {
	const (
		rolling  = "^disarm HA; then restart Corosync on one node at a time.*arm HA again"
		together = "^disarm HA; then stop Corosync on all nodes.*arm HA again"
		address  = "new config has different address for link 0 (addr changed from 192.0.2.1 to 192.0.2.7). Internal value was NOT changed."
	)
	modified := func(key string) string {
		return "Modified entry '" + key + "' in corosync.conf cannot be changed at run-time"
	}

	for _, test := range []struct {
		lines []string
		want  string
	}{
		{[]string{modified("totem.transport")}, together},
		{[]string{modified("totem.crypto_cipher")}, together},
		{[]string{modified("totem.ip_version")}, together},
		{[]string{modified("totem.cluster_name")}, together},
		{[]string{modified("totem.netmtu")}, rolling},
		{[]string{modified("system.priority")}, rolling},
		{[]string{modified("totem.netmtu"), modified("totem.transport")}, together},
		{[]string{address}, together},
		{[]string{"New config has different knet transport for link 0. Internal value was NOT changed."}, together},
	} {
		var l Logs
		file := l.File()
		for _, line := range test.lines {
			file.Add(logs.New(time.Date(2026, 3, 3, 10, 14, 9, 0, time.UTC), "oak", "corosync", line))
		}

		r := l.Explain()
		if !slices.ContainsFunc(r.Advice, regexp.MustCompile(test.want).MatchString) || strings.Contains(strings.Join(r.Answer, " "), "not in the line") {
			t.Errorf("%q: %q, %q", test.lines, r.Answer, r.Advice)
		}
	}
}

// TestNoRestartWithoutHA: each step in the tables that restarts Corosync says what to do about HA.
func TestNoRestartWithoutHA(t *testing.T) {
	restarts := regexp.MustCompile(`(?i)(restart|stop) corosync($|[^-])`)
	check := func(step string) {
		if restarts.MatchString(step) && !strings.Contains(step, "{restartCaution}") && !strings.Contains(step, "has HA guests") {
			t.Errorf("%q says nothing about HA", step)
		}
	}

	for _, c := range slices.Concat(causes, asides, ringSymptoms, hangSymptoms) {
		if slices.Contains(c.pveAdvice, fencedAnyway) {
			continue
		}
		for _, step := range slices.Concat(c.advice, c.pveAdvice) {
			check(step)
		}
	}
	for _, row := range slices.Concat(meanings, refinements) {
		check(row.remedy)
	}
}
