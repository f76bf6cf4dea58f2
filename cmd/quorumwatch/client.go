package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"sync"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
)

// This file finds the agent that a command asks. Its flags are in flags.go.

// openAgent returns the agent of --agent, or without that flag this node's. For the name of a configured cluster it
// returns the first of its agents that answers.
func (p *process) openAgent(ctx context.Context, flag agentFlag) (*agentapi.Agent, error) {
	if !flag.named() {
		return p.ownAgent()
	}
	if len(flag) > 1 {
		printError(p.err, &hinted{errors.New("--agent is given more than once, and only the last one is used"),
			"'quorumwatch status' takes several"})
	}

	c, err := p.clientConfig()
	if err != nil {
		return nil, err
	}

	agents, err := p.agentsOfCluster(c.Login, clusterNamed(c, flag[len(flag)-1]))
	if err != nil {
		return nil, err
	}

	return firstToAnswer(ctx, agents), nil
}

// ownAgent returns this node's agent.
func (p *process) ownAgent() (*agentapi.Agent, error) {
	c, err := p.config(nil)
	if err != nil {
		return nil, err
	}

	return p.ownAgentOf(c)
}

// ownCluster returns a cluster that has only this node's agent, at its best address.
func ownCluster(c config.Config) (config.Cluster, error) {
	addresses := agentsOf(c)
	if len(addresses) == 0 {
		return config.Cluster{}, &hinted{errors.New("the agent of this node does not serve HTTP"), "set web.listen, or use --agent"}
	}

	return config.Cluster{Agents: addresses[:1]}, nil
}

// ownLogin returns the configured login if this node's agent may need one. Else it is meant for other agents.
func ownLogin(c config.Config) agentapi.Login {
	if c.Web.ConfigFile == "" {
		return agentapi.Login{}
	}
	return c.Login
}

// machine returns this host. Its commands also work while the configuration file has a mistake.
func (p *process) machine() source.Machine {
	m := source.Machine{Warnings: p.err}

	var err error
	if m.Settings, err = p.config(nil); err != nil {
		m.SettingsUnread = true
		m.Settings, _ = config.Load(config.Source{Environ: p.environ, NoFile: true}) // After an error, it is empty.

		return m
	}
	m.Agents, _ = p.ownAgents(m.Settings) // After an error there are none.
	if m.Settings.Proxmox.Files && measure.OnProxmox() {
		m.Proxmox = measure.Proxmox
	}

	return m
}

// warnIfHung says that an answer is about the past if the agent hangs.
func (p *process) warnIfHung(agent *agentapi.Agent, reading agentapi.Reading) {
	if err := present.CheckAge(reading.Age()); err != nil {
		printError(p.err, &hinted{fmt.Errorf("%s: %w", agent, err), "the newest events may be missing; restart the agent"})
	}
}

// clientConfig returns the configuration for a command that names its agent. Such a command also works for a user who
// cannot read the default file, and while that file has a mistake.
func (p *process) clientConfig() (config.Config, error) {
	c, err := p.config(nil)
	if err == nil || p.configFile != "" {
		return c, err
	}

	if !errors.Is(err, fs.ErrPermission) {
		printError(p.err, errors.Join(err, errors.New("the command continues without this configuration")))
	}

	c, _ = config.Load(config.Source{Environ: p.environ, NoFile: true}) // After an error, c is empty.

	return c, nil
}

// clusterNamed returns what a value of --agent stands for: a configured cluster, or one agent. An agent that a cluster
// lists has the login of that cluster.
func clusterNamed(c config.Config, name string) config.Cluster {
	if i := slices.IndexFunc(c.Clusters, func(x config.Cluster) bool { return x.Name == name }); i >= 0 {
		return c.Clusters[i]
	}

	single := config.Cluster{Agents: []string{name}}
	if i := slices.IndexFunc(c.Clusters, func(x config.Cluster) bool { return slices.Contains(x.Agents, name) }); i >= 0 {
		single.Login = c.Clusters[i].Login
	}

	return single
}

// agentsOfCluster returns the agents of a cluster, with the login of the flags, of the cluster, or else fallback.
func (p *process) agentsOfCluster(fallback agentapi.Login, cluster config.Cluster) ([]*agentapi.Agent, error) {
	login, err := p.login.checked()
	if err != nil {
		return nil, err
	}
	login = login.Or(cluster.Login.Or(fallback))

	var agents []*agentapi.Agent
	for _, address := range cluster.Agents {
		a, err := agentapi.New(address, login)
		if errors.Is(err, agentapi.ErrAddress) {
			return nil, usage("use pve1, pve1:8412, https://pve1:8412, or a name from clusters in the configuration", "--agent: %w", err)
		}
		if err != nil {
			return nil, err
		}
		agents = append(agents, a)
	}

	return agents, nil
}

// firstToAnswer returns the first agent of the list that answers, or the first one if none does.
func firstToAnswer(ctx context.Context, agents []*agentapi.Agent) *agentapi.Agent {
	if len(agents) == 1 {
		return agents[0]
	}

	var requests sync.WaitGroup
	defer requests.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make([]chan error, len(agents))
	for i, a := range agents {
		answers[i] = make(chan error, 1)
		requests.Go(func() {
			_, err := a.Read(ctx, agentapi.Quick)
			answers[i] <- err
		})
	}

	for i, a := range agents {
		if <-answers[i] == nil {
			return a
		}
	}

	return agents[0]
}

// agentsOf returns the addresses at which the agent of this node answers. Loopback addresses come first, because the
// others require TLS and a login on Proxmox VE.
func agentsOf(c config.Config) []string {
	// If an address needs a login, plain HTTP reaches only the loopback address that the agent serves in its place.
	needsLogin := c.Web.ConfigFile == "" && !slices.ContainsFunc(c.Web.Listen, server.OnLoopback)

	// The web configuration may turn on TLS, which the client finds out if there is no scheme.
	scheme := "http://"
	if c.Web.ConfigFile != "" {
		scheme = ""
	}

	var local, others []string
	for _, l := range c.Web.Listen {
		host, _, err := net.SplitHostPort(l)
		switch ip := net.ParseIP(host); {
		case err != nil:
		case host == "localhost" || ip.IsLoopback():
			local = append(local, scheme+l)
		case host == "" || ip.IsUnspecified(), needsLogin:
			others = append(others, scheme+server.StandIn(l))
		default:
			others = append(others, scheme+l)
		}
	}

	return append(local, others...)
}
