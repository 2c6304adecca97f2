package durable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Executions are those of the state machine of rollouts.
type Executions interface {
	// Start starts one, unless there is one of that name.
	Start(ctx context.Context, name string, input []byte) error
	// Ending says how one has ended, "" while it runs. ErrUnstarted: there is none of that name.
	Ending(ctx context.Context, name string) (string, error)
	// Wake ends the task that waits under a token, if one does.
	Wake(ctx context.Context, token string) error
}

// ErrUnstarted: there is no execution of a name.
var ErrUnstarted = errors.New("the execution was not started")

// carrier says who carries a rollout. It is there for as long as the rollout is open, and so are the secrets in it.
type carrier struct {
	// Execution is "" before anybody does. It can't be guessed: whoever may send messages may start executions. Holder is the
	// process that has started it.
	Execution string `json:"execution,omitempty"`
	Holder    string `json:"holder,omitempty"`
	// Token is that of the task that has last waited for news, and Awaits are the objects that would be news to it.
	Token  string   `json:"token,omitempty"`
	Awaits []string `json:"awaits,omitempty"`
	Sealed []byte   `json:"sealed,omitempty"`
}

// is reports whether an execution is the carrier, or one of its successors.
func (c *carrier) is(execution string) bool {
	return c != nil && c.Execution != "" && strings.HasPrefix(execution, c.Execution)
}

// take has a new execution carry a rollout, unless somebody else is faster.
func (e *Engine) take(ctx context.Context, id string, was *carrier, etag string) error {
	name := fmt.Sprintf("rollout-%s-%016x", id, e.random())
	now, err := write(ctx, e, openKey(id), &carrier{Execution: name, Holder: e.Runs.Holder, Sealed: was.Sealed}, etag)
	if err != nil || !now.is(name) {
		return err
	}
	return e.start(ctx, id, name)
}

func (e *Engine) start(ctx context.Context, id, name string) error {
	return e.Executions.Start(ctx, name, []byte(`{"rollout":"`+id+`","turn":0}`))
}

// attend sees to it that the carrier's execution is started and has heard the news. It returns how that has ended, if it has.
func (e *Engine) attend(ctx context.Context, id string, c *carrier) (string, error) {
	ending, err := e.Executions.Ending(ctx, c.Execution)
	switch {
	case errors.Is(err, ErrUnstarted):
		return "", e.start(ctx, id, c.Execution)
	case err != nil || ending != "":
		return ending, err
	}
	return "", e.nudge(ctx, c)
}

// Tend keeps a rollout going where executions outlive processes. One that has ended before its rollout was stopped, or can't get on:
// another one closes the rollout out.
func (e *Engine) Tend(ctx context.Context, id string) error {
	c, etag, err := read[carrier](ctx, e, openKey(id))
	if err != nil || c == nil {
		return err
	}
	if c.Execution != "" {
		ending, err := e.attend(ctx, id, c)
		if err != nil || ending == "" {
			return err
		}
		if _, err := write(ctx, e, stopKey(id), order.Failf("aborted", "the execution of the rollout has ended as %s", ending), ""); err != nil {
			return err
		}
	}
	return e.take(ctx, id, c, etag)
}

// Sweep tends all open rollouts. What fails does not keep it from the rest.
func (e *Engine) Sweep(ctx context.Context) error {
	infos, err := e.Runs.Objects.List(ctx, openPrefix)
	for _, info := range infos {
		err = errors.Join(err, e.Tend(ctx, strings.TrimPrefix(info.Key, openPrefix)))
	}
	return err
}

// Resume keeps a rollout going where executions end with their processes: when no process carries it, this one goes on with it,
// once ready has agreed. It reports whether this process is busy with it: not while that only waits for a decision.
func (e *Engine) Resume(ctx context.Context, id string, ready func() error) (bool, error) {
	c, etag, err := read[carrier](ctx, e, openKey(id))
	switch {
	case err != nil || c == nil:
		return false, err
	case c.Holder == e.Runs.Holder:
		ending, err := e.attend(ctx, id, c)
		if err != nil || ending == "" {
			return !e.idle(ctx, id, c), err
		}
		if now, _, err := read[carrier](ctx, e, openKey(id)); err != nil || !now.is(c.Execution) {
			return now != nil, err // it has ended in good order meanwhile
		}
		return true, fmt.Errorf("the execution of rollout %s has ended as %s", id, ending)
	case c.Holder != "" && e.Runs.Executions.HolderAlive(ctx, c.Holder):
		return false, nil
	}
	if err := ready(); err != nil {
		return true, err
	}
	return true, e.take(ctx, id, c, etag)
}

// idle reports whether the carrier waits for a decision that is not there. It has then told all that it could.
func (e *Engine) idle(ctx context.Context, id string, c *carrier) bool {
	news, err := e.news(ctx, c)
	return err == nil && !news && slices.ContainsFunc(c.Awaits, func(key string) bool { return key != stopKey(id) })
}

// park notes how the task is woken that waits for news, and then looks for news. Whoever brings some does the same the other way
// round, so one of the two sees both.
func (e *Engine) park(ctx context.Context, in Input) error {
	c, etag, err := read[carrier](ctx, e, openKey(in.Rollout))
	if err != nil {
		return err
	}
	if !c.is(in.Execution) {
		return e.Executions.Wake(ctx, in.Token)
	}
	j, stands, err := e.journal(ctx, in.Rollout)
	if err != nil {
		return err
	}
	c.Token, c.Awaits = in.Token, nil
	if j.Pending != nil && j.Pending.Lease == nil {
		c.Awaits = append(c.Awaits, stopKey(in.Rollout))
	}
	if stands.Approval != nil {
		c.Awaits = append(c.Awaits, decisionKey(in.Rollout, stands.Approval.Reply))
	}
	if c, err = write(ctx, e, openKey(in.Rollout), c, etag); err != nil {
		return err
	}
	if c == nil || c.Token != in.Token {
		return e.Executions.Wake(ctx, in.Token)
	}
	return e.nudge(ctx, c)
}

// nudge wakes the carrier if there is news for it.
func (e *Engine) nudge(ctx context.Context, c *carrier) error {
	if news, err := e.news(ctx, c); err != nil || !news {
		return err
	}
	return e.Executions.Wake(ctx, c.Token)
}

func (e *Engine) news(ctx context.Context, c *carrier) (bool, error) {
	for _, key := range c.Awaits {
		if _, err := e.Runs.Objects.Head(ctx, key); !errors.Is(err, objectstore.ErrNotFound) {
			return err == nil, err
		}
	}
	return false, nil
}
