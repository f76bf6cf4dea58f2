package corosync

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Runtime holds the daemon's effective values (runtime.config.totem.*).
type Runtime struct {
	Known    bool
	Timeouts totem.Timeouts
	Links    map[int]totem.LinkTimeouts // knet timers as cmap shows them
	Values   Map                        // raw: runtime.config.*, runtime.votequorum.*, and the daemon's copy of the file (totem.*, nodelist.*, quorum.*, ...)
	Drift    []Problem                  // differences between the running values and the file
	Relief   Relief                     // the emergency step for this daemon and the file
}

const runtimePrefix = "runtime.config.totem."

// runtimeValues returns the values of t by their names in runtime.config.totem.
func runtimeValues(t *totem.Timeouts) (times map[string]*time.Duration, counts map[string]*int) {
	return map[string]*time.Duration{
		"token": &t.Token, "token_retransmit": &t.TokenRetransmit, "hold": &t.Hold, "join": &t.Join, "send_join": &t.SendJoin,
		"consensus": &t.Consensus, "merge": &t.Merge, "downcheck": &t.Downcheck, "max_network_delay": &t.MaxNetworkDelay,
	}, map[string]*int{
		"token_retransmits_before_loss_const": &t.TokenRetransmitsBeforeLossConst, "fail_recv_const": &t.FailRecvConst,
		"seqno_unchanged_const": &t.SeqnoUnchangedConst, "heartbeat_failures_allowed": &t.HeartbeatFailuresAllowed,
		"window_size": &t.WindowSize, "max_messages": &t.MaxMessages, "miss_count_const": &t.MissCountConst,
	}
}

// Runtime reads the effective values of a running daemon (runtime.config.totem.*, exec/totemconfig.c). Values is m itself.
func (m Map) Runtime() Runtime {
	r := Runtime{Links: map[int]totem.LinkTimeouts{}, Values: m}
	_, r.Known = m[runtimePrefix+"token"]
	times, counts := runtimeValues(&r.Timeouts)
	for name, d := range times {
		*d = milliseconds(m[runtimePrefix+name].uint())
	}
	for name, n := range counts {
		*n = int(uint32(m[runtimePrefix+name].uint()))
	}
	warning := min(m[runtimePrefix+"token_warning"].uint(), 100)
	r.Timeouts.TokenWarning = milliseconds(m[runtimePrefix+"token"].uint() * warning / 100) // exec/totemsrp.c reset_token_warning
	for key := range m {
		n, name, ok := numbered(key, runtimePrefix+"interface.")
		if !ok || n >= totem.MaxLinks || name != "knet_ping_timeout" {
			continue
		}
		in := fmt.Sprintf("interface.%d.", n)
		r.Links[int(n)] = totem.LinkParams{
			PingInterval: milliseconds(m[runtimePrefix+in+"knet_ping_interval"].uint()),
			PingTimeout:  milliseconds(m[key].uint()),
			// The effective values do not include these: they come from the daemon's copy of the file, or are Corosync's defaults.
			PingPrecision: int(uint32(m["totem."+in+"knet_ping_precision"].uint())),
			PongCount:     int(uint32(m["totem."+in+"knet_pong_count"].uint())),
		}.Timeouts(r.Timeouts.Token)
	}
	return r
}

// milliseconds converts n to a duration, limited to the range of a u32 to prevent an overflow.
func milliseconds(n uint64) time.Duration {
	const longest = 1 << 32
	return time.Duration(min(n, longest)) * time.Millisecond
}

// maxModelLen is CONFIG_STRING_LEN_MAX of include/corosync/totem/totem.h: longer values are truncated.
const maxModelLen = 128

// RuntimeValues returns the runtime.config.totem.* keys, with types, of a daemon started with this file
// (totem_volatile_config_read and totem_calc_knet_ping_timers of exec/totemconfig.c). interface.N.mcastport exists only
// in Corosync 3.1.10 and later.
func (c *Config) RuntimeValues() Map {
	m := Map{}
	t := c.Timeouts()
	m.setTimeouts(t)
	m.setU32("token_warning", uint64(c.Totem.TokenWarningPercent()))
	m.setU32("knet_mtu", uint64(c.NetMTU))
	m.setU32("knet_pmtud_interval", uint64(cmp.Or(c.Values.u32Or("totem.knet_pmtud_interval", 0), 30)))
	m.setU32("knet_compression_threshold", uint64(c.Values.u32Or("totem.knet_compression_threshold", 0)))
	m.setU32("block_unlisted_ips", c.yesNo("totem.block_unlisted_ips", 1))
	m.setU32("cancel_token_hold_on_retransmit", c.yesNo("totem.cancel_token_hold_on_retransmit", 0))
	level := Value{typeI32, "0"}
	if v, ok := c.Values["totem.knet_compression_level"]; ok && v.Type == typeI32 {
		level = v
	}
	m[runtimePrefix+"knet_compression_level"] = level
	model := c.Values.strOr("totem.knet_compression_model", "none")
	m[runtimePrefix+"knet_compression_model"] = Value{typeString, model[:min(len(model), maxModelLen)]}
	for _, l := range c.Links {
		lt := l.Params.Timeouts(t.Token)
		m.setU32(fmt.Sprintf("interface.%d.knet_ping_timeout", l.Number), uint64(lt.PingTimeout.Milliseconds()))
		m.setU32(fmt.Sprintf("interface.%d.knet_ping_interval", l.Number), uint64(lt.PingInterval.Milliseconds()))
		if c.Transport == "knet" {
			port := Value{typeU16, strconv.Itoa(int(l.Port))}
			if v, ok := c.Values[fmt.Sprintf("totem.interface.%d.mcastport", l.Number)]; ok {
				port = v // a port set to 0 is shown, although the default is used
			}
			m[fmt.Sprintf("%sinterface.%d.mcastport", runtimePrefix, l.Number)] = port
		}
	}
	return m
}

func (m Map) setTimeouts(t totem.Timeouts) {
	times, counts := runtimeValues(&t)
	for name, d := range times {
		m.setU32(name, uint64(d.Milliseconds()))
	}
	for name, n := range counts {
		m.setU32(name, uint64(*n))
	}
}

func (m Map) setU32(name string, n uint64) {
	m[runtimePrefix+name] = Value{typeU32, strconv.FormatUint(n, 10)}
}

// yesNo is totem_volatile_config_set_boolean_value: other values mean the default.
func (c *Config) yesNo(key string, def uint64) uint64 {
	switch s, _ := c.Values.str(key); s {
	case "yes":
		return 1
	case "no":
		return 0
	}
	return def
}

// Drift compares the values of a running daemon with those of its file. running is the output of corosync-cmapctl,
// complete or partial. Its runtime.config.totem.* keys are compared with the effective values of the file, its totem.*,
// nodelist.* and quorum.* keys with the keys of the file. Keys that this version of Corosync does not have, or adds
// itself, are ignored, and so is the emergency step. The result is ordered by section and key; Line is the line of the file that differs.
func Drift(c *Config, running Map) []Problem {
	d := &validator{Config: c}
	step := c.Relief(running).Set
	want := c.RuntimeAfter(step...).Values
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if have, ok := running[key]; ok && strings.HasPrefix(key, runtimePrefix) && have.Text != want[key].Text {
			hint := "run `corosync-cfgtool -R`; " + restartHint()
			if strings.HasSuffix(key, ".knet_ping_timeout") || strings.HasSuffix(key, ".knet_ping_interval") {
				hint = "before 3.1.10-pve1 a reload applies the knet timers of the previous reload: run `corosync-cfgtool -R` again"
			}
			reason := fmt.Sprintf("the daemon runs with %s, the file implies %s", have.Text, want[key].Text)
			d.add(strings.TrimPrefix(key, "runtime.config."), reason, hint).Key = key
		}
	}
	for _, section := range []string{"totem.", "nodelist.", "quorum."} {
		d.driftSection(section, c.Values.edited(step...), running)
	}
	return d.problems
}

// driftSection compares the keys that the parser stored. Keys of different types are equal if their text is.
func (v *validator) driftSection(prefix string, file, running Map) {
	if !slices.ContainsFunc(slices.Collect(maps.Keys(running)), func(key string) bool { return strings.HasPrefix(key, prefix) }) {
		return // not read
	}
	hint := "the file was changed but not loaded: run `corosync-cfgtool -R`; " + restartHint()
	keys := map[string]bool{}
	for _, m := range []Map{file, running} {
		for key := range m {
			if strings.HasPrefix(key, prefix) && !v.setByDaemon(key) {
				keys[key] = true
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		want, written := file[key]
		have, runs := running[key]
		switch {
		case !written:
			v.add(key, fmt.Sprintf("the daemon runs with %s, the file does not have the key", have.Text), hint)
		case !runs:
			v.add(key, fmt.Sprintf("the file has %s, the daemon does not have the key", want.Text), hint)
		case want.Text != have.Text:
			v.add(key, fmt.Sprintf("the daemon runs with %s, the file has %s", have.Text, want.Text), hint)
		}
	}
}

// setByDaemon reports whether Corosync itself writes or changes the key.
func (v *validator) setByDaemon(key string) bool {
	if key == "nodelist.local_node_pos" || key == "quorum.cancel_wait_for_all" || key == "totem.key" {
		return true
	}
	if _, name, ok := interfaceKey(key); ok { // config_convert_nodelist_to_interface, and multicast with udp
		return name == "bindnetaddr" || v.Transport == "udp" && (name == "mcastaddr" || name == "mcastport")
	}
	_, name, ok := numbered(key, "nodelist.node.")
	return ok && name == "nodeid" && v.Transport != "knet" // generated
}
