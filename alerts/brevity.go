package alerts

import "context"

// This file asks for a message without addresses and names of guests. The wish travels in a context, because the
// released pve.Notifier has no configuration.

type key struct{}

// AskBrief returns a context in which messages are brief.
func AskBrief(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// BriefAsked reports whether messages are brief in a context.
func BriefAsked(ctx context.Context) bool { return ctx.Value(key{}) != nil }
