package webhook

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
)

// unlabeled is the thread of an alert that was opened without labels. An empty thread would mean that the labels are unknown.
const unlabeled = "-"

// threadOf returns a digest of the labels with which an alert was opened. It is short, because it travels in the bulletins to the agent
// that sends the next notification. If it has not arrived there, the present labels are the best guess.
func threadOf(n alerts.Notification) string {
	switch {
	case n.Thread != "":
		return n.Thread
	case len(n.Labels) == 0:
		return unlabeled
	}

	sum := sha256.Sum256([]byte(n.Labels.String()))
	return fmt.Sprintf("%x", sum[:4])
}

// keyOf returns the key by which a service recognizes the notifications of one alert: "pve/4,5", or with labels "pve+1c0ffee5/4,5".
// Two clusters with the same name would otherwise update and resolve each other's alerts.
func keyOf(n alerts.Notification) string {
	thread := threadOf(n)
	if thread == unlabeled {
		return n.Key
	}

	return strings.Replace(n.Key, "/", "+"+thread+"/", 1)
}
