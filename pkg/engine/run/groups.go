package run

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// enterGroup does what a stack's run has to do in the index of groups before its first operation. A deploy joins its group, which extends
// the expiry of a preview. The destroy of an expired preview checks the expiry again. Both hold the stack's lock, so one sees the other.
func (e *Engine) enterGroup(ctx context.Context, req request.Request) (diag.Diagnostics, error) {
	group := req.Options.Group
	s := req.Stacks[0]
	joins := req.Command == runlog.CommandDeploy && group != stackgroup.Spec{}
	if s.Passed != nil || !joins && !group.IfExpired {
		return nil, nil
	}
	joining := stackgroup.Joining{
		Spec: group, Context: req.Options.Context, Now: e.Clock.Now(),
		Stack: stackgroup.Entry{StackRef: s.StackRef, DependsOn: s.Part.DependsOn, Role: s.Role},
	}
	if s.Part.Limit != nil {
		joining.Plane = e.Plane
	}
	err := stackgroup.Index{Objects: e.Objects, States: e.states()}.Update(ctx, func(all stackgroup.Groups) error {
		if !joins {
			return checkExpired(all[group.Name], group.Name, joining.Now)
		}
		if refused := all.Admits(group, s.Part.Limit); refused != nil {
			return refused
		}
		all.Join(joining)
		return nil
	})
	diags, err := runstore.AsDiagnostics(err)
	return diags.InStack(s.Name), err
}

func checkExpired(g stackgroup.Group, name string, now time.Time) error {
	if g.Expired(now) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "preview_not_expired", Summary: "preview " + name + " is no longer due to be destroyed",
		Detail: "another run has deployed or destroyed it since its expiry",
	}}.WithNext(diag.Slipway("gc").Flags("--previews"), " shows when each preview expires.")
}
