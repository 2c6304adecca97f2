// Package dynamo implements the control plane's run log on one DynamoDB table.
//
//	pk                               sk          what
//	run#{run id}                     header      the run's header
//	run#{run id}                     event#{id}  one event
//	ops#{run id}                     op#{id}     one operation's record
//	stack#{account}#{region}#{name}  head        the stack's current run
//	stack#runs#{name}                {time}#{id} a pointer to one run of the stacks with that name
//	stack#runs                       since       the time of the first pointer
//
// Each item has a JSON document and the few attributes that conditions and indexes need. Writes that must be atomic use a transaction. A
// read is strongly consistent if a decision depends on it. The indexes list runs, newest first. Operations contain resource state, which
// some users who may watch a run must not read. Operations therefore have their own partitions, because IAM conditions can restrict
// partition keys, but not sort keys (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/specifying-conditions.html).
package dynamo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Store is a runlog.Store in one table. It is safe for concurrent use.
type Store struct {
	Client API
	// Table is the table's name. The table must have the schema that the [Table] function returns.
	Table string
	// Objects stores the documents that are too large for an item. If Objects is nil, such documents are rejected.
	Objects objectstore.Store
	// Clock is used for the delays between retries. Nil means the real clock.
	Clock clock.Clock
	// Retention is how long a run's operations and events are kept after the run ends, or 0 to keep them forever. If it is set, an
	// operation's events get their TTL when they are written, so Expire does not have to update each of them later.
	Retention time.Duration

	// hasMarker is true once this process knows that the table has the marker item. That item records when the table started to index runs by
	// stack (see pointers.go).
	hasMarker atomic.Bool
	// since caches the result of pointersSince once the marker exists, because that item never changes.
	since atomic.Pointer[time.Time]
}

// API is the part of the DynamoDB client that is used.
type API interface {
	GetItem(context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error)
	PutItem(context.Context, *dynamodb.PutItemInput, ...func(*dynamodb.Options)) (*dynamodb.PutItemOutput, error)
	UpdateItem(context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error)
	Query(context.Context, *dynamodb.QueryInput, ...func(*dynamodb.Options)) (*dynamodb.QueryOutput, error)
	BatchGetItem(context.Context, *dynamodb.BatchGetItemInput, ...func(*dynamodb.Options)) (*dynamodb.BatchGetItemOutput, error)
	TransactWriteItems(context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error)
}

var _ API = (*dynamodb.Client)(nil)

var _ runlog.Store = (*Store)(nil)

// fenceGrace is how long UpdateHeader waits after it fences a run, which means that the store rejects further writes of the run's
// operations. The caller reads the operations next, and must see every write that was accepted before the fence. Such a write may become
// visible a moment late, because DynamoDB applies a transaction item by item and does not isolate queries from it
// (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis.html, "Isolation levels").
const fenceGrace = time.Second

// CreateRun implements runlog.Store.
func (s *Store) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	h.Version = 1
	var err error
	if h.Stack.Name != "" {
		err = s.createWithPointer(ctx, h)
	} else {
		_, err = s.putHeader(ctx, h, isNew, nil)
	}
	if _, refused := conditionFailed(err); refused {
		err = runlog.ErrExists
	}
	if err != nil {
		return runlog.Header{}, fmt.Errorf("creating run %s: %w", h.RunID, err)
	}
	return h, nil
}

// Header implements runlog.Store.
func (s *Store) Header(ctx context.Context, runID string) (runlog.Header, error) {
	var h runlog.Header
	item, err := s.get(ctx, runKey(runID), headerSort)
	if err == nil {
		h, err = s.header(ctx, item)
	}
	if err != nil {
		return runlog.Header{}, fmt.Errorf("reading run %s: %w", runID, err)
	}
	return h, nil
}

// UncachedHeader implements runlog.Store.
func (s *Store) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	return s.Header(ctx, runID)
}

// UpdateHeader implements runlog.Store. Raising the header's Epoch locks out the processes that were executing the run: the store rejects
// their later writes. After such an update, UpdateHeader waits until their earlier writes of operations can all be read. Starting a NEW run
// also raises Epoch, but needs no wait, because the run has no operations yet.
func (s *Store) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	read := h.Version
	h.Version++
	old, err := s.putHeader(ctx, h, "#version = :read", map[string]types.AttributeValue{":read": number(read)})
	if item, refused := conditionFailed(err); refused {
		err = runlog.ErrConflict
		if len(item) == 0 {
			err = runlog.ErrNotFound
		}
	}
	if err == nil && intOf(old, "epoch") < int64(h.Epoch) && textOf(old, "status") != string(runlog.StatusNew) {
		err = s.clock().Sleep(ctx, fenceGrace)
	}
	if err != nil {
		return runlog.Header{}, fmt.Errorf("updating run %s: %w", h.RunID, err)
	}
	return h, nil
}

// putHeader writes a run's header conditionally and returns the previous item. If a response is lost, the retry fails its condition.
// putHeader then recognizes its own write by the random ID in the stored item's "mark" attribute.
func (s *Store) putHeader(ctx context.Context, h runlog.Header, condition string, values map[string]types.AttributeValue) (map[string]types.AttributeValue, error) {
	item, overflow, err := s.headerItem(ctx, h)
	if err != nil {
		return nil, err
	}
	in := &dynamodb.PutItemInput{
		TableName: &s.Table, Item: item, ConditionExpression: &condition, ExpressionAttributeValues: values,
		ReturnValues:                        types.ReturnValueAllOld,
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}
	if len(values) > 0 {
		in.ExpressionAttributeNames = map[string]string{"#version": "version"}
	}
	var out *dynamodb.PutItemOutput
	err = s.retry(ctx, func() (err error) {
		out, err = s.Client.PutItem(ctx, in)
		return err
	})
	if existing, refused := conditionFailed(err); refused && textOf(existing, "mark") == textOf(item, "mark") {
		return nil, nil
	}
	if err != nil {
		s.discard(ctx, overflow)
		return nil, err
	}
	return out.Attributes, nil
}

// headerItem builds the item for a header. Its "mark" attribute is a new random ID that identifies this write. If the header is too large
// for an item, overflow is the key of the S3 object that holds it.
func (s *Store) headerItem(ctx context.Context, h runlog.Header) (item map[string]types.AttributeValue, overflow string, err error) {
	if h.RunID == "" {
		return nil, "", errors.New("it has no run id")
	}
	mark := newWriteID()
	item, overflow, err = s.document(ctx, h, runKey(h.RunID), headerSort, layout.LogOverflow.Key(h.RunID, "header."+mark))
	if err != nil {
		return nil, "", err
	}
	item["version"] = number(h.Version)
	item["epoch"] = number(int64(h.Epoch))
	item["status"] = text(string(h.Status))
	item["mark"] = text(mark)
	item["listing"] = text(listingRun)
	item["created"] = text(createdSort(h))
	if h.Status != runlog.StatusClosed {
		item["unclosed"] = text(listingRun)
	}
	item["root"] = text(h.Root)
	item["account"] = text(h.Stack.Account)
	item["region"] = text(h.Stack.Region)
	item["stack"] = text(h.Stack.Name)
	return item, overflow, nil
}

// header decodes a run's header (its status record) from its DynamoDB item.
func (s *Store) header(ctx context.Context, item map[string]types.AttributeValue) (runlog.Header, error) {
	var h runlog.Header
	if err := s.decode(ctx, item, &h); err != nil {
		return runlog.Header{}, err
	}
	h.Version = intOf(item, "version")
	return h, nil
}

// SetHead implements runlog.Store.
func (s *Store) SetHead(ctx context.Context, stack addrs.StackRef, runID string) error {
	err := s.retry(ctx, func() error {
		_, err := s.Client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &s.Table, Item: map[string]types.AttributeValue{
			"pk": text(stackKey(stack)), "sk": text(headSort), "run": text(runID),
		}})
		return err
	})
	if err != nil {
		return fmt.Errorf("setting the head of stack %s: %w", stack.Name, err)
	}
	return nil
}

// Head implements runlog.Store.
func (s *Store) Head(ctx context.Context, stack addrs.StackRef) (string, error) {
	item, err := s.get(ctx, stackKey(stack), headSort)
	if errors.Is(err, runlog.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("reading the head of stack %s: %w", stack.Name, err)
	}
	return textOf(item, "run"), nil
}

// get reads one item, or returns runlog.ErrNotFound.
func (s *Store) get(ctx context.Context, pk, sk string) (map[string]types.AttributeValue, error) {
	var out *dynamodb.GetItemOutput
	err := s.retry(ctx, func() (err error) {
		out, err = s.Client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &s.Table, Key: key(pk, sk), ConsistentRead: aws.Bool(true)})
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(out.Item) == 0 {
		return nil, runlog.ErrNotFound
	}
	return out.Item, nil
}

// query runs a paginated query and passes every item to the callback. It stops when the callback returns false.
func (s *Store) query(ctx context.Context, in *dynamodb.QueryInput, each func(map[string]types.AttributeValue) (more bool, err error)) error {
	in.TableName = &s.Table
	for {
		var page *dynamodb.QueryOutput
		err := s.retry(ctx, func() (err error) {
			page, err = s.Client.Query(ctx, in)
			return err
		})
		if err != nil {
			return err
		}
		for _, item := range page.Items {
			if more, err := each(item); err != nil || !more {
				return err
			}
		}
		if len(page.LastEvaluatedKey) == 0 {
			return nil
		}
		in.ExclusiveStartKey = page.LastEvaluatedKey
	}
}

// between builds a strongly consistent query for a partition's items with sort keys in the inclusive range [from, to].
func between(pk, from, to string) *dynamodb.QueryInput {
	return &dynamodb.QueryInput{
		KeyConditionExpression: aws.String("pk = :pk AND sk BETWEEN :from AND :to"),
		ExpressionAttributeValues: map[string]types.AttributeValue{
			":pk": text(pk), ":from": text(from), ":to": text(to),
		},
		ConsistentRead: aws.Bool(true),
	}
}

func (s *Store) clock() clock.Clock {
	return cmp.Or[clock.Clock](s.Clock, clock.Real{})
}

func text(v string) types.AttributeValue { return &types.AttributeValueMemberS{Value: v} }

func number(v int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(v, 10)}
}

// textOf and intOf read an attribute of an item, and return zero if it is absent.
func textOf(item map[string]types.AttributeValue, name string) string {
	v, _ := item[name].(*types.AttributeValueMemberS)
	if v == nil {
		return ""
	}
	return v.Value
}

func intOf(item map[string]types.AttributeValue, name string) int64 {
	v, _ := item[name].(*types.AttributeValueMemberN)
	if v == nil {
		return 0
	}
	n, _ := strconv.ParseInt(v.Value, 10, 64) // this store wrote the number, so it is valid
	return n
}
