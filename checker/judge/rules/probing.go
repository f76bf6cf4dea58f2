package rules

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe"
)

// dropsMany is the number of discarded packets per minute at which they become a warning.
const dropsMany = 60

// ruleProbing reports unauthenticated probes and discarded packets.
func ruleProbing(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	if f.In.Probing.Unauthenticated {
		all = append(all, checker.Finding{
			Code:     checker.CodeUnauthenticated,
			Severity: checker.Info,
			Subject:  f.Local.Name,
			Title:    format.Textf("probes are not authenticated: anybody on the network could forge answers"),
		})
	}

	for _, d := range f.Drops {
		if d.PerMinute > 0 {
			all = append(all, dropFinding(cmp.Or(d.Reason, "unknown"), d.PerMinute))
		}
	}
	return all
}

func dropFinding(reason string, n uint64) checker.Finding {
	packets := format.Plural(int(n), "packet was", "packets were")
	found := checker.Finding{
		Code:     checker.CodeProbeDrops,
		Severity: finding.Grade(n >= dropsMany),
		Subject:  reason,
		Title:    format.Textf("%d probe %s discarded in a minute: %s", n, packets, reason),
		Evidence: format.Values{"reason": reason, "per_minute": n},
	}

	if reason == probe.KernelDropped.String() {
		found.Title = format.Textf("the kernel discarded %d packets for the probe port in a minute: "+
			"their checksum was wrong, or the buffer was full", n)
		found.Advice = "somebody is flooding the port, or this host is overloaded; " +
			"the firewall should open it to the cluster's nodes only. " +
			"To see the senders: tcpdump -ni any udp port " + checker.ProbePort
	}
	if reason == probe.SendFailed.String() {
		found.Advice = "this host could not send its replies: its port is congested or down, or its firewall refuses them"
	}
	return found
}

// ruleKey reports a key for probes that cannot be used.
func ruleKey(f *facts.Facts) []checker.Finding {
	if f.In.KeyErr == "" {
		return nil
	}

	return []checker.Finding{{
		Code:     checker.CodeProbeKey,
		Severity: checker.Warning,
		Subject:  "key",
		Title:    format.Textf("the probe key cannot be used: %s", f.In.KeyErr),
	}}
}
