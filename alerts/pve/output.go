package pve

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// output is the output of the program on the node.
type output struct {
	Targets   []string          // all targets that have the message, or should have it if this version logs no results
	Delivered []string          // those that have confirmed it
	Queued    []string          // those that have put it into the mail queue of the node
	Failed    map[string]string // the reason of each target that failed
	Mailed    string            // the address of root@pam, if the message was mailed to it
	Problem   string            // why it was mailed instead
	Unwanted  bool              // no matcher takes a message that is optional
	Error     string            // why the message has to be sent again
}

// receipt says what became of the message.
func (a output) receipt() (alerts.Receipt, error) {
	r := alerts.Receipt{HandedOver: len(a.Delivered) == 0, Failures: a.failures()}

	switch {
	case a.Error != "":
		return alerts.Receipt{}, a.err()
	case a.Unwanted:
		return alerts.Receipt{Skipped: true, Detail: "no matcher accepts the severity info, so this recovery notification is skipped"}, nil
	case len(a.Delivered) > 0:
		r.Detail = "delivered to " + list(a.Delivered)
		if len(a.Queued) > 0 {
			r.Detail += "; " + list(a.Queued) + " put it into this node's mail queue"
		}
	case len(a.Queued) > 0:
		r.Detail = list(a.Queued) + " put it into this node's mail queue"
	case len(a.Targets) > 0:
		r.Detail = "Proxmox VE sends it to " + list(a.Targets) + ", and has not logged the result"
	case a.Problem != "":
		r.Detail = "it is in this node's mail queue for root@pam, not sent through Proxmox VE: " + clean(a.Problem)
	default:
		return alerts.Receipt{}, errors.New("the answer names no target; see 'journalctl -u quorumwatch-notify@*'")
	}

	return r, nil
}

func (a output) err() error {
	text := clean(a.Error)
	if failures := a.failures(); failures != "" {
		text += " (" + failures + ")"
	}
	if a.Mailed != "" {
		text += "; it is in this node's mail queue for root@pam"
	}
	return errors.New(text)
}

func (a output) failures() string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(a.Failed)) {
		out = append(out, fmt.Sprintf("target %s: %s", name, clean(a.Failed[name])))
	}
	return strings.Join(out, "; ")
}

func list(names []string) string { return strings.Join(slices.Sorted(slices.Values(names)), ", ") }

// link matches a URL, with its scheme and host as groups.
var link = regexp.MustCompile(`(https?://)(?:[^\s/]*@)?([^\s/?]+)\S*`)

// clean makes one short line of a text of Proxmox VE. Of a URL only the host remains: the rest may be a secret.
func clean(text string) string {
	text = link.ReplaceAllString(text, "$1$2")
	return format.Clip(format.Plain(strings.Join(strings.Fields(text), " ")), 300)
}
