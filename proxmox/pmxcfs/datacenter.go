package pmxcfs

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// parseMigration parses the settings for migrations in datacenter.cfg (PVE/DataCenterConfig.pm), all of which are
// optional: "migration: secure,network=10.1.2.0/24" and "bwlimit: default=1000,migration=81920".
func parseMigration(text string) proxmox.MigrationConfig {
	settings, ok := parseSettings(text)
	if !ok {
		return proxmox.MigrationConfig{}
	}

	m := proxmox.MigrationConfig{Known: true}
	migration := properties(settings["migration"], "type")

	if cidr, ok := migration["network"]; ok {
		network, err := netip.ParsePrefix(cidr)
		m.Network = network.Masked()
		m.Known = err == nil
	}

	// The older key counts only while the newer one has no type.
	kind, typed := migration["type"]
	m.Insecure = kind == "insecure" || !typed && settings["migration_unsecure"] == "1"

	m.Limit, _ = migrationLimit(settings["bwlimit"])

	// With this key, replication no longer follows the network for migrations, even if it names none (PVE/Replication.pm replicate).
	if text := settings["replication"]; text != "" {
		network, _ := netip.ParsePrefix(properties(text, "type")["network"]) // Proxmox VE ignores an invalid one.
		m.ReplicationApart, m.ReplicationNetwork = network.Masked() != m.Network, network.Masked()
	}

	return m
}

// migrationLimit returns the limit for migrations in a value of bwlimit, in KiB/s, and whether the value sets one. 0 is no limit.
func migrationLimit(bwlimit string) (limit int64, set bool) {
	limits := properties(bwlimit, "")
	n, err := strconv.ParseFloat(cmp.Or(limits["migration"], limits["default"]), 64)

	return rateOf(n), err == nil
}

// rateOf returns a rate in whole KiB/s, or 0 if it limits nothing.
func rateOf(n float64) int64 {
	if n > 0 && n < 1<<40 {
		return int64(n)
	}

	return 0
}

// shutdownPolicies are those of HA/LRM.pm shutdown_request.
var shutdownPolicies = []placement.Policy{placement.Conditional, placement.Migrate, "freeze", "failover"}

// parseHASettings parses what datacenter.cfg says about the moves of HA: "ha: shutdown_policy=migrate", "max_workers: 2"
// and "crs: ha=dynamic,ha-auto-rebalance=1". It returns nil if that is unknown.
func parseHASettings(text string) *proxmox.Placement {
	settings, ok := parseSettings(text)
	if !ok {
		return nil
	}

	workers, err := strconv.Atoi(settings["max_workers"])
	if err != nil || workers < 1 {
		workers = 0 // Snapshot.Settle puts in the default.
	}

	// The basic scheduler never rebalances (HA/Manager.pm load_balance).
	crs := properties(settings["crs"], "")

	return &proxmox.Placement{
		Policy:    cmp.Or(placement.Policy(properties(settings["ha"], "")["shutdown_policy"]), placement.Conditional),
		Workers:   workers,
		Rebalance: isOn(crs["ha-auto-rebalance"]) && (crs["ha"] == "static" || crs["ha"] == "dynamic"),

		RebalanceOnStart: isOn(crs["ha-rebalance-on-start"]),
	}
}

// parseSettings parses lines such as "key: value". It returns false if the file cannot be trusted.
func parseSettings(text string) (map[string]string, bool) {
	settings := map[string]string{}
	for line := range strings.Lines(text) {
		// Proxmox VE does not end a line at a carriage return (parse_config in PVE/JSONSchema.pm), so it does not
		// apply what such a file seems to say.
		line = strings.TrimSpace(line)
		if strings.Contains(line, "\r") {
			return nil, false
		}

		key, value, _ := strings.Cut(line, ":")
		settings[key] = strings.TrimSpace(value)
	}

	return settings, true
}

// properties parses "a=1,b=2". A value without a key belongs to defaultKey.
func properties(text, defaultKey string) map[string]string {
	values := map[string]string{}

	for part := range strings.SplitSeq(text, ",") {
		key, value, keyed := strings.Cut(strings.TrimSpace(part), "=")
		switch {
		case keyed:
			values[key] = value
		case key != "":
			values[defaultKey] = key
		}
	}

	return values
}
