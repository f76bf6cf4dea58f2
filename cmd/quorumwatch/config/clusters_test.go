package config

import (
	"strings"
	"testing"
)

func TestMistakesInClusters(t *testing.T) {
	for text, want := range map[string]string{
		"clusters: [{agents: [a]}]":                                   "a cluster needs a name",
		"clusters: [{name: a}]":                                       "a cluster needs agents",
		"clusters: [{name: a, agents: a}, {name: a, agents: b}]":      `two clusters are named "a"`,
		"clusters: [{name: a, agents: ['a b']}]":                      `clusters[0].agents[0]: "a b" is not HOST`,
		"clusters: [{name: a, agents: ['http://u:hunter2@a']}]":       "user and password are not allowed here",
		"clusters: [{name: a, agents: a, fingerprints: [12]}]":        "not a SHA-256 fingerprint",
		"clusters: [{name: a, agents: a, token: hunter2, user: ops}]": "a token and a user cannot be combined",
		"clusters: [hunter2]":                                         "a mapping of keys is expected",
		"agent: hunter2":                                              "a mapping of keys is expected",
		"agent: {token: 'file:hunter2'}":                              "needs an absolute path",
	} {
		_, err := parse(text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v; want %q, and no secret", text, err, want)
		}
	}
}
