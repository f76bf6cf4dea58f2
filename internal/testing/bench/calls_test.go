//go:build linux

package bench

import (
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// call is something that a user asks for.
type call struct {
	name string

	// line has the arguments of a command, or the path of a page of the agent, or a URL. scene.expand replaces its variables.
	line string

	// want is a regular expression that only a real answer matches.
	want string
}

// These match the end of a command's answer.
const (
	success = `.*\nexit status 0$`
	calm    = `.*\nexit status [01]$`  // A site with half of the votes or more is worth a warning.
	verdict = `.+\nexit status [012]$` // The status 3 means unknown.
)

// commands run as processes. Their answer is their standard output, and a last line with the exit status.
var commands = []call{
	{"version", "version", `quorumwatch` + success},
	{"help", "help", `preflight` + success},
	{"completion", "completion bash", `complete` + success},
	{"config-check", "config check", `.` + success},
	{"config-show", "config show", `state_dir` + success},
	{"config-example", "config example", `state_dir` + success},
	{"proxmox-token", "proxmox token", `pveum` + success},

	{"status", "status", `mesh` + calm},
	{"status-json", "status --json", `"$LAST"` + calm},
	{"status-line", "status --line --agent $AGENT --timeout 3s", `^` + calm}, // A safe cluster has no line.
	{"status-nagios", "status --nagios", `mesh` + calm},
	{"status-checkmk", "status --checkmk", `mesh` + calm},
	{"silence", "silence", `.` + success},
	{"silence-set", "silence 1h --reason maintenance", `maintenance` + success},
	{"silence-off", "silence off", `.` + success},

	{"preflight-stop", "preflight stop $LAST", verdict},
	{"preflight-reboot", "preflight reboot", verdict},
	{"preflight-shutdown", "preflight shutdown", verdict},
	{"preflight-site", "preflight site b", verdict},
	{"preflight-link", "preflight link 1", verdict},
	{"preflight-migrate", "preflight migrate a1 $LAST", verdict},
	{"preflight-migrate-site", "preflight migrate a b --all", `vm:\d+` + verdict},

	{"incidents", "incidents", `.` + success},
	{"incidents-month", "incidents --since 30d", `$KEY` + success},
	{"incidents-one", "incidents $KEY", `first sign` + success},
	{"incidents-json", "incidents --json --since 30d", `"$KEY"` + success},
	{"incidents-redact", "incidents --redact $KEY", `"timeline"` + success},
	{"explain", "explain $DIR/logs/a1.log", `other incidents` + success},
	{"explain-all", "explain $DIR/logs $DIR/corosync.conf", `$CUT` + verdict},
	{"explain-agent", "explain --agent $AGENT $DIR/logs/a1.log", `$CUT` + verdict},
	{"explain-redact", "explain --redact --html $DIR/logs", `</html>` + verdict},

	{"report", "report", `$LAST.*</html>` + success},
	{"report-json", "report --json", `"$LAST"` + success},
	{"report-redact", "report --redact", `</html>` + success},
	{"report-incident", "report --incident last", `$CUT.*</html>` + success},
	{"report-peer", "report --peer $LAST --since 30d", `$LAST.*</html>` + success},
	{"report-month", "report --month", `$CUT.*</html>` + success},
	{"report-calendar-month", "report --month --at $MONTH", `</html>` + success},
	{"report-publish", "report --publish $HUB --key file:$DIR/hub.key", `/reports/` + success},

	{"lint", "lint", verdict},
	{"plan", "plan", `site a` + verdict},
	{"plan-file", "plan $DIR/corosync.conf --healthy", `link 1` + verdict},
	{"plan-down", "plan --down link0 --down $LAST", `site a` + verdict},
	{"plan-set", "plan --set totem.token=5000 --qdevice 127.61.9.9", `site a` + verdict},
	{"plan-loss", "plan --loss 1% --rtt 5ms", `site a` + verdict},
	{"plan-move", "plan --move a2:b", `a2` + verdict},
	{"plan-request", "plan --add-link $ADDRESSES --html", `(?i:rollback).*</html>` + verdict},
	{"plan-add-link", "plan --add-link $ADDRESSES", `ring2_addr` + verdict},
	{"check", "check", verdict},
	{"check-trace", "check --trace $DIR/hour.trace", verdict},
	{"check-diff", "check diff $DIR/check.json $DIR/check.json", verdict},
	{"advise", "advise", verdict},
	{"replay", "replay", verdict},
}

// screens run on a terminal, until their first frame matches.
var screens = []call{
	{"top", "top", `mesh`},
	{"demo", "demo --listen=", `demo`},
}

// pages must have the status 200.
var pages = []call{
	{"front", "/", `$LAST.*</html>`},
	{"bar", "/part/bar", `mesh`},
	{"headline", "/part/headline", `<h1`},
	{"now", "/part/now", `$LAST`},
	{"ring", "/part/ring", `<svg`},
	{"mesh", "/part/mesh", `$LAST`},
	{"glance", "/part/month", `<svg`},
	{"style", "/style.css", `color`},
	{"script", "/page.js", `fetch`},
	{"safe", "/safe", `.`},
	{"healthz", "/healthz", `.`},
	{"healthy", "/-/healthy", `.`},
	{"metrics", "/metrics", `"$LAST"`},
	{"report-text", "/report.txt", `mesh`},
	{"report-api", "/api/v1/report", `"$LAST"`},

	{"path", "/path?from=a1&to=$LAST", `<svg.*</html>`},
	{"path-month", "/part/path?from=a1&to=$LAST&last=720h", `<svg`},
	{"history-ring", "/api/v1/history?last=720h", `"worst_gap"`},
	{"history-paths", "/api/v1/history?last=720h&peer=*", `"$LAST".*"rtt_p50"`},
	{"history-finest", "/api/v1/history?last=12h&step=15s&peer=*", `"$LAST".*"rtt_p50"`},
	{"document", "/api/v1/document", `"$LAST"`},
	{"document-page", "/api/v1/document?format=html", `$LAST.*</html>`},
	{"trace", "/api/v1/trace", `.{1000}`},
	{"month", "/month", `$CUT.*</html>`},
	{"month-api", "/api/v1/month", `"days"`},
	{"incidents-api", "/api/v1/incidents", `"$KEY"`},
	{"incident", "/incident/last", `$CUT.*</html>`},
	{"feedback", "/api/v1/feedback?incident=last", `"timeline"`},
	{"sheet", "/sheet", `<svg.*</html>`},
	{"sheet-month", "/api/v1/sheet?since=30d", `"outages"`},

	{"whatif", "/whatif", known},
	{"whatif-change", "/part/whatif?token=5000&device=127.61.9.9", known},
	{"preflight-page", "/preflight?stop=$LAST", known},
	{"preflight-part", "/part/preflight?site=b", known},
	{"migration-page", "/preflight?from=a1&to=$LAST", known},
	{"migration-api", "/api/v1/migration", `"$LAST"`},

	{"hub-list", "$HUB/", `mesh.*</html>`},
	{"hub-search", "$HUB/api/v1/reports?q=mesh", `"mesh"`},
	{"hub-report", "$HUB/reports/$REPORT", `$LAST.*</html>`},
	{"hub-document", "$HUB/api/v1/reports/$REPORT", `"$LAST"`},
}

// known matches a page with a verdict.
const known = `class="answer"><span class="(ok|warning|critical)"`

// leftOut has the commands that are not timed, with the reason.
var leftOut = map[string]string{
	"mesh":              "It measures for as long as the user wants, as do check --own and preflight migrate --rehearse.",
	"mtu":               "Its time is that of its probes.",
	"reflect":           "It answers probes until it is stopped.",
	"agent":             "It serves the pages.",
	"alerts test":       "Its time is that of the receivers.",
	"preflight device":  "These clusters have no QDevice. It takes the same steps as preflight link.",
	"hub user add":      "Its time is that of the password's hash, which is slow on purpose.",
	"hub user password": "The same.",
	"completion fish":   "It prints a fixed text, like completion bash.",
	"completion zsh":    "The same.",

	"completion powershell": "The same.",
}

// TestEveryCommandIsTimed fails if the program has a command that is neither in a table nor left out.
func TestEveryCommandIsTimed(t *testing.T) {
	tier.Long(t)
	program := todaysProgram(t)

	// The completion lists each command with its summary, after a tab.
	listed := regexp.MustCompile(`(?m)^([a-z][a-z-]+)\t[A-Z]`)
	var seen []string

	var walk func(command ...string)
	walk = func(command ...string) {
		out, err := exec.CommandContext(t.Context(), program, slices.Concat([]string{"__complete"}, command, []string{""})...).Output()
		if err != nil {
			t.Fatal(command, err)
		}
		children := slices.DeleteFunc(listed.FindAllStringSubmatch(string(out), -1), func(m []string) bool { return m[1] == "help" })
		for _, child := range children {
			walk(append(slices.Clone(command), child[1])...)
		}

		name := strings.Join(command, " ")
		seen = append(seen, name)
		timed := slices.ContainsFunc(slices.Concat(commands, screens), func(c call) bool { return strings.HasPrefix(c.line+" ", name+" ") })
		if len(children) == 0 && !timed && leftOut[name] == "" {
			t.Errorf("BenchmarkAnswers does not time %q", name)
		}
	}
	walk()

	for name := range leftOut {
		if !slices.Contains(seen, name) {
			t.Errorf("%q is left out, but is no command", name)
		}
	}
}

// TestEveryPageIsTimed fails if the agent's source has a route that no page of the table reaches.
func TestEveryPageIsTimed(t *testing.T) {
	var routes []string
	for _, file := range []string{"checker/view/web/web.go", "cmd/quorumwatch/agent/handler.go", "cmd/quorumwatch/archive/handler.go"} {
		text, err := os.ReadFile("../../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`"(GET /[^"]*)",`).FindAllSubmatch(text, -1) {
			routes = append(routes, string(m[1]))
		}
		if m := regexp.MustCompile(`part := range \[\]string{"(.*)"}`).FindSubmatch(text); m != nil {
			for part := range strings.SplitSeq(string(m[1]), `", "`) {
				routes = append(routes, "GET /part/"+part)
			}
		}
	}

	mux := http.NewServeMux()
	for _, route := range routes {
		mux.Handle(route, http.NotFoundHandler())
	}

	reached := map[string]bool{}
	for _, c := range pages {
		path, _, _ := strings.Cut(c.line, "?")
		if !strings.HasPrefix(path, "/") {
			continue
		}

		_, route := mux.Handler(&http.Request{Method: http.MethodGet, URL: &url.URL{Path: path}})
		reached[route] = true
		if !slices.Contains(routes, route) {
			t.Errorf("the route of %s was not found in the source", path)
		}
	}

	for _, route := range routes {
		if !reached[route] {
			t.Errorf("BenchmarkAnswers does not time %s", route)
		}
	}
}
