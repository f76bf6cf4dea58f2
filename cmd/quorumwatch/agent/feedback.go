package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
)

// recordingNotifier is a Notifier that notes what its receiver has accepted.
type recordingNotifier struct {
	alerts.Notifier
	number int // It counts the receivers from 1.
	told   func(...feedback.Message)

	deliveries *deliveries

	// refreshed says that the receiver gets each open alert again and again, only to keep it open.
	refreshed bool
}

// Deliver implements alerts.Deliverer.
func (w recordingNotifier) Deliver(ctx context.Context, n alerts.Notification) (alerts.Receipt, error) {
	receipt, err := alerts.Deliver(ctx, w.Notifier, n)

	// Neither an interrupted call nor a message that went to nobody shows whether the receiver works.
	if !errors.Is(ctx.Err(), context.Canceled) && !receipt.Skipped {
		w.deliveries.note(time.Now(), w.String(), DeliveryError(receipt, err), err == nil && receipt.Confirmed())
	}

	refresh := w.refreshed && n.Reason == alerts.Repeat && !n.Result
	if err == nil && !refresh {
		w.told(feedback.Sent(time.Now(), w.number, n))
	}
	return receipt, err
}

// Declines reports whether the receiver does not want a message.
func (w recordingNotifier) Declines(n alerts.Notification) bool {
	to, ok := w.Notifier.(interface {
		Declines(alerts.Notification) bool
	})
	return ok && to.Declines(n)
}

// public returns the settings that decide what the agent says, without any text.
func (s *Settings) public(r *checker.Report) feedback.Settings {
	out := feedback.Settings{
		Interval: checker.Seconds(s.Interval), FullSize: s.FullSize, FullSizeInterval: checker.Seconds(s.FullSizeInterval),
		CutAfter: checker.Seconds(s.CutAfter), FailingLoss: s.FailingLoss, UnusualDelay: checker.Seconds(s.UnusualDelay),
		Receivers: []feedback.Receiver{},
	}

	for _, n := range r.Cluster.Nodes {
		if slices.Contains(s.UsuallyOff, n.Name) || slices.Contains(s.UsuallyOff, fmt.Sprint(n.ID)) {
			out.UsuallyOff = append(out.UsuallyOff, n.ID)
		}
	}
	for _, c := range s.Receivers {
		out.Receivers = append(out.Receivers, feedback.Receiver{
			MinSeverity: c.MinSeverity, SendResolved: c.SendResolved, Repeat: checker.Seconds(c.Repeat), Everyone: c.Everyone,
		})
	}
	return out
}
