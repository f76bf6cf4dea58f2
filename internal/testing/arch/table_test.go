package arch

import (
	_ "embed"
	"strings"
)

// allowed returns the public packages that each public package and each program may import. The directions are those of
// ARCHITECTURE.md: data flows from sources to judgement to views, and imports point the other way. "x/*" matches any
// package directly below x, "*" any package. An entry need not exist.
func allowed() map[string][]string {
	return map[string][]string{
		// Leaves: arithmetic and codecs.
		"corosync/logs":       {},
		"corosync/totem":      {},
		"corosync/votequorum": {},
		"probe/size":          {},
		"probe/route":         {},
		"probe/stamp":         {},
		"probe/stats":         {},
		"probe/counters":      {},
		"probe/mesh":          {"probe/counters"},
		"probe/trace":         {},

		// Sources. corosync, proxmox and probe do not import each other.
		"corosync":         {"corosync/totem", "corosync/votequorum"},
		"corosync/ctl":     {"corosync", "corosync/totem", "corosync/votequorum", "corosync/logs"},
		"corosync/sim":     {"corosync", "corosync/totem", "corosync/votequorum", "corosync/logs"},
		"proxmox":          {"corosync/logs"},
		"proxmox/api":      {"proxmox"},
		"proxmox/pmxcfs":   {"proxmox"},
		"probe":            {"probe/size", "probe/stamp", "probe/stats"},
		"probe/nic":        {},
		"probe/nic/kernel": {"probe/nic", "probe/counters", "probe/route"},
		"probe/udp":        {"probe", "probe/route"},
		"probe/simnet":     {"probe", "probe/size"},
		"probe/echo":       {},
		"probe/knock":      {},

		// Judgement: pure.
		"checker/finding":  {"checker/incident", "checker/units"},
		"checker/topology": {"checker/finding", "checker/units", "corosync", "corosync/totem", "corosync/votequorum", "proxmox", "probe/mesh"},
		"checker/model":    {"checker/units", "corosync", "corosync/totem", "corosync/votequorum", "probe/trace", "proxmox"},
		"checker/margin":   {"checker/model", "checker/units", "corosync", "corosync/totem", "probe/trace"},
		"checker/forecast": {"checker/model", "checker/units", "corosync/totem", "probe/trace"},
		"checker/lint":     {"checker/finding", "checker/incident", "checker/units", "corosync", "corosync/totem", "corosync/votequorum", "probe/nic", "probe/route", "proxmox"},
		"checker/whatif": {
			"checker/finding", "checker/forecast", "checker/incident", "checker/lint", "checker/model", "checker/topology", "checker/units", "corosync", "corosync/totem", "corosync/votequorum", "probe/trace", "proxmox",
		},
		"checker/redact":   {"checker/units"},
		"checker/explain":  {"checker/incident", "checker/redact", "checker/units", "corosync", "corosync/logs", "corosync/totem", "probe/trace", "proxmox"},
		"checker/units":    {},
		"checker/incident": {"checker/forecast", "checker/model", "checker/units", "corosync/totem"},
		"checker": {
			"checker/incident", "checker/finding", "checker/forecast", "checker/lint", "checker/margin", "checker/model", "checker/topology", "checker/units", "checker/whatif", "corosync",
			"corosync/totem", "corosync/votequorum", "probe", "probe/counters", "probe/knock", "probe/mesh", "probe/route", "probe/size", "probe/stats", "proxmox",
		},

		// Views.
		"checker/client":  {"checker"},
		"checker/report":  {"checker", "checker/explain", "checker/units", "checker/view", "checker/whatif", "corosync/totem", "probe/trace", "proxmox"},
		"checker/view":    {"checker", "checker/incident", "checker/units", "checker/whatif", "probe/mesh", "proxmox"},
		"checker/chart":   {"checker", "checker/view", "checker/units"},
		"checker/history": {"checker", "probe/stats"},
		"checker/metrics": {"checker"},
		"checker/page":    {"checker", "checker/chart", "checker/history", "checker/incident", "checker/units", "checker/view"},
		"checker/share":   {"checker", "checker/history", "checker/incident", "checker/page", "checker/redact", "checker/units", "checker/view", "probe/counters", "probe/nic"},
		"checker/web":     {"checker", "checker/history", "checker/page", "checker/report", "checker/share", "checker/units", "checker/view", "checker/whatif"},
		"alerts":          {"checker", "checker/incident", "checker/units", "probe/mesh"},
		"alerts/message":  {"alerts", "checker", "checker/incident", "checker/units"},
		"alerts/remote":   {"checker/units"},
		"alerts/*":        {"alerts", "alerts/message", "alerts/remote", "checker", "checker/incident", "checker/units"},

		"cmd/quorumwatch": {"*"},

		// The laboratory. Agents and proofs compare reports with Corosync. The product does not import the laboratory.
		"corosync/lab":          {"corosync", "corosync/lab/impair", "corosync/logs"},
		"corosync/lab/impair":   {},
		"corosync/lab/scenario": {"corosync/lab", "corosync/lab/impair"},
		"corosync/lab/agents":   {"checker", "corosync/lab", "corosync/lab/scenario"},
		"corosync/lab/proof":    {}, // tests only
		"cmd/quorumlab":         {"checker", "corosync/lab", "corosync/lab/*", "corosync/logs"},

		// Test doubles.
		"checker/checkertest":   {"checker", "checker/incident", "checker/model", "checker/units", "checker/whatif", "corosync/votequorum"},
		"corosync/corosynctest": {"corosync", "corosync/ctl"},
		"proxmox/proxmoxtest":   {"proxmox", "proxmox/*"},
	}
}

// groups returns the folders below internal, and the other groups that each may import. Each may import the public
// packages of the product, and its own. Public packages import only the first two groups.
func groups() map[string][]string {
	return map[string][]string{
		"base":      {},
		"reports":   {"base"},
		"host":      {"base"},
		"config":    {"base", "reports"},
		"inputs":    {"base", "reports", "host", "config"},
		"preflight": {"base", "reports", "host", "inputs"},
		"past":      {"base", "reports", "host"},
		"agent":     {"base", "reports", "host", "inputs", "preflight", "past"},
		"ui":        {"base", "reports"},
		"hub":       {"base", "reports"},
		"testing":   {"base", "reports", "host", "config", "inputs", "preflight", "past", "agent", "ui", "hub"},
	}
}

// belowBase returns the only public packages that the group base may import. Package checker imports base, so all of
// them lie below checker.
func belowBase() []string {
	return []string{"checker/incident", "checker/units", "corosync", "probe/nic", "proxmox"}
}

// testSupport returns the public packages that only tests and the laboratory's program may import.
func testSupport() []string {
	return []string{"corosync/lab", "corosync/lab/*", "corosync/corosynctest", "proxmox/proxmoxtest", "alerts/alertstest", "checker/checkertest"}
}

// never returns imports that the groups would allow, but that are faults.
func never() map[string][]string {
	return map[string][]string{
		"internal/agent": {"internal/agent/demo", "internal/inputs/measure", "internal/preflight/rehearse"}, // No request may start a load.
	}
}

// allowedLibraries returns the packages that may import each third-party library, and the parts of the standard library that start
// processes or call the kernel directly. An import that is not listed is a fault.
func allowedLibraries() map[string][]string {
	return map[string][]string{
		"os/exec": {
			"corosync/ctl", "corosync/lab", "internal/preflight/rehearse",
			"alerts/alertstest", "internal/testing/browser", "internal/testing/runner", "internal/testing/storetest",
		},
		"golang.org/x/sys/unix": {"internal/base/kernelclock", "internal/base/netdev", "internal/host/handshake", "probe/nic/kernel", "probe/udp", "corosync/lab", "corosync/lab/*"},
		"golang.org/x/crypto":   {"internal/hub/store"},
		"golang.org/x/net":      {"probe/echo", "probe/udp", "alerts/*", "internal/agent"},
		"golang.org/x/oauth2":   {"internal/hub"},
		"golang.org/x/sync":     {"internal/agent", "internal/agent/demo", "corosync/lab", "corosync/lab/*"},
		"golang.org/x/term":     {"cmd/quorumwatch"},
		"golang.org/x/text":     {"cmd/quorumwatch", "internal/inputs/logfiles"},

		"github.com/coreos/go-oidc":              {"internal/hub"},
		"github.com/coreos/go-systemd":           {"internal/agent"},
		"github.com/fsnotify/fsnotify":           {"internal/host"},
		"github.com/google/go-cmp":               {"internal/testing/golden"},
		"github.com/jackc/pgx":                   {"internal/hub/store"},
		"github.com/klauspost/compress":          {"internal/inputs/logfiles"},
		"github.com/landlock-lsm/go-landlock":    {"internal/host"},
		"github.com/luthermonson/go-proxmox":     {"proxmox/api"},
		"github.com/mattn/go-isatty":             {"cmd/quorumwatch"},
		"github.com/oschwald/maxminddb-golang":   {"internal/hub"},
		"github.com/prometheus/client_golang":    {"checker/metrics", "internal/agent"},
		"github.com/prometheus/exporter-toolkit": {"internal/agent/server"},
		"github.com/rogpeppe/go-internal/diff":   {"cmd/quorumwatch"},
		"github.com/rs/zerolog":                  {"alerts", "alerts/*", "internal/agent", "internal/agent/*", "internal/config", "internal/hub", "internal/past", "cmd/quorumwatch"},
		"github.com/spf13/cobra":                 {"cmd/quorumwatch", "cmd/quorumlab"},
		"github.com/spf13/pflag":                 {"internal/config", "cmd/quorumwatch"},
		"github.com/spf13/viper":                 {"internal/config"},
		"github.com/ulikunitz/xz":                {"internal/inputs/logfiles"},
		"github.com/vishvananda/netlink":         {"corosync/lab", "corosync/lab/*", "internal/base/netdev", "probe/nic/kernel", "probe/udp"},
		"github.com/wneessen/go-mail":            {"alerts/smtp"},
		"go.etcd.io/bbolt":                       {"checker/history"},
		"gopkg.in/yaml.v3":                       {"internal/config", "internal/agent/server", "cmd/quorumwatch", "corosync/lab/scenario", "internal/testing/scenario"},
		"modernc.org/sqlite":                     {"internal/hub/store"},
	}
}

// pure returns the packages and single files without clock, goroutine, logger, I/O or randomness of their own: the same
// arguments always give the same result.
func pure() []string { return strings.Fields(pureList) }

// pureList is a file, because the test runner reads it too: it spares these packages the race detector.
//
//go:embed testdata/pure.txt
var pureList string

// impureImports returns the packages that pure ones may not import.
func impureImports() []string {
	return []string{
		"log", "log/slog", "math/rand", "net", "net/http", "os", "os/exec", "os/signal", "runtime", "sync", "syscall", "testing",
		"github.com/rs/zerolog", "crypto/rand", "io/ioutil", "sync/atomic",
	}
}

// impureNames returns the names that pure packages may not use, by package.
func impureNames() map[string][]string {
	return map[string][]string{
		"time": {"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"},
		"fmt":  {"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"},
		"math/rand/v2": {
			"ExpFloat64", "Float32", "Float64", "Int", "Int32", "Int32N", "Int64", "Int64N", "IntN", "N", "NormFloat64", "Perm",
			"Shuffle", "Uint", "Uint32", "Uint32N", "Uint64", "Uint64N", "UintN",
		},
	}
}
