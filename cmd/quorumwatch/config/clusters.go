package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Cluster is a cluster that the commands can ask from this host.
type Cluster struct {
	Name   string
	Agents []string       // These are addresses, in the forms of --agent.
	Login  agentapi.Login // Config.Login completes it.
}

// rawCluster is an element of clusters.
type rawCluster struct {
	Name         string   `yaml:"name,omitempty"`
	Agents       []string `yaml:"agents,omitempty"`
	CAFile       string   `yaml:"ca_file,omitempty"`
	Fingerprints []string `yaml:"fingerprints,omitempty"`
	Token        string   `yaml:"token,omitempty"`
	User         string   `yaml:"user,omitempty"`
	Password     string   `yaml:"password,omitempty"`
}

// buildLogin returns the keys of the section agent.
func (m *merged) buildLogin() agentapi.Login {
	login := agentapi.Login{
		CAFile:       m.viper.GetString("agent.ca_file"),
		Fingerprints: m.viper.GetStringSlice("agent.fingerprints"),
		Token:        remote.Secret(m.viper.GetString("agent.token")),
		User:         m.viper.GetString("agent.user"),
		Password:     remote.Secret(m.viper.GetString("agent.password")),
	}

	// A variable overrides the file, also if the two log in by different methods.
	_, tokenInEnvironment := m.from["agent.token"]
	_, userInEnvironment := m.from["agent.user"]
	switch {
	case userInEnvironment && !tokenInEnvironment:
		login.Token = ""
	case tokenInEnvironment == userInEnvironment:
		m.report("agent.user", oneMethod(login))
	}

	_, caInEnvironment := m.from["agent.ca_file"]
	_, fingerprintsInEnvironment := m.from["agent.fingerprints"]
	if len(login.Fingerprints) == 0 || caInEnvironment && !fingerprintsInEnvironment {
		login.Fingerprints = nil
	}

	return login
}

// oneMethod returns a Problem if a login has both a token and a user.
func oneMethod(login agentapi.Login) *Problem {
	if login.Token != "" && login.User != "" {
		return problem("use a token for a Proxmox VE node, and a user for an agent with web.config_file", "a token and a user cannot be combined")
	}
	return nil
}

func (m *merged) buildClusters() []Cluster {
	var clusters []Cluster

	for i, raw := range listOf[rawCluster](m, "clusters") {
		at := fmt.Sprintf("clusters[%d]", i)
		c := Cluster{Name: raw.Name, Agents: raw.Agents, Login: agentapi.Login{
			CAFile:       raw.CAFile,
			Fingerprints: raw.Fingerprints,
			Token:        remote.Secret(raw.Token),
			User:         raw.User,
			Password:     remote.Secret(raw.Password),
		}}

		switch {
		case c.Name == "":
			m.report(at, problem("", "a cluster needs a name"))
		case slices.ContainsFunc(clusters, func(other Cluster) bool { return other.Name == c.Name }):
			m.report(at+".name", problem("", "two clusters are named %q", c.Name))
		}

		if len(c.Agents) == 0 {
			m.report(at, problem("write agents: [pve1, pve2]", "a cluster needs agents"))
		}
		for j, address := range c.Agents {
			m.report(fmt.Sprintf("%s.agents[%d]", at, j), checkAgent(address))
		}

		for j, fingerprint := range raw.Fingerprints {
			m.report(fmt.Sprintf("%s.fingerprints[%d]", at, j), fingerprints().check(fingerprint))
		}
		m.report(at+".token", secret().check(raw.Token))
		m.report(at+".password", secret().check(raw.Password))
		m.report(at+".user", oneMethod(c.Login))

		clusters = append(clusters, c)
	}

	return clusters
}

// checkAgent checks the address of an agent.
func checkAgent(address string) *Problem {
	if strings.Contains(address, "@") {
		return problem("use the keys user and password", "user and password are not allowed here")
	}
	if err := agentapi.CheckAddress(address); err != nil {
		return problem("write pve1, pve1:8412 or https://pve1:8412", "%v", err)
	}
	return nil
}

// secret is a secret, or a reference to one. The error does not quote the value.
func secret() kind {
	return kind{name: "secret", check: func(s string) *Problem {
		if err := remote.Secret(s).Validate(); err != nil {
			return problem("", "%v", err)
		}
		return nil
	}}
}

// maskedClusters hides the tokens and passwords.
func maskedClusters(clusters []rawCluster) []rawCluster {
	for i := range clusters {
		clusters[i].Token = maskValue(clusters[i].Token)
		clusters[i].Password = maskValue(clusters[i].Password)
	}
	return clusters
}

// CheckFingerprints checks a list of fingerprints that does not come from the configuration.
func CheckFingerprints(list []string) error {
	for _, fingerprint := range list {
		if p := fingerprints().check(fingerprint); p != nil {
			return p
		}
	}
	return nil
}
