package probe

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// Config configures a Prober. Only Network is required.
type Config struct {
	Network  Network
	NewPacer func() (Pacer, error) // waits for send times; nil: a time.Timer, which is 0.5 to 1 ms late

	// Key authenticates all packets in both directions. The zero Master means open mode, in which any host that can
	// send from a peer's address can forge measurements of the path.
	Key stamp.Master

	// Reflect lists local addresses that answer probes on port Port even when no target uses them.
	Reflect  []netip.Addr
	Port     uint16 // default DefaultPort
	Flows    int    // source ports from which paths are probed, at most Flows (default 1)
	TOS      uint8  // for the sockets of Reflect; targets have their own
	Priority int

	// Allow lists the prefixes that may probe this node, in addition to the remote addresses of targets.
	Allow []netip.Prefix

	PeerRate float64 // replies per second to one peer (default 500; 2500 with a key)
	MaxPeers int     // peers per socket that only Allow admits (default 256)

	// WindowsAge is the maximum age of the windows in an Observation while nothing happens on the path. Computing them
	// is most of the cost of an Observation. They are always current during a downtime, and after a loss, a stall or a change
	// of the round-trip time. Zero disables the cache.
	WindowsAge time.Duration

	// Doze saves CPU time with up to eight paths. Their probes are sent at one instant instead of those of Plan, and the
	// Prober sleeps while it expects no request. It notices a downtime as soon as without Doze.
	Doze bool

	// OnlyBulletins says that the paths exist to carry bulletins, and that nobody needs precise measurements of them. The
	// Prober then reads its sockets only ten times a second, and never searches for the largest packet.
	OnlyBulletins bool

	// LostAfter is stats.Config.LostAfter of all paths.
	LostAfter time.Duration

	Rand *rand.Rand       // session numbers, for tests; nil: random
	Wall func() time.Time // wall clock for the timestamps in packets, never used to measure; nil: time.Now
}

const (
	totalRate   = 20000 // replies per second to all peers together
	maxSessions = 32    // sessions of one peer at a time; an agent uses 3
)

// withDefaults checks c and fills in the defaults.
func (c Config) withDefaults() (Config, error) {
	if c.Network == nil {
		return c, errors.New("probe: config: Network is missing")
	}
	if c.NewPacer == nil {
		c.NewPacer = func() (Pacer, error) { return &sleeper{done: make(chan struct{})}, nil }
	}
	c.Port = cmp.Or(c.Port, DefaultPort)
	c.Flows = min(max(c.Flows, 1), Flows)
	if c.PeerRate <= 0 {
		c.PeerRate = 500
		if c.Key.Authenticated() {
			c.PeerRate = 2500 // 'quorumwatch check --burst' sends two packet sizes at 1000 per second each
		}
	}
	if c.MaxPeers <= 0 {
		c.MaxPeers = 256
	}
	if c.Rand == nil {
		c.Rand = rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	}
	if c.Wall == nil {
		c.Wall = time.Now
	}
	return c, nil
}
