package dynamo_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

type attributes = map[string]types.AttributeValue

func str(of attributes, name string) string {
	if v, ok := of[name].(*types.AttributeValueMemberS); ok {
		return v.Value
	}
	return ""
}

func idOf(of attributes) string { return str(of, "pk") + " " + str(of, "sk") }

// countingTable is a table in memory that counts the items which DynamoDB would read, including those that a filter expression drops.
type countingTable struct {
	dynamo.API
	items map[string]attributes
	read  int
	// batches guards read while a listing reads several batches at once.
	batches sync.Mutex
	// transaction, if set, is called instead of the next transaction. Its argument is a function that applies the real transaction.
	transaction func(apply func() error) error
}

func (c *countingTable) GetItem(_ context.Context, in *dynamodb.GetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	c.read++
	return &dynamodb.GetItemOutput{Item: c.items[idOf(in.Key)]}, nil
}

func (c *countingTable) BatchGetItem(_ context.Context, in *dynamodb.BatchGetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.BatchGetItemOutput, error) {
	c.batches.Lock()
	defer c.batches.Unlock()

	var found []attributes
	for _, key := range in.RequestItems["t"].Keys {
		c.read++
		if c.items[idOf(key)] != nil {
			found = append(found, c.items[idOf(key)])
		}
	}
	return &dynamodb.BatchGetItemOutput{Responses: map[string][]attributes{"t": found}}, nil
}

func (c *countingTable) PutItem(_ context.Context, in *dynamodb.PutItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.PutItemOutput, error) {
	if existing := c.items[idOf(in.Item)]; existing != nil {
		return nil, &types.ConditionalCheckFailedException{Item: existing}
	}
	c.items[idOf(in.Item)] = in.Item
	return &dynamodb.PutItemOutput{}, nil
}

func (c *countingTable) TransactWriteItems(_ context.Context, in *dynamodb.TransactWriteItemsInput, _ ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	apply := func() error {
		if put := in.TransactItems[0].Put; put != nil && put.ConditionExpression != nil && c.items[idOf(put.Item)] != nil {
			return &types.TransactionCanceledException{CancellationReasons: []types.CancellationReason{{Code: aws.String("ConditionalCheckFailed")}, {Code: aws.String("None")}}}
		}
		for _, action := range in.TransactItems {
			if action.Put != nil {
				c.items[idOf(action.Put.Item)] = action.Put.Item
			} else {
				delete(c.items, idOf(action.Delete.Key))
			}
		}
		return nil
	}
	if instead := c.transaction; instead != nil {
		c.transaction = nil
		return nil, instead(apply)
	}
	return nil, apply()
}

func (c *countingTable) Query(_ context.Context, in *dynamodb.QueryInput, _ ...func(*dynamodb.Options)) (*dynamodb.QueryOutput, error) {
	// The key condition is: PARTITION = :value AND SORT BETWEEN :from AND :to.
	words := strings.Fields(*in.KeyConditionExpression)
	values := in.ExpressionAttributeValues
	sort := func(of attributes) string { return str(of, words[4]) }
	var page []attributes
	for _, of := range c.items {
		if str(of, words[0]) == str(values, words[2]) && sort(of) >= str(values, words[6]) && sort(of) <= str(values, words[8]) &&
			(in.ExclusiveStartKey == nil || sort(of) < sort(in.ExclusiveStartKey)) {
			page = append(page, of)
		}
	}
	slices.SortFunc(page, func(a, b attributes) int { return strings.Compare(sort(b), sort(a)) })
	out := &dynamodb.QueryOutput{}
	if limit := int(aws.ToInt32(in.Limit)); limit > 0 && len(page) > limit {
		page, out.LastEvaluatedKey = page[:limit], page[limit-1]
	}
	c.read += len(page)
	for _, name := range in.ExpressionAttributeNames {
		page = slices.DeleteFunc(page, func(of attributes) bool { return str(of, name) != str(values, ":"+name) })
	}
	out.Items = page
	return out, nil
}

func (c *countingTable) pointers() (ids []string) {
	for id := range c.items {
		if strings.HasPrefix(id, dynamo.StackPartitions+"runs#") {
			ids = append(ids, id)
		}
	}
	return ids
}

type history struct {
	*testing.T
	table *countingTable
	clock *clocktest.Fake
	store *dynamo.Store
}

func newHistory(t *testing.T) history {
	h := history{T: t, table: &countingTable{items: map[string]attributes{}}, clock: clocktest.NewFake(time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC))}
	h.store = &dynamo.Store{Client: h.table, Table: "t", Clock: h.clock}
	return h
}

func (h history) header(id, root, stack string) runlog.Header {
	now := h.clock.Now()
	run := runlog.Header{RunID: id, Root: root, Status: runlog.StatusClosed, CreatedAt: now, FinishedAt: now.Add(time.Minute)}
	if stack != "" {
		run.Stack = addrs.StackRef{Account: "1", Region: "r", Name: stack}
	}
	return run
}

func (h history) create(run runlog.Header) {
	if _, err := h.store.CreateRun(h.Context(), run); err != nil {
		h.Fatal(err)
	}
}

// deploy records a deploy of one stack. It creates the deployment's run "{id}" and the stack's run "{id}-{stack}", and advances the clock
// by two hours.
func (h history) deploy(id, stack string) {
	h.create(h.header(id, id, ""))
	h.create(h.header(id+"-"+stack, id, stack))
	h.clock.Advance(2 * time.Hour)
}

// list returns the IDs of the runs that match f, and the number of DynamoDB items that were read to find them.
func (h history) list(f runlog.Filter) (string, int) {
	h.table.read = 0
	runs, err := h.store.ListRuns(h.Context(), f)
	if err != nil {
		h.Fatal(err)
	}
	var ids []string
	for _, run := range runs {
		ids = append(ids, run.RunID)
	}
	return strings.Join(ids, " "), h.table.read
}

func TestListingReadsAsManyItemsAfterAYearAsAfterADay(t *testing.T) {
	cases := []struct {
		filter runlog.Filter
		want   string
	}{
		{runlog.Filter{Root: "first"}, "first-Rare first"},
		{runlog.Filter{Root: "last"}, "last-Busy last"},
		{runlog.Filter{Stack: addrs.StackRef{Name: "Rare"}, Limit: 500}, "second-Rare first-Rare"},
		{runlog.Filter{Stack: addrs.StackRef{Account: "1", Region: "r", Name: "Rare"}}, "second-Rare first-Rare"},
		{runlog.Filter{Stack: addrs.StackRef{Name: "Busy"}, Limit: 1}, "last-Busy"},
		{runlog.Filter{Stack: addrs.StackRef{Name: "None"}, Limit: 1}, ""},
		{runlog.Filter{Limit: 2}, "last-Busy last"},
		{runlog.Filter{Open: true}, ""},
	}
	reads := func(days int) (counts []int) {
		h := newHistory(t)
		h.deploy("first", "Rare")
		h.deploy("second", "Rare")
		for i := range days * 12 {
			h.deploy(fmt.Sprint(i), "Busy")
		}
		h.deploy("last", "Busy")
		for _, c := range cases {
			got, read := h.list(c.filter)
			counts = append(counts, read)
			if got != c.want {
				t.Errorf("after %d days %+v lists %q, want %q", days, c.filter, got, c.want)
			}
		}
		return counts
	}
	if day, year := reads(1), reads(365); !slices.Equal(day, year) {
		t.Errorf("the listings read %v items after a day, and %v after a year", day, year)
	}
}

func TestRunsOfAnEarlierReleaseAreListedWithTheirStack(t *testing.T) {
	h := newHistory(t)
	// asEarlierRelease stores a run as an earlier release did: it writes the header, but no entry in the stack's list of runs.
	asEarlierRelease := func(id string) {
		run := h.header(id, id, "A")
		table := &countingTable{items: map[string]attributes{}}
		if _, err := (&dynamo.Store{Client: table, Table: "t"}).CreateRun(t.Context(), run); err != nil {
			t.Fatal(err)
		}
		h.table.items["run#"+id+" header"] = table.items["run#"+id+" header"]
		h.clock.Advance(30 * time.Minute)
	}
	want := func(limit int, ids string) {
		t.Helper()
		if got, _ := h.list(runlog.Filter{Stack: addrs.StackRef{Name: "A"}, Limit: limit}); got != ids {
			t.Errorf("the runs are %q, want %q", got, ids)
		}
	}
	asEarlierRelease("before")
	want(0, "before")
	h.create(h.header("first", "first", "A"))
	h.clock.Advance(30 * time.Minute)
	asEarlierRelease("during")
	h.deploy("exactly", "A")
	// Simulate a new process. It must not overwrite the item that records when the table began to index runs by stack (see pointers.go).
	h.store = &dynamo.Store{Client: h.table, Table: "t", Clock: h.clock}
	h.deploy("after", "A")
	want(0, "after-A exactly-A during first before")
	want(3, "after-A exactly-A during")
}

func TestTheRunsOfARootAreFoundDespiteClockSkew(t *testing.T) {
	h := newHistory(t)
	open := h.header("open", "open", "")
	open.Status = runlog.StatusOpen
	for _, root := range []runlog.Header{h.header("closed", "closed", ""), open} {
		h.create(root)
		for name, offset := range map[string]time.Duration{"early": -10 * time.Minute, "late": 3 * time.Hour} {
			if root.Status == runlog.StatusOpen && offset > 0 {
				offset *= 100
			}
			run := h.header(root.RunID+"-"+name, root.RunID, "A")
			run.CreatedAt = run.CreatedAt.Add(offset)
			h.create(run)
		}
		if got, _ := h.list(runlog.Filter{Root: root.RunID}); got != fmt.Sprintf("%[1]s-late %[1]s %[1]s-early", root.RunID) {
			t.Errorf("the runs of %s are %q", root.RunID, got)
		}
	}
}

func TestARunHasOnePointerUntilItIsForgotten(t *testing.T) {
	broken := errors.New("connection reset")
	for name, c := range map[string]struct {
		first           func(apply func() error) error
		wants, repeated error
	}{
		"repeated":      {nil, nil, runlog.ErrExists},
		"request lost":  {func(func() error) error { return broken }, broken, nil},
		"response lost": {func(apply func() error) error { return errors.Join(apply(), broken) }, broken, runlog.ErrExists},
		"sent twice":    {func(apply func() error) error { return errors.Join(apply(), apply()) }, nil, runlog.ErrExists},
	} {
		h := newHistory(t)
		h.table.transaction = c.first
		_, first := h.store.CreateRun(t.Context(), h.header("r", "r", "A"))
		h.clock.Advance(time.Second)
		_, repeated := h.store.CreateRun(t.Context(), h.header("r", "r", "A"))
		if !errors.Is(first, c.wants) || !errors.Is(repeated, c.repeated) || len(h.table.pointers()) != 1 {
			t.Fatalf("%s: the errors are %v and %v, and the pointers %q", name, first, repeated, h.table.pointers())
		}
		run, err := h.store.Header(t.Context(), "r")
		if err := errors.Join(err, h.store.Forget(t.Context(), run)); err != nil || len(h.table.pointers()) != 0 {
			t.Errorf("%s: Forget returns %v and leaves %q", name, err, h.table.pointers())
		}
	}
}
