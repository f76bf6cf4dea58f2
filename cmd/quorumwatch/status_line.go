package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/banner"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// lineWait is the time for all the work of status --line. With the start and the end of the process, a login waits
// less than 0.3 s.
const lineWait = 200 * time.Millisecond

// unknownLine returns the answer for a cluster whose state is unknown.
func unknownLine(status whatif.Answer, reason string) banner.Line {
	return banner.Line{Text: view.UnknownHeadline(reason).Line(), Status: status}
}

// runLine prints one line unless the cluster is Safe.
func (s *statusRun) runLine(ctx context.Context) error {
	if len(s.agents) > 1 {
		return usage("leave out --line to get a line for each cluster", "--line takes only one --agent")
	}

	answer, err := s.findLine(ctx)
	if err != nil {
		return err
	}

	if answer.Text != "" {
		_, err = fmt.Fprintln(s.out, "quorumwatch:", answer.Text)
	}
	if err == nil && answer.Status != whatif.Good {
		return statusError(answer.Status)
	}

	return err
}

// findLine returns the line that this node's agent keeps in a file, or else asks an agent.
func (s *statusRun) findLine(ctx context.Context) (banner.Line, error) {
	if s.meansOwnAgent() {
		if line, ok := banner.Read(s.bannerFile, time.Now()); ok {
			return line, nil
		}
	}

	wait := cmp.Or(s.timeout, lineWait)
	line, err := within(ctx, wait, func(ctx context.Context) (banner.Line, error) { return s.askLine(ctx, wait) })
	if errors.Is(err, context.DeadlineExceeded) {
		return unknownLine(whatif.Bad, "The agent did not answer in time; try 'quorumwatch status'"), nil
	}

	return line, err
}

// meansOwnAgent reports whether no flag or variable can lead to another agent than the one that runs as a service.
func (s *statusRun) meansOwnAgent() bool {
	isSetting := func(variable string) bool { return strings.HasPrefix(variable, "QUORUMWATCH_") }

	return !s.agents.named() && s.configFile == "" && !slices.ContainsFunc(s.environ, isSetting)
}

// askLine asks the named agent, or else this node's: a login is not about the other configured clusters.
func (s *statusRun) askLine(ctx context.Context, wait time.Duration) (banner.Line, error) {
	agent, mayBeAlone, err := s.lineAgent(ctx)
	if err != nil {
		return banner.Line{}, err
	}

	reading, err := agent.Read(ctx, wait)
	failure, failed := errors.AsType[*agentapi.Error](err)

	switch {
	case mayBeAlone && (err != nil || len(reading.Report.Cluster.Nodes) == 0):
		return banner.Line{}, nil
	case errors.Is(err, syscall.ECONNREFUSED) && !s.agents.named():
		return unknownLine(whatif.Bad, "The agent is not running; start it with '"+agentapi.StartCommand+"'"), nil
	case failed && !errors.Is(err, context.DeadlineExceeded):
		return unknownLine(whatif.Bad, "There is no report: "+failure.Brief), nil
	case err != nil:
		return banner.Line{}, err
	}

	var answer banner.Line
	err = text.Guard(func() (err error) {
		answer, err = banner.Of(reading.Report, reading.At)
		return err
	})
	if err != nil {
		return unknownLine(whatif.Unknown, "There is no report: "+err.Error()), nil
	}

	return answer, nil
}

// lineAgent returns the agent to ask, and whether it is that of a host without a corosync.conf. Such a host may still
// reach a cluster through a tunnel.
func (s *statusRun) lineAgent(ctx context.Context) (agent *agentapi.Agent, mayBeAlone bool, err error) {
	if s.agents.named() {
		agent, err = s.openAgent(ctx, s.agents)
		return agent, false, err
	}

	c, err := s.clientConfig()
	if err != nil {
		return nil, false, err
	}

	agent, err = s.ownAgentOf(c)

	return agent, inNoCluster(c), err
}

// inNoCluster reports whether this host has no corosync.conf. It does not look into /etc/pve, which may hang.
func inNoCluster(c config.Config) bool {
	_, err := os.Stat(c.Corosync.ConfigFile)

	return errors.Is(err, fs.ErrNotExist)
}

// within returns the result of work, or the error of the context if that takes too long. Work that cannot be
// interrupted, such as reading a file, then continues until the process ends.
func within[T any](ctx context.Context, limit time.Duration, work func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := work(ctx)
		done <- result{value, err}
	}()

	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
