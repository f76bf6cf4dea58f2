package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	toolkit "github.com/prometheus/exporter-toolkit/web"
	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// Check returns an error if exporter-toolkit's web configuration file cannot be used. "" is no file.
func Check(webConfig string) error {
	if webConfig == "" {
		return nil
	}

	if _, err := host.ReadFile(webConfig); err != nil { // The toolkit would wait for a FIFO.
		return err
	}
	if err := toolkit.Validate(webConfig); err != nil {
		return fmt.Errorf("%s: %w", webConfig, err)
	}
	return nil
}

// Run answers HTTP requests on each of the addresses, given as host:port, until ctx ends.
func Run(ctx context.Context, addresses []string, c Config) {
	c.Connections = connections(len(addresses))

	var serving sync.WaitGroup
	for _, address := range addresses {
		serving.Go(func() { serveOn(ctx, address, needsStandIn(address, addresses), c) })
	}
	serving.Wait()
}

// serveOn serves one address. It retries after errors, because the address may be in use or missing for a while. With
// standIn it serves loopback while the address lacks a login.
func serveOn(ctx context.Context, address string, standIn bool, c Config) {
	logged := ""
	for {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
		if err == nil {
			err = Serve(ctx, l, c)
		}
		if ctx.Err() != nil {
			return
		}

		if reason := fmt.Sprint(err); reason != logged {
			logged = reason
			c.Log.Error().Err(err).Str("address", address).Dur("retry_ms", RetryAfter).
				Msg("reports and metrics are not served on this address")
		}

		if standIn && errors.Is(err, errNoLogin) {
			serveStandIn(ctx, address, c)
		} else if !pause(ctx, RetryAfter) {
			return
		}
	}
}

// RetryAfter is the time between two attempts to listen.
const RetryAfter = 5 * time.Second

// pause waits, and reports whether ctx is still valid afterwards.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// Limits for clients.
const (
	readTimeout    = 5 * time.Second
	writeTimeout   = 15 * time.Second
	maxHeaderBytes = 16 << 10
	maxConnections = 64
	drainTimeout   = 2 * time.Second
)

// connections returns the limit of open connections per address. It leaves three quarters of the file descriptors of the
// process for everything else, so that clients cannot block probes or alerts.
func connections(addresses int) int {
	limit := maxConnections
	if files := openFiles(); files > 0 {
		limit = int(min(files/4, maxConnections))
	}
	return max(limit/max(addresses, 1), 4)
}

// Config configures Serve and Run.
type Config struct {
	Handler http.Handler
	Log     zerolog.Logger

	// Connections limits the open connections. With 0 the limit is that of a single address.
	Connections int
	// WebConfig is exporter-toolkit's web configuration file. Without one, Login protects addresses on the network.
	WebConfig string
	// Login admits everybody if it is zero.
	Login Login
}

// Serve answers HTTP requests on a listener until ctx ends, and closes it.
func Serve(ctx context.Context, l net.Listener, c Config) error {
	defer l.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	address, isTCP := l.Addr().(*net.TCPAddr)
	l = &limitListener{Listener: l, limit: cmp.Or(c.Connections, connections(1))}
	switch {
	case isTCP && address.IP.IsLoopback():
		c.Handler = localOnly(markAnonymous(c.Handler, c.WebConfig))
	case c.WebConfig == "" && c.Login != (Login{}):
		g, err := newGate(ctx, c.Login, c.Handler)
		if err != nil {
			return fmt.Errorf("%w: %w", errNoLogin, err)
		}
		g.log = c.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})
		l = g.listen(l)
		c.Handler = g
	default:
		c.Handler = markAnonymous(c.Handler, c.WebConfig)
	}

	// Clients can cause these messages, so only some are logged.
	log := c.Log.Level(zerolog.WarnLevel).Sample(&zerolog.BurstSampler{Burst: 5, Period: time.Minute})
	logger := slog.New(untimed{zerolog.NewSlogHandler(log)})
	server := &http.Server{
		Handler:        c.Handler,
		ConnContext:    withConn,
		ReadTimeout:    readTimeout,
		WriteTimeout:   writeTimeout,
		MaxHeaderBytes: maxHeaderBytes,
		HTTP2:          &http.HTTP2Config{MaxConcurrentStreams: 8},
		ErrorLog:       slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}

	failed := make(chan error, 1)
	go func() { // It ends with server.Shutdown.
		failed <- toolkit.Serve(l, server, &toolkit.FlagConfig{WebConfigFile: &c.WebConfig}, logger)
	}()
	c.Log.Info().Stringer("address", address).Msg("serving reports and metrics")

	select {
	case err := <-failed:
		if errors.Is(err, http.ErrServerClosed) {
			return nil
		}
		return err
	case <-ctx.Done():
	}

	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if err := server.Shutdown(drain); err != nil {
		_ = server.Close()
	}
	return nil
}

// untimed removes the time of slog's records: the logger adds its own.
type untimed struct{ slog.Handler }

func (u untimed) Handle(ctx context.Context, r slog.Record) error {
	r.Time = time.Time{}
	return u.Handler.Handle(ctx, r)
}

// localOnly answers only requests to names and addresses of the loopback interface. Otherwise a web site whose name
// resolves to 127.0.0.1 could read the report through a visitor's browser (DNS rebinding).
func localOnly(next http.Handler) http.Handler {
	const refusal = "this address is for programs on this host, and answers to localhost, 127.0.0.1 and [::1] only; " +
		"let a proxy send one of these as Host, or add a non-loopback address to web.listen"

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.ToLower(strings.Trim(requestedHost(r), "."))
		addr, err := netip.ParseAddr(name)

		localName := name == "" || name == "localhost" || strings.HasSuffix(name, ".localhost")
		localAddress := err == nil && addr.Unmap().IsLoopback()
		if !localName && !localAddress {
			http.Error(w, refusal, http.StatusMisdirectedRequest)
			return
		}

		next.ServeHTTP(w, r)
	})
}

// requestedHost returns the name or address that a client asked for, without port and brackets.
func requestedHost(r *http.Request) string {
	name, _, err := net.SplitHostPort(r.Host)
	if err != nil {
		name = r.Host
	}
	return strings.Trim(name, "[]")
}
