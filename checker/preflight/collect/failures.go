package collect

import (
	"bufio"
	"cmp"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/format"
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
		withLog(root, upid, func(log io.Reader) {
			if failed {
				f.Target, f.Reason = explain.FailedMigration(log, task.End)
			} else {
				f.Target = targetOf(log)
			}
		})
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

// targetOf returns the target in the log of a migration, or "".
func targetOf(log io.Reader) string {
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if m := targetLine.FindStringSubmatch(lines.Text()); m != nil {
			return m[1]
		}
	}

	return ""
}
