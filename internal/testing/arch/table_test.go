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
		"probe/tcpprobe":   {},

		// Judgement: pure.
		"checker/finding":       {"checker/incident", "internal/format"},
		"checker/topology":      {"checker/finding", "internal/format", "corosync", "corosync/totem", "corosync/votequorum", "proxmox", "probe/mesh"},
		"checker/risk/model":    {"internal/format", "corosync", "corosync/totem", "corosync/votequorum", "probe/trace", "proxmox"},
		"checker/risk/margin":   {"checker/risk/model", "internal/format", "corosync", "corosync/totem", "probe/trace"},
		"checker/risk/forecast": {"checker/risk/model", "internal/format", "corosync/totem", "probe/trace"},
		"checker/lint":          {"checker/finding", "checker/incident", "internal/format", "corosync", "corosync/totem", "corosync/votequorum", "probe/nic", "probe/route", "proxmox"},
		"checker/whatif": {
			"checker/finding", "checker/risk/forecast", "checker/incident", "checker/lint", "checker/risk/model", "checker/topology", "internal/format", "corosync", "corosync/totem", "corosync/votequorum", "probe/trace", "proxmox",
		},
		"checker/redact":   {"internal/format"},
		"checker/explain":  {"checker/incident", "checker/redact", "internal/format", "corosync", "corosync/logs", "corosync/totem", "probe/trace", "proxmox"},
		"internal/format":  {},
		"checker/incident": {"checker/risk/forecast", "checker/risk/model", "internal/format", "corosync/totem"},
		"checker": {
			"checker/incident", "checker/finding", "checker/risk/forecast", "checker/lint", "checker/risk/margin", "checker/risk/model", "checker/topology", "internal/format", "checker/whatif", "corosync",
			"corosync/totem", "corosync/votequorum", "probe", "probe/counters", "probe/tcpprobe", "probe/mesh", "probe/route", "probe/size", "probe/stats", "proxmox",
		},

		// Views.
		"checker/client":       {"checker"},
		"checker/view/text":    {"checker", "checker/explain", "internal/format", "checker/view", "checker/whatif", "corosync/totem", "probe/trace", "proxmox"},
		"checker/view":         {"checker", "checker/incident", "internal/format", "checker/whatif", "probe/mesh", "proxmox"},
		"checker/view/chart":   {"checker", "checker/view", "internal/format"},
		"checker/history":      {"checker", "probe/stats"},
		"checker/view/metrics": {"checker"},
		"checker/view/page":    {"checker", "checker/view/chart", "checker/history", "checker/incident", "internal/format", "checker/view"},
		"checker/view/share":   {"checker", "checker/history", "checker/incident", "checker/view/page", "checker/redact", "internal/format", "checker/view", "probe/counters", "probe/nic"},
		"checker/view/web":     {"checker", "checker/history", "checker/view/page", "checker/view/text", "checker/view/share", "internal/format", "checker/view", "checker/whatif"},
		"alerts":               {"checker", "checker/incident", "internal/format", "probe/mesh"},
		"alerts/message":       {"alerts", "checker", "checker/incident", "internal/format"},
		"internal/remote":      {"internal/format"},
		"alerts/*":             {"alerts", "alerts/message", "internal/remote", "checker", "checker/incident", "internal/format"},

		"cmd/quorumwatch": {"*"},

		// The laboratory. Agents and proofs compare reports with Corosync. The product does not import the laboratory.
		"corosync/lab":           {"corosync", "corosync/lab/impair", "corosync/logs"},
		"corosync/lab/impair":    {},
		"corosync/lab/scenario":  {"corosync/lab", "corosync/lab/impair"},
		"cmd/quorumlab/agents":   {"checker", "corosync/lab", "corosync/lab/scenario"},
		"internal/testing/proof": {}, // tests only
		"cmd/quorumlab":          {"checker", "corosync/lab", "corosync/lab/*", "corosync/logs"},

		// Test doubles.
		"checker/checkertest":   {"checker", "checker/incident", "checker/risk/model", "internal/format", "checker/whatif", "corosync/votequorum"},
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
	return []string{"checker/incident", "internal/format", "corosync", "probe/nic", "proxmox"}
}

// testSupport returns the public packages that only tests and the laboratory's program may import.
func testSupport() []string {
	return []string{"corosync/lab", "corosync/lab/*", "corosync/corosynctest", "proxmox/proxmoxtest", "alerts/alertstest", "checker/checkertest"}
}

// never returns imports that the groups would allow, but that are faults.
func never() map[string][]string {
	return map[string][]string{
		"cmd/quorumwatch/agent": {"cmd/quorumwatch/demo", "cmd/quorumwatch/measure", "checker/preflight/rehearse"}, // No request may start a load.
	}
}

// allowedLibraries returns the packages that may import each third-party library, and the parts of the standard library that start
// processes or call the kernel directly. An import that is not listed is a fault.
func allowedLibraries() map[string][]string {
	return map[string][]string{
		"os/exec": {
			"corosync/ctl", "corosync/lab", "checker/preflight/rehearse",
			"alerts/alertstest", "internal/testing/browser", "internal/testing/runner", "internal/testing/storetest",
		},
		"golang.org/x/sys/unix": {"probe/nic/kernel", "probe/nic/netdev", "probe/tcpprobe/handshake", "probe/nic/kernel", "probe/udp", "corosync/lab", "corosync/lab/*"},
		"golang.org/x/crypto":   {"cmd/quorumwatch/hub/store"},
		"golang.org/x/net":      {"probe/echo", "probe/udp", "alerts/*", "cmd/quorumwatch/agent"},
		"golang.org/x/oauth2":   {"cmd/quorumwatch/hub"},
		"golang.org/x/sync":     {"cmd/quorumwatch/agent", "cmd/quorumwatch/demo", "corosync/lab", "corosync/lab/*"},
		"golang.org/x/term":     {"cmd/quorumwatch"},
		"golang.org/x/text":     {"cmd/quorumwatch", "checker/explain/logfiles"},

		"github.com/coreos/go-oidc":              {"cmd/quorumwatch/hub"},
		"github.com/coreos/go-systemd":           {"cmd/quorumwatch/agent"},
		"github.com/fsnotify/fsnotify":           {"cmd/quorumwatch/host"},
		"github.com/google/go-cmp":               {"internal/testing/golden"},
		"github.com/jackc/pgx":                   {"cmd/quorumwatch/hub/store"},
		"github.com/klauspost/compress":          {"checker/explain/logfiles"},
		"github.com/landlock-lsm/go-landlock":    {"cmd/quorumwatch/host"},
		"github.com/luthermonson/go-proxmox":     {"proxmox/api"},
		"github.com/mattn/go-isatty":             {"cmd/quorumwatch"},
		"github.com/oschwald/maxminddb-golang":   {"cmd/quorumwatch/hub"},
		"github.com/prometheus/client_golang":    {"checker/view/metrics", "cmd/quorumwatch/agent"},
		"github.com/prometheus/exporter-toolkit": {"cmd/quorumwatch/server"},
		"github.com/rogpeppe/go-internal/diff":   {"cmd/quorumwatch"},
		"github.com/rs/zerolog":                  {"alerts", "alerts/*", "cmd/quorumwatch/agent", "cmd/quorumwatch/agent/*", "cmd/quorumwatch/config", "cmd/quorumwatch/hub", "cmd/quorumwatch/archive", "cmd/quorumwatch"},
		"github.com/spf13/cobra":                 {"cmd/quorumwatch", "cmd/quorumlab"},
		"github.com/spf13/pflag":                 {"cmd/quorumwatch/config", "cmd/quorumwatch"},
		"github.com/spf13/viper":                 {"cmd/quorumwatch/config"},
		"github.com/ulikunitz/xz":                {"checker/explain/logfiles"},
		"github.com/vishvananda/netlink":         {"corosync/lab", "corosync/lab/*", "probe/nic/netdev", "probe/nic/kernel", "probe/udp"},
		"github.com/wneessen/go-mail":            {"alerts/smtp"},
		"go.etcd.io/bbolt":                       {"checker/history"},
		"gopkg.in/yaml.v3":                       {"cmd/quorumwatch/config", "cmd/quorumwatch/server", "cmd/quorumwatch", "corosync/lab/scenario", "internal/testing/scenario"},
		"modernc.org/sqlite":                     {"cmd/quorumwatch/hub/store"},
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
