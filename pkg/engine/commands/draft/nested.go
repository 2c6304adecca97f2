package draft

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// nested drafts a nested stack, and returns its entry in the parent's state. It returns nil for a new nested stack without resources,
// except in a migration from CloudFormation.
func (w *Builder) nested(ctx context.Context, d *Stack, want *Resource, recorded *state.Resource) (*state.Resource, error) {
	id := want.LogicalID
	st, err := w.Session.Stack(ctx, d.NestedRef(id))
	if err != nil {
		return nil, err
	}
	inner := &Stack{Stack: st, Requested: st.Stack}
	if err := w.pass(ctx, d, want, &inner.Requested); err != nil {
		return nil, err
	}
	if err := w.draft(ctx, inner); err != nil {
		return nil, err
	}
	d.Nested[id] = inner
	if recorded == nil && len(inner.Added) == 0 && w.Deployed == nil {
		return nil, nil
	}
	r := *cmp.Or(recorded, &want.Record)
	r.Attributes = nested.Attributes(&state.Record{Outputs: inner.Outputs.Values})
	if recorded != nil {
		r.Attributes = collections.Merge(recorded.Attributes, r.Attributes)
		return &r, nil
	}
	r.PhysicalID, d.Added[id] = nested.PhysicalID(d.StackRef, id), &r
	r.SetConstructPath(d.PathOf(want))
	if d.Applied {
		d.hideOutputs(want, inner.secretOutputs)
	}
	if inner.incomplete {
		r.UnsettledProperties = []string{"TemplateURL"}
	}
	return &r, nil
}

// hideOutputs makes the secret outputs of a nested stack secret attributes of its entry, as its deploy does.
func (d *Stack) hideOutputs(want *Resource, outputs secrets.Outputs) {
	values := map[string]any{}
	digests := map[string]string{}
	for name, o := range outputs {
		attribute := nested.OutputPrefix + name
		digests[secrets.AttributePath(attribute).Key()] = o.Digest
		if o.Value != nil {
			values[attribute] = o.Value
		}
	}
	d.AddSecrets(want, values, digests)
}

// pass copies the parameters, tags and topics of a nested stack's resource into its request. Secrets go through the run's vault.
func (w *Builder) pass(ctx context.Context, d *Stack, want *Resource, to *request.Stack) (err error) {
	own := d.Requested.Nested[want.LogicalID]
	to.TemplateKey = own.TemplateKey
	to.Defaults = own.Defaults
	to.Nested = own.Nested
	to.Constructs = d.Requested.Constructs.In(want.LogicalID)
	to.Passed = &request.Passed{Parent: d.Name, LogicalID: want.LogicalID}
	to.Tags = nested.Tags(want.Record.Properties["Tags"])
	to.Parameters = map[string]string{}
	to.NoEcho = map[string]string{}
	to.NotificationARNs, _ = nested.Topics(want.Record.Properties, d.Requested.NotificationARNs)
	values, _ := want.Plaintext["Parameters"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		hidden := slices.ContainsFunc(want.Marks, func(m intrinsic.Mark) bool {
			return len(m.Path) == 0 || m.Path[0] == "Parameters" && (len(m.Path) == 1 || m.Path[1] == name)
		})
		switch text, known := nested.Text(values[name]); {
		case !known:
			to.Passed.Unknown = append(to.Passed.Unknown, name)
		case hidden, d.ReadsMasked(want, "Parameters", name):
			if to.NoEcho[name], err = w.Session.Planner.Sealing.Vault.Put(ctx, w.Session.Request.VaultRun(), text); err != nil {
				return err
			}
		default:
			to.Parameters[name] = text
		}
	}
	return nil
}
