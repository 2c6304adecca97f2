//go:build emulators

package dynamo_test

import (
	"context"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// faultyAPI injects DynamoDB failures that no emulator produces. Some calls fail with a transaction conflict or throttling. Some writes
// lose their response, so the client sends them again. A call's sequence number determines which fault it gets.
type faultyAPI struct {
	dynamo.API
	n atomic.Int64
}

// refused returns the error to inject into call number n, or nil.
func refused(n int64, transaction bool) error {
	switch {
	case n%3 != 0:
		return nil
	case n%2 == 0:
		return &types.ProvisionedThroughputExceededException{Message: aws.String("too much")}
	case transaction:
		return &types.TransactionCanceledException{CancellationReasons: []types.CancellationReason{
			{Code: aws.String("None")}, {Code: aws.String("TransactionConflict")},
		}}
	}
	return &types.TransactionConflictException{Message: aws.String("in flight")}
}

// lost reports whether the response to a call is lost.
func lost(n int64) bool { return n%5 == 1 }

func (d *faultyAPI) GetItem(ctx context.Context, in *dynamodb.GetItemInput, o ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	if err := refused(d.n.Add(1), false); err != nil {
		return nil, err
	}
	return d.API.GetItem(ctx, in, o...)
}

func (d *faultyAPI) Query(ctx context.Context, in *dynamodb.QueryInput, o ...func(*dynamodb.Options)) (*dynamodb.QueryOutput, error) {
	if err := refused(d.n.Add(1), false); err != nil {
		return nil, err
	}
	// Use small pages, to simulate large items that reach the 1 MB page limit.
	if in.Limit == nil {
		small := *in
		small.Limit = aws.Int32(7)
		in = &small
	}
	return d.API.Query(ctx, in, o...)
}

func (d *faultyAPI) PutItem(ctx context.Context, in *dynamodb.PutItemInput, o ...func(*dynamodb.Options)) (*dynamodb.PutItemOutput, error) {
	n := d.n.Add(1)
	if err := refused(n, false); err != nil {
		return nil, err
	}
	if lost(n) {
		_, _ = d.API.PutItem(ctx, in, o...)
	}
	return d.API.PutItem(ctx, in, o...)
}

func (d *faultyAPI) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	n := d.n.Add(1)
	if err := refused(n, true); err != nil {
		return nil, err
	}
	if lost(n) {
		if out, err := d.API.TransactWriteItems(ctx, in, o...); err == nil {
			// On AWS, the client would retry with the same client token and get the response of the first attempt. Return that response.
			return out, nil
		}
	}
	return d.API.TransactWriteItems(ctx, in, o...)
}

// BatchGetItem returns two of every three keys and leaves the rest unprocessed.
func (d *faultyAPI) BatchGetItem(ctx context.Context, in *dynamodb.BatchGetItemInput, o ...func(*dynamodb.Options)) (*dynamodb.BatchGetItemOutput, error) {
	if err := refused(d.n.Add(1), false); err != nil {
		return nil, err
	}
	asked, left := map[string]types.KeysAndAttributes{}, map[string]types.KeysAndAttributes{}
	for name, want := range in.RequestItems {
		some, rest := want, want
		cut := (len(want.Keys)*2 + 2) / 3
		some.Keys, rest.Keys = want.Keys[:cut], want.Keys[cut:]
		asked[name] = some
		if len(rest.Keys) > 0 {
			left[name] = rest
		}
	}
	out, err := d.API.BatchGetItem(ctx, &dynamodb.BatchGetItemInput{RequestItems: asked}, o...)
	if err == nil {
		out.UnprocessedKeys = left
	}
	return out, err
}
