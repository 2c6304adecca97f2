package functionroles

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// RunLog adds permission checks to a run log. Each call is checked for the IAM actions that the DynamoDB implementation (pkg/store/runlog/dynamo)
// would need. That implementation stores entries larger than 350 KB in S3, and those S3 calls are not checked.
func (g Guard) RunLog(s runlog.Store) runlog.Store { return log{g, s} }

const (
	getItem        = "dynamodb:GetItem"
	putItem        = "dynamodb:PutItem"
	deleteItem     = "dynamodb:DeleteItem"
	batchGetItem   = "dynamodb:BatchGetItem"
	conditionCheck = "dynamodb:ConditionCheckItem"
	query          = "dynamodb:Query"
)

type log struct {
	Guard
	store runlog.Store
}

// authorized is a helper that checks the permissions for the given actions on the table, and returns the underlying store.
func (l log) authorized(ctx context.Context, actions ...string) runlog.Store {
	l.checkActions(ctx, table, actions...)
	return l.store
}

func (l log) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	return l.authorized(ctx, putItem).CreateRun(ctx, h)
}

func (l log) Header(ctx context.Context, runID string) (runlog.Header, error) {
	return l.authorized(ctx, getItem).Header(ctx, runID)
}

func (l log) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	return l.authorized(ctx, putItem).UpdateHeader(ctx, h)
}

func (l log) SetHead(ctx context.Context, stack addrs.StackRef, runID string) error {
	return l.authorized(ctx, putItem).SetHead(ctx, stack, runID)
}

func (l log) Head(ctx context.Context, stack addrs.StackRef) (string, error) {
	return l.authorized(ctx, getItem).Head(ctx, stack)
}

func (l log) Op(ctx context.Context, runID, opID string) (runlog.Op, error) {
	return l.authorized(ctx, getItem).Op(ctx, runID, opID)
}

func (l log) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	return l.authorized(ctx, query).Ops(ctx, runID)
}

func (l log) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	return l.authorized(ctx, query).Events(ctx, runID, after)
}

func (l log) Append(ctx context.Context, events ...runlog.Event) error {
	return l.authorized(ctx, putItem).Append(ctx, events...)
}

// PutOp checks the permissions for a DynamoDB transaction. It also checks GetItem, because the real store reads the run's main item (its
// header) if a condition fails.
func (l log) PutOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	return l.authorized(ctx, conditionCheck, putItem, getItem).PutOp(ctx, runID, in, op)
}

func (l log) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error) {
	if len(ops) == 0 {
		return nil, nil // No request is sent, so no permission is needed.
	}
	return l.authorized(ctx, conditionCheck, putItem, getItem).PutOps(ctx, runID, in, ops)
}

func (l log) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, e runlog.Event) (runlog.Op, bool, error) {
	return l.authorized(ctx, conditionCheck, putItem, getItem).PutOpWithEvent(ctx, runID, in, op, e)
}

func (l log) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	index := "runs"
	if f.Open {
		index = "open"
	}
	l.checkActions(ctx, table+"/index/"+index, query)
	return l.authorized(ctx, batchGetItem).ListRuns(ctx, f)
}

func (l log) OpsByID(ctx context.Context, runID string, ids []string) ([]runlog.Op, error) {
	return l.authorized(ctx, getItem).OpsByID(ctx, runID, ids)
}

func (l log) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	return l.authorized(ctx, getItem).UncachedHeader(ctx, runID)
}

func (l log) ForgetEvents(ctx context.Context, runID string) error {
	return l.authorized(ctx, query, deleteItem).ForgetEvents(ctx, runID)
}

func (l log) Forget(ctx context.Context, h runlog.Header) error {
	return l.authorized(ctx, query, deleteItem).Forget(ctx, h)
}
