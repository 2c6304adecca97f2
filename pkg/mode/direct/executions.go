package direct

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// executions stores state machine executions in the state bucket, so that any process can find out which process is carrying out a deploy.
// It implements asl.Store, but keeps no execution history.
//
// Each execution is one S3 object, which is written conditionally when the execution starts and when it ends. A second, empty object exists
// while the execution is running.
type executions struct {
	objects objectstore.Store
	mu      sync.Mutex
	// written caches the last written version of each execution that this process created. An execution never changes after it has ended.
	written map[string]writtenExecution
}

// writtenExecution is a state machine execution as this process last wrote it to S3, with the ETag of that object.
type writtenExecution struct {
	execution asl.Execution
	etag      string
}

var _ asl.Store = (*executions)(nil)

func executionKey(arn string) string { return layout.Execution.Key(url.PathEscape(arn)) }
func runningKey(arn string) string   { return layout.Running.Key(url.PathEscape(arn)) }

// Create implements asl.Store.
func (s *executions) Create(ctx context.Context, e asl.Execution, _ []asl.Event) (asl.Execution, bool, error) {
	existing, created, err := s.create(ctx, e)
	if err != nil {
		return asl.Execution{}, false, fmt.Errorf("creating execution %s: %w", e.ARN, err)
	}
	return existing, created, nil
}

func (s *executions) create(ctx context.Context, e asl.Execution) (asl.Execution, bool, error) {
	mark := newMark()
	body, err := inprocess.EncodeExecution(e, mark)
	if err != nil {
		return asl.Execution{}, false, err
	}
	var etag string
	var both sync.WaitGroup
	both.Go(func() {
		// Write the empty object that marks the execution as running. Ignore an error. If this process dies, other processes can also find
		// the interrupted deploy in the separate list of unfinished runs.
		_, _ = s.objects.Put(ctx, runningKey(e.ARN), nil, objectstore.Condition{})
	})
	both.Go(func() {
		etag, err = s.objects.Put(ctx, executionKey(e.ARN), body, objectstore.Condition{IfNoneMatch: true})
	})
	both.Wait()
	if errors.Is(err, objectstore.ErrPrecondition) {
		old, by, _, err := s.read(ctx, e.ARN)
		if err != nil || by != mark {
			return old, false, err
		}
		// The object in S3 has the random token that this call generated. So this call's own Put succeeded, but its response was lost and
		// the request was retried.
	} else if err != nil {
		return asl.Execution{}, false, err
	}
	s.cacheWritten(e, etag)
	return e, true, nil
}

func (s *executions) cacheWritten(e asl.Execution, etag string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.written == nil {
		s.written = map[string]writtenExecution{}
	}
	s.written[e.ARN] = writtenExecution{e, etag}
}

// lastWritten returns an execution as this process last wrote it.
func (s *executions) lastWritten(arn string) (writtenExecution, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, ok := s.written[arn]
	return l, ok
}

// read returns an execution and the ETag of its object. mark is a random token that identifies the call that wrote the object.
func (s *executions) read(ctx context.Context, arn string) (e asl.Execution, mark, etag string, err error) {
	obj, err := s.objects.Get(ctx, executionKey(arn))
	if errors.Is(err, objectstore.ErrNotFound) {
		return e, "", "", asl.ErrNotFound
	}
	if err != nil {
		return e, "", "", err
	}
	e, mark, err = inprocess.DecodeExecution(obj.Key, obj.Body)
	return e, mark, obj.ETag, err
}

// Get implements asl.Store.
func (s *executions) Get(ctx context.Context, arn string) (asl.Execution, error) {
	if l, ok := s.lastWritten(arn); ok && l.execution.Status != asl.StatusRunning {
		return l.execution, nil
	}
	e, _, _, err := s.read(ctx, arn)
	if err != nil {
		return asl.Execution{}, fmt.Errorf("execution %s: %w", arn, err)
	}
	return e, nil
}

// Finish implements asl.Store.
func (s *executions) Finish(ctx context.Context, arn string, o asl.Outcome, _ []asl.Event) (asl.Execution, error) {
	e, err := s.finish(ctx, arn, o)
	if err != nil {
		if !errors.Is(err, asl.ErrNotRunning) {
			e = asl.Execution{}
		}
		return e, fmt.Errorf("finishing execution %s: %w", arn, err)
	}
	return e, nil
}

func (s *executions) finish(ctx context.Context, arn string, o asl.Outcome) (asl.Execution, error) {
	l, ours := s.lastWritten(arn)
	e := l.execution
	etag := l.etag
	if !ours || etag == "" {
		var err error
		if e, _, etag, err = s.read(ctx, arn); err != nil {
			return asl.Execution{}, err
		}
	}
	if e.Status != asl.StatusRunning {
		return e, asl.ErrNotRunning
	}
	e.Status = o.Status
	e.Output = o.Output
	e.Error = o.Error
	e.Cause = o.Cause
	e.StoppedAt = o.StoppedAt
	mark := newMark()
	body, err := inprocess.EncodeExecution(e, mark)
	if err != nil {
		return asl.Execution{}, err
	}
	etag, err = s.objects.Put(ctx, executionKey(arn), body, objectstore.Condition{IfMatch: etag})
	if errors.Is(err, objectstore.ErrPrecondition) {
		now, by, _, readErr := s.read(ctx, arn)
		switch {
		case readErr != nil:
			return asl.Execution{}, readErr
		case by != mark:
			return now, asl.ErrNotRunning
		}
		err = nil
	}
	if err != nil {
		return asl.Execution{}, err
	}
	if ours {
		s.cacheWritten(e, etag)
	}
	// Delete the marker that lists the execution as running. An error is ignored, because the next List call sees that the execution has
	// ended, and deletes the marker then.
	_ = s.objects.Delete(context.WithoutCancel(ctx), runningKey(arn), objectstore.Condition{})
	return e, nil
}

// AppendHistory implements asl.Store.
func (*executions) AppendHistory(context.Context, string, []asl.Event) error { return nil }

// History implements asl.Store.
func (*executions) History(context.Context, string, int64) ([]asl.Event, error) { return nil, nil }

// List implements asl.Store. A query for running executions avoids reading finished executions.
func (s *executions) List(ctx context.Context, q asl.Query) ([]asl.Execution, error) {
	list, err := s.list(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("listing executions: %w", err)
	}
	return list, nil
}

func (s *executions) list(ctx context.Context, q asl.Query) ([]asl.Execution, error) {
	file := layout.Execution
	if q.Status == asl.StatusRunning {
		file = layout.Running
	}
	infos, err := s.objects.List(ctx, file.Prefix(), objectstore.Bounds{})
	if err != nil {
		return nil, err
	}
	out := []asl.Execution{}
	for _, info := range infos {
		arn, err := url.PathUnescape(file.Value(info.Key, "arn"))
		if err != nil {
			return nil, fmt.Errorf("object %q is not a valid execution: %w", info.Key, err)
		}
		if l, ours := s.lastWritten(arn); ours && l.execution.Status != asl.StatusRunning && file == layout.Running {
			continue // this process has finished the execution, and is about to delete its "running" marker
		}
		e, _, _, err := s.read(ctx, arn)
		if errors.Is(err, asl.ErrNotFound) {
			// Only the "running" marker exists. The process that wrote it is about to write the execution, or died before doing so.
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("execution %s: %w", arn, err)
		}
		if file == layout.Running && e.Status != asl.StatusRunning {
			if err := s.objects.Delete(ctx, info.Key, objectstore.Condition{}); err != nil {
				return nil, err
			}
		}
		if (q.Machine == "" || q.Machine == e.Machine) && (q.Status == "" || q.Status == e.Status) && (q.Holder == "" || q.Holder == e.Holder) {
			out = append(out, e)
		}
	}
	slices.SortFunc(out, func(a, b asl.Execution) int {
		return cmp.Or(b.StartedAt.Compare(a.StartedAt), cmp.Compare(a.ARN, b.ARN))
	})
	return out, nil
}

func newMark() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // crypto/rand.Read never returns an error
	return hex.EncodeToString(b[:])
}
