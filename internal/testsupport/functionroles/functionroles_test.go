package functionroles

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// denials collects the messages about calls that the calling Lambda function's IAM role would deny.
type denials []string

func (d *denials) guard(f Function) Guard {
	return Guard{Default: f, Errorf: func(format string, args ...any) { *d = append(*d, fmt.Sprintf(format, args...)) }}
}

func (d denials) distinct() []string { return slices.Compact(slices.Sorted(slices.Values(d))) }

func TestOnlyDeniedCallsAreReported(t *testing.T) {
	var got denials
	bucket := &memory.Objects{}
	e := got.guard("").Engine(&run.Engine{Objects: bucket, Log: &memory.RunLog{}, States: &state.Store{Objects: bucket}})
	for _, ctx := range []context.Context{t.Context(), As(t.Context(), Planner), Invoking(t.Context(), "slipway-publisher")} {
		if _, err := e.States.Objects.Put(ctx, "cdkd/web/state.json", nil, objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	want := denials{"the role of the publisher function does not allow s3:PutObject on arn:aws:s3:::state-bucket/cdkd/web/state.json"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the denials differ (-want +got):\n%s", d)
	}
}

func TestAWriteOfAnUnknownKeyIsReported(t *testing.T) {
	for _, function := range []Function{"", Planner} {
		var got denials
		store := got.guard(function).Objects(&memory.Objects{})
		for _, key := range []string{"slipway/runs/R/plan.json", "slipway/runs/R/unknown.json"} {
			if _, err := store.Put(t.Context(), key, nil, objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		want := denials{"slipway/runs/R/unknown.json was written, but pkg/store/layout has no file with such a key"}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("the reports for the function %q differ (-want +got):\n%s", function, d)
		}
	}
}

// services is a fake of DynamoDB and KMS that checks the requests it receives. Every query finds one item.
type services struct {
	dynamo.API
	Guard
}

func (s services) GetItem(ctx context.Context, _ *dynamodb.GetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	s.checkActions(ctx, table, getItem)
	return &dynamodb.GetItemOutput{}, nil
}

func (s services) PutItem(ctx context.Context, _ *dynamodb.PutItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.PutItemOutput, error) {
	s.checkActions(ctx, table, putItem)
	return &dynamodb.PutItemOutput{}, nil
}

func (s services) BatchGetItem(ctx context.Context, _ *dynamodb.BatchGetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.BatchGetItemOutput, error) {
	s.checkActions(ctx, table, batchGetItem)
	return &dynamodb.BatchGetItemOutput{}, nil
}

func (s services) Query(ctx context.Context, in *dynamodb.QueryInput, _ ...func(*dynamodb.Options)) (*dynamodb.QueryOutput, error) {
	resource := table
	if in.IndexName != nil {
		resource += "/index/" + *in.IndexName
	}
	s.checkActions(ctx, resource, query)
	return &dynamodb.QueryOutput{Items: []map[string]types.AttributeValue{{"sk": &types.AttributeValueMemberS{Value: "item"}}}}, nil
}

// TransactWriteItems checks the IAM actions that the transaction needs, and then responds as if its conditions had failed.
func (s services) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, _ ...func(*dynamodb.Options)) (_ *dynamodb.TransactWriteItemsOutput, err error) {
	for _, item := range in.TransactItems {
		switch {
		case item.Put != nil:
			s.checkActions(ctx, table, putItem)
		case item.Delete != nil:
			s.checkActions(ctx, table, deleteItem)
		case item.Update != nil:
			s.checkActions(ctx, table, "dynamodb:UpdateItem")
		default:
			s.checkActions(ctx, table, conditionCheck)
			err = &types.TransactionCanceledException{CancellationReasons: []types.CancellationReason{{Code: new("ConditionalCheckFailed")}}}
		}
	}
	return &dynamodb.TransactWriteItemsOutput{}, err
}

func (s services) GenerateDataKey(ctx context.Context, _ *kms.GenerateDataKeyInput, _ ...func(*kms.Options)) (*kms.GenerateDataKeyOutput, error) {
	s.checkActions(ctx, vaultKey, "kms:GenerateDataKey")
	return &kms.GenerateDataKeyOutput{Plaintext: make([]byte, 32)}, nil
}

func (s services) Decrypt(ctx context.Context, _ *kms.DecryptInput, _ ...func(*kms.Options)) (*kms.DecryptOutput, error) {
	s.checkActions(ctx, vaultKey, "kms:Decrypt")
	return &kms.DecryptOutput{Plaintext: make([]byte, 32)}, nil
}

// The test makes its calls as a Lambda function that has no role. Every action is then denied, so the denials show which IAM actions each
// call needs.
func TestTheActionsAreThoseOfTheStoresOnAWS(t *testing.T) {
	var checked, sent denials
	guard, aws := checked.guard("unknown"), services{Guard: sent.guard("unknown")}
	l := guard.RunLog(&dynamo.Store{Client: aws})
	s := guard.Vault(&secret.Vault{Sealer: &secret.KMS{Client: aws, Objects: aws.Objects(&memory.Objects{})}}).Sealer
	ctx, h, event := t.Context(), runlog.Header{RunID: "run"}, runlog.Event{RunID: "run", ID: "1"}
	same := func(results ...any) {
		t.Helper()
		if d := cmp.Diff(sent.distinct(), checked.distinct()); d != "" || len(sent) == 0 {
			t.Errorf("the call returns %v, and the guard checks other actions than it needs:\n%s", results, strings.TrimSpace(d))
		}
		checked, sent = nil, nil
	}
	same(l.CreateRun(ctx, h))
	same(l.Header(ctx, "run"))
	same(l.UncachedHeader(ctx, "run"))
	same(l.UpdateHeader(ctx, h))
	same(l.ListRuns(ctx, runlog.Filter{}))
	same(l.ListRuns(ctx, runlog.Filter{Open: true}))
	same(l.SetHead(ctx, addrs.StackRef{}, "run"))
	same(l.Head(ctx, addrs.StackRef{}))
	same(l.PutOp(ctx, "run", runlog.StatusNew, runlog.Op{OpID: "op"}))
	same(l.PutOps(ctx, "run", runlog.StatusNew, []runlog.Op{{OpID: "op"}, {OpID: "other"}}))
	same(l.PutOpWithEvent(ctx, "run", runlog.StatusNew, runlog.Op{OpID: "op"}, event))
	same(l.Op(ctx, "run", "op"))
	same(l.Ops(ctx, "run"))
	same(l.OpsByID(ctx, "run", []string{"op"}))
	same(l.Append(ctx, event))
	same(l.Append(ctx, event, runlog.Event{RunID: "run", ID: "2"}))
	same(l.Events(ctx, "run", ""))
	same(l.ForgetEvents(ctx, "run"))
	same(l.Forget(ctx, h))
	same(s.Seal(ctx, nil, ""))
	same(s.Open(ctx, []byte{0, 0}, ""))
	same(s.Digest(ctx, "", nil))
}
