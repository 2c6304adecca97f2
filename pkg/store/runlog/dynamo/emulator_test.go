//go:build emulators

package dynamo_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/runlogtest"
)

// table creates an empty table for a test, and returns a store that uses it.
func table(t *testing.T, client *dynamodb.Client) *dynamo.Store {
	t.Helper()
	name := fmt.Sprintf("slipway-test-%d", time.Now().UnixNano())
	// The emulator sometimes drops a connection, and the client retries. The name is unique, so an existing table is this test's own.
	var made *types.ResourceInUseException
	if _, err := client.CreateTable(t.Context(), dynamo.Table(name)); err != nil && !errors.As(err, &made) {
		t.Fatalf("creating a table: %v", err)
	}
	if err := dynamodb.NewTableExistsWaiter(client).Wait(t.Context(), &dynamodb.DescribeTableInput{TableName: &name}, time.Minute); err != nil {
		t.Fatalf("waiting for table %s: %v", name, err)
	}
	return &dynamo.Store{Client: client, Table: name, Objects: &memory.Objects{}, Clock: fastClock{}}
}

// fastClock is a clock that shortens the waits between retries. It does not shorten waits of a second or more. The store waits that long
// after it locks a run's writers out (fenceGrace), and the tests cover that wait.
type fastClock struct{ clock.Real }

func (fastClock) Sleep(ctx context.Context, d time.Duration) error {
	if d < time.Second {
		d /= 50
	}
	return clock.Real{}.Sleep(ctx, d)
}

func TestTheDynamoDBRunLogKeepsTheContractOnAnEmulator(t *testing.T) {
	client := dynamodb.NewFromConfig(emulators.Config(t))
	leaveOut := emulators.LeaveOut(t, capabilities(t, client))
	t.Run("plain", func(t *testing.T) {
		runlogtest.Run(t, func(t *testing.T) runlog.Store {
			leaveOut(t)
			return table(t, client)
		})
	})
	t.Run("with conflicts, throttling and lost answers", func(t *testing.T) {
		runlogtest.Run(t, func(t *testing.T) runlog.Store {
			leaveOut(t)
			s := table(t, client)
			s.Client = &faultyAPI{API: client}
			return s
		})
	})
}

func TestDocumentsThatAreTooLargeForAnItemGoToTheObjectStore(t *testing.T) {
	s := table(t, dynamodb.NewFromConfig(emulators.Config(t)))
	large := strings.Repeat("é", 300_000)
	h, err := s.CreateRun(t.Context(), runlog.Header{RunID: "r", Status: runlog.StatusOpen, Epoch: 1, Failure: &runlog.Failure{Detail: large}})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := s.Header(t.Context(), "r"); err != nil || got.Failure.Detail != large {
		t.Fatalf("the header came back with %v", err)
	}
	if runs, err := s.ListRuns(t.Context(), runlog.Filter{}); err != nil || len(runs) != 1 || runs[0].Failure.Detail != large {
		t.Fatalf("%d runs are listed, %v", len(runs), err)
	}
	after, err := json.Marshal(large)
	if err != nil {
		t.Fatal(err)
	}
	op, err := s.PutOp(t.Context(), "r", runlog.StatusOpen, runlog.Op{OpID: "A", Epoch: 1, After: runlog.EntryOf(string(after))})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.PutOp(t.Context(), "r", runlog.StatusOpen, runlog.Op{OpID: "A", Epoch: 1, After: runlog.EntryOf(string(after))}); err == nil {
		t.Fatal("a second record was accepted")
	}
	if got, err := s.Op(t.Context(), "r", "A"); err != nil || got.After.String() != op.After.String() {
		t.Fatalf("the operation came back with %v", err)
	}
	if err := s.Append(t.Context(), runlog.Event{RunID: "r", ID: "1", Message: large}, runlog.Event{RunID: "r", ID: "2", Message: large}); err != nil {
		t.Fatal(err)
	}
	if err := s.Append(t.Context(), runlog.Event{RunID: "r", ID: "1", Message: large}); err != nil {
		t.Fatal(err)
	}
	if events, err := s.Events(t.Context(), "r", ""); err != nil || len(events) != 2 || events[1].Message != large {
		t.Fatalf("%d events came back, %v", len(events), err)
	}
	// Each stored document has one S3 object. Rejected writes leave no S3 object behind.
	wantObjects(t, s.Objects, 4)
	h.Failure = nil
	if _, err := s.UpdateHeader(t.Context(), h); err != nil {
		t.Fatal(err)
	}
	if got, err := s.Header(t.Context(), "r"); err != nil || got.Failure != nil {
		t.Fatalf("the small header came back with %v", err)
	}
}

func wantObjects(t *testing.T, s objectstore.Store, n int) {
	t.Helper()
	infos, err := s.List(t.Context(), "slipway/runs/r/log/", objectstore.Bounds{})
	if err != nil || len(infos) != n {
		t.Fatalf("the object store has %v, %v, want %d", infos, err, n)
	}
}

func TestOnlyAClosedRunExpires(t *testing.T) {
	client := dynamodb.NewFromConfig(emulators.Config(t))
	s := table(t, client)
	h, err := s.CreateRun(t.Context(), runlog.Header{RunID: "r", Status: runlog.StatusOpen, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 40 {
		if _, err := s.PutOp(t.Context(), "r", runlog.StatusOpen, runlog.Op{OpID: fmt.Sprint(i), Epoch: 1}); err != nil {
			t.Fatal(err)
		}
		if err := s.Append(t.Context(), runlog.Event{RunID: "r", ID: fmt.Sprint(i)}); err != nil {
			t.Fatal(err)
		}
	}
	at := time.Unix(1_900_000_000, 0)
	if done, err := s.Expire(t.Context(), "r", at); err != nil || done {
		t.Fatalf("Expire of an open run = %t, %v", done, err)
	}
	if n := countExpiring(t, client, s.Table); n != 0 {
		t.Fatalf("%d items of an open run expire", n)
	}
	h.Status = runlog.StatusClosed
	if _, err := s.UpdateHeader(t.Context(), h); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if done, err := s.Expire(t.Context(), "r", at); err != nil || !done {
			t.Fatalf("Expire of a closed run = %t, %v", done, err)
		}
		if n := countExpiring(t, client, s.Table); n != 80 {
			t.Fatalf("%d items expire, want 80", n)
		}
	}
	if _, err := client.UpdateTimeToLive(t.Context(), dynamo.TimeToLive(s.Table)); err != nil {
		t.Fatal(err)
	}
}

// countExpiring counts the items that have an expiry.
func countExpiring(t *testing.T, client *dynamodb.Client, table string) int {
	t.Helper()
	out, err := client.Scan(t.Context(), &dynamodb.ScanInput{TableName: &table, FilterExpression: aws.String("expires = :at"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":at": &types.AttributeValueMemberN{Value: "1900000000"}}})
	if err != nil {
		t.Fatal(err)
	}
	return int(out.Count)
}
