package corosync

import (
	"maps"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// This file has the effect of a write to the totem.* keys of a running daemon (exec/totemconfig.c, totem_change_notify).
// The daemon computes Totem's timers again at once. Those of knet stay as they are until a reload, which also discards the writes.

// CmapCommands returns one line for a shell that makes these edits of u32 keys in the running daemon.
func CmapCommands(edits []Edit) string {
	commands := make([]string, len(edits))
	for k, e := range edits {
		commands[k] = "corosync-cmapctl -s " + e.Key + " " + typeU32 + " " + e.Value
		if e.Value == "" {
			commands[k] = "corosync-cmapctl -d " + e.Key
		}
	}

	return strings.Join(commands, "; ")
}

// edited returns a copy with some edits of u32 keys.
func (m Map) edited(edits ...Edit) Map {
	m = maps.Clone(m)
	for _, e := range edits {
		if m[e.Key] = (Value{typeU32, e.Value}); e.Value == "" {
			delete(m, e.Key)
		}
	}

	return m
}

// paramsOf returns the parameters of a daemon of this cluster that has these totem.* keys.
func (c *Config) paramsOf(keys Map) totem.Params {
	return totemParams(keys, map[int]int{0: c.Totem.Nodes})
}

// RuntimeAfter returns the values of a daemon that was started with this file, after some edits of its totem.* keys.
func (c *Config) RuntimeAfter(edits ...Edit) Runtime {
	values := c.Values.edited(edits...)
	t := c.paramsOf(values).Timeouts()

	maps.Copy(values, c.RuntimeValues())
	values.setTimeouts(t)

	r := Runtime{Known: true, Timeouts: t, Links: map[int]totem.LinkTimeouts{}, Values: values}
	for _, l := range c.Links {
		r.Links[l.Number] = l.Params.Timeouts(c.Timeouts().Token)
	}

	return r
}
