package agent

import (
	"slices"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// firewall keeps the rules that let the probes pass, and tells them to the operator. Only the judge uses it.
type firewall struct {
	guard *portGuard
	port  uint16 // It is the configured port for probes.

	plan  *plan // The rules were made for this plan and these ports.
	ports *corosyncPorts
	rules checker.Firewall

	logged []string // The log has these pieces of advice.
}

// rulesFor returns the rules for the ports that are in use.
func (f *firewall) rulesFor(p *plan) checker.Firewall {
	taken := f.guard.Latest()
	if p == nil || (p == f.plan && taken == f.ports) {
		return f.rules
	}

	rules := taken.Firewall(f.port, p.addresses)
	f.plan = p
	f.ports = taken
	f.rules = checker.Firewall{File: corosync.FirewallFile, In: rules.In, Out: rules.Out}
	return f.rules
}

// log writes the finding about a firewall to the log, once for each set of rules.
func (f *firewall) log(log *zerolog.Logger, r *checker.Report) {
	for i := range r.Findings {
		d := &r.Findings[i]
		if d.Code == checker.CodeFirewall && !slices.Contains(f.logged, d.Advice) {
			f.logged = append(f.logged, d.Advice)
			log.Warn().Str("code", d.Code).Msg(d.Title.String() + "; " + d.Advice)
		}
	}
}
