// Package brevity asks for a message without addresses and names of guests. The wish travels in a context, because the
// released pve.Notifier has no configuration.
package brevity

import "context"

type key struct{}

// Ask returns a context in which messages are brief.
func Ask(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Asked reports whether messages are brief in a context.
func Asked(ctx context.Context) bool { return ctx.Value(key{}) != nil }
