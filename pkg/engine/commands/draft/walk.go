package draft

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Builder builds drafts. It visits a template's resources in dependency order as a deploy does, including those of nested stacks. Where a
// deploy would create a resource, it calls Claim for an existing one. Later stacks can import what earlier stacks of the same Builder will
// export. It is not safe for concurrent use.
type Builder struct {
	Session *task.Session
	// Sources are the stacks from which a refactor may move resources.
	Sources []*task.Stack
	// Claim returns the entry for a resource that the stack's state lacks, or nil. The Builder collects the diagnostics that it returns,
	// and continues. If Claim is nil, no resources are claimed.
	Claim func(context.Context, *Stack, *Resource) (*state.Resource, error)
	// Prepare, if set, is called before Claim, concurrently for the resources that need no value of each other. It may change only the
	// wanted resource.
	Prepare func(context.Context, *Stack, *Resource)
	// Deployed, if set, gives a draft the template and the parameters that the stack was deployed with, instead of the app's. It returns
	// the resolved values of the parameters that name SSM parameters.
	Deployed func(context.Context, *Stack) (resolved map[string]string, err error)

	earlier *resolver.EarlierStacks
	refused diag.Diagnostics
}

// Stack drafts a stack of the request.
func (w *Builder) Stack(ctx context.Context, st *task.Stack) (*Stack, error) {
	if w.earlier == nil {
		w.earlier = resolver.NoEarlierStacks()
	}
	d := &Stack{Stack: st, Requested: st.Stack}
	if err := w.draft(st.Context(ctx), d); err != nil {
		return nil, err
	}
	return d, w.refused.Err()
}

func (w *Builder) draft(ctx context.Context, d *Stack) error {
	d.Wanted = map[string]*Resource{}
	d.Nested = map[string]*Stack{}
	d.Added = map[string]*state.Resource{}
	if err := w.gather(ctx, d); err != nil || d.Template == nil {
		return inStack(d, err)
	}
	t := d.Template
	d.Places = d.Facts.Places(w.Session.Planner.Sealing, d.Requested, t, d.Working.Masked)
	scope := d.Places.Scope()
	d.Applied = w.Deployed != nil
	if d.Applied {
		scope = d.Places.AdoptingScope()
	}
	d.Input = diff.Input{
		Template: t, Conditions: d.Facts.Conditions, Dependencies: template.Dependencies(t, d.Facts.Conditions), Scope: scope,
		StackTags: d.Requested.Tags, Schema: d.Facts.Types.Lookup,
	}
	schemas := w.Session.Planner.Facts.Schemas(w.Session.Request, d.StackRef, d.Facts.Types)
	_ = schemas.Check(d.Context(ctx), d.Input) // It extends the schemas. What exists can be imported although the template has errors.
	d.Input.Missed = schemas.Explain
	d.Schemas = d.Facts.Types
	// The plan of a first deploy provides the deletion policies and the dependencies, and finds the errors in the template.
	first, problems := diff.Compute(d.Input)
	order, err := diff.Graph(d.Input).TopologicalOrder()
	if err = cmp.Or(problems.Err(), err); err != nil {
		return inStack(d, err)
	}
	d.Want(first)
	scope.Resources = map[string]intrinsic.Resource{}
	d.Resolver = intrinsic.NewResolver(scope)
	for _, batch := range w.batches(d, order) {
		if err := w.prepare(ctx, d, batch); err != nil {
			return inStack(d, err)
		}
		for _, id := range batch {
			r, err := w.resource(ctx, d, d.Wanted[id])
			if err != nil {
				return inStack(d, err)
			}
			scope.Resources[id] = d.Readable(d.Wanted[id], r)
			d.incomplete = d.incomplete || r == nil || len(r.UnsettledProperties)+len(d.Wanted[id].Unknown) > 0
		}
	}
	d.Outputs = diff.EvaluateOutputs(d.Input)
	if exceeded := budget.Exceeded(d.Outputs.Diagnostics); exceeded != nil {
		return inStack(d, exceeded[:1])
	}
	d.incomplete = d.incomplete || len(d.Outputs.Unknown) > 0 || (secrets.HasMask(d.Outputs.Values) && !d.Applied)
	w.earlier.Add(d.Requested, d.Outputs, nil, nil)
	d.secretOutputs, err = d.Places.Outputs(ctx, w.Session.Request.VaultRun(), d.Outputs, scope.Resources, nil)
	w.earlier.AddSecrets(d.StackRef, d.secretOutputs, d.Outputs.Exports)
	return err
}

// inStack adds the stack's name to the diagnostics in err. It returns any other error unchanged.
func inStack(d *Stack, err error) error {
	if refused, failed := runstore.AsDiagnostics(err); err != nil && failed == nil {
		return refused.InStack(d.Name)
	}
	return err
}

// gather loads the template and everything that it depends on.
func (w *Builder) gather(ctx context.Context, d *Stack) error {
	s := w.Session
	l := d.Working
	if err := d.Begin(ctx); err != nil {
		return err
	}
	resolved, err := w.source(ctx, d)
	if err != nil || d.Template == nil {
		return err
	}
	for name := range d.Requested.NoEcho { // A value that is secret in the parent stack is secret here too.
		if p := d.Template.Parameters[name]; p != nil {
			p.NoEcho = true
		}
	}
	if !d.Template.Unexpanded {
		if err := template.Validate(d.Template).Err(); err != nil {
			return err
		}
	}
	identity, err := s.Planner.Identities.Identify(ctx, d.State(), l.Record, 0)
	if err != nil {
		return err
	}
	var problems diag.Diagnostics
	identity.BalancedNames = l.BalancedNames()
	gatherer := s.Planner.Facts
	for _, source := range w.Sources {
		if source.Account == d.Account {
			gatherer.Sources = append(gatherer.Sources, source.Working)
		}
	}
	d.Facts, d.Template, problems, err = gatherer.Gather(ctx, s.Request, d.Requested, d.Template, l, identity.Pseudo(d.Requested.StackRef, l.Record), w.earlier)
	if d.Undecided = d.Facts.Undecided; err != nil || d.Undecided != "" {
		d.Template = nil
		s.Planner.Facts.MarkPending(ctx, d.Requested, w.earlier)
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

func (w *Builder) source(ctx context.Context, d *Stack) (resolved map[string]string, err error) {
	switch {
	case w.Deployed != nil:
		return w.Deployed(ctx, d)
	case d.Requested.TemplateKey == "":
		d.Undecided = "its template is not in the cloud assembly"
		return nil, nil
	}
	src, err := w.Session.Planner.Macros.Source(ctx, w.Session.Request, d.Requested, d.Working.Generation)
	d.Template = src.T
	if src.T != nil && src.Macros == "" {
		d.Written = src.T.Document
	}
	return nil, err
}

// References returns the references of the template's outputs and resources, as far as its conditions select them.
func (d *Stack) References() (all []template.Reference) {
	for _, name := range slices.Sorted(maps.Keys(d.Template.Outputs)) {
		if o := d.Template.Outputs[name]; o.Condition == "" || d.Facts.Conditions[o.Condition] {
			intrinsic.Origins{Conditions: d.Facts.Conditions}.References([]any{o.Value, o.ExportName}, func(ref template.Reference) { all = append(all, ref) })
		}
	}
	for _, id := range d.Template.Order {
		all = append(all, d.Input.Dependencies[id]...)
	}
	return all
}

// Want fills in d.Wanted with what is known before any properties are resolved.
func (d *Stack) Want(first diff.Result) {
	for _, c := range first.Changes {
		t, _ := d.Facts.Types.Lookup(c.Type)
		d.Wanted[c.LogicalID] = &Resource{
			Resource: d.Template.Resources[c.LogicalID], Schema: cmp.Or(t, &schema.Type{Name: c.Type}), Digests: map[string]string{},
			Record: state.Resource{
				ResourceType: c.Type, Dependencies: first.Dependencies[c.LogicalID], ProvisionedBy: string(provider.RouteSDK),
				DeletionPolicy: c.DeletionPolicy, UpdateReplacePolicy: c.UpdateReplacePolicy,
			},
		}
	}
	for _, ref := range d.References() {
		if of := d.Wanted[ref.Target]; of != nil && ref.Attribute != "" {
			of.Read = append(of.Read, ref.Attribute)
		}
	}
}

// resource returns the existing or claimed entry of a wanted resource, or nil if there is none.
func (w *Builder) resource(ctx context.Context, d *Stack, want *Resource) (*state.Resource, error) {
	id := want.LogicalID
	r := d.Working.Record.Resources[id]
	switch {
	case r != nil && r.ResourceType != want.Type:
		return nil, nil // a deploy replaces it
	case resourcetype.IsStack(want.Type) && (r == nil || workingstate.IsNested(r)):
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

// Resolve resolves the properties of a resource from the resources that it depends on.
func (d *Stack) Resolve(ctx context.Context, want *Resource) error {
	properties, marks, err := d.Resolver.ResolvePropertiesMarked(want.Properties, "Properties")
	if err != nil {
		return diag.From(intrinsic.InResource(err, want.LogicalID))
	}
	want.Plaintext = diff.WithStackTags(want.Schema, collections.Merge(properties), d.Requested.Tags)
	recorded := maps.Clone(want.Plaintext)
	for _, m := range marks {
		value, there := jsonvalue.At(want.Plaintext, m.Path)
		if m.Past || !there {
			continue
		}
		want.Marks, recorded = append(want.Marks, m), jsonvalue.ReplaceIn(recorded, m.Path, secret.Masked(value))
		if want.Digests[jsonvalue.Path(m.Path).Key()], err = d.Places.Digest(ctx, want.LogicalID, m); err != nil {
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
	want.Record.MarkNoEcho(len(want.Marks) > 0 && state.MarksNoEcho(d.Working.Record.Version), false)
	return nil
}

// Readable returns a resource as intrinsic functions see it. Attributes that only a deploy can determine are unknown.
func (d *Stack) Readable(want *Resource, r *state.Resource) intrinsic.Resource {
	if r == nil {
		return intrinsic.Resource{Pending: true}
	}
	seen := diff.Readable(r)
	seen.Attributes = collections.Merge(seen.Attributes, want.Hidden)
	for _, name := range want.Read {
		_, there := jsonvalue.At(r.Attributes, strings.Split(name, "."))
		missing := !there && r.Attributes[name] == nil && resourcetype.IsBuiltIn(want.Type)
		if missing || d.awaitsProperty(want, seen, name) || (secrets.HasMask(r.Attributes[name]) && !d.Applied) {
			seen.Attributes[name] = intrinsic.Unknown{Refs: []string{want.LogicalID + "." + name}}
		}
	}
	return seen
}

// awaitsProperty reports whether a resource lacks an attribute until a deploy sets the property that it follows. For example, DynamoDB
// restores a table without its stream.
func (d *Stack) awaitsProperty(want *Resource, r intrinsic.Resource, attribute string) bool {
	declared := func(property string) bool { return want.Plaintext[property] != nil }
	if d.Applied || !slices.ContainsFunc(want.Schema.AttributeFollows(attribute), declared) {
		return false
	}
	_, known := intrinsic.Attribute(d.Input.Scope, r, attribute)
	return !known
}
