package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// stackCache is what a StackTurn passes to the next one in the same process: the state, the template, and indexes of the operations. With
// it, the cost of a turn depends on what has changed and not on the size of the stack. It contains no secrets.
type stackCache struct {
	working *workingstate.State
	tmpl    *template.Template // nil for a destroy
	byID    map[string]plan.Operation
	// order is the dependency order of the current plan.
	order *plan.Order
	// readable is the state in the form that intrinsic functions read. It is nil if it must be rebuilt.
	readable map[string]intrinsic.Resource
	// withSecrets has the operations whose responses had secret attributes.
	withSecrets map[string]bool
	// policies caches the results of policyWrite, and attached is the result of attachedTo.
	policies map[string]time.Time
	attached map[string][]string
	// granting has the operations on roles, keys and policies, and those on nested stacks. It is nil if it must be rebuilt.
	granting []string
}

// begin reuses the cache of the previous turn if this process ran that turn and the state's ETag is unchanged. Otherwise it reads the state
// and the template.
func (s *StackTurn) begin(ctx context.Context) error {
	if cached, ok := s.Work.(*stackCache); ok {
		etag, err := s.States.Of(s.Header.State()).ETag(ctx)
		if err != nil {
			return err
		}
		if etag == cached.working.StateETag {
			s.stackCache = cached
			s.reused = true
			return nil
		}
	}
	s.stackCache = &stackCache{byID: s.File.Plan.ByID(), order: plan.NewOrder(s.Current()), withSecrets: map[string]bool{}}
	s.Work = s.stackCache
	if s.Undo != nil {
		maps.Copy(s.byID, s.Undo.ByID())
	}
	s.attached = attachedTo(s.byID)
	var err error
	if s.working, err = s.File.LoadWorking(ctx, s.States.Of(s.Header.State())); err != nil {
		return err
	}
	s.working.Results.Begin(s.Last.Folded)
	s.Recent = slices.Collect(maps.Values(s.Ops))
	s.update(s.Recent)
	if s.File.TemplateKey != "" {
		s.tmpl, err = runstore.Template(ctx, s.Objects, s.File.TemplateKey)
	}
	return err
}

// switchToRollback makes the rollback's plan the current one.
func (c *stackCache) switchToRollback(undo plan.Plan) {
	maps.Copy(c.byID, undo.ByID())
	c.order = plan.NewOrder(undo)
	c.attached = attachedTo(c.byID)
	c.policies = nil
	c.granting = nil
}

// update brings the cache up to date after the results of some operations were applied to the state.
func (c *stackCache) update(recent []runlog.Op) {
	changed := map[string]intrinsic.Resource{}
	for _, op := range recent {
		if op.Attributes != "" {
			c.withSecrets[op.OpID] = true
		}
		// An operation's dependencies end before it begins, but a policy that is attached to one of them may end at any time.
		if runstore.GrantsAccess(op.Type) && slices.ContainsFunc(predecessors(c.byID[op.OpID]), func(d string) bool { return len(c.attached[d]) > 0 }) {
			c.policies = nil
		}
		delete(c.readable, op.LogicalID)
		if r := c.working.Record.Resources[op.LogicalID]; r != nil {
			changed[op.LogicalID] = diff.Readable(r)
		}
	}
	if c.readable != nil {
		maps.Copy(c.readable, secrets.WithoutMasked(changed, c.working.Masked))
	}
}

// resources returns the state in the form that intrinsic functions read. The caller must not modify the map.
func (c *stackCache) resources() map[string]intrinsic.Resource {
	if c.readable == nil {
		c.readable = secrets.WithoutMasked(workingstate.Readable(c.working.Record), c.working.Masked)
	}
	return c.readable
}
