package agent

import (
	"context"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
)

// exposure finds out whether Config.WebConfig leaves addresses on the network without TLS or a login.
type exposure struct {
	file      string
	addresses []string
	log       zerolog.Logger

	latest atomic.Pointer[string]
}

// Latest says what is served without protection, or returns "".
func (e *exposure) Latest() string { return valueOf(&e.latest) }

// run follows the file. The server takes the users from it for each request, but turns on TLS only at its start.
func (e *exposure) run(ctx context.Context) error {
	var atStart *server.Protection

	for ctx.Err() == nil {
		// Without the file the server answers no request.
		if p, err := server.ReadProtection(e.file); err == nil {
			if atStart == nil {
				atStart = new(p)
			}

			p.TLS = atStart.TLS
			e.publish(p.Exposure(e.addresses))
		}

		pause(ctx, recheck)
	}

	return nil
}

func (e *exposure) publish(text string) {
	if text != "" && text != e.Latest() {
		e.log.Warn().Str("hint", server.ExposureHint).Msg(text)
	}
	e.latest.Store(&text)
}
