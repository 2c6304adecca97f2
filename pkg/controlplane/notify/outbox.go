package notify

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// maxAge is how long the notification about a run is sent again. It equals the longest wait for an approval.
	maxAge = 7 * 24 * time.Hour
	// resendTime is how long one sweep keeps starting sends.
	resendTime = 30 * time.Second
)

var document = format.Document{Member: "version", Newest: 1}

// unsent is a stored notification.
type unsent struct {
	notification
	Until time.Time `json:"until"`
}

// folder separates the control planes that share a state bucket.
func (n *Notifier) folder() string { return digest([]byte(n.Machine.String())) }

func digest(body []byte) string { return fmt.Sprintf("%x", sha256.Sum256(body))[:16] }

// sendOrStore sends a notification. If that fails, it stores the notification for Resend, unless until has passed.
func (n *Notifier) sendOrStore(ctx context.Context, what notification, until time.Time) {
	failure := n.send(ctx, what)
	if failure == nil {
		return
	}
	if !n.Clock.Now().Before(until) {
		n.warn(ctx, "a notification could not be sent", failure)
		return
	}
	body, err := document.Encode(unsent{what, until})
	if err == nil {
		_, err = n.Objects.Put(ctx, layout.Notification.Key(n.folder(), digest(body)), body, objectstore.Condition{IfNoneMatch: true})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		n.warn(ctx, "a notification could be neither sent nor stored", errors.Join(failure, err))
		return
	}
	n.warn(ctx, "a notification could not be sent, and the janitor will send it again", failure)
}

// Resend sends the stored notifications, and deletes those that are sent or obsolete. It logs its errors. The order is random, so
// that notifications which keep failing can't starve the others.
func (n *Notifier) Resend(ctx context.Context) {
	began := n.Clock.Now()
	stored, err := n.Objects.List(ctx, layout.Notification.Prefix(n.folder()), objectstore.Bounds{})
	if err != nil {
		n.warn(ctx, "the unsent notifications could not be listed", err)
	}
	for _, i := range rand.Perm(len(stored)) {
		if n.Clock.Now().Sub(began) > resendTime {
			return
		}
		if err := n.resend(ctx, stored[i].Key); err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			n.warn(ctx, "a notification could not be sent again", err)
		}
	}
}

func (n *Notifier) resend(ctx context.Context, key string) error {
	stored, err := n.Objects.Get(ctx, key)
	if err != nil {
		return err
	}
	var what unsent
	if err := document.Decode(key, stored.Body, &what); err != nil {
		return err
	}
	due, err := n.isDue(ctx, what)
	if err == nil && due {
		err = n.send(ctx, what.notification)
	}
	if err != nil {
		return err
	}
	return n.Objects.Delete(ctx, key, objectstore.Condition{})
}

// isDue reports whether a stored notification still has a destination and a purpose.
func (n *Notifier) isDue(ctx context.Context, what unsent) (bool, error) {
	destination := n.Bus
	if what.DetailType == "" {
		destination = n.Topic
	}
	if destination == "" || !n.Clock.Now().Before(what.Until) {
		return false, nil
	}
	if what.Waiting == "" {
		return true, nil
	}
	h, err := n.Runs.Header(ctx, what.Waiting)
	if errors.Is(err, runlog.ErrNotFound) {
		return false, nil
	}
	// The request is sent before the header records the wait, so a run that waits for nothing yet counts too.
	return h.Status == runlog.StatusNew && (h.Waiting == nil || h.Waiting.Kind() == runlog.ForApproval), err
}
