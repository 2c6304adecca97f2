package conformance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// fault is a function that simulates a failed API call. It returns the error that the caller gets, and whether the request still reaches
// the service.
type fault func() (answer error, sent bool)

func responseLost() (error, bool) { return errors.New("connection reset by peer"), true }

func serverError() (error, bool) {
	return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusInternalServerError, Header: http.Header{}}},
		Err:      &smithy.GenericAPIError{Code: "InternalFailure", Message: "injected"},
	}}, false
}

func throttled() (error, bool) {
	return &smithy.GenericAPIError{Code: "ThrottlingException", Message: "Rate exceeded"}, false
}

// eachCall injects a fault into each API call of a create, an update and a delete, one call at a time. Despite the fault, each step must
// have its usual result, and must not create a second resource.
func (l *life) eachCall(f fault) error {
	for n := 1; n <= 30; n++ {
		hit := false
		l.wire.Lose = func(i int, operation string) (error, bool) {
			if _, sent := f(); i != n || hit || sent && l.c.Once != "" && operation == l.c.Creates {
				return nil, true
			}
			hit = true
			return f()
		}
		steps := 0
		during := func(do func() error) error {
			l.wire.Reset()
			hit = false
			err := do()
			if hit {
				steps++
			}
			return err
		}
		var r createdResource
		err := during(func() (err error) {
			r, err = l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
			return err
		})
		if err == nil {
			err = l.onlyOne()
		}
		if err == nil && len(l.c.Change) > 0 {
			names := slices.DeleteFunc(slices.Sorted(maps.Keys(l.c.Change)), func(n string) bool { return slices.Contains(l.c.Together, n) })
			if l.c.Faults != "" {
				names = []string{l.c.Faults}
			}
			if len(names) > 0 {
				to := with(l.c.Properties, names[0], l.c.Change[names[0]])
				err = during(func() error { _, err := l.runStep(l.provider().Update, l.change(r, to)); return err })
				if err == nil {
					l.wire.Lose = nilFault(l.wire.Lose, &hit)
					err = l.expect(r.id, to)
					r.properties = to
				}
			}
		}
		if err == nil {
			hit = false
			err = during(func() error {
				_, err := l.runStep(l.provider().Delete, l.removal(l.c.Type, r))
				return err
			})
		}
		l.wire.Lose = nil
		if err == nil {
			err = l.expectGone(r)
		}
		if err != nil {
			return fmt.Errorf("call %d: %w", n, err)
		}
		if steps == 0 {
			return nil
		}
	}
	return nil
}

// nilFault disables the fault injector f and returns it. f injects its fault only while *hit is false, so nilFault sets *hit to true. The
// caller can enable f again by setting *hit to false.
func nilFault(f func(int, string) (error, bool), hit *bool) func(int, string) (error, bool) {
	*hit = true
	return f
}

// onlyOne checks that the create API call (Case.Creates) was sent exactly once.
func (l *life) onlyOne() error {
	if l.c.Creates == "" {
		return nil
	}
	sent := 0
	for _, call := range l.wire.Calls() {
		if call.Operation == l.c.Creates && call.Sent {
			sent++
		}
	}
	if sent != 1 {
		return fmt.Errorf("%s was sent %d times", l.c.Creates, sent)
	}
	return nil
}

// checkCrash simulates a crash after each API call of a create, one call at a time. A new process then repeats the create.
func (l *life) checkCrash() error {
	if l.c.Once != "" {
		return l.checkOnce()
	}
	for n := 1; n <= 30; n++ {
		ctx, crash := context.WithCancel(context.Background())
		hit := false
		l.wire.Reset()
		l.wire.Lose = func(i int, _ string) (error, bool) {
			if i != n || hit {
				return nil, true
			}
			hit = true
			crash()
			return context.Canceled, true
		}
		req := l.request(l.c.Type, "Resource", l.c.Properties)
		p, err := l.provider().Create(ctx, req)
		for err == nil && !p.Done && !hit {
			p, err = l.poll(req, p)
		}
		crash()
		l.wire.Lose = nil
		req.Repeat = true
		r, err := l.createResource(req)
		if err == nil {
			err = l.onlyOne()
		}
		if err == nil {
			err = l.expect(r.id, l.c.Properties)
		}
		if err == nil {
			err = l.remove(r)
		}
		if err != nil {
			return fmt.Errorf("after call %d: %w", n, err)
		}
		if !hit {
			return nil
		}
	}
	return nil
}
