package measure

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestWatchDevice(t *testing.T) {
	silence := errors.New("no answer")

	for name, c := range map[string]struct {
		fault    func(at time.Duration) error
		answered bool
		outages  int
		why      string
	}{
		"a server":     {fault: func(time.Duration) error { return nil }, answered: true},
		"no qnetd":     {fault: func(time.Duration) error { return syscall.ECONNREFUSED }, why: "refuses"},
		"a firewall":   {fault: func(time.Duration) error { return silence }, why: "nothing answers"},
		"no privilege": {fault: func(time.Duration) error { return errors.ErrUnsupported }, why: "cannot probe"},
		"an outage": {answered: true, outages: 1, fault: func(at time.Duration) error {
			return map[bool]error{true: silence}[at > 20*time.Second && at < 40*time.Second]
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			knock := func(ctx context.Context, _ netip.AddrPort) (time.Duration, int, error) {
				err := c.fault(time.Since(begin))
				if err == silence {
					<-ctx.Done()
					return 0, 0, ctx.Err()
				}
				return 20 * time.Millisecond, 0, err
			}

			stop := watchDevice(t.Context(), knock, "192.0.2.9", 5403)
			time.Sleep(time.Minute)
			if d := stop(); d.Answered != c.answered || d.Outages != c.outages || !strings.Contains(d.Error, c.why) || (d.Error == "") != c.answered {
				t.Errorf("%s: %+v", name, d)
			}
		})
	}
}
