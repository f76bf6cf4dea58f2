package main

import (
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// TestAgentsOf: the address without a login comes first.
func TestAgentsOf(t *testing.T) {
	var c config.Config
	c.Web.Listen = []string{"192.0.2.1:8412", ":9412", "[::1]:8412"}
	if got, want := agentsOf(c), []string{"http://[::1]:8412", "http://192.0.2.1:8412", "http://127.0.0.1:9412"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestAgentsOfRefused: an agent that refuses its only address answers on loopback.
func TestAgentsOfRefused(t *testing.T) {
	var c config.Config
	c.Web.Listen = []string{"192.0.2.1:9412"}
	if got, want := agentsOf(c), []string{"http://127.0.0.1:9412"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
