package main

import (
	"fmt"
	"strings"
)

// removedFlags are flags that --set has replaced, each with an example of the settings that do the same.
var removedFlags = map[string]string{
	"token":             "totem.token=3000",
	"coefficient":       "totem.token_coefficient=650",
	"retransmits":       "totem.token_retransmits_before_loss_const=8",
	"ping-interval":     "totem.interface.*.knet_ping_interval=200",
	"ping-timeout":      "totem.interface.*.knet_ping_timeout=1500",
	"pong-count":        "totem.interface.*.knet_pong_count=3",
	"link-mode":         "totem.link_mode=active",
	"priority":          "totem.interface.1.knet_link_priority=20",
	"without-link":      "nodelist.node.*.ring1_addr=,totem.interface.1=",
	"two-node":          "quorum.two_node=1",
	"wait-for-all":      "quorum.wait_for_all=1",
	"auto-tie-breaker":  "quorum.auto_tie_breaker=1",
	"last-man-standing": "quorum.last_man_standing=1",
}

// removedFlag returns the error for a name of removedFlags.
func removedFlag(name string) error {
	example := strings.ReplaceAll(removedFlags[name], ",", " --set ")
	return usage("use --set, as in --set "+example, "the flag --%s was removed", name)
}

// comparedSettings converts a value of --compare to values of --set.
func comparedSettings(text string) ([]string, error) {
	set := strings.Split(text, ",")

	for _, setting := range set {
		key, value, _ := strings.Cut(strings.TrimSpace(setting), "=")

		var hint string
		switch {
		case key == "config" || key == "libknet":
			hint = fmt.Sprintf("run replay a second time, with --%s %s", key, value)
		case removedFlags[key] != "":
			hint = "name the key with its section, as in --compare " + removedFlags[key]
		default:
			continue
		}
		return nil, usage(hint, "--compare %s: %s is not a key of corosync.conf", setting, key)
	}
	return set, nil
}
