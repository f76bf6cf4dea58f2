// Package anonymous marks the request of a visitor who may not learn the names of guests. The mark travels in a context,
// from the server that knows the connection to the handlers that know the data.
package anonymous

import "context"

type key struct{}

// Visitor returns the context of a visitor who is neither root nor logged in.
func Visitor(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Is reports whether a context comes from Visitor.
func Is(ctx context.Context) bool { return ctx.Value(key{}) != nil }
