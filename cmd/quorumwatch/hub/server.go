package hub

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/oschwald/maxminddb-golang/v2"
)

// Server runs a hub.
type Server struct {
	Config
	Listen  string
	TLS     *tls.Config   // nil: plain HTTP, for a proxy on this machine
	Keep    time.Duration // age at which reports are deleted; it must be positive
	ASNFile string        // MaxMind's format; "": no search by AS number

	Issuer, ClientID, Secret string // of OpenID Connect; "": passwords only
}

// prepare completes and checks the settings. The caller closes the file of the AS numbers, unless it is nil.
func (s *Server) prepare() (asn *maxminddb.Reader, err error) {
	if s.URL == "" {
		_, port, err := net.SplitHostPort(s.Listen)
		if err != nil {
			return nil, &failure{reason: fmt.Sprintf("invalid address %q", s.Listen), hint: "use HOST:PORT or :PORT"}
		}
		s.URL = "http://127.0.0.1:" + port
		if s.TLS != nil {
			s.URL = "https://127.0.0.1:" + port
		}
	}
	s.URL = strings.TrimSuffix(s.URL, "/")
	if u, err := url.Parse(s.URL); err != nil || u.Host == "" || u.Path != "" || u.Scheme != "https" && (u.Scheme != "http" || !local(u.Hostname())) {
		return nil, &failure{reason: fmt.Sprintf("invalid URL %q", s.URL), hint: "use https://NAME; http only works on this machine"}
	}
	if s.Issuer != "" {
		if s.OIDC, err = NewOIDC(s.Issuer, s.ClientID, s.Secret, s.URL); err != nil {
			return nil, err
		}
	}
	if s.ASNFile == "" {
		return nil, nil
	}
	if info, err := os.Stat(s.ASNFile); err == nil && !info.Mode().IsRegular() { // The file is mapped, not read.
		return nil, fmt.Errorf("%s: not a regular file", s.ASNFile)
	}
	if asn, err = maxminddb.Open(s.ASNFile); err != nil {
		return nil, fmt.Errorf("%s: %w", s.ASNFile, err)
	}
	return asn, nil
}

// Check returns the error with which Run would refuse the settings. It needs no Store, and does not listen.
func (s *Server) Check() error {
	asn, err := s.prepare()
	if asn != nil {
		return asn.Close()
	}
	return err
}

// Run answers requests until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	asn, err := s.prepare()
	if err != nil {
		return err
	}
	s.ASN = func(netip.Addr) uint32 { return 0 }
	if asn != nil {
		defer asn.Close()
		s.ASN = lookup(asn)
	}
	if s.Issuer != "" {
		go func() { _, _ = s.OIDC.discover(ctx, s.Log) }() // A wrong issuer shows in the log at once.
	}
	handler, err := New(s.Config)
	if err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", s.Listen)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: handler, ReadTimeout: 10 * time.Second, WriteTimeout: uploadTimeout + 30*time.Second, MaxHeaderBytes: 16 << 10}
	stopped := make(chan struct{})
	context.AfterFunc(ctx, func() {
		defer close(stopped)
		drain, stop := context.WithTimeout(context.Background(), 5*time.Second)
		defer stop()
		_ = server.Shutdown(drain) // what is still open is closed when the process ends
	})
	go s.expire(ctx)
	s.Log.Info().Stringer("address", listener.Addr()).Str("url", s.URL).Msg("hub started")
	if s.Store.Created() {
		s.Log.Warn().Msg("the database was missing or empty: this hub has no accounts and no reports")
	}
	if s.TLS != nil {
		server.TLSConfig = s.TLS
		err = server.ServeTLS(listener, "", "")
	} else {
		err = server.Serve(listener)
	}
	if errors.Is(err, http.ErrServerClosed) {
		<-stopped // the last requests still need the database
		return nil
	}
	return err
}

// local reports whether a host name is that of this machine.
func local(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

// expire deletes old reports every hour.
func (s *Server) expire(ctx context.Context) {
	for ctx.Err() == nil {
		now := time.Now()
		if err := s.Store.Expire(ctx, now.Add(-s.Keep), now); err != nil && ctx.Err() == nil {
			s.Log.Error().Err(err).Msg("old reports were not deleted")
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Hour):
		}
	}
}

// lookup returns a function that finds AS numbers in a database.
func lookup(db *maxminddb.Reader) func(netip.Addr) uint32 {
	return func(a netip.Addr) uint32 {
		var row struct {
			ASN uint32 `maxminddb:"autonomous_system_number"`
		}
		if db.Lookup(a).Decode(&row) != nil {
			return 0
		}
		return row.ASN
	}
}
