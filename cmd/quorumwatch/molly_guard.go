package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
)

// guardWait is the time for the answer before a shutdown. A hung agent and a hung Ceph together take less.
const guardWait = 30 * time.Second

// newMollyGuardCommand asks before a shutdown. It is for the script debian/molly-guard, and hidden from users.
func newMollyGuardCommand(p *process) *cobra.Command {
	return &cobra.Command{
		Use:    "molly-guard",
		Short:  "Check whether this node can be stopped, and ask for confirmation unless the answer is YES",
		Hidden: true,
		Args:   arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f, ok := p.in.(*os.File); !ok || !term.IsTerminal(int(f.Fd())) {
				return nil
			}

			if p.mayStop(cmd.Context()) || p.confirm(cmd.Context(), `Type "yes" to stop this node anyway: `) {
				return nil
			}

			return statusError(exitError)
		},
	}
}

// mayStop prints the answer of preflight about this node, and reports whether it is a plain yes. A host that is in no
// cluster may always stop, and so may a node of a cluster that is ready to be shut down as a whole.
func (p *process) mayStop(ctx context.Context) bool {
	if inNoCluster(p.machine().Settings) {
		return true
	}

	r := &preflightRun{process: p}
	answer, err := within(ctx, guardWait, func(ctx context.Context) (*preflight.Answer, error) {
		return r.askShutdown(ctx, preflight.Question{}, thisNode, false)
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no answer within %v", guardWait)
	}
	if err == nil && answer.Idle && answer.Verdict != preflight.Yes {
		fmt.Fprintln(p.out, "No node runs a guest or can be fenced, so this node may stop, even if the others lose quorum.")
		return true
	}
	if err == nil {
		err = answer.Write(p.out)
	}
	if err != nil {
		printError(p.err, fmt.Errorf("it is unknown whether this node may stop: %w", err))
		return false
	}

	return answer.Verdict == preflight.Yes
}

// confirm asks a question, and reports whether the user types yes.
func (p *process) confirm(ctx context.Context, prompt string) bool {
	if ctx.Err() != nil {
		return false
	}
	fmt.Fprint(p.out, "\n", prompt)

	typed := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(p.in).ReadString('\n') // The end of the input is no yes.
		typed <- line
	}()

	select {
	case line := <-typed:
		return strings.EqualFold(strings.TrimSpace(line), "yes")
	case <-ctx.Done():
		return false
	}
}
