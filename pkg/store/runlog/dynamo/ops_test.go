package dynamo_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// openRun returns a store on an in-memory table that has the open run "r".
func openRun(t *testing.T) (*dynamo.Store, *fakeaws.Cloud, runlog.Header) {
	t.Helper()
	cloud := fakeaws.New()
	s := &dynamo.Store{Table: "t", Clock: clocktest.NewFake(time.Unix(1e9, 0)), Client: dynamodb.NewFromConfig(aws.Config{
		Region: fakeaws.Region, Credentials: credentials.NewStaticCredentialsProvider(fakeaws.Account, "test", ""), HTTPClient: &http.Client{Transport: cloud},
	})}
	h, err := s.CreateRun(t.Context(), runlog.Header{RunID: "r", Status: runlog.StatusOpen, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	return s, cloud, h
}

func TestAnEventIsWrittenOnlyTogetherWithItsOperation(t *testing.T) {
	s, _, _ := openRun(t)
	for _, c := range []struct {
		name           string
		op             runlog.Op
		event, message string
		appended       bool
		err            error
	}{
		{"both are new", runlog.Op{Epoch: 1}, "1", "first", true, nil},
		{"the log has the event", runlog.Op{Epoch: 1, Version: 1}, "1", "second", false, nil},
		{"the event is too large", runlog.Op{Epoch: 1, Version: 2}, "2", strings.Repeat("x", 400<<10), false, nil},
		{"the version is stale", runlog.Op{Epoch: 1, Version: 2}, "3", "", false, runlog.ErrConflict},
		{"the epoch is not the run's", runlog.Op{Epoch: 2, Version: 3}, "4", "", false, runlog.ErrFenced},
	} {
		c.op.OpID = "A"
		op, appended, err := s.PutOpWithEvent(t.Context(), "r", runlog.StatusOpen, c.op, runlog.Event{RunID: "r", ID: c.event, Message: c.message})
		if c.err != nil {
			want(t, err, c.err)
		} else if err != nil || op.Version != c.op.Version+1 {
			t.Errorf("%s: version %d, %v", c.name, op.Version, err)
		}
		if appended != c.appended {
			t.Errorf("%s: appended is %t", c.name, appended)
		}
	}
	if events, err := s.Events(t.Context(), "r", ""); err != nil || len(events) != 1 || events[0].Message != "first" {
		t.Errorf("the log has %d events: %v", len(events), err)
	}
	if op, err := s.Op(t.Context(), "r", "A"); err != nil || op.Version != 3 {
		t.Errorf("the operation has version %d: %v", op.Version, err)
	}
}

func TestAnEventIsKeptForTheRetentionAfterItsRunHasEnded(t *testing.T) {
	const day, retention = 24 * time.Hour, 90 * 24 * time.Hour
	for lasted, eventLives := range map[time.Duration]time.Duration{time.Minute: day + retention, 3 * day: 3*day + retention} {
		s, cloud, h := openRun(t)
		s.Retention = retention
		began := s.Clock.Now()
		lives := func(key string) (d time.Duration) {
			cloud.With(func(c *fakeaws.Contents) {
				if at, err := strconv.ParseInt(c.Items[key][dynamo.ExpiryAttribute].String(), 10, 64); err == nil {
					d = time.Unix(at, 0).Sub(began)
				}
			})
			return d
		}
		if _, _, err := s.PutOpWithEvent(t.Context(), "r", runlog.StatusOpen, runlog.Op{OpID: "A", Epoch: 1}, runlog.Event{RunID: "r", ID: "1"}); err != nil {
			t.Fatal(err)
		}
		if d := lives("ops#r op#A"); d != 0 {
			t.Errorf("the operation of an open run expires after %s", d)
		}
		h.Status = runlog.StatusClosed
		if _, err := s.UpdateHeader(t.Context(), h); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Expire(t.Context(), "r", began.Add(lasted+retention)); err != nil {
			t.Fatal(err)
		}
		if event, op := lives("run#r event#1"), lives("ops#r op#A"); event != eventLives || op != lasted+retention {
			t.Errorf("after a run of %s, the event expires after %s and the operation after %s", lasted, event, op)
		}
	}
}

func TestSeveralOperationsAreWrittenOnTheConditionsOfOne(t *testing.T) {
	s, _, _ := openRun(t)
	ops := make([]runlog.Op, 150)
	for i := range ops {
		ops[i] = runlog.Op{OpID: strconv.Itoa(i), Epoch: 1}
	}
	ops[120].Reason = strings.Repeat("x", 100<<10) // too large to share a transaction
	for version := range int64(2) {
		var err error
		if ops, err = s.PutOps(t.Context(), "r", runlog.StatusOpen, ops); err != nil || len(ops) != 150 {
			t.Fatalf("got %d operations, %v", len(ops), err)
		}
		stored, err := s.Ops(t.Context(), "r")
		if err != nil || len(stored) != 150 {
			t.Fatalf("%d operations are stored: %v", len(stored), err)
		}
		for i := range stored {
			if stored[i].Version != version+1 || ops[i].Version != version+1 {
				t.Fatalf("got the versions %d and %d, want %d", stored[i].Version, ops[i].Version, version+1)
			}
		}
	}
	_, err := s.PutOps(t.Context(), "r", runlog.StatusSettling, ops[:3])
	want(t, err, runlog.ErrFenced)
	ops[1].Version = 1
	_, err = s.PutOps(t.Context(), "r", runlog.StatusOpen, ops[:3])
	want(t, err, runlog.ErrConflict)
}
