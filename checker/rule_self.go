package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Self is what the agent has found wrong with its own tasks and files.
type Self struct {
	Stuck      []StuckTask
	Unwritable []FileFault // The last write of these files failed.
	SetAside   []FileFault // These files could not be used.

	// Exposure says which addresses on the network it serves without TLS or a login. It is empty if there are none.
	Exposure string

	// Shared says why the agent does not use the present shared settings. It is zero if it does, or if there are none.
	Shared SharedFault

	// NoReceiver says that the agent is meant to send messages, and has nobody to send them to.
	NoReceiver bool

	// Failed has the receivers that the last message has not reached.
	Failed []FailedDelivery
}

// FailedDelivery is a receiver that the last message has not reached, or not all of its recipients.
type FailedDelivery struct {
	Receiver string
	Since    time.Time // of the first failure after the last success
	Error    string
}

// SharedFault is a problem with the settings that the nodes share in /etc/pve.
type SharedFault struct {
	Text    string // It says what is wrong, and which settings are in force.
	Mistake bool   // The file has a mistake, or its copy is lost. Otherwise /etc/pve cannot be read, which has findings of its own.
}

// StuckTask is a task of the agent that has not finished a piece of work in time.
type StuckTask struct {
	Name  string
	Since time.Time
}

// FileFault is a problem with a stored file.
type FileFault struct {
	File   string
	Reason string
	Kept   string // A file that was set aside has this name now.
}

// ruleSelf reports the agent's own faults.
func ruleSelf(f *facts) []Finding {
	self := &f.in.Self

	var all []Finding
	for _, task := range self.Stuck {
		all = append(all, Finding{
			Code:     CodeTaskStuck,
			Severity: Warning,
			Subject:  task.Name,
			Since:    task.Since,
			Title:    format.Textf("the agent's task %q has been stuck for %s", task.Name, f.ago(task.Since)),
		})
	}

	// A full disk makes all files fail, so one finding stands for them.
	if len(self.Unwritable) > 0 {
		evidence := format.Values{}
		for _, fault := range self.Unwritable {
			evidence[fault.File] = fault.Reason
		}

		example := self.Unwritable[0]
		all = append(all, Finding{
			Code:     CodeStateUnwritable,
			Severity: Warning,
			Subject:  "state_dir",
			Title:    format.Textf("the agent cannot write to %s: %s", example.File, example.Reason),
			Details:  []format.Text{format.TextOf("a restart would lose what is not stored")},
			Evidence: evidence,
		})
	}

	for _, fault := range self.SetAside {
		all = append(all, Finding{
			Code:     CodeStateSetAside,
			Severity: Warning,
			Subject:  fault.Kept,
			Title:    format.Textf("%s could not be used, and is kept as %s: %s", fault.File, fault.Kept, fault.Reason),
			Evidence: format.Values{"file": fault.File, "kept_as": fault.Kept},
		})
	}

	if self.Exposure != "" {
		all = append(all, Finding{Code: CodeWebOpen, Severity: Info, Subject: "web.config_file", Title: format.TextOf(self.Exposure)})
	}

	if self.Shared.Text != "" {
		found := Finding{Code: CodeSharedConfig, Severity: Warning, Subject: "/etc/pve", Title: format.TextOf(self.Shared.Text)}
		if !self.Shared.Mistake {
			found.Severity = Info
			found.Advice = "the agent reads the settings again when /etc/pve is back: `systemctl status pve-cluster`"
		}
		all = append(all, found)
	}

	return all
}

// ruleReceivers reports that a message would reach nobody. Some people are warned by another system, and a retry may
// succeed, so only a failure that lasts is a warning.
func ruleReceivers(f *facts) (all []Finding) {
	if f.in.Self.NoReceiver && f.clustered && f.local.Name != "" {
		title := format.Textf("%s has no receiver, so it sends no message about a fault", f.local.Name)
		all = append(all, Finding{Code: CodeNoReceiver, Severity: Info, Subject: "alerts", Title: title})
	}

	for _, d := range f.in.Self.Failed {
		all = append(all, Finding{
			Code:     CodeDeliveryFailed,
			Severity: finding.Grade(f.ago(d.Since) >= undeliveredAfter),
			Subject:  d.Receiver,
			Since:    d.Since,
			Title:    format.Textf("the last message to %s has failed", d.Receiver),
			Evidence: format.Values{"answer": d.Error},
		})
	}

	return all
}

// Undelivered describes a critical incident that no receiver has accepted.
type Undelivered struct {
	Since time.Time // zero: there is none
	Why   string    // what the receivers answered

	HandedOver bool // no receiver has failed, but none can confirm a delivery
}

// undeliveredAfter is how long messages may fail before that raises the severity of the Report.
const undeliveredAfter = time.Minute

// ruleUndelivered reports that no receiver has confirmed a notification about a critical incident.
func ruleUndelivered(f *facts) []Finding {
	u := f.in.Undelivered
	waited := f.ago(u.Since)
	if waited < undeliveredAfter {
		return nil
	}

	found := Finding{
		Code:     CodeNobodyNotified,
		Severity: Critical,
		Subject:  "alerts",
		Since:    u.Since,
		Title:    format.Textf("nobody is being notified: for %s no receiver has delivered a critical incident", waited),
		Evidence: format.Values{"answers": u.Why},
	}
	if u.HandedOver {
		found.Severity = Warning
		found.Title = format.Textf("it is unknown whether anybody was notified: a critical incident was only handed over")
		found.Advice = "check that the message arrived (`mailq` shows mail that waits); add a receiver that confirms delivery"
	}
	return []Finding{found}
}
