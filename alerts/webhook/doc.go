// Package webhook sends notifications to HTTP receivers, with one POST for each.
//
// Known services, which services.go lists, get a Message in their own format. Other
// receivers get a JSON object, Body, or the output of a template; docs/webhook.md has an example. New versions may add
// fields; a change in the meaning of a field increases Body.Version.
//
// URLs, tokens and headers are secrets: errors and strings of this package contain only the receiver's name.
package webhook
