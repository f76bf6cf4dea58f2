package api

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Config configures the endpoints and the access to them. The zero value uses the local node, trusts the cluster's own CA, and has no token.
type Config struct {
	Endpoints    []string      // "https://pve1:8006", "pve1" or "[2001:db8::1]:8006"; none: "https://localhost:8006"
	TokenFile    string        // contains "user@realm!id=secret" on one line
	CAFile       string        // PEM; "": the system's CAs and /etc/pve/pve-root-ca.pem
	Fingerprints []string      // SHA-256 of certificates, as Proxmox VE shows them; if there are any, the CAs are not used
	Timeout      time.Duration // of one request; zero: 4 s
}

const (
	defaultEndpoint = "https://localhost:" + proxmox.APIPort
	defaultTimeout  = 4 * time.Second
	clusterCA       = "/etc/pve/pve-root-ca.pem"
)

// endpoints returns the endpoints as "https://host:port".
func (c Config) endpoints() ([]string, error) {
	if len(c.Endpoints) == 0 {
		return []string{defaultEndpoint}, nil
	}
	var all []string
	for _, text := range c.Endpoints {
		e, err := endpoint(text)
		if err != nil {
			return nil, fmt.Errorf("proxmox endpoint %q: %w", text, err)
		}
		all = append(all, e)
	}
	return all, nil
}

// endpoint completes an endpoint to "https://host:port".
func endpoint(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return "", errors.New("invalid host or URL (want e.g. https://pve1:8006)")
	case u.Scheme != "https":
		return "", fmt.Errorf("%s would send the token unencrypted; use https", u.Scheme)
	case u.User != nil:
		return "", errors.New("user and password are not allowed here; use the token file")
	case u.Hostname() == "" || u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
		return "", errors.New("only host and port are allowed (want e.g. https://pve1:8006)")
	}
	return origin(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), proxmox.APIPort))), nil
}

// origin returns the URL of a host and port, with an IPv6 zone escaped.
func origin(host string) string { return (&url.URL{Scheme: "https", Host: host}).String() }

// fingerprints reads "7E:C7:38:..." or plain hexadecimal.
func (c Config) fingerprints() ([]fingerprint, error) {
	var all []fingerprint
	for _, text := range c.Fingerprints {
		data, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
		if err != nil || len(data) != len(fingerprint{}) {
			return nil, fmt.Errorf("proxmox fingerprint %q: want 32 hexadecimal bytes of SHA-256, as 'pvenode cert info' shows them", text)
		}
		all = append(all, fingerprint(data))
	}
	return all, nil
}
