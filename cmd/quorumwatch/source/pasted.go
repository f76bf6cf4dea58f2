package source

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/pasted"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// readStatus reads the output of Corosync's tools from the file of --status.
func (p *Plan) readStatus() (*pasted.Status, error) {
	text, err := readFileOrStdin(p.Status, p.Stdin, MaxText)
	if err != nil {
		return nil, err
	}

	status, err := pasted.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.statusName(), err)
	}
	return status, nil
}

func (p *Plan) statusName() string {
	if p.Status == "-" {
		return stdinName
	}
	return p.Status
}

// clusterOfStatus returns the cluster that a status is about. Flags may name it. Otherwise it is that of a corosync.conf
// in the same text, or that of this machine if the status fits it, or what the status itself shows.
func (p *Plan) clusterOfStatus(ctx context.Context, l Loader, planned []string) (c whatif.Cluster, err error) {
	status := p.pasted

	switch {
	case p.Config != "" || len(planned) > 0:
		c, err = p.clusterOfFlags(ctx, l, planned)
	case status.Conf != nil:
		c, err = l.fromText("the corosync.conf in "+p.statusName(), status.Conf, nil)
	default:
		// The sites may have names that only the status has.
		if c, err = p.clusterOfFlags(ctx, Loader{Libknet: l.Libknet}, nil); err == nil {
			reason := status.Mismatch(c.Conf)
			switch {
			case reason != "":
				status.Note("%s is not used, because the status does not fit it: %s", c.Conf.File, reason)
			case status.Names(c.Conf):
				status.Note("the status is of this machine's cluster, so %s and what this machine knows are used, too", c.Conf.File)
				return p.clusterOfFlags(ctx, l, planned)
			default:
				status.Note("%s is not used, because the status names neither its cluster nor one of its nodes; --corosync-config uses it", c.Conf.File)
			}
		} else if !errors.Is(err, errNoCorosync) {
			status.Note("this machine's corosync.conf is not used; 'quorumwatch lint' shows what is wrong with it")
		}

		var text []byte
		if text, err = status.DeriveConf(); err == nil {
			c, err = l.fromText(pasted.Derived, text, nil)
		}
	}
	if err != nil {
		return c, err
	}

	if reason := status.Mismatch(c.Conf); reason != "" {
		return c, input.WithHint(fmt.Errorf("%s does not fit %s: %s", p.statusName(), c.Conf.File, reason),
			"use the complete output and the corosync.conf of one cluster; the status alone gives an answer, too")
	}
	return c, nil
}
