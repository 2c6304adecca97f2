package objects_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

func TestTheFirstEventsAreStoredWithTheHeader(t *testing.T) {
	ctx, bucket := t.Context(), &memory.Objects{}
	far := behind.New(bucket, clock.Real{}, objects.Kind)
	own, other := &objects.Store{Objects: far, Behind: far}, &objects.Store{Objects: bucket}
	event := func(n int, message string) runlog.Event {
		return runlog.Event{RunID: "r", ID: fmt.Sprintf("%05d", n), Type: runlog.Warned, Message: message + strings.Repeat(".", 1000)}
	}
	const total = 40
	_, err := own.CreateRun(ctx, runlog.Header{RunID: "r", Status: runlog.StatusOpen})
	for n := range total {
		err = errors.Join(err, own.Append(ctx, event(total-n, "first")))
	}
	err = errors.Join(err, far.Wait(ctx))
	separate := len(bucket.Bodies(objects.Prefix + "runs/r/events/"))
	if err != nil || separate == 0 || separate > total-10 {
		t.Fatalf("%d of %d events have their own objects: %v", separate, total, err)
	}

	// Appending the same events again changes nothing, whichever process does it. The events also survive when another process takes the
	// run over for recovery.
	for n := range total {
		err = errors.Join(err, own.Append(ctx, event(n+1, "again")), other.Append(ctx, event(n+1, "again")))
	}
	err = errors.Join(err, far.Wait(ctx))
	h, read := other.Header(ctx, "r")
	h.Status, h.Epoch = runlog.StatusSettling, 1
	_, fenced := other.UpdateHeader(ctx, h)
	events, listed := other.Events(ctx, "r", "00005")
	if err := errors.Join(err, read, fenced, listed); err != nil || len(events) != total-5 {
		t.Fatalf("%d events, %v", len(events), err)
	}
	for i, e := range events {
		if want := event(i+6, "first"); e.ID != want.ID || e.Message != want.Message {
			t.Errorf("event %d is %s: %.5s", i, e.ID, e.Message)
		}
	}

	err = other.ForgetEvents(ctx, "r")
	if events, listed := other.Events(ctx, "r", ""); errors.Join(err, listed) != nil || len(events) > 0 {
		t.Errorf("%d events are left: %v, %v", len(events), err, listed)
	}
}
