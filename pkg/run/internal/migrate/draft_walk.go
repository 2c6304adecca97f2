package migrate

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/budget"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Walk drafts stacks, one after the other: later ones read what earlier ones will export.
type Walk struct {
	Session *statecmd.Session
	// Claim returns the record of a resource that its stack does not have, or nil. Its refusals are collected. Without it there are none.
	Claim func(context.Context, *Draft, *Wanted) (*state.Resource, error)
	// Deployed, when set, gives a stack the template and the parameters that it was deployed with, in the place of the app's. It
	// returns what those came to that name SSM parameters.
	Deployed func(context.Context, *Draft) (resolved map[string]string, err error)

	earlier *resolver.EarlierStacks
	refused diag.Diagnostics
}

// Stack drafts a stack of the request.
func (w *Walk) Stack(ctx context.Context, st *statecmd.Stack) (*Draft, error) {
	if w.earlier == nil {
		w.earlier = resolver.NoEarlierStacks()
	}
	d := &Draft{Stack: st, Asked: st.Stack}
	if err := w.draft(st.Context(ctx), d); err != nil {
		return nil, err
	}
	return d, w.refused.Err()
}

func (w *Walk) draft(ctx context.Context, d *Draft) error {
	d.Wanted, d.Nested, d.Added = map[string]*Wanted{}, map[string]*Draft{}, map[string]*state.Resource{}
	if err := w.gather(ctx, d); err != nil || d.Template == nil {
		return within(d, err)
	}
	t := d.Template
	d.Places = d.Facts.Places(w.Session.Planner.Sealing, d.Asked, t, d.Ledger.Masked)
	scope := d.Places.Scope()
	d.Input = diff.Input{
		Template: t, Conditions: d.Facts.Conditions, Dependencies: template.Dependencies(t, d.Facts.Conditions), Scope: scope,
		StackTags: d.Asked.Tags, Schema: d.Facts.Types.Lookup,
	}
	// The plan of a first deploy has the policies and the dependencies, and finds what is wrong with the template.
	first, problems := diff.Compute(d.Input)
	order, err := diff.Graph(d.Input).TopologicalOrder()
	if err = cmp.Or(problems.Err(), err); err != nil {
		return within(d, err)
	}
	d.want(first)
	scope.Resources = map[string]intrinsic.Resource{}
	d.Resolver = intrinsic.NewResolver(scope)
	for _, id := range order {
		r, err := w.resource(ctx, d, d.Wanted[id])
		if err != nil {
			return within(d, err)
		}
		scope.Resources[id] = d.readable(d.Wanted[id], r)
		d.open = d.open || r == nil || len(r.UnsettledProperties)+len(d.Wanted[id].Unknown) > 0
	}
	d.Outputs = diff.EvaluateOutputs(d.Input)
	if exceeded := budget.Exceeded(d.Outputs.Diagnostics); exceeded != nil {
		return within(d, exceeded[:1])
	}
	d.open = d.open || len(d.Outputs.Unknown) > 0 || secrets.HasMask(d.Outputs.Values)
	w.earlier.Add(d.Asked, d.Outputs, nil, nil)
	hidden, err := d.Places.Outputs(ctx, w.Session.Request.VaultRun(), d.Outputs, scope.Resources, nil)
	w.earlier.Promise(d.StackRef, hidden, d.Outputs.Exports)
	return err
}

// within names the stack in a refusal.
func within(d *Draft, err error) error {
	if refused, failed := runstore.AsDiagnostics(err); err != nil && failed == nil {
		return refused.InStack(d.Name)
	}
	return err
}

// gather finds the template and all that it depends on.
func (w *Walk) gather(ctx context.Context, d *Draft) error {
	s, l := w.Session, d.Ledger
	if err := d.Begin(ctx); err != nil {
		return err
	}
	resolved, err := w.source(ctx, d)
	if err != nil || d.Template == nil {
		return err
	}
	for name := range d.Asked.NoEcho { // what the stack around it holds to be secret is so here
		if p := d.Template.Parameters[name]; p != nil {
			p.NoEcho = true
		}
	}
	if !d.Template.Unexpanded {
		if err := template.Validate(d.Template).Err(); err != nil {
			return err
		}
	}
	who, err := s.Planner.Identities.Identify(ctx, d.State(), l.Record, 0)
	if err != nil {
		return err
	}
	var problems diag.Diagnostics
	d.Facts, d.Template, problems, err = s.Planner.Facts.Gather(ctx, s.Request, d.Asked, d.Template, l, who.Pseudo(resolver.PseudoOf(d.Asked, l.Stands)), w.earlier)
	if d.Undecided = d.Facts.Undecided; err != nil || d.Undecided != "" {
		d.Template = nil
		s.Planner.Facts.Presume(ctx, d.Asked, w.earlier)
		return err
	}
	for name, value := range resolved {
		switch d.Facts.Parameters[name].(type) {
		case string:
			d.Facts.Parameters[name] = value
		case []any:
			var list []any
			for item := range strings.SplitSeq(value, ",") {
				list = append(list, item)
			}
			d.Facts.Parameters[name] = list
		}
	}
	return problems.Err()
}

func (w *Walk) source(ctx context.Context, d *Draft) (resolved map[string]string, err error) {
	switch {
	case w.Deployed != nil:
		return w.Deployed(ctx, d)
	case d.Asked.TemplateKey == "":
		d.Undecided = "its template is not in the cloud assembly"
		return nil, nil
	}
	src, err := w.Session.Planner.Macros.Source(ctx, w.Session.Request, d.Asked, d.Ledger.Generation)
	d.Template = src.T
	return nil, err
}

// want fills in what is known of the resources before any of them is.
func (d *Draft) want(first diff.Result) {
	reads := d.Template.OutputReferences()
	for _, c := range first.Changes {
		t, _ := d.Facts.Types.Lookup(c.Type)
		d.Wanted[c.LogicalID] = &Wanted{
			Resource: d.Template.Resources[c.LogicalID], Schema: cmp.Or(t, &schema.Type{Name: c.Type}), Digests: map[string]string{},
			Record: state.Resource{
				ResourceType: c.Type, Dependencies: first.Dependencies[c.LogicalID], ProvisionedBy: string(provider.RouteSDK),
				DeletionPolicy: c.DeletionPolicy, UpdateReplacePolicy: c.UpdateReplacePolicy,
			},
		}
		reads = append(reads, d.Input.Dependencies[c.LogicalID]...)
	}
	for _, ref := range reads {
		if of := d.Wanted[ref.Target]; of != nil && ref.Attribute != "" {
			of.Read = append(of.Read, ref.Attribute)
		}
	}
}

// resource is the record that a wanted resource has or gets, nil for none.
func (w *Walk) resource(ctx context.Context, d *Draft, want *Wanted) (*state.Resource, error) {
	id := want.LogicalID
	if err := d.resolve(ctx, want); err != nil {
		return nil, err
	}
	r := d.Ledger.Record.Resources[id]
	switch {
	case r != nil && r.ResourceType != want.Type:
		return nil, nil // a deploy replaces it
	case want.Type == nested.Type && (r == nil || statecmd.IsNested(r)):
		return w.nested(ctx, d, want, r)
	case r != nil || w.Claim == nil:
		return r, nil
	}
	r, err := w.Claim(ctx, d, want)
	if err != nil {
		refused, err := runstore.AsDiagnostics(err)
		for _, problem := range refused.InStack(d.Name) {
			problem.LogicalID = cmp.Or(problem.LogicalID, id)
			w.refused = append(w.refused, problem)
		}
		return nil, err
	}
	if r != nil {
		d.Added[id] = r
	}
	return r, nil
}

// resolve works out the properties of a resource from those before it.
func (d *Draft) resolve(ctx context.Context, want *Wanted) error {
	properties, marks, err := d.Resolver.ResolvePropertiesMarked(want.Properties, "Properties")
	if err != nil {
		return diag.From(intrinsic.InResource(err, want.LogicalID))
	}
	want.Clear = diff.WithStackTags(want.Schema, filled(properties, nil), d.Asked.Tags)
	recorded := maps.Clone(want.Clear)
	for _, m := range marks {
		value, there := secret.At(want.Clear, m.Path)
		if m.Past || !there {
			continue
		}
		want.Marks, recorded = append(want.Marks, m), secret.ReplaceIn(recorded, m.Path, secret.Masked(value))
		if want.Digests[secret.Path(m.Path).Key()], err = d.Places.Digest(ctx, want.LogicalID, m); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		if len(intrinsic.HasUnknown(recorded[name])) > 0 {
			want.Unknown = append(want.Unknown, name)
			delete(recorded, name)
		}
	}
	want.Record.Properties = recorded
	want.Record.MarkNoEcho(len(want.Marks) > 0 && state.MarksNoEcho(d.Ledger.Record.Version), false)
	return nil
}

// readable is what expressions see of a resource. What only a deploy can tell of it is not known.
func (d *Draft) readable(want *Wanted, r *state.Resource) intrinsic.Resource {
	if r == nil {
		return intrinsic.Resource{Pending: true}
	}
	seen := diff.Readable(r)
	seen.Attributes = filled(seen.Attributes, nil)
	for _, name := range want.Read {
		_, there := secret.At(r.Attributes, strings.Split(name, "."))
		missing := !there && r.Attributes[name] == nil && (provider.IsCustom(want.Type) || want.Type == nested.Type)
		if missing || secrets.HasMask(r.Attributes[name]) {
			seen.Attributes[name] = intrinsic.Unknown{Refs: []string{want.LogicalID + "." + name}}
		}
	}
	return seen
}
