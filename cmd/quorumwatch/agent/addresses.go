package agent

import (
	"context"
	"net/netip"
	"sync/atomic"
	"time"
)

// addressesEvery is how often this host's addresses are read.
const addressesEvery = time.Second

// addresses follows the addresses of this host. The judge does not ask for them itself, because the kernel can block the
// request.
type addresses struct {
	list   func() ([]netip.Addr, error)
	newest atomic.Pointer[[]netip.Addr]
}

// Latest returns the addresses that were read last.
func (a *addresses) Latest() []netip.Addr { return valueOf(&a.newest) }

// read asks the kernel. After an error the last addresses stay.
func (a *addresses) read() ([]netip.Addr, error) {
	addrs, err := a.list()
	if err == nil {
		a.newest.Store(&addrs)
	}
	return addrs, err
}

func (a *addresses) run(ctx context.Context, liveness *liveness) error {
	for liveness.tick(ctx, addressesEvery) {
		_, _ = a.read()
	}
	return nil
}
