// Package durable carries rollouts out, wherever they run: it is what the function of statemachine/rollout.asl.json does.
//
// A rollout advances in turns (turn.go). A turn replays the program from the journal and answers its next calls, until one has to
// wait: for a run (stacks.go), a time or a person (gates.go). The state machine does the waiting and asks for the next turn. Turns may
// be repeated, may die anywhere and may run beside each other, since nothing leaves one before the journal has it: an event before it
// is sent (outbox.go), the id of a run before that is asked for, a lease before a function is called (functions.go). People write objects
// of their own, once (people.go). Which execution carries a rollout is in carrier.go.
package durable

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/invoke"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/isolated"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/journal"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/story"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/web"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// Engine is everything that rollouts need. It is safe for concurrent use.
type Engine struct {
	// Runs has the stores, the vault and the clock, and takes the requests of runs.
	Runs       *run.Engine
	Site       Site
	Executions Executions
	Program    isolated.Runner
	Web        web.Client
	// Simulated: what stacks are made of runs no code and answers no request.
	Simulated bool
	// Random is the source of names; nil is a random one.
	Random rand.Source
}

// Site is what differs between planes: what a rollout may do, and where its assembly is. It is asked before the first step and
// again at every use. A refusal is diag.Diagnostics; any other error may pass.
type Site interface {
	// MayWork says whether a run may be asked for, and Request makes its request.
	MayWork(ctx context.Context, o *order.Order, w builtin.Work) error
	Request(ctx context.Context, o *order.Order, w builtin.Work, runID string) (run.Request, error)
	// MayReach says whether requests may go to an origin.
	MayReach(ctx context.Context, o *order.Order, origin string) error
	// Function returns a function, if it may be called.
	Function(ctx context.Context, o *order.Order, f order.Function) (invoke.Function, error)
	// Release gives up what was kept for a rollout that has ended.
	Release(id string) error
}

// Prefix is before all objects of rollouts.
const Prefix = "slipway/rollouts/"

const openPrefix = Prefix + "open/"

func openKey(id string) string            { return openPrefix + id }
func orderKey(id string) string           { return Prefix + id + "/order.json" }
func stopKey(id string) string            { return Prefix + id + "/stop.json" }
func decisionKey(id, reply string) string { return Prefix + id + "/decisions/" + reply + ".json" }

func (e *Engine) log() story.Log { return story.Log{Store: e.Runs.Log} }

func (e *Engine) random() uint64 {
	if e.Random == nil {
		return rand.Uint64()
	}
	return e.Random.Uint64()
}

// journal reads the journal of a rollout, and where that stands by it.
func (e *Engine) journal(ctx context.Context, id string) (*journal.Journal, story.Summary, error) {
	var s story.Summary
	j, err := journal.Load(ctx, e.Runs.Objects, Prefix+id+"/journal/", fmt.Sprintf("%016x", e.random()))
	if err == nil {
		s.Add(j.Events...)
	}
	return j, s, err
}

// read returns a document and its ETag, nil where there is none.
func read[T any](ctx context.Context, e *Engine, key string) (*T, string, error) {
	obj, err := e.Runs.Objects.Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", nil
	}
	v := new(T)
	if err == nil {
		err = order.Documents.Decode(key, obj.Body, v)
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", key, err)
	}
	return v, obj.ETag, nil
}

// write stores a document in place of the one with an ETag; "" is where there is none. It returns the one that stands then, which may
// be somebody else's, or nil.
func write[T any](ctx context.Context, e *Engine, key string, v *T, etag string) (*T, error) {
	body, err := order.Documents.Encode(v)
	if err == nil {
		_, err = e.Runs.Objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: etag == "", IfMatch: etag})
	}
	if errors.Is(err, objectstore.ErrPrecondition) || errors.Is(err, objectstore.ErrNotFound) {
		v, _, err = read[T](ctx, e, key)
	}
	if err != nil {
		return nil, fmt.Errorf("writing %s: %w", key, err)
	}
	return v, nil
}
