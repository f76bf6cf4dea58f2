package logs

import (
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// unitStatus collects the head of systemctl status. It shows how a service ended, even if its log lines are gone.
type unitStatus struct {
	name   string
	failed time.Time // zero: the unit has not failed
	exit   string    // "code=exited, status=8"
}

var (
	unitTitle = lazyregexp.New(`^(?:[●×○*x] )?([\w@.-]+\.service) - `)
	unitField = lazyregexp.New(`^(Loaded|Drop-In|Active|Duration|Invocation|Docs|Process|Main PID|Status|Tasks|Memory|Mem peak|CPU|CGroup): ` +
		`|^(man:|[├└]─)`)
	unitExit = lazyregexp.New(`^Main PID: [0-9]+ \((code=\w+), (?:status|signal)=([^)]+)\)`)
)

// add takes a line, and reports whether it belongs to the head of systemctl status.
func (u *unitStatus) add(text string, c *calendar) bool {
	if strings.Contains(text, ".service - ") {
		if m := unitTitle.FindStringSubmatch(text); m != nil {
			*u = unitStatus{name: m[1]}
			return true
		}
	}
	if u.name == "" || !unitField.MatchString(text) {
		return false
	}

	if st, ok := findStamp(strings.Replace(text, ";", " ", 1)); ok && st.dated() && strings.HasPrefix(text, "Active: failed") {
		st.zone = nil // the log lines below the head have none
		u.failed = c.time(&st, "")
	}
	if m := unitExit.FindStringSubmatch(text); m != nil {
		u.exit = m[1] + ", status=" + m[2]
	}
	return true
}

// emitUnit passes on the line that systemd logged when the unit failed. host is that of the next log line, or "".
func (s *scan) emitUnit(host string) {
	u := s.unit
	s.unit = unitStatus{}
	if u.failed.IsZero() || u.exit == "" {
		return
	}

	if host == "" {
		host = s.promptHost
	}
	s.Event(New(u.failed, host, "systemd", u.name+": Main process exited, "+u.exit), s.heading)
}
