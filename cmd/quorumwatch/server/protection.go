package server

import (
	"fmt"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// Protection is what a web configuration file demands of visitors.
type Protection struct{ TLS, Login bool }

// ExposureHint says how to end an exposure.
const ExposureHint = "add tls_server_config and basic_auth_users to web.config_file, and restart the agent; " +
	"on a Proxmox VE node, remove web.config_file to use the certificate and the login of its web interface"

// webFile is the part of a web configuration file that is about visitors.
type webFile struct {
	TLS struct {
		Cert       string `yaml:"cert"`
		CertFile   string `yaml:"cert_file"`
		ClientAuth string `yaml:"client_auth_type"`
	} `yaml:"tls_server_config"`
	Users map[string]string `yaml:"basic_auth_users"`
}

func readWebFile(webConfig string) (file webFile, err error) {
	text, err := host.ReadFile(webConfig)
	if err != nil {
		return file, err
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		return file, fmt.Errorf("%s: %w", webConfig, err)
	}
	return file, nil
}

// ReadProtection reads a file that Check accepts.
func ReadProtection(webConfig string) (Protection, error) {
	file, err := readWebFile(webConfig)
	if err != nil {
		return Protection{}, err
	}

	return Protection{
		TLS: file.TLS.Cert != "" || file.TLS.CertFile != "",

		// The other types admit a client with no certificate, or with one that it has made itself.
		Login: len(file.Users) > 0 || file.TLS.ClientAuth == "RequireAndVerifyClientCert",
	}, nil
}

// Exposure says what the addresses on the network lack. It returns "" if they lack nothing, or if there are none.
func (p Protection) Exposure(addresses []string) string {
	open := slices.DeleteFunc(slices.Clone(addresses), OnLoopback)
	served := "the report is served on " + strings.Join(open, ", ")

	switch {
	case len(open) == 0, p.TLS && p.Login:
		return ""
	case p.TLS:
		return served + " without a login"
	case p.Login:
		return served + " without TLS"
	}

	return served + " without TLS and without a login"
}
