package arch

import (
	_ "embed"
	"strings"
)

// In these tables "x/*" matches any package directly below x, and "x/..." matches x and all packages below it.

// layers returns the top folders. A package may import those of its own folder and of later layers. Data flows the
// other way: from the sources to the judgement, and on to the views.
func layers() [][]string {
	return [][]string{{"cmd"}, {"alerts"}, {"checker"}, {"proxmox"}, {"corosync", "probe"}, {"internal"}}
}

// never returns imports that the layers would allow, but that are faults.
func never() map[string][]string {
	views := []string{"checker/view/...", "checker/history/...", "checker/preflight/...", "checker/client/..."}
	judge := []string{"checker/judge/..."}

	return map[string][]string{
		// Only the agent judges. All others read its Report.
		"alerts/...": judge, "checker/view/...": judge, "checker/history/...": judge, "checker/preflight/...": judge,
		"checker/client/...": judge, "checker/judge/...": views,

		// The ledger only compares.
		"alerts": {"checker/incident", "checker/view/...", "corosync/...", "proxmox/..."},

		// These lie below the Report. They also answer about a cluster that has no agent.
		"checker/explain": {"checker"}, "checker/risk/...": {"checker"}, "checker/redact": {"checker"},

		// The agent gets its settings as values, and no request may start a load.
		"cmd/quorumwatch/agent": {"cmd/quorumwatch/config", "cmd/quorumwatch/measure", "checker/preflight/rehearse"},
	}
}

// only returns all that some packages may import, apart from the helpers in internal.
func only() map[string][]string {
	return map[string][]string{
		// Arithmetic and codecs.
		"checker/policy":      {},
		"corosync/logs":       {},
		"corosync/totem":      {},
		"corosync/votequorum": {},
		"probe/counters":      {},
		"probe/mesh":          {"probe/counters"},
		"probe/route":         {},
		"probe/size":          {},
		"probe/stamp":         {},
		"probe/stats":         {},
		"probe/trace":         {},
		"proxmox/placement":   {},

		// An outage follows the facts, and knows no incident.
		"checker/outage": {"checker/policy", "checker/risk/model"},

		// Values do not import their sources.
		"corosync": {"corosync/totem", "corosync/votequorum"},
		"probe":    {"probe/size", "probe/stamp", "probe/stats"},
		"proxmox":  {"corosync", "corosync/logs", "proxmox/placement"},

		// The simulation is the reference for the agents.
		"proxmox/pvesim": {"corosync/logs"},

		// No receiver imports another one.
		"alerts/*": {"alerts", "alerts/message", "checker/..."},
	}
}

// testSupport returns the packages that the product must not import. They may import anything.
func testSupport() []string {
	return []string{
		"internal/testing/...", "cmd/quorumlab/...", "corosync/lab/...",
		"alerts/alertstest", "checker/checkertest", "corosync/corosynctest", "proxmox/proxmoxtest",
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
		"golang.org/x/sys/unix": {"probe/nic/kernel", "probe/nic/netdev", "probe/tcpprobe/handshake", "probe/udp", "corosync/lab", "corosync/lab/*"},
		"golang.org/x/crypto":   {"cmd/quorumwatch/hub/store"},
		"golang.org/x/net":      {"probe/echo", "probe/udp", "alerts/*", "cmd/quorumwatch/agent"},
		"golang.org/x/oauth2":   {"cmd/quorumwatch/hub"},
		"golang.org/x/sync":     {"cmd/quorumwatch/agent", "cmd/quorumwatch/demo", "corosync/lab", "corosync/lab/*", "cmd/quorumlab/agents"},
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
		"github.com/rs/zerolog":                  {"alerts", "alerts/*", "cmd/quorumwatch/agent", "cmd/quorumwatch/demo", "cmd/quorumwatch/server", "checker/history/record", "cmd/quorumwatch/config", "cmd/quorumwatch/hub", "cmd/quorumwatch/archive", "cmd/quorumwatch"},
		"github.com/spf13/cobra":                 {"cmd/quorumwatch", "cmd/quorumlab"},
		"github.com/spf13/pflag":                 {"cmd/quorumwatch/config", "cmd/quorumwatch", "internal/flaghelp"},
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
