// Package heartbeat calls an external dead man's switch, such as healthchecks.io, as long as this node's agent can
// judge the cluster. The switch notifies people when the calls stop, which works even if the whole site is down.
package heartbeat

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Config describes a dead man's switch.
type Config struct {
	URL     remote.Secret // called with GET; {node} and {slug} are replaced, so that each node has its own switch
	Every   time.Duration
	Timeout time.Duration // of one call; 0: remote.DefaultTimeout
}

// Heart calls the switch periodically.
type Heart struct {
	config Config
	client *remote.Client
}

// New returns a Heart that does nothing until Run.
func New(c Config) *Heart { return &Heart{config: c, client: remote.NewClient(c.Timeout)} }

// Run calls the switch until ctx ends. judging returns the node's name, or "" to skip the call. Run logs when calls
// begin to fail and when they succeed again.
func (h *Heart) Run(ctx context.Context, judging func() (node string), log zerolog.Logger) {
	ticker := time.NewTicker(h.config.Every)
	defer ticker.Stop()
	if caveat := h.Caveat(); caveat != "" {
		log.Warn().Msg("heartbeat: " + caveat)
	}

	failing := false
	for {
		if node := judging(); node != "" {
			err := h.Beat(ctx, node)
			switch {
			case ctx.Err() != nil:
				return
			case err != nil && !failing:
				log.Warn().Err(err).Msg("heartbeat: cannot reach the dead man's switch")
			case err == nil && failing:
				log.Info().Msg("heartbeat: the dead man's switch can be reached again")
			}
			failing = err != nil
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// Beat makes one call.
func (h *Heart) Beat(ctx context.Context, node string) error {
	address, err := h.config.URL.Value()
	if err != nil {
		return err
	}

	// Healthchecks refuses every name that is not a slug, so a URL that is known to be its own always gets one.
	if isHealthchecks(address) {
		address = strings.ReplaceAll(address, "{node}", "{slug}")
	}
	own := strings.NewReplacer("{node}", url.PathEscape(node), "{slug}", Slug(node)).Replace(address)

	answer, err := h.client.Call(ctx, http.MethodGet, own, nil, nil)
	if err == nil {
		return ignored(answer)
	}

	err = remote.WithReason(err, address)
	var refused interface{ Status() int }
	if errors.As(err, &refused) && refused.Status() == http.StatusNotFound && strings.Contains(address, "{slug}") {
		return fmt.Errorf("%w: check the ping key, and create a check with the slug %s", err, Slug(node))
	}
	return err
}

// ignored returns an error for the answers with which healthchecks.io ignores a call despite the status 200.
func ignored(answer []byte) error {
	switch text := strings.TrimSpace(string(answer)); text {
	case "OK (not found)", "OK (rate limited)":
		return fmt.Errorf("the call was ignored: answered %q", text)
	}
	return nil
}

// Caveat returns why the alarm may come much too late with this configuration; "" if there is no known reason.
func (h *Heart) Caveat() string {
	address, err := h.config.URL.Value()
	if err != nil || !createsChecks(address) {
		return ""
	}
	return "a check made by create=1 alerts you only after 25 hours: " +
		"set its period and grace time to minutes, then replace {node}?create=1 with {slug}"
}

func createsChecks(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Query().Get("create") == "1"
}

func isHealthchecks(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Hostname() == "hc-ping.com" || createsChecks(address)
}

// Slug returns a node's name as Healthchecks needs it: in lower case, with an underscore for each dot. A name with
// other characters than letters of ASCII, digits, dots, hyphens and underscores also gets a checksum, so that two
// nodes never share a check.
func Slug(node string) string {
	lossy := false
	slug := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '-' || r == '_' {
			return r
		}
		lossy = lossy || r != '.'
		return '_'
	}, strings.ToLower(node))

	if !lossy {
		return slug
	}
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(node)) // a hash never fails
	return fmt.Sprintf("%s-%08x", slug, sum.Sum32())
}
