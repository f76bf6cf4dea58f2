package corosync

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// RestartOrder is the order in which the nodes restart Corosync so that a changed key takes effect.
type RestartOrder int

// The orders, the least disruptive first.
const (
	NoRestart   RestartOrder = iota
	OneAtATime               // Nodes with the old and the new value form a ring.
	AllTogether              // A node that restarts alone may not reach the others, and then has no quorum.
)

// RestartPage is the place in the manual that has the steps of a restart.
const RestartPage = "guide/network.md#restart-corosync"

// localKeys are those that a reload does not apply, and in which the members of a ring may differ.
var localKeys = []string{KeyNetMTU, "totem.link_mode", "totem.ip_dscp", "totem.threads"}

// RestartOrderOf returns the order for a key that needs a restart. AllTogether works for every key, so it is the answer
// for an unknown one.
func RestartOrderOf(key string) RestartOrder {
	if slices.Contains(localKeys, key) || strings.HasPrefix(key, "system.") {
		return OneAtATime
	}

	return AllTogether
}

// restartKeys are the keys that need a restart, each with its effective value (remove_ro_entries in exec/cfg.c, and
// LinkUse for link_mode). Those that need AllTogether come first. A reload changes the encryption only if Corosync and
// libknet support that, which the file does not show.
var restartKeys = []struct {
	key   string
	value func(*Config) string
}{
	{"totem.transport", func(c *Config) string { return c.Transport }},
	{"totem.crypto_cipher", func(c *Config) string { cipher, _ := cryptoOf(c.Values); return cipher }},
	{"totem.crypto_hash", func(c *Config) string { _, hash := cryptoOf(c.Values); return hash }},
	{"totem.ip_version", func(c *Config) string { return c.IPVersion }},
	{"totem.cluster_name", func(c *Config) string { return c.ClusterName }},
	{"knet_transport", (*Config).sctpLinks},
	{"totem.link_mode", func(c *Config) string { return c.LinkMode }},
	{KeyNetMTU, func(c *Config) string { return cmp.Or(c.Values[KeyNetMTU].Text, DefaultNetMTU) }},
	{"totem.ip_dscp", func(c *Config) string { return c.Values["totem.ip_dscp"].Text }},
}

// sctpLinks returns the numbers of the links that use SCTP, as a text.
func (c *Config) sctpLinks() string {
	var numbers []byte
	for _, l := range c.Links {
		if l.Transport == "sctp" {
			numbers = append(numbers, '0'+byte(l.Number))
		}
	}

	return string(numbers)
}

// RestartFor returns the order of the restarts that take a running cluster from one file to another, and the name of the
// key that decides it.
func RestartFor(before, after *Config) (order RestartOrder, name string) {
	for _, k := range restartKeys {
		if k.value(before) != k.value(after) {
			return RestartOrderOf(k.key), strings.TrimPrefix(k.key, "totem.")
		}
	}

	return NoRestart, ""
}

// restartHint is the advice for a key that a reload may not apply.
func restartHint() string {
	return "some keys need a restart of Corosync with HA disarmed (" + manual.Page(RestartPage) + ")"
}
