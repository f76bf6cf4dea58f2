package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/report"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/config"
	"github.com/quorumwatch/quorumwatch/internal/reports/client"
	"github.com/quorumwatch/quorumwatch/internal/reports/story"
	"github.com/quorumwatch/quorumwatch/internal/ui/overview"
)

// lineWait is the time for all the work of status --line. With the start and the end of the process, a login waits
// less than 0.3 s.
const lineWait = 200 * time.Millisecond

// lineAnswer is what status --line prints, and its exit status.
type lineAnswer struct {
	// text is empty if there is nothing to say.
	text string

	status whatif.Answer
}

// unknownLine returns the answer for a cluster whose state is unknown.
func unknownLine(status whatif.Answer, reason string) lineAnswer {
	return lineAnswer{text: story.UnknownLine(reason).Text, status: status}
}

// runLine prints one line unless the cluster is Safe.
func (s *statusRun) runLine(ctx context.Context) error {
	if len(s.agents) > 1 {
		return usage("leave out --line to get a line for each cluster", "--line takes only one --agent")
	}

	wait := cmp.Or(s.timeout, lineWait)
	answer, err := within(ctx, wait, func(ctx context.Context) (lineAnswer, error) { return s.askLine(ctx, wait) })
	if errors.Is(err, context.DeadlineExceeded) {
		answer, err = unknownLine(whatif.Bad, "The agent does not answer in time; try 'quorumwatch status'"), nil
	}
	if err != nil {
		return err
	}

	if answer.text != "" {
		_, err = fmt.Fprintln(s.out, "quorumwatch:", answer.text)
	}
	if err == nil && answer.status != whatif.Good {
		return statusError(answer.status)
	}

	return err
}

// askLine asks the named agent, or else this node's: a login is not about the other configured clusters.
func (s *statusRun) askLine(ctx context.Context, wait time.Duration) (lineAnswer, error) {
	source, mayBeAlone, err := s.lineAgent(ctx)
	if err != nil {
		return lineAnswer{}, err
	}

	reading, err := source.Read(ctx, wait)
	failure, failed := errors.AsType[*client.Error](err)

	switch {
	case mayBeAlone && (err != nil || len(reading.Report.Cluster.Nodes) == 0):
		return lineAnswer{}, nil
	case errors.Is(err, syscall.ECONNREFUSED) && !s.agents.named():
		return unknownLine(whatif.Bad, "The agent does not run; start it with '"+client.StartCommand+"'"), nil
	case failed && !errors.Is(err, context.DeadlineExceeded):
		return unknownLine(whatif.Bad, "There is no report: "+failure.Brief), nil
	case err != nil:
		return lineAnswer{}, err
	}

	var answer lineAnswer
	err = overview.Guard(func() (err error) {
		if line := story.NewLine(reading.Report, reading.At); !line.Safe {
			answer.text = line.Text
		}
		answer.status, err = report.Status(io.Discard, reading.Report, reading.At, false)

		return err
	})
	if err != nil {
		return unknownLine(whatif.Unknown, "There is no report: "+err.Error()), nil
	}

	return answer, nil
}

// lineAgent returns the agent to ask, and whether it is that of a host without a corosync.conf. Such a host may still
// reach a cluster through a tunnel.
func (s *statusRun) lineAgent(ctx context.Context) (source *client.Agent, mayBeAlone bool, err error) {
	if s.agents.named() {
		source, err = s.openAgent(ctx, s.agents)
		return source, false, err
	}

	c, err := s.clientConfig()
	if err != nil {
		return nil, false, err
	}

	source, err = s.ownAgentOf(c)

	return source, inNoCluster(c), err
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
