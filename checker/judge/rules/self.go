package rules

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleSelf reports the agent's own faults.
func ruleSelf(f *facts.Facts) []checker.Finding {
	self := &f.In.Self

	var all []checker.Finding
	for _, task := range self.Stuck {
		all = append(all, checker.Finding{
			Code:     checker.CodeTaskStuck,
			Severity: checker.Warning,
			Subject:  task.Name,
			Since:    task.Since,
			Title:    format.Textf("the agent's task %q has been stuck for %s", task.Name, f.Ago(task.Since)),
		})
	}

	// A full disk makes all files fail, so one finding stands for them.
	if len(self.Unwritable) > 0 {
		evidence := format.Values{}
		for _, fault := range self.Unwritable {
			evidence[fault.File] = fault.Reason
		}

		example := self.Unwritable[0]
		all = append(all, checker.Finding{
			Code:     checker.CodeStateUnwritable,
			Severity: checker.Warning,
			Subject:  "state_dir",
			Title:    format.Textf("the agent cannot write to %s: %s", example.File, example.Reason),
			Details:  []format.Text{format.TextOf("a restart would lose what is not stored")},
			Evidence: evidence,
		})
	}

	for _, fault := range self.SetAside {
		all = append(all, checker.Finding{
			Code:     checker.CodeStateSetAside,
			Severity: checker.Warning,
			Subject:  fault.Kept,
			Title:    format.Textf("%s could not be used, and is kept as %s: %s", fault.File, fault.Kept, fault.Reason),
			Evidence: format.Values{"file": fault.File, "kept_as": fault.Kept},
		})
	}

	if self.Exposure != "" {
		all = append(all, checker.Finding{Code: checker.CodeWebOpen, Severity: checker.Info, Subject: "web.config_file", Title: format.TextOf(self.Exposure)})
	}

	if self.Shared.Text != "" {
		found := checker.Finding{Code: checker.CodeSharedConfig, Severity: checker.Warning, Subject: "/etc/pve", Title: format.TextOf(self.Shared.Text)}
		if !self.Shared.Mistake {
			found.Severity = checker.Info
			found.Advice = "the agent reads the settings again when /etc/pve is back: `systemctl status pve-cluster`"
		}
		all = append(all, found)
	}

	return all
}

// ruleReceivers reports that notifications may reach nobody. Another system may alert the administrator, and a retry may succeed, so
// only a failure that persists is a warning.
func ruleReceivers(f *facts.Facts) (all []checker.Finding) {
	if f.In.Self.NoReceiver && f.Clustered && f.Local.Name != "" {
		title := format.Textf("%s has no receiver, so it cannot send notifications", f.Local.Name)
		all = append(all, checker.Finding{Code: checker.CodeNoReceiver, Severity: checker.Info, Subject: "alerts", Title: title})
	}

	if f.In.Self.Unconfirmed && f.Clustered && f.Local.Name != "" {
		title := format.Textf("no receiver has confirmed a notification from %s yet, so an alert may reach nobody", f.Local.Name)
		all = append(all, checker.Finding{Code: checker.CodeUnconfirmed, Severity: checker.Info, Subject: "alerts", Title: title})
	}

	for _, d := range f.In.Self.Failed {
		all = append(all, checker.Finding{
			Code:     checker.CodeDeliveryFailed,
			Severity: finding.Grade(f.Ago(d.Since) >= undeliveredAfter),
			Subject:  d.Receiver,
			Since:    d.Since,
			Title:    format.Textf("the last notification to %s has failed", d.Receiver),
			Evidence: format.Values{"answer": d.Error},
		})
	}

	return all
}

// undeliveredAfter is how long messages may fail before that raises the severity of the Report.
const undeliveredAfter = time.Minute

// ruleUndelivered reports that no receiver has confirmed a notification about a critical incident.
func ruleUndelivered(f *facts.Facts) []checker.Finding {
	u := f.In.Undelivered
	waited := f.Ago(u.Since)
	if waited < undeliveredAfter {
		return nil
	}

	found := checker.Finding{
		Code:     checker.CodeNobodyNotified,
		Severity: checker.Critical,
		Subject:  "alerts",
		Since:    u.Since,
		Title:    format.Textf("notifications reach nobody: for %s, no receiver has delivered the alert about a critical incident", waited),
		Evidence: format.Values{"answers": u.Why},
	}
	if u.HandedOver {
		found.Severity = checker.Warning
		found.Title = format.Textf("it is unknown whether the alert about a critical incident reached anybody: it was handed over without confirmation")
		found.Advice = "check that the notification arrived (`mailq` shows queued mail); add a receiver that confirms delivery"
	}
	return []checker.Finding{found}
}
