package controlplane

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/controlplane/notify"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

func TestAHeaderIsUpdatedOnlyAfterTheNoticesBeforeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notices []string
		responses := make(chan struct{})
		cloud := fakeaws.New()
		cfg := (&service{}).config()
		cfg.HTTPClient = &http.Client{Transport: cloud}
		log := notifyingRunLog{Store: &dynamo.Store{Client: dynamodb.NewFromConfig(cfg), Table: "t"}, notifier: &notify.Notifier{Bus: "team"}}
		log.notifier.PutEvents = func(_ context.Context, in *eventbridge.PutEventsInput, _ ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error) {
			<-responses
			notices = append(notices, *in.Entries[0].DetailType)
			return &eventbridge.PutEventsOutput{}, nil
		}
		ctx, wait := sendInBackground(t.Context())
		defer wait()
		h, err := log.CreateRun(ctx, runlog.Header{RunID: "r"})
		for _, kind := range []runlog.EventType{runlog.RunStarted, runlog.RunFinished} {
			err = errors.Join(err, log.Append(ctx, runlog.Event{RunID: "r", ID: string(kind), Type: kind}))
		}
		if err != nil {
			t.Fatal(err)
		}
		updated := make(chan error, 1)
		go func() {
			_, err := log.UpdateHeader(ctx, h)
			updated <- err
		}()
		synctest.Wait()
		if len(updated) > 0 {
			t.Error("the header was updated before EventBridge had responded")
		}
		close(responses)
		if err := <-updated; err != nil || !slices.Equal(notices, []string{"Run Started", "Run Finished"}) {
			t.Errorf("got %q, %v; want Run Started and Run Finished", notices, err)
		}
	})
}

func TestTheRunOfAStackWaitsOnlyForItsOwnNotices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := (&service{}).config()
		cfg.HTTPClient = &http.Client{Transport: fakeaws.New()}
		log := notifyingRunLog{Store: &dynamo.Store{Client: dynamodb.NewFromConfig(cfg), Table: "t"}, notifier: &notify.Notifier{Bus: "team"}}
		log.notifier.PutEvents = func(_ context.Context, in *eventbridge.PutEventsInput, _ ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error) {
			time.Sleep(time.Second)
			if strings.Contains(*in.Entries[0].Detail, "slow-stack") {
				time.Sleep(time.Minute)
			}
			return &eventbridge.PutEventsOutput{}, nil
		}
		ctx, wait := sendInBackground(t.Context())
		defer wait()
		began := time.Now()
		for _, id := range []string{"slow-stack", "stack"} {
			if err := log.Append(ctx, runlog.Event{RunID: id, ID: "end", Type: runlog.RunFinished}); err != nil {
				t.Fatal(err)
			}
		}
		for _, c := range []struct {
			run, parent string
			want        time.Duration
		}{{"stack", "deployment", time.Second}, {"deployment", "", time.Second + time.Minute}} {
			h, err := log.CreateRun(ctx, runlog.Header{RunID: c.run, Parent: c.parent})
			if err == nil {
				_, err = log.UpdateHeader(ctx, h)
			}
			if took := time.Since(began); err != nil || took != c.want {
				t.Errorf("the header of %s was updated after %v (%v), want %v", c.run, took, err, c.want)
			}
		}
	})
}
