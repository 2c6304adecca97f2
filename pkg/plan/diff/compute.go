package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Compute decides what has to happen to every resource.
//
// It visits resources in dependency order, so the actions on a resource's dependencies are known when the resource is compared. A new
// or replaced resource has no Ref value or attributes yet, so a property that reads them changes to an unknown value. If that property
// is create-only, its resource is replaced too, and so on. An update propagates only to the resources and outputs that read a changed
// attribute through Fn::GetAtt. DependsOn propagates nothing.
//
// The diagnostics report unresolvable values, replacements that would fail, exceeded limits and cycles. If a limit is exceeded or there is
// a cycle, the result is empty. Apart from sorting the graph, the running time is linear in the size of the properties.
func Compute(in Input) (Result, diag.Diagnostics) {
	g := Graph(in)
	order, err := g.TopologicalOrder()
	if err != nil {
		return Result{}, cycles(g)
	}
	d := newDiffer(in)
	d.result.differ = d
	d.diags = CheckStackTags(in.StackTags)
	for _, id := range order {
		before := len(d.diags)
		d.visit(in.Template.Resources[id])
		if budget.Exceeded(d.diags[before:]) != nil {
			return Result{}, d.diags
		}
	}
	d.finish()
	return d.result, d.diags
}

// changeKind is how a resource changes, from the point of view of a resource that refers to it.
type changeKind int

const (
	noChange changeKind = iota
	created
	replaced
	attributeChanged // an update changes the referenced attribute
	updated          // an update may change the referenced attribute
)

type differ struct {
	in          Input
	scope       *intrinsic.Scope
	resolver    *intrinsic.Resolver
	changeKinds map[string]changeKind
	// changedAttributeRefs has the attributes that an update is expected to change, in the form "LogicalID.Attribute".
	changedAttributeRefs map[string]bool
	// expected is keyed by logical ID. It is true for a resource whose update is expected to give a property a different value. Such an
	// update may also change the resource's attributes.
	expected map[string]bool
	changes  map[string]Change
	secrets  map[string][]secretPlace // the property paths that derive from secrets, by logical ID
	// references has the references to each resource. It is built on first use.
	references map[string][]template.Reference
	// recreations has the visited resources that may be created under the names of earlier ones.
	recreations map[string]recreation
	result      Result
	diags       diag.Diagnostics
}

func newDiffer(in Input) *differ {
	scope := intrinsic.Scope{}
	if in.Scope != nil {
		scope = *in.Scope
	}
	scope.Template = in.Template
	scope.Conditions = in.Conditions
	scope.Secret = secretNames(&scope)
	scope.Resources = map[string]intrinsic.Resource{}
	live := in.live()
	for _, r := range live {
		if was := in.recorded(r.LogicalID); was != nil {
			scope.Resources[r.LogicalID] = Readable(was)
		}
	}
	return &differ{
		in: in, scope: &scope, resolver: intrinsic.NewResolver(&scope),
		changeKinds: make(map[string]changeKind, len(live)), changedAttributeRefs: map[string]bool{}, expected: map[string]bool{},
		changes: map[string]Change{}, secrets: map[string][]secretPlace{}, recreations: map[string]recreation{},
		result: Result{
			Desired: make(map[string]map[string]any, len(live)), Secrets: map[string][]intrinsic.Mark{}, Dependencies: make(map[string][]string, len(live)), Scope: &scope,
			SSMValues: map[string]map[string]any{},
		},
	}
}

// Readable converts a resource's state to the form that Ref and Fn::GetAtt read.
func Readable(r *state.Resource) intrinsic.Resource {
	return intrinsic.Resource{
		Type: r.ResourceType, PhysicalID: r.PhysicalID, Properties: r.Properties, Attributes: r.Attributes, Observed: r.ObservedProperties,
		RecordedRef: r.RecordedRef(),
	}
}

// visit resolves the properties of one resource, and takes its change through the passes of verdict.go. Those also update the Ref and
// Fn::GetAtt values that dependent resources will see.
func (d *differ) visit(r *template.Resource) {
	id := r.LogicalID
	was := d.in.recorded(id)
	d.result.Dependencies[id] = d.in.recordedDependencies(id)

	desired, marks, err := d.resolver.ResolvePropertiesMarked(r.Properties, "Properties")
	if err != nil {
		d.diags = append(d.diags, diag.From(intrinsic.InResource(err, id))...)
		d.pending(id, created)
		return
	}
	if desired == nil {
		desired = map[string]any{}
	}
	desired = d.maskSecrets(id, WithStackTags(d.in.lookup(r.Type), desired, d.in.StackTags), marks)
	desired = d.withDrafts(r, physical.AsRecorded(was, desired))
	d.result.Desired[id] = desired

	change := Change{
		LogicalID: id, Type: r.Type,
		DeletionPolicy:      d.policy(id, "DeletionPolicy", r.DeletionPolicy),
		UpdateReplacePolicy: d.policy(id, "UpdateReplacePolicy", r.UpdateReplacePolicy),
	}
	(&decision{Change: &change, differ: d, declared: r, was: was, desired: desired}).run(occasionOf(r, was))
	d.describe(&change, was, desired)

	if change.Action == ActionNone && !change.RecordOnly {
		d.result.Unchanged++
		return
	}
	d.changes[id] = change
}

// describe adds what follows from the verdict of a change, and reports its problems.
func (d *differ) describe(change *Change, was *state.Resource, desired map[string]any) {
	isPart := len(change.DeletedBefore) > 0 // followWhole has described its replacement.
	if change.Action == ActionReplace && !isPart {
		d.replacement(change, was)
	}

	// noteRecreation reads what replacement and predictRef have set.
	d.predictRef(*change, desired)
	d.noteRecreation(change, was)

	if change.Action == ActionUpdate {
		was, desired := d.result.Judged(change.LogicalID, was, desired)
		d.tableUpdate(change, was.Properties, desired)
		markKept(change, keptSettings(*change, writerOf(was), was.Properties, desired))
		markLeftToAWS(change, writerOf(was), was.Properties, desired)
		d.diags = append(d.diags, updateWarnings(*change, writerOf(was), was.Properties, desired)...)
	}
}

// showCustomType lists the new type of a custom resource before its changed properties.
func (d *decision) showCustomType() {
	d.Changes = slices.Insert(d.Changes, 0, PropertyChange{Path: "Type", Old: d.was.ResourceType, New: d.Type})
}

// policyChanges returns the policies of a resource that differ between the state and the template.
func policyChanges(was *state.Resource, change Change) (changes []PolicyChange) {
	for _, p := range []PolicyChange{
		{"DeletionPolicy", was.DeletionPolicy, change.DeletionPolicy},
		{"UpdateReplacePolicy", was.UpdateReplacePolicy, change.UpdateReplacePolicy},
	} {
		if !samePolicy(change.Type, p.Old, p.New) {
			changes = append(changes, p)
		}
	}
	return changes
}

// samePolicy reports whether two DeletionPolicy or UpdateReplacePolicy values are equivalent. An omitted policy equals Delete, except for
// RDS, where the default can be Snapshot.
func samePolicy(typ, a, b string) bool {
	if a == b {
		return true
	}
	if resourcetype.MayDefaultToSnapshot(typ) {
		return false
	}
	return (a == "" || a == "Delete") && (b == "" || b == "Delete")
}

func (d *differ) policy(id, name string, v any) string {
	if s, ok := v.(string); ok || v == nil {
		return s
	}
	resolved, err := d.resolver.Resolve(v, name)
	if err != nil {
		d.diags = append(d.diags, diag.From(intrinsic.InResource(err, id))...)
		return ""
	}
	if _, none := resolved.(intrinsic.NoValue); none {
		return ""
	}
	s, ok := resolved.(string)
	if !ok {
		d.diags = append(d.diags, diag.Diagnostic{
			Severity: diag.Error, Code: "invalid_template", LogicalID: id, Path: name, Summary: name + " is not text that is known before the deploy",
			Next: "Use Delete, Retain, RetainExceptOnCreate or Snapshot, or a parameter that holds one of them.",
		})
	} else if !template.IsPolicy(name, s) {
		d.diags = append(d.diags, diag.Diagnostic{
			Severity: diag.Error, Code: "invalid_template", LogicalID: id, Path: name, Summary: fmt.Sprintf("%s is not a valid %s", s, name),
			Next: "Use Delete, Retain, RetainExceptOnCreate (for DeletionPolicy) or Snapshot.",
		})
	}
	return s
}

func (d *differ) comparer(r *template.Resource) *comparer {
	return &comparer{t: UnderUpdatePolicy(d.in.lookup(r.Type), r, d.resolver), secrets: d.secrets[r.LogicalID]}
}

// additions returns one change for each top-level property of a new resource.
func (d *differ) additions(r *template.Resource, desired map[string]any) []PropertyChange {
	c := d.comparer(r)
	var out []PropertyChange
	for _, key := range slices.Sorted(maps.Keys(desired)) {
		out = append(out, c.display(leaf{path: []string{key}, new: desired[key]}))
	}
	return out
}

// differences compares two sets of a resource's properties, and returns the action that they call for.
func (d *differ) differences(r *template.Resource, old, desired map[string]any) (Action, []PropertyChange) {
	if identical(old, desired) || (len(old) == 0 && len(desired) == 0) {
		return ActionNone, nil
	}
	return d.comparer(r).decide(old, desired, func(refs []string) (string, changeKind) { return d.causeOf(r.LogicalID, refs) })
}

// decide compares the old and the desired properties, and chooses no action, an update or a replacement. For each value that is not known
// yet, it calls cause to learn which referenced resource changes, and how. cause may be nil if all values are known.
func (c *comparer) decide(old, desired map[string]any, cause func(refs []string) (string, changeKind)) (Action, []PropertyChange) {
	action := ActionNone
	var changes []PropertyChange
	for _, l := range c.properties(old, desired) {
		pc := c.display(l)
		pc.Replacement = c.verdict(l)
		if stated, ok := specialCaseReplacement(c.t, l.path, old, desired); ok {
			pc.Replacement = stated
		}
		if c.t != nil && c.t.Provisionable && !c.t.Updatable {
			pc.Replacement = schema.ReplaceAlways
		}
		if len(pc.NewRefs) > 0 && cause != nil {
			var how changeKind
			if pc.Cause, how = cause(pc.NewRefs); how == updated && pc.Replacement == schema.ReplaceAlways {
				// The referenced resource is only updated, so the value may stay the same. A replacement is therefore not certain.
				pc.Replacement = schema.ReplaceMaybe
			}
		}
		if pc.Replacement == schema.ReplaceAlways && resolvedBefore(l.old, l.new) {
			pc.Replacement = schema.ReplaceMaybe
		}
		if pc.Replacement == schema.ReplaceAlways {
			action = ActionReplace
		} else if action == ActionNone {
			action = ActionUpdate
		}
		changes = append(changes, pc)
	}
	if action == ActionUpdate && c.t != nil {
		c.recordLosses(changes, old, desired)
	}
	return action, changes
}

// causeOf explains why a property value is not known until the deploy. The value belongs to the resource "reader", and refs lists what the
// value refers to. causeOf returns the referenced resource that changes, and how it changes. If a referenced resource is new, the name is
// "", because the real cause is that the user added the reference to the template.
func (d *differ) causeOf(reader string, refs []string) (string, changeKind) {
	var from [updated + 1]string
	for _, ref := range refs {
		target, _, _ := strings.Cut(ref, ".")
		f, known := d.changeKinds[target]
		switch {
		case strings.Contains(ref, ":"):
			// A reference with a colon points to another stack, as "export:Name" and "output:Stack|Region|Name" do. It can't be a resource
			// of this stack, because a logical ID never contains a colon.
			target = ref
			f = updated
		case f == updated && d.changedAttributeRefs[ref]:
			f = attributeChanged
		case !known:
			f = created
		}
		if f == updated && d.externalReplacement(reader, ref) == schema.ReplaceAlways {
			f = attributeChanged
		}
		if from[f] == "" {
			from[f] = target
		}
	}
	switch {
	case from[created] != "":
		return "", created
	case from[replaced] != "":
		return from[replaced], replaced
	case from[attributeChanged] != "":
		return from[attributeChanged], attributeChanged
	}
	return from[updated], updated
}

// pending marks the resource's Ref value and attributes as unknown until the deploy.
func (d *differ) pending(id string, f changeKind) {
	d.changeKinds[id] = f
	r := d.scope.Resources[id]
	r.Pending = true
	d.scope.Resources[id] = r
}

// propagate passes the effect of a create, update or replacement on to the resources that refer to the changed resource. If its Ref
// value or an attribute may change, propagate marks that value as unknown. The referring resources are compared later, and then show a
// changed property.
func (d *decision) propagate() {
	id := d.LogicalID
	switch d.Action {
	case ActionCreate:
		d.pending(id, created)
	case ActionReplace:
		d.pending(id, replaced)
	case ActionUpdate:
		d.expected[id] = d.mayChangeAttributes(*d.Change)
		if anythingMayChange(d.Type) || d.MayReplace || d.in.Again[id] {
			d.pending(id, updated)
			return
		}

		d.changeKinds[id] = updated
		uncertain := changedAttributes(d.referencesTo(id), d.in.lookup(d.Type), *d.Change)
		if len(uncertain) == 0 {
			return
		}

		now := d.scope.Resources[id]
		now.Attributes = maps.Clone(now.Attributes)
		if now.Attributes == nil {
			now.Attributes = map[string]any{}
		}
		// A property that is unknown, but is expected to keep its value, does not make a change of an attribute certain.
		differing := slices.DeleteFunc(slices.Clone(d.Changes), func(pc PropertyChange) bool { return !d.mayDiffer(id, pc) })
		for _, attribute := range uncertain {
			ref := id + "." + attribute
			now.Attributes[attribute] = intrinsic.Unknown{Refs: []string{ref}}
			d.changedAttributeRefs[ref] = attributeChanges(d.in.lookup(d.Type), attribute, differing)
		}
		d.scope.Resources[id] = now
	}
}

// finish puts the changes in order and adds the deletions.
func (d *differ) finish() {
	live := map[string]bool{}
	for _, r := range d.in.live() {
		live[r.LogicalID] = true
		if c, ok := d.changes[r.LogicalID]; ok {
			d.result.Changes = append(d.result.Changes, c)
		}
	}
	if d.in.Record != nil {
		for _, id := range slices.Sorted(maps.Keys(d.in.Record.Resources)) {
			was := d.in.Record.Resources[id]
			if live[id] || resourcetype.IsMetadata(was.ResourceType) {
				continue
			}
			d.result.Changes = append(d.result.Changes, Change{
				LogicalID: id, Type: was.ResourceType, Action: ActionDelete, Retain: Retained(was.DeletionPolicy),
				Stateful:       stateful(d.in.lookup(was.ResourceType), was.ResourceType),
				DeletionPolicy: DeletionPolicy(was), UpdateReplacePolicy: was.UpdateReplacePolicy,
			})
		}
	}
	d.orderRemovals()
	d.markUnreferenced()
	d.diags = append(d.diags, d.renames()...)
}

// Reassess chooses again between no action, an update and a replacement, just before a resource is deployed. By then, all references have
// their real values. This matters for a resource that is in the plan only because something that it refers to changes. The plan could only
// guess its action (see Change.Speculative).
func Reassess(t *schema.Type, _ string, recorded, resolved map[string]any) (Action, []PropertyChange) {
	c := &comparer{t: t}
	return c.decide(recorded, resolved, nil)
}
