package rehearse

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// loginTime is how long the logins of a question may take.
const loginTime = 10 * time.Second

// Login logs in on the targets of some plans, all at once, and sends no load. This machine is their source. It returns
// an error for each plan, which is nil after a success.
func Login(ctx context.Context, plans []migrate.Plan) []error {
	ctx, cancel := context.WithTimeoutCause(ctx, loginTime, fmt.Errorf("no answer within %s", format.Whole(loginTime)))
	defer cancel()

	errs := make([]error, len(plans))

	var logins sync.WaitGroup
	for i, p := range plans {
		logins.Go(func() { errs[i] = login(ctx, p) })
	}
	logins.Wait()

	return errs
}

func login(ctx context.Context, p migrate.Plan) error {
	address, err := targetAddress(ctx, p, p.Source.Name)
	if err != nil {
		return err
	}

	if _, err := output(ctx, sshCommand(p.Target.Name, address, "true")); err != nil {
		return fmt.Errorf("ssh from %s to %s at %s fails: %w", p.Source.Name, p.Target.Name, address, err)
	}

	return nil
}
