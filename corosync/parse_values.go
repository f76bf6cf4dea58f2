package corosync

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// sectionKeys has the keys that Corosync, its tools, pcs or corosync-qdevice read, by section, each with its cmap type unless that is str
// (main_config_parser_cb of exec/coroparse.c), or with the values that are allowed in some build of Corosync.
var sectionKeys = map[string]string{
	"totem": `version:u32 nodeid:u32 threads:u32 token:u32 token_coefficient:u32 token_retransmit:u32 token_warning:u32 hold:u32
		token_retransmits_before_loss_const:u32 join:u32 send_join:u32 consensus:u32 merge:u32 downcheck:u32 fail_recv_const:u32
		seqno_unchanged_const:u32 heartbeat_failures_allowed:u32 max_network_delay:u32 window_size:u32 max_messages:u32
		miss_count_const:u32 knet_pmtud_interval:u32 knet_mtu:u32 knet_compression_threshold:u32 knet_compression_level:i32
		knet_compression_model:zlib|lz4|lz4hc|lzo2|lzma|bzip2|zstd netmtu:u32 config_version:u64 ip_version:ipv4|ipv6|ipv4-6|ipv6-4 ip_dscp
		crypto_model:nss|openssl|gcrypt crypto_hash:none|md5|sha1|sha256|sha384|sha512
		crypto_cipher:none|aes256|aes192|aes128|aes256-ctr|aes192-ctr|aes128-ctr|aes-256-ctr|aes-192-ctr|aes-128-ctr|aes-256-cbc|aes-192-cbc|aes-128-cbc
		secauth transport link_mode cluster_name cluster_uuid keyfile key block_unlisted_ips cancel_token_hold_on_retransmit clear_node_high_bit`,
	// In the order in which Corosync moves them to the link's own section.
	"totem.interface": `linknumber:u8 bindnetaddr mcastaddr broadcast mcastport:u16 ttl:u8 knet_link_priority:u8
		knet_ping_interval:u32 knet_ping_timeout:u32 knet_ping_precision:u32 knet_pong_count:u32 knet_transport`,
	"totem.interface.member": "memberaddr",
	"nodelist":               "",
	"nodelist.node": `nodeid:u32 quorum_votes:u32 name ring0_addr ring1_addr ring2_addr ring3_addr ring4_addr ring5_addr ring6_addr
		ring7_addr`,
	"quorum": `provider expected_votes:u32 votes:u32 two_node:u8 wait_for_all:u8 auto_tie_breaker:u8 auto_tie_breaker_node
		last_man_standing:u8 last_man_standing_window:u32 allow_downscale:u8 expected_votes_tracking:u8 leaving_timeout:u32`,
	"quorum.device":          "model timeout:u32 sync_timeout:u32 votes:u32 master_wins:u8",
	"quorum.device.net":      "host port tls algorithm tie_breaker keep_active_partition_tie_breaker connect_timeout force_ip_version",
	"system":                 "qb_ipc_type:native|shm|socket sched_rr:yes|no priority move_to_root_cgroup:yes|no|auto allow_knet_handle_fallback:yes|no state_dir",
	"logging":                loggerKeys + "fileline:on|off function_name:on|off timestamp:on|off|hires blackbox:on|off logger_subsys",
	"logging.logger_subsys":  loggerKeys + "subsys",
	"logging.logging_daemon": loggerKeys + "subsys name fileline function_name timestamp blackbox",
	"uidgid":                 "uid gid",
	"resources":              "watchdog_device watchdog_timeout:u32",
	"nozzle":                 "name ipaddr ipprefix macaddr",
	"pload":                  "count size start",
}

const (
	switches  = "yes|on|no|off"
	logLevels = "alert|crit|debug|emerg|err|error|info|notice|warning"

	// loggerKeys are the keys of all logging sections.
	loggerKeys = "to_stderr:" + switches + " to_syslog:" + switches + " to_file:" + switches + " to_logfile:" + switches +
		" logfile logfile_priority:" + logLevels +
		" syslog_facility:auth|authpriv|cron|daemon|ftp|kern|lpr|mail|news|syslog|user|uucp|local0|local1|local2|local3|local4|local5|local6|local7" +
		" syslog_level:" + logLevels + " syslog_priority:" + logLevels + " debug:on|off|trace "
)

// splitPath splits "totem.interface.ttl" into section and key.
func splitPath(path string) (section, key string) {
	i := strings.LastIndexByte(path, '.')
	if i < 0 {
		return "", path
	}
	return path[:i], path[i+1:]
}

// knownKeys returns the names of the keys of a section, or nil for an unknown section. If free is true, the section may have any key.
func knownKeys(section string) (names []string, free bool) {
	keys, known := parsedKeys[section]
	if !known {
		return nil, section == "quorum.device.heuristics" || strings.HasPrefix(section, "resources.")
	}
	return keys.names, false
}

// keyTable is one section of sectionKeys. It is never modified.
type keyTable struct {
	names   []string
	schemas map[string]string
}

var parsedKeys = func() map[string]keyTable {
	all := map[string]keyTable{}
	for section, keys := range sectionKeys {
		table := keyTable{names: []string{}, schemas: map[string]string{}}
		for key := range strings.FieldsSeq(keys) {
			name, schema, _ := strings.Cut(key, ":")
			table.names = append(table.names, name)
			table.schemas[name] = schema
		}
		all[section] = table
	}
	return all
}()

// schemaOf returns what sectionKeys has after the name of a key.
func schemaOf(path string) string {
	section, name := splitPath(path)
	return parsedKeys[section].schemas[name]
}

// typeOf is the cmap type of a key in its own section.
func typeOf(path string) string {
	section, name := splitPath(path)
	_, known := sectionKeys[section]
	switch schema := schemaOf(path); {
	case !known && name == "watchdog_timeout":
		return typeU32
	case !known && name == "poll_period":
		return typeU64
	case schema == "" || strings.Contains(schema, "|"):
		return typeString
	default:
		return schema
	}
}

// allowedValues returns the allowed values of a key, or nil if any value is allowed.
func allowedValues(path string) []string {
	if schema := schemaOf(path); strings.Contains(schema, "|") {
		return strings.Split(schema, "|")
	}
	return nil
}

// number parses a decimal integer as safe_atoq and str_to_ull of exec/coroparse.c do, and returns it in normal form.
func number(s, typ string) (string, bool) {
	digits := strings.TrimLeft(s, " \t\n\v\f\r") // strtoll skips isspace
	digits, negative := strings.CutPrefix(digits, "-")
	if !negative {
		digits = strings.TrimPrefix(digits, "+")
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return "", false
	}
	if typ == typeU64 {
		if negative {
			n = -n // strtoull negates
		}
		return strconv.FormatUint(n, 10), true
	}
	if n > math.MaxInt64 {
		return "", false
	}
	v := int64(n)
	if negative {
		v = -v
	}
	low, high := limits(typ)
	return strconv.FormatInt(v, 10), v >= low && v <= high
}

// limits is safe_atoq_range.
func limits(typ string) (low, high int64) {
	switch typ {
	case typeU8:
		return 0, math.MaxUint8
	case typeU16:
		return 0, math.MaxUint16
	case typeI32:
		return math.MinInt32, math.MaxInt32
	}
	return 0, math.MaxUint32
}

func numberHint(value string) string {
	switch {
	case strings.Contains(value, "#"):
		return "a comment needs a line of its own"
	case value == "":
		return "remove the line to use the default"
	case strings.ContainsAny(value, `"'`):
		return "write the number without quotes"
	case slices.Contains([]string{"yes", "no", "on", "off", "true", "false"}, strings.ToLower(value)):
		return "use 0 or 1"
	}
	return "use a decimal integer; times are in milliseconds, without a unit"
}

func validKeyName(key string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:"
	return len(key) >= minKeyName && len(key) <= maxKeyName && strings.Trim(key, allowed) == ""
}

func keyNameHint(key string) string {
	switch {
	case strings.HasPrefix(key, "\xef\xbb\xbf"):
		return "the file begins with a byte order mark: save it as UTF-8 without BOM"
	case strings.Contains(key, "\xc2\xa0"):
		return "the line contains a no-break space: retype it"
	}
	return fmt.Sprintf("names must have %d to %d characters from a-z, A-Z, 0-9 and ._-/:", minKeyName, maxKeyName)
}

// dscpValue is get_dscp_value of exec/coroparse.c: a number in any C notation, or a name.
func dscpValue(s string) (int, bool) {
	if i := slices.Index([]string{"af11", "af12", "af13", "af21", "af22", "af23", "af31", "af32", "af33", "af41", "af42", "af43"}, s); i >= 0 {
		return (i/3+1)*8 + (i%3+1)*2, true
	}
	if s == "ef" {
		return 46, true
	}
	if len(s) == 3 && strings.HasPrefix(s, "cs") && s[2] >= '0' && s[2] <= '7' {
		return int(s[2]-'0') * 8, true
	}
	n, ok := parseCNumber(strings.TrimPrefix(s, "+"))
	return int(n), ok && n <= 63
}
