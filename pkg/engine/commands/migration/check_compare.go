package migration

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// checkAttributes reports the attributes that the template reads and Slipway can't resolve, and makes them unknown.
func (c *checker) checkAttributes(d *draft.Stack, want *draft.Resource, r *state.Resource) {
	scope := *d.Input.Scope
	scope.Resources = map[string]intrinsic.Resource{want.LogicalID: d.Readable(want, r)}
	for _, name := range collections.SortUnique(slices.Clone(want.Read)) {
		if _, err := intrinsic.NewResolver(&scope).Resolve(map[string]any{"Fn::GetAtt": []any{want.LogicalID, name}}, name); err != nil {
			c.differs(d, want.LogicalID, tasks.CheckFinding{Kind: tasks.FoundAttribute, Path: name, Summary: "the template reads this attribute, and Slipway can't resolve it"})
			setUnknown(r, want.LogicalID, name)
		}
	}
}

// attachments returns the resources that may change another resource of the stacks, by the physical ID of that one.
func attachments(family []*draft.Stack) map[string][]*state.Resource {
	attached := map[string][]*state.Resource{}
	for _, d := range family {
		for _, id := range slices.Sorted(maps.Keys(d.Added)) {
			r := d.Added[id]
			targets := drift.AttachedTo(r)
			for _, on := range r.Dependencies {
				if d.Added[on] != nil {
					targets = append(targets, d.Added[on].PhysicalID)
				}
			}
			for _, target := range collections.SortUnique(targets) {
				attached[target] = append(attached[target], r)
			}
		}
	}
	return attached
}

// compareResources lists the resources of a stack, and compares those that were read.
func (c *checker) compareResources(d *draft.Stack, attached map[string][]*state.Resource) {
	referred := referredTo(d)
	for _, id := range collections.UnionKeys(d.Wanted, c.ids[d.Name]) {
		want := d.Wanted[id]
		if want == nil {
			c.add(tasks.FoundRefusal, d, notInTemplate(d, id))
			continue
		}
		listed := tasks.CheckedResource{Resource: planner.ResourceAddress(d.Name, id), Type: want.Type, Route: "none"}
		if path := d.PathOf(want); path != "" {
			listed.Name = addrs.InStack(d.Name, id, path)
		}
		switch {
		case resourcetype.IsStack(want.Type):
			listed.Route = "nested"
		case provider.IsCustom(want.Type):
			listed.Route = "handler"
		case c.searches[want] != nil:
			listed.Route = string(c.searches[want].Route)
			listed.Read = want.LiveErr == nil && !resourcetype.IsWaitConditionOrHandle(want.Type)
		}
		// The ID of a nested stack changes by design, and so do those that CloudFormation makes up. That matters only if they are used.
		ownID := resourcetype.IsStack(want.Type) || listed.Read && c.searches[want].Derived() != ""
		if ownID && referred[id] || listed.Read && !ownID {
			c.compareRef(d, id, referred[id])
		}
		if listed.Read {
			listed.NotCompared = c.compareProperties(d, want, attached[d.Added[id].PhysicalID])
		}
		c.report.Resources = append(c.report.Resources, listed)
	}
}

// referredTo returns the resources whose Ref the template uses.
func referredTo(d *draft.Stack) map[string]bool {
	referred := map[string]bool{}
	for _, ref := range d.References() {
		if ref.Attribute == "" && !ref.OnlyOrders() {
			referred[ref.Target] = true
		}
	}
	return referred
}

func (c *checker) compareRef(d *draft.Stack, id string, used bool) {
	c.report.Compared.Refs++
	ref, _ := intrinsic.Ref(d.Input.Scope, diff.Readable(d.Added[id]))
	if actual := c.ids[d.Name][id]; physical.Text(ref) != actual {
		f := tasks.CheckFinding{Kind: tasks.FoundRef, Summary: "Ref is not CloudFormation's physical ID", Slipway: ref, Actual: actual}
		if !used {
			f.Kind = tasks.FoundNote
			f.Summary += ", but nothing uses it"
		}
		c.differs(d, id, f)
	}
}

// compareProperties compares the properties that the template sets with the live ones, and returns those that it could not compare in full.
func (c *checker) compareProperties(d *draft.Stack, want *draft.Resource, dependents []*state.Resource) (notCompared []string) {
	declared := *d.Added[want.LogicalID]
	declared.Properties = declared.ResolvedProperties()
	declared.ObservedProperties = want.Redacted
	subject := drift.Subject{Resource: &declared, Dependents: dependents, Unread: map[string]string{}}.Extended(d.Schemas[want.Type])
	for _, name := range want.Live.Unread {
		subject.Unread[name] = drift.NotRead
	}
	compared := subject.CompareDeclared(declared.ObservedProperties)
	skipped := map[string]bool{}
	for _, gap := range compared.Gaps {
		skipped[gap.Property] = true
	}
	hidden := func(name string) bool {
		return want.Record.Properties[name] == nil || c.searches[want].HasSecret(name)
	}
	for _, name := range slices.Sorted(maps.Keys(want.Plaintext)) {
		if skipped[name] || hidden(name) {
			notCompared = append(notCompared, name)
		} else {
			c.report.Compared.Properties++
		}
	}
	for _, found := range compared.Mismatches {
		// A secret such as the user name "postgres" is also redacted inside other values.
		onlyRedacted := jsonvalue.Contains(found.Actual, secret.Mask) &&
			!subject.CompareDeclared(want.Live.Properties).Has(found.Property, drift.Respelled, drift.Extended, drift.Different)
		if !hidden(found.Property) && !onlyRedacted {
			f := tasks.CheckFinding{Kind: tasks.FoundProperty, Path: found.Path, Summary: "the live value differs", Slipway: found.Expected, Actual: found.Actual}
			if found.Kind == drift.Defaulted || found.Kind == drift.Respelled {
				f.Kind = tasks.FoundNote
				f.Summary = "AWS spells the value differently"
			} else if onlyLostCharacters(subject, found.Property) {
				f.Kind = tasks.FoundNote
				f.Summary = lostCharacters
			}
			c.differs(d, want.LogicalID, f)
		}
	}
	for _, path := range c.searches[want].ExtraKeys(want.Live) { // The value is left out, because it may be a secret.
		c.differs(d, want.LogicalID, tasks.CheckFinding{Kind: tasks.FoundProperty, Path: path, Summary: "only the live resource has this key"})
	}
	return notCompared
}

const lostCharacters = `CloudFormation returns its template with "?" for each character outside ASCII; a migration takes that text from the app`

// onlyLostCharacters reports whether a live property agrees with the template once it has lost its characters as the template has.
func onlyLostCharacters(subject drift.Subject, property string) bool {
	for form := range withQuestionMarks("") {
		lossy, _ := jsonvalue.Map(subject.ObservedProperties, func(leaf any) any {
			if text, isText := leaf.(string); isText {
				return withQuestionMarks(text)[form]
			}
			return leaf
		}).(map[string]any)
		if !slices.ContainsFunc(subject.CompareDeclared(lossy).Mismatches, func(m drift.Mismatch) bool {
			return m.Property == property && m.Kind != drift.Defaulted && m.Kind != drift.Respelled
		}) {
			return true
		}
	}
	return false
}

// compareOutputs compares the outputs and the names of the exports with CloudFormation's. An export has the value of its output.
func (c *checker) compareOutputs(d *draft.Stack) {
	old := c.stacks[d.Name]
	for _, name := range collections.UnionKeys(old.Outputs, d.Template.Outputs) {
		value := d.Outputs.Values[name]
		actual, exists := old.Outputs[name]
		if value == nil && !exists || slices.Contains(d.Outputs.Unknown, name) || secrets.HasMask(value) || secret.HasReference(value) {
			continue
		}
		c.report.Compared.Outputs++
		if physical.Text(value) == actual {
			continue
		}
		f := tasks.CheckFinding{Kind: tasks.FoundOutput, Path: name, Summary: "the output is not CloudFormation's", Slipway: value, Actual: actual}
		if forms := withQuestionMarks(actual); slices.Contains(forms[:], physical.Text(value)) {
			f.Kind = tasks.FoundNote
			f.Summary = lostCharacters
		}
		c.differs(d, "", f)
	}
	exported := collections.Set(old.Exports)
	for _, name := range collections.UnionKeys(exported, d.Outputs.Exports) {
		switch {
		case !exported[name]:
			c.differs(d, "", tasks.CheckFinding{Kind: tasks.FoundExport, Path: name, Summary: "only Slipway has this export"})
		case !d.Outputs.Exports[name] && len(d.Outputs.Unknown) == 0:
			c.differs(d, "", tasks.CheckFinding{Kind: tasks.FoundExport, Path: name, Summary: "only CloudFormation has this export"})
		}
	}
}
