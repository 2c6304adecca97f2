package dynamo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxGet is how many items one BatchGetItem takes.
const maxGet = 100

// headersAtOnce is how many headers a listing reads at once, in several requests.
const headersAtOnce = 5 * maxGet

// maxPage is the largest Limit that a query uses.
const maxPage = 1000

// ListRuns implements runlog.Store. It finds runs through an index, which is eventually consistent, and reads their current headers from
// the table.
func (s *Store) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	keys, brief, err := s.findRuns(ctx, f)
	if err != nil {
		return nil, fmt.Errorf("listing runs: %w", err)
	}

	out := make([]runlog.Header, 0, len(keys)+len(brief))
	for some := range slices.Chunk(keys, headersAtOnce) {
		batches := slices.Collect(slices.Chunk(some, maxGet))
		headers, err := parallel.Map(batches, func(batch []map[string]types.AttributeValue) ([]runlog.Header, error) { return s.headers(ctx, batch) })
		if err != nil {
			return nil, fmt.Errorf("listing runs: %w", err)
		}
		for _, h := range slices.Concat(headers...) {
			if !f.Open || h.Status != runlog.StatusClosed {
				out = append(out, h)
			}
		}
	}

	if len(brief) > 0 {
		out = append(out, brief...)
		slices.SortFunc(out, func(a, b runlog.Header) int {
			return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.RunID, a.RunID))
		})
	}
	return out, nil
}

// To find the runs that belong to a deployment, ListRuns searches the runs that were created between the start and the end of the
// deployment's own run (the root run). These margins extend that period.
const (
	// clockSkew allows for processes whose clocks differ.
	clockSkew = time.Hour
	// nestedRunMargin is how far the search extends past the end of the deployment's own run. A stack's run may still start nested stacks
	// after its deployment was closed as interrupted.
	nestedRunMargin = 24 * time.Hour
)

// findRuns returns the keys of the headers that match a filter, newest first. brief has the runs whose headers the filter does not need.
func (s *Store) findRuns(ctx context.Context, f runlog.Filter) (keys []map[string]types.AttributeValue, brief []runlog.Header, _ error) {
	queries, err := s.queriesFor(ctx, f)
	if err != nil {
		return nil, nil, err
	}

	wanted := func() bool { return f.Limit <= 0 || len(keys) < f.Limit }
	for _, in := range queries {
		err := s.query(ctx, in, func(item map[string]types.AttributeValue) (bool, error) {
			pk := textOf(item, "pk")
			switch {
			case in.IndexName == nil:
				pk = runKey(textOf(item, "run"))
			case f.BriefChildren && pk != runKey(textOf(item, "root")):
				h, err := briefOf(item)
				brief = append(brief, h)
				return true, err
			}
			keys = append(keys, key(pk, headerSort))
			return wanted(), nil
		})
		if err != nil || !wanted() {
			return keys, brief, err
		}
	}
	return keys, brief, nil
}

// queriesFor chooses the queries that read the fewest items for a filter. The queries are ordered from the newest runs to the oldest.
func (s *Store) queriesFor(ctx context.Context, f runlog.Filter) ([]*dynamodb.QueryInput, error) {
	from := firstSort
	to := lastSort
	var queries []*dynamodb.QueryInput
	switch {
	case !f.Since.IsZero() || !f.Before.IsZero():
		from = timeSort(f.Since)
		if !f.Before.IsZero() {
			to = max(from, timeSort(f.Before))
		}
	case f.Open: // No time range is needed, because OpenIndex has only the runs that have not ended.
	case f.Root != "":
		root, err := s.Header(ctx, f.Root)
		if errors.Is(err, runlog.ErrNotFound) {
			// The deployment's own run is missing. An interrupted cleanup may still have left the runs of its stacks.
			break
		}
		if err != nil {
			return nil, err
		}
		from = timeSort(root.CreatedAt.Add(-clockSkew))
		if root.Status == runlog.StatusClosed && root.FinishedAt.After(root.CreatedAt) {
			to = timeSort(root.FinishedAt.Add(nestedRunMargin))
		}
	case f.Stack.Name != "":
		since, err := s.pointersSince(ctx)
		if err != nil {
			return nil, err
		}
		if !since.IsZero() {
			to = timeSort(since)
			queries = append(queries, pointerQuery(f, to))
		}
	}
	return append(queries, indexQuery(f, from, to)), nil
}

// indexQuery builds an index query for the runs whose creation time lies between two sort key bounds, newest first.
func indexQuery(f runlog.Filter, from, to string) *dynamodb.QueryInput {
	index := RunsIndex
	partition := "listing"
	if f.Open {
		index = OpenIndex
		partition = "unclosed"
	}
	in := &dynamodb.QueryInput{
		IndexName:                 &index,
		KeyConditionExpression:    aws.String(partition + " = :listing AND created BETWEEN :from AND :to"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":listing": text(listingRun), ":from": text(from), ":to": text(to)},
		ScanIndexForward:          aws.Bool(false),
	}
	narrow(in, f)
	switch {
	case in.FilterExpression != nil || f.Limit <= 0:
	case f.BriefChildren:
		in.Limit = aws.Int32(maxPage)
	default:
		in.Limit = aws.Int32(int32(min(f.Limit, maxPage)))
	}
	return in
}

// narrow adds a filter expression to the query, so that it returns only the runs of the deployment f.Root and of the stack f.Stack. Empty
// fields of f are ignored.
func narrow(in *dynamodb.QueryInput, f runlog.Filter) {
	var where []string
	for _, c := range []struct{ name, value string }{
		{"root", f.Root}, {"account", f.Stack.Account}, {"region", f.Stack.Region}, {"stack", f.Stack.Name},
	} {
		if c.value == "" {
			continue
		}
		if in.ExpressionAttributeNames == nil {
			in.ExpressionAttributeNames = map[string]string{}
		}
		in.ExpressionAttributeNames["#"+c.name] = c.name
		in.ExpressionAttributeValues[":"+c.name] = text(c.value)
		where = append(where, "#"+c.name+" = :"+c.name)
	}
	if len(where) > 0 {
		in.FilterExpression = aws.String(strings.Join(where, " AND "))
	}
}

// headers reads up to maxGet headers in the order of their keys.
func (s *Store) headers(ctx context.Context, keys []map[string]types.AttributeValue) ([]runlog.Header, error) {
	found := map[string]map[string]types.AttributeValue{}
	want := &types.KeysAndAttributes{Keys: keys, ConsistentRead: aws.Bool(true)}
	for n := 0; len(want.Keys) > 0; n++ {
		if n == retries.Attempts {
			return nil, fmt.Errorf("%d headers were not returned: %w", len(want.Keys), awscall.ErrThrottled)
		}
		if n > 0 {
			if err := retries.Sleep(ctx, s.clock(), n); err != nil {
				return nil, err
			}
		}
		var out *dynamodb.BatchGetItemOutput
		err := s.retry(ctx, func() (err error) {
			out, err = s.Client.BatchGetItem(ctx, &dynamodb.BatchGetItemInput{
				RequestItems: map[string]types.KeysAndAttributes{s.Table: *want},
			})
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, item := range out.Responses[s.Table] {
			found[textOf(item, "pk")] = item
		}
		left := out.UnprocessedKeys[s.Table]
		want.Keys = left.Keys
		if len(out.Responses[s.Table]) > 0 {
			n = 0 // reset the backoff after progress
		}
	}
	out := make([]runlog.Header, 0, len(keys))
	for _, k := range keys {
		item, ok := found[textOf(k, "pk")]
		if !ok {
			continue
		}
		h, err := s.header(ctx, item)
		if why, refused := errors.AsType[diag.Diagnostics](err); refused && textOf(item, "object") != "" {
			h, err = summaryOf(item, why)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", textOf(k, "pk"), err)
		}
		out = append(out, h)
	}
	return out, nil
}

// summaryOf returns what an item's attributes say about a header that is stored in S3. The callers of a control plane can't read such a
// header, and it must not keep them from listing the other runs.
func summaryOf(item map[string]types.AttributeValue, why diag.Diagnostics) (runlog.Header, error) {
	h, err := briefOf(item)
	h.Status = runlog.Status(textOf(item, "status"))
	h.Diagnostics = why
	return h, err
}

// briefOf returns what the attributes that the indexes project say about a run.
func briefOf(item map[string]types.AttributeValue) (h runlog.Header, err error) {
	created, runID, _ := strings.Cut(textOf(item, "created"), "#")
	h = runlog.Header{
		RunID: runID, Root: textOf(item, "root"), Kind: runlog.KindStack,
		Stack: addrs.StackRef{Account: textOf(item, "account"), Region: textOf(item, "region"), Name: textOf(item, "stack")},
	}
	if h.Stack.Name == "" {
		h.Kind = runlog.KindDeployment
	}
	h.CreatedAt, err = time.Parse(time.RFC3339Nano, created)
	return h, err
}
