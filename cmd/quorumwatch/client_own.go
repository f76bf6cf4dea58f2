package main

import (
	"context"
	"errors"
	"net"
	"os"
	"os/user"
	"strconv"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// ownAgents returns this node's agent at each of its addresses, the best first.
//
// Any user can take its port while it is stopped. So root, and everybody on a node of a cluster, believes only the
// users who may run it.
func (p *process) ownAgents(c config.Config) ([]*agentapi.Agent, error) {
	agents, err := p.agentsOfCluster(ownLogin(c), config.Cluster{Agents: agentsOf(c)})

	if os.Geteuid() == 0 || !inNoCluster(c) {
		for _, a := range agents {
			a.Vet(func(ctx context.Context, conn net.Conn) error { return refuseStranger(ctx, conn, c.StateDir) })
		}
	}

	return agents, err
}

// ownAgentOf returns this node's agent at its best address.
func (p *process) ownAgentOf(c config.Config) (*agentapi.Agent, error) {
	if _, err := ownCluster(c); err != nil {
		return nil, err
	}

	agents, err := p.ownAgents(c)
	if err != nil {
		return nil, err
	}

	return agents[0], nil
}

// refuseStranger returns an error if the server is a process of this host whose user is neither root, nor that of this
// process, nor the owner of the agent's state_dir.
func refuseStranger(ctx context.Context, conn net.Conn, stateDir string) error {
	uid, err := host.PeerUser(ctx, conn)
	switch {
	case errors.Is(err, host.ErrNoPeer):
		return nil
	case err != nil:
		return err
	case uid == 0, uid == os.Geteuid():
		return nil
	}

	if owner, err := host.Owner(stateDir); err == nil && uid == owner {
		return nil
	}

	name := strconv.Itoa(uid)
	if u, err := user.LookupId(name); err == nil {
		name = u.Username
	}

	return &agentapi.StrangerError{User: name, Port: conn.RemoteAddr().(*net.TCPAddr).Port}
}
