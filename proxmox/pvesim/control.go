package pvesim

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Service is a program of Proxmox VE.
type Service int

// The services.
const (
	Pmxcfs Service = iota
	LRM
	CRM
)

func (n *node) daemon(s Service) *haDaemon {
	if s == CRM {
		return &n.crm
	}
	return &n.lrm
}

func (n *node) run(s Service) *runState {
	if s == Pmxcfs {
		return &n.pmxcfs
	}
	return &n.daemon(s).run
}

func (c *Cluster) on(id uint32, change func(*node)) { c.do(func() { change(c.node(id)) }) }

// PowerOff ends all processes and guests of a node.
func (c *Cluster) PowerOff(id uint32) { c.on(id, c.powerOff) }

// PowerOn starts a node with its watchdog-mux, and then these services.
func (c *Cluster) PowerOn(id uint32, services ...Service) {
	c.on(id, c.boot)
	c.Start(id, services...)
}

// Start starts services on a node that has power. One that hangs is replaced.
func (c *Cluster) Start(id uint32, services ...Service) {
	c.on(id, func(n *node) {
		for _, s := range services {
			switch {
			case !n.on || *n.run(s) == running:
			case s == Pmxcfs:
				c.startPmxcfs(n)
			case s == CRM:
				c.start(&n.crm, crmSlave)
			default:
				c.start(&n.lrm, lrmIdle)
			}
		}
	})
}

// Stop stops a service as systemctl does. The LRM and the CRM end in one of their next rounds, and the guests go on.
func (c *Cluster) Stop(id uint32, s Service) {
	c.on(id, func(n *node) {
		switch s {
		case Pmxcfs:
			n.pmxcfs = notRunning
		case CRM:
			n.crm.mode = "shutdown"
		default:
			c.stopLRM(n, "restart")
		}
	})
}

// SetDisarmed does what `ha-manager crm-command disarm-ha freeze` does, or with false what `arm-ha` does. The manager follows in
// its next round.
func (c *Cluster) SetDisarmed(disarmed bool) { c.do(func() { c.disarm = disarmed }) }

// ShutDownLRM stops the LRM of a node that is being switched off, so that HA will recover its guests.
func (c *Cluster) ShutDownLRM(id uint32) { c.on(id, func(n *node) { c.stopLRM(n, "shutdown") }) }

// StopWatchdog ends watchdog-mux cleanly.
func (c *Cluster) StopWatchdog(id uint32) { c.on(id, func(n *node) { n.mux.disabled = true }) }

// Kill ends the LRM or the CRM without letting it close its watchdog.
func (c *Cluster) Kill(id uint32, s Service) { c.on(id, func(n *node) { c.kill(n, n.daemon(s)) }) }

// Pause stops a service as SIGSTOP does.
func (c *Cluster) Pause(id uint32, s Service) { c.on(id, func(n *node) { *n.run(s) = blocked }) }

// Continue undoes Pause.
func (c *Cluster) Continue(id uint32, s Service) { c.on(id, func(n *node) { *n.run(s) = running }) }

// SetMember takes a node out of the cluster, or lets it join.
func (c *Cluster) SetMember(id uint32, member bool) { c.on(id, func(n *node) { n.removed = !member }) }

// StopGuests stops all guests for good. pvestatd reports that after its next round.
func (c *Cluster) StopGuests() { c.do(func() { c.guestsStopped = c.now.Add(Round) }) }

// State is the truth about a node.
type State struct {
	On, Member bool
	Runs       [CRM + 1]bool // A service that is paused still runs.
	Writes     bool          // /etc/pve takes a write.

	// Renewed is the oldest of the last renewals of the open watchdogs. It is zero if the node has none.
	Renewed  time.Time
	LRMArmed bool
	Expired  bool // Nothing can prevent the reset any more.

	Guests int // They should run there.
	Down   int // These are guests of HA among them that do not.
}

// State returns the truth about a node.
func (c *Cluster) State(id uint32) State {
	c.mu.Lock()
	defer c.mu.Unlock()

	n := c.node(id)
	s := State{
		On: n.on, Member: !n.removed, Writes: n.write() == succeeds,
		Renewed:  instants.Earlier(cmp.Or(n.lrm.fed, n.crm.fed), cmp.Or(n.crm.fed, n.lrm.fed)),
		LRMArmed: !n.lrm.fed.IsZero(), Expired: n.mux.gaveUp,
	}
	for service := range s.Runs {
		s.Runs[service] = *n.run(Service(service)) != notRunning
	}

	for _, g := range c.guests(&c.shared) {
		if g.Node == id && !g.Stopped {
			s.Guests++
			s.Down += bit(g.HA && c.down[g.ID])
		}
	}
	return s
}

// Unrenewed returns how long a watchdog of the node has waited for its renewal.
func (s State) Unrenewed(now time.Time) time.Duration {
	if s.Renewed.IsZero() {
		return 0
	}
	return now.Sub(s.Renewed)
}

// Restarted returns when a guest was last started after its node went down. It is zero if it never was.
func (c *Cluster) Restarted(guest int) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.restarted[guest]
}
