package measure_test

import (
	"context"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestLargest: the size and the direction of the limit are found within two seconds.
func TestLargest(t *testing.T) {
	for name, c := range map[string]struct {
		out, back simnet.Link
		silent    bool
		both      int
		text      string
	}{
		"no limit":        {both: 9216, text: "up to 9244 bytes pass; larger ones were not tried"},
		"on the way out":  {out: simnet.Link{MTU: 1460}, both: 1432, text: "up to 1460 bytes pass; larger ones are lost on the outbound path"},
		"on the way back": {back: simnet.Link{MTU: 1500, BlackHole: true}, both: 1472, text: "up to 1500 bytes pass; larger ones are lost on the return path"},
		"both ways":       {out: simnet.Link{MTU: 8950}, back: simnet.Link{MTU: 1500}, both: 1472, text: "up to 8950 bytes pass on the outbound path, and of up to 1500 bytes on the return path"},
		"no answer":       {silent: true, text: "does not answer"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := addr(0, 0), addr(1, 0)
				net := simnet.New(1)
				here, there := net.Host("a", a), net.Host("b", b)
				c.out.Delay, c.back.Delay = 5*time.Millisecond, 5*time.Millisecond
				net.Set(a, b, c.out)
				net.Set(b, a, c.back)
				ctx, stop := context.WithCancel(t.Context())
				var wg sync.WaitGroup
				if !c.silent {
					r, err := probe.New(probe.Config{Network: there, NewPacer: there.NewPacer, Wall: there.Wall, Reflect: []netip.Addr{b}, Allow: []netip.Prefix{netip.PrefixFrom(a, 32)}})
					if err != nil {
						t.Fatal(err)
					}
					wg.Go(func() {
						if err := r.Run(ctx); err != nil {
							t.Error(err)
						}
					})
				}
				synctest.Wait()
				begin := time.Now()
				cfg := measure.Config{Network: here, NewPacer: here.NewPacer, Wall: here.Wall, Port: port, From: from}
				o, err := measure.Largest(ctx, cfg, measure.Target{Local: a, Remote: b})
				took := time.Since(begin)
				stop()
				wg.Wait()
				r := o.Largest
				text := r.Text(b)
				if err != nil {
					text = err.Error()
				}
				if r.Both != c.both || !strings.Contains(text, c.text) || (err != nil) != c.silent || took > 2*time.Second && !c.silent {
					t.Errorf("%+v, %q after %v; want %d, %q", r, text, took, c.both, c.text)
				}
			})
		})
	}
}
