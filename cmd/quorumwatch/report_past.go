package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// pastFlags are the flags with which report writes a sheet or the month, instead of the whole report.
type pastFlags struct {
	incident, at         string
	peer, link, since    string
	all, provider, month bool
}

func (f *pastFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.incident, "incident", "", "write the post-mortem or the provider report for the newest incident with this `key`, or 'last' for the newest of all")
	flags.BoolVar(&f.provider, "provider", false, "with --incident: write the provider report for an outage too, instead of its post-mortem")
	flags.StringVar(&f.at, "at", "", "with --incident: take the one around this `time` instead of the newest; with --month: the calendar month, such as 2026-11")
	flags.StringVar(&f.peer, "peer", "", "write the provider report for the path to this `node` or address")
	flags.StringVar(&f.link, "link", "", "write the provider report for a path on the link with this `number` (default: the worst)")
	flags.StringVar(&f.since, "since", "", "write the provider report for the period since this `time` (default: 1h): "+sinceExamples)
	flags.BoolVar(&f.all, "all", false, "with --incident: write the provider report, with the impact on the cluster and all events")
	flags.BoolVar(&f.month, "month", false, "write the 30-day report: outages, guest downtime, token margin by hour, and figures before and after each change")
}

// request returns the path and the query of what the flags ask for. The path is empty if they ask for nothing.
func (f *pastFlags) request() (path string, query url.Values, err error) {
	query = url.Values{}
	for name, value := range map[string]string{"incident": f.incident, "peer": f.peer, "link": input.LinkNumber(f.link)} {
		if value != "" {
			query.Set(name, value)
		}
	}
	for name, value := range map[string]string{"at": f.at, "since": f.since} {
		if value == "" {
			continue
		}

		instant, err := timeParameter(name, value)
		if err != nil {
			return "", nil, err
		}
		query.Set(name, instant)
	}

	switch {
	case f.incident == "" && f.provider:
		return "", nil, usage("add --incident "+archive.Newest+", or a key from 'quorumwatch incidents'", "--provider needs --incident")
	case f.incident == "" && ((f.at != "" && !f.month) || f.all):
		return "", nil, usage("add --incident "+archive.Newest+", or a key from 'quorumwatch incidents'", "--at and --all need --incident")
	case f.incident != "" && f.since != "":
		return "", nil, usage("an incident has its own period; --at selects an earlier one", "--incident and --since cannot be combined")
	case f.month && f.incident+f.peer+f.link+f.since != "":
		return "", nil, usage("the 30-day report covers all paths and incidents", "--month cannot be combined with the flags of a provider report")
	case f.month:
		if _, err := time.Parse("2006-01", f.at); err == nil {
			query.Set("at", f.at) // Midnight in this host's zone may be in the previous month on the agent's node.
		}
		return "/api/v1/month", query, nil
	case len(query) == 0:
		return "", nil, nil
	}

	if f.all {
		query.Set("cost", "true")
	}
	if f.incident != "" && !f.provider && !f.all && f.peer+f.link == "" {
		query.Set(page.ReportParameter, page.PostMortemReport)
	}
	return "/api/v1/sheet", query, nil
}

// writePast downloads a sheet or the month, and writes it as html, json or yaml.
func (p *process) writePast(ctx context.Context, from agentFlag, path string, query url.Values, format string) error {
	agent, err := p.openAgent(ctx, from)
	if err != nil {
		return err
	}

	if format == "html" {
		query.Set("format", format)
	}
	var answer bytes.Buffer
	err = agent.Get(ctx, path+"?"+query.Encode(), agentapi.Slow, func(body io.Reader) error {
		_, err := answer.ReadFrom(body)
		return err
	})

	switch {
	case err != nil:
		return err
	case format == "json":
		return text.JSON(p.out, json.RawMessage(answer.Bytes()))
	case format == "yaml":
		return writeYAML(p.out, json.RawMessage(answer.Bytes()))
	case !isTerminal(p.out):
		_, err := answer.WriteTo(p.out)
		return err
	}

	name := fmt.Sprintf("quorumwatch-%s-%s.html", filepath.Base(path), time.Now().Format("20060102-150405"))
	if err := os.WriteFile(name, answer.Bytes(), 0o600); err != nil {
		return err
	}
	_, err = fmt.Fprintln(p.out, name)
	return err
}
