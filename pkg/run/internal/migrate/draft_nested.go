package migrate

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// nested drafts a nested stack, and returns what it is to the stack around it: nothing while it has no resource.
func (w *Walk) nested(ctx context.Context, d *Draft, want *Wanted, recorded *state.Resource) (*state.Resource, error) {
	id := want.LogicalID
	st, err := w.Session.Stack(ctx, d.NestedRef(id))
	if err != nil {
		return nil, err
	}
	inner := &Draft{Stack: st, Asked: st.Stack}
	if err := w.pass(ctx, d, want, &inner.Asked); err != nil {
		return nil, err
	}
	if err := w.draft(ctx, inner); err != nil {
		return nil, err
	}
	if d.Nested[id] = inner; recorded == nil && len(inner.Added) == 0 && w.Deployed == nil {
		return nil, nil
	}
	r := *cmp.Or(recorded, &want.Record)
	r.Attributes = nested.Attributes(&state.Record{Outputs: inner.Outputs.Values})
	if recorded != nil {
		r.Attributes = filled(r.Attributes, recorded.Attributes)
		return &r, nil
	}
	r.PhysicalID, d.Added[id] = nested.PhysicalID(d.StackRef, id), &r
	if inner.open {
		r.UnsettledProperties = []string{"TemplateURL"}
	}
	return &r, nil
}

// pass gives a nested stack what its resource says. Secrets go through the run's vault.
func (w *Walk) pass(ctx context.Context, d *Draft, want *Wanted, to *request.Stack) (err error) {
	own := d.Asked.Nested[want.LogicalID]
	to.TemplateKey, to.Defaults, to.Nested = own.TemplateKey, own.Defaults, own.Nested
	to.Passed = &request.Passed{Parent: d.Name, LogicalID: want.LogicalID}
	to.Tags, to.Parameters, to.NoEcho = nested.Tags(want.Record.Properties["Tags"]), map[string]string{}, map[string]string{}
	to.NotificationARNs, _ = nested.Topics(want.Record.Properties, d.Asked.NotificationARNs)
	values, _ := want.Clear["Parameters"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		hidden := slices.ContainsFunc(want.Marks, func(m intrinsic.Mark) bool {
			return len(m.Path) == 0 || m.Path[0] == "Parameters" && (len(m.Path) == 1 || m.Path[1] == name)
		})
		switch text, known := nested.Text(values[name]); {
		case !known:
			to.Passed.Unknown = append(to.Passed.Unknown, name)
		case hidden:
			if to.NoEcho[name], err = w.Session.Planner.Sealing.Vault.Put(ctx, w.Session.Request.VaultRun(), text); err != nil {
				return err
			}
		default:
			to.Parameters[name] = text
		}
	}
	return nil
}
