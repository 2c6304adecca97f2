package scheduler

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// work is what one decision of a process leaves to the next, so that a wave costs what has changed: what was read of the stack, and what
// can be told of the operations. No secret is in it.
type work struct {
	ledger *workingstate.State
	tmpl   *template.Template // nil for a destroy
	byID   map[string]plan.Operation
	// order is that of the plan that is being carried out.
	order *plan.Order
	// readable is the record as expressions read it, nil where it has to be made anew.
	readable map[string]intrinsic.Resource
	// secretive are the operations whose handler has answered with secret attributes.
	secretive map[string]bool
	// access has what was written of IAM and KMS behind an operation, attached what attachedTo tells.
	access   map[string]written
	attached map[string][]string
}

// begin takes up what the last decision has left, where this process has made it and the record still is the one that it has seen. Else
// it reads the record and the template.
func (s *StackTurn) begin(ctx context.Context) error {
	if left, ok := s.Work.(*work); ok {
		etag, err := s.States.Of(s.Header.State()).ETag(ctx)
		if err != nil {
			return err
		}
		if etag == left.ledger.StateETag {
			s.work = left
			return nil
		}
	}
	s.work = &work{byID: ByID(s.File.Plan), order: plan.NewOrder(s.Current()), secretive: map[string]bool{}}
	s.Work = s.work
	if s.Undo != nil {
		maps.Copy(s.byID, ByID(*s.Undo))
	}
	s.attached = attachedTo(s.byID)
	var err error
	if s.ledger, err = workingstate.Load(ctx, s.States.Of(s.Header.State())); err != nil {
		return err
	}
	s.File.Identity.Begin(s.ledger)
	s.File.BeginAssets(s.ledger)
	s.ledger.Results.Begin(s.Last.Folded)
	s.Recent = slices.Collect(maps.Values(s.Ops))
	s.notice(s.Recent)
	if s.File.TemplateKey != "" {
		s.tmpl, err = runstore.Template(ctx, s.Objects, s.File.TemplateKey)
	}
	return err
}

// turnAround goes on with the plan that undoes what was done.
func (w *work) turnAround(undo plan.Plan) {
	maps.Copy(w.byID, ByID(undo))
	w.order, w.attached, w.access = plan.NewOrder(undo), attachedTo(w.byID), nil
}

// notice brings up to date what is told of the operations and the record, after some were folded.
func (w *work) notice(recent []runlog.Op) {
	changed := map[string]intrinsic.Resource{}
	for _, op := range recent {
		if op.Attributes != "" {
			w.secretive[op.OpID] = true
		}
		// What is behind an operation has ended before it begins. What is attached to that may end at any time.
		if grantsAccess(op.Type) && slices.ContainsFunc(w.byID[op.OpID].DependsOn, func(d string) bool { return len(w.attached[d]) > 0 }) {
			w.access = nil
		}
		delete(w.readable, op.LogicalID)
		if r := w.ledger.Record.Resources[op.LogicalID]; r != nil {
			changed[op.LogicalID] = diff.Readable(r)
		}
	}
	if w.readable != nil {
		maps.Copy(w.readable, secrets.WithoutMasked(changed, w.ledger.Masked))
	}
}

// resources is the record as expressions read it. It must not be changed.
func (w *work) resources() map[string]intrinsic.Resource {
	if w.readable == nil {
		w.readable = secrets.WithoutMasked(workingstate.Readable(w.ledger.Record), w.ledger.Masked)
	}
	return w.readable
}
