package agent

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

// TestMayNotKnock checks that an agent which cannot probe the device's server says so, and reports no cut.
func TestMayNotKnock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		d := &device{log: zerolog.New(&log), knock: func(context.Context, netip.AddrPort) (time.Duration, int, error) {
			return 0, 0, errors.ErrUnsupported
		}}

		stop := d.knockAt(t.Context(), []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:5403")})
		time.Sleep(time.Minute)
		path := d.Latest()
		stop()

		if path.State != tcpprobe.Unknown || strings.Count(log.String(), "is not probed") != 1 {
			t.Errorf("the path is %+v, and the log %q", path, log.String())
		}
	})
}
