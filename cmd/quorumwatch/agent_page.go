package main

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
)

// pageURL returns the URL at which people on other hosts reach the agent's front page, or "" if they cannot.
func pageURL(web config.Web, hostname string, onProxmox bool) string {
	if web.URL != "" {
		return strings.TrimSuffix(strings.ReplaceAll(web.URL, "{host}", hostname), "/") + "/"
	}

	// Without a login the agent refuses addresses on the network.
	i := slices.IndexFunc(web.Listen, func(address string) bool { return !server.OnLoopback(address) })
	if i < 0 || web.ConfigFile == "" && !onProxmox {
		return ""
	}

	name, port, _ := net.SplitHostPort(web.Listen[i]) // Package config has checked it.
	if address, _ := netip.ParseAddr(name); name == "" || address.IsUnspecified() {
		name = hostname
	}

	u := url.URL{Scheme: "https", Host: net.JoinHostPort(name, port), Path: "/"}
	if web.ConfigFile != "" && !hasCertificate(web.ConfigFile) {
		u.Scheme = "http"
	}
	return u.String()
}

// hasCertificate reports whether a web configuration file switches TLS on.
func hasCertificate(file string) bool {
	var c struct {
		TLS struct {
			Text string `yaml:"cert"`
			File string `yaml:"cert_file"`
		} `yaml:"tls_server_config"`
	}

	// If the file is not valid, the agent does not start.
	text, _ := host.ReadFile(file)
	_ = yaml.Unmarshal(text, &c)
	return c.TLS.Text != "" || c.TLS.File != ""
}
