package sim

import (
	"context"
	"errors"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// errStore is the error for a store call that may or may not have taken effect.
var errStore = errors.New("the store did not answer")

var storeFaults = faultResponses{unknownOutcome: errStore, throttled: errStore, rejected: errStore}

// callStore makes one store call under the scheduler's control. It normally runs do. If the scheduler decides that the call reads outdated
// data, it runs stale instead.
func (p *process) callStore(store string, c intercept.Call, stale, do func() error) error {
	kind := reads
	switch {
	case c.RetryError != nil:
		kind = writes | conditional
	case c.Writes:
		kind = writes
	case stale != nil:
		kind = reads | lists
	}
	a := storeFaults
	a.echo = c.RetryError
	a.stale = stale
	return p.call(kind, store+"."+c.Name, strings.TrimSpace(c.Run+" "+c.Of), a, do)
}

// objectsOf returns one process's view of the object store.
func (w *world) objectsOf(p *process) objectstore.Store {
	return intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		return p.callStore("objects", c, nil, func() error {
			if !c.Writes {
				err := do(w.objects)
				if err == nil {
					w.access.noteSeenWithoutLock(p, c)
					w.watchRead(p, c)
				}
				return err
			}
			was, _ := w.objects.Get(context.Background(), c.Of)
			err := do(w.objects)
			if err == nil {
				body, _ := c.Entry.([]byte)
				w.watchObject(c.Of, was.Body, body, c.RetryError != nil)
				w.watchWrite(p, c, was.Body, body)
				w.watchFreezes(p, c.Of, was.Body, body)
			}
			return err
		})
	})
}

// logOf returns the run log (the store of each run's status, operations and events) for the simulated process p. Its calls wait for the
// scheduler, which may inject faults.
func (w *world) logOf(p *process) runlog.Store {
	if w.writeBehind {
		return &objects.Store{Objects: w.objectsOf(p), Clock: p, Mark: w.writeIDGenerator(p, p.name)}
	}
	return intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
		w.access.noteInline(c)
		w.access.noteLostLock(c)
		var stale func() error
		if c.Name == "list runs" {
			stale = func() error { return do(w.lagging) }
		}
		err := p.callStore("log", c, stale, func() error {
			if w.secrets.used && c.Writes {
				w.checkForSecrets(c.Name+" "+c.Run+" "+c.Of, []byte(encodeJSON(c.Entry)))
			}
			err := do(w.log)
			w.access.noteSeenWithoutLock(p, c)
			if op, ok := c.Entry.(runlog.Op); ok && err == nil {
				w.watchOp(c.Run, op)
			}
			return err
		})
		h, _ := c.Entry.(runlog.Header)
		p.closing.Store(err == nil && h.Status == runlog.StatusClosed && h.Kind == runlog.KindStack)
		return err
	})
}

// orZero replaces v with the zero value if err is not nil, so that a caller never sees the content of a lost response.
func orZero[T any](v T, err error) (T, error) {
	if err != nil {
		var none T
		return none, err
	}
	return v, nil
}
