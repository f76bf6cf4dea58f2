package alerts

import (
	"context"
	"errors"
)

// ErrUnconfirmed says that a notification was handed over, and that nobody has confirmed its delivery.
var ErrUnconfirmed = errors.New("handed over, but the delivery is not confirmed")

// Receipt says what became of a notification that a receiver did not refuse.
type Receipt struct {
	Thread string // as returned by Notifier.Notify

	// HandedOver means that a queue has the notification, or a system that reports no result. The notification is not sent
	// again, because it would then arrive twice, and it does not count as delivered.
	HandedOver bool

	// Skipped means that the receiver had no use for the notification, and has sent it to nobody.
	Skipped bool

	// Open means that the receiver shows an alert until it gets the end of the incident. If the notification was about an
	// incident that had already ended, the end follows a little later, so that the alert has time to reach a person.
	Open bool

	Detail   string // where the notification went, for people; "": there is nothing to add
	Failures string // which recipients did not get it and why, while others did; "": none
}

// Confirmed reports whether the receiver has confirmed that it got the notification.
func (r Receipt) Confirmed() bool { return !r.HandedOver && !r.Skipped }

// Deliverer is a Notifier that knows more about a notification than whether it was refused.
type Deliverer interface {
	Notifier
	// Deliver is Notify with a Receipt. It follows the same rules.
	Deliver(ctx context.Context, n Notification) (Receipt, error)
}

// Deliver sends a notification. What a plain Notifier accepts is delivered.
func Deliver(ctx context.Context, to Notifier, n Notification) (Receipt, error) {
	if d, ok := to.(Deliverer); ok {
		return d.Deliver(ctx, n)
	}

	thread, err := to.Notify(ctx, n)
	return Receipt{Thread: thread}, err
}
