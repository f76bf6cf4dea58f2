package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// errNoLogin is the reason why an address on the network is not served.
var errNoLogin = errors.New("non-loopback addresses need TLS and a login: set web.config_file, or run on Proxmox VE")

// Available returns an error if this host has no certificate for the login.
func (l Login) Available() error {
	_, err := l.readCertificate()
	return err
}

// readCertificate reads the certificate that pveproxy uses: an administrator's own, else that of the cluster. Its
// settings can name another file for the key.
func (l Login) readCertificate() (certificate tls.Certificate, err error) {
	keyFile := l.proxySetting("TLS_KEY_FILE")

	for _, name := range []string{"pveproxy-ssl", "pve-ssl"} {
		base := filepath.Join(l.Dir, name)
		if certificate, err = readKeyPair(base+".pem", cmp.Or(keyFile, base+".key")); err == nil {
			break
		}
	}
	return certificate, err
}

func readKeyPair(certificateFile, keyFile string) (tls.Certificate, error) {
	certificate, err := host.ReadFile(certificateFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := host.ReadFile(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certificate, key)
}

// OnLoopback reports whether only this host can reach an address.
func OnLoopback(address string) bool {
	name, _, _ := net.SplitHostPort(address)
	return name == "localhost" || net.ParseIP(name).IsLoopback()
}

// StandIn returns the loopback address that is served while an address on the network is refused.
func StandIn(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return net.JoinHostPort("127.0.0.1", port)
}

// needsStandIn reports whether a refused address has to be replaced by its StandIn. Of the addresses with one port only
// the first is, and none if one of them is on loopback.
func needsStandIn(address string, all []string) bool {
	samePort := slices.DeleteFunc(slices.Clone(all), func(other string) bool { return StandIn(other) != StandIn(address) })
	return samePort[0] == address && !slices.ContainsFunc(samePort, OnLoopback)
}

// serveStandIn serves loopback in place of a refused address, so that the commands on this node reach the agent. It
// returns when the login becomes available, as it does when pmxcfs has started.
func serveStandIn(ctx context.Context, refused string, c Config) {
	ctx, stop := context.WithCancel(ctx)

	var serving sync.WaitGroup
	serving.Go(func() { serveOn(ctx, StandIn(refused), false, c) })

	for pause(ctx, RetryAfter) {
		if c.Login.Available() == nil {
			break
		}
	}

	stop()
	serving.Wait()
}
