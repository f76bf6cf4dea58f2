package collect

import (
	"bufio"
	"cmp"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const longestReason = 200

// readFailures returns, for each target, the migrations since a time that failed after the last success, the newest first.
func readFailures(root fs.FS, index []string, since time.Time) (all []migrate.Failure) {
	succeeded := map[string]bool{}
	logs := 0

	for _, line := range slices.Backward(index) {
		upid, task, ok := parseTask(line)
		if !ok || task.Load != proxmox.Migration || task.Start.Before(since) {
			continue
		}
		if logs++; logs > maxLogs {
			break
		}

		// The status follows the time (RESTEnvironment.pm active_workers). A warning is no failure.
		status := strings.Join(strings.Fields(line)[2:], " ")
		failed := status != "OK" && !strings.HasPrefix(status, "WARNINGS: ")

		f := migrate.Failure{Guest: strings.Split(upid, ":")[6], At: task.End, Count: 1}
		withLog(root, upid, func(log io.Reader) { f.Target, f.Reason = parseOutcome(log, failed) })
		f.Reason = format.Clip(format.Plain(cmp.Or(f.Reason, status)), longestReason)

		switch i := slices.IndexFunc(all, func(later migrate.Failure) bool { return later.Target == f.Target }); {
		case !failed:
			succeeded[f.Target], succeeded[""] = true, true
		case succeeded[f.Target]:
		case i >= 0:
			all[i].Count++
		default:
			all = append(all, f)
		}
	}

	return all
}

// Lines of a failed migration (AbstractMigrate.pm migrate, QemuMigrate.pm phase2_start_local_cluster).
var (
	aliasLine  = lazyregexp.New(`HostKeyAlias=([\w.-]+)`)
	remoteLine = lazyregexp.New(`^\S+ \S+ \[[\w.-]+\] +(.+)`)
	errorLine  = lazyregexp.New(`^(?:\S+ \S+|TASK) ERROR: (?:migration aborted \(duration [\d:]+\): |online migrate failure - )?(.+)`)
)

// parseOutcome returns the target in the log of a migration, and if that failed, the line that says best why.
func parseOutcome(log io.Reader, failed bool) (target, reason string) {
	var remote, previous string

	for lines := bufio.NewScanner(log); lines.Scan() && reason == "" && (failed || target == ""); previous = lines.Text() {
		line := lines.Text()
		for _, m := range [][]string{targetLine.FindStringSubmatch(line), aliasLine.FindStringSubmatch(line)} {
			if m != nil {
				target = cmp.Or(target, m[1])
			}
		}

		// The target's own first words are the cause, and the error only says that a command failed there.
		if m := remoteLine.FindStringSubmatch(line); m != nil && !strings.HasPrefix(m[1], "start failed") {
			remote = m[1]
		}

		switch m := errorLine.FindStringSubmatch(line); {
		case m == nil:
		case strings.HasPrefix(m[1], "remote command failed"):
			reason = cmp.Or(remote, m[1])
		case strings.HasPrefix(m[1], "command '"):
			reason = cmp.Or(previous, m[1])
		default:
			reason = m[1]
		}
	}

	return target, reason
}
