package sim

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// qnetd is the server of the quorum device.
type qnetd struct {
	device  *device
	running bool
	votes   *votequorum.Server
	arrived []*connection // whose hello is on its way
	clients []*connection

	// With ffsplit the new partition gets the vote only when the old one has given it up.
	refusing []*connection // have not confirmed their refusal
	granted  []*connection // wait for that
}

func (s *qnetd) start() {
	if !s.running {
		s.running = true
		s.votes = votequorum.NewServer(s.device.c.votes)
	}
}

func (s *qnetd) stop() {
	s.running = false
	for len(s.clients) > 0 {
		s.drop(s.clients[0])
	}
}

// tick reads the connections, drops dead ones and sends votes.
func (s *qnetd) tick() {
	now := s.device.c.now
	deadAfter := s.device.heartbeat * 3 / 2 // QNETD_DEFAULT_DPD_INTERVAL_COEFFICIENT

	s.arrived = slices.DeleteFunc(s.arrived, func(c *connection) bool {
		_, ok := c.toServer.receive(c.client, now)
		if ok {
			s.accept(c)
		}
		return ok || c.client.connection != c
	})

	for _, c := range slices.Backward(s.clients) {

		if m, ok := c.toServer.receive(c.client, now); ok {
			c.heard = now
			s.handle(c, m)
		} else if now.Sub(c.heard) >= deadAfter {
			s.drop(c)
		}
	}

	s.sendVotes()
}

// accept answers a hello. The server refuses a node whose old connection it still has.
func (s *qnetd) accept(c *connection) {
	duplicate := slices.ContainsFunc(s.clients, func(other *connection) bool { return other.client == c.client })

	switch {
	case !s.running, duplicate, c.client.refused:
		c.toClient.send(message{kind: closed})
	default:
		c.heard = s.device.c.now
		s.clients = append(s.clients, c)
		c.toClient.send(message{kind: welcome})
	}
}

func (s *qnetd) handle(c *connection, m message) {
	node := c.client.node.id

	switch m.kind {
	case membership:
		c.ring = m.ring
		s.votes.Report(node, m.ring, m.members)
		s.votes.Heuristics(node, score(m.heuristics))
		s.granted = nil
	case heuristics:
		s.votes.Heuristics(node, score(m.heuristics))
	case voteSeen:
		s.refusing = without(s.refusing, c)
	case echo:
		c.toClient.send(m)
	case closed:
		s.drop(c)
	}
}

func (s *qnetd) drop(c *connection) {
	s.clients = without(s.clients, c)
	s.refusing = without(s.refusing, c)
	s.granted = without(s.granted, c)

	s.votes.Disconnect(c.client.node.id)
	c.toClient.send(message{kind: closed})
}

// sendVotes sends new decisions.
func (s *qnetd) sendVotes() {
	algorithm := s.device.config.Algorithm
	ffsplit := algorithm == "" || algorithm == "ffsplit"

	if answers := s.votes.Answers(); len(answers) > 0 {
		s.refusing = nil
		s.granted = nil

		for _, c := range s.clients {
			granted, answered := answers[c.client.node.id]
			switch {
			case granted:
				s.granted = append(s.granted, c)
			case answered:
				s.refusing = append(s.refusing, c)
				c.toClient.send(message{kind: vote, ring: c.ring})
			}
		}
	}

	if ffsplit && len(s.refusing) > 0 {
		return
	}
	for _, c := range s.granted {
		c.toClient.send(message{kind: vote, ring: c.ring, vote: true})
	}
	s.granted = nil
}

// score returns what a result of heuristics adds to the score of a partition.
func score(h corosync.Heuristics) int {
	switch h {
	case corosync.HeuristicsPass:
		return 1
	case corosync.HeuristicsFail:
		return -1
	}

	return 0
}

func without(list []*connection, c *connection) []*connection {
	return slices.DeleteFunc(list, func(other *connection) bool { return other == c })
}
