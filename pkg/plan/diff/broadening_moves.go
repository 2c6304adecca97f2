package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// This file finds the grants that only move from one changed resource of a stack to another. A grant's holder is the role, user, group,
// function or security group on which it takes effect. A grant that keeps its holder is neither gained nor lost.

// grantIndex has the grants of the changed resources of a stack, either before or after the changes.
type grantIndex struct {
	// byTarget has all grants of the identity-based policies. They cover those of a policy that reaches only the identities which it lists.
	byTarget map[string][]accessEntry
	// byHolder has the grants that can move.
	byHolder map[string][]accessEntry
}

func indexed(list []transition) transitions {
	all := transitions{list: list, had: newGrantIndex(), has: newGrantIndex()}
	for _, t := range list {
		if resourcetype.Of(t.Type).Access.RolesIn != "" && t.OldType == "" {
			all.had.addByTarget(t.before.grants)
			all.has.addByTarget(t.after.grants)
		}

		for _, r := range t.released() {
			all.had.addByHolder(r.entry, r.targets)
		}
		if t.receives() {
			for _, e := range t.after.grants {
				all.has.addByHolder(e, e.targets)
			}
		}
	}
	return all
}

func newGrantIndex() grantIndex {
	return grantIndex{byTarget: map[string][]accessEntry{}, byHolder: map[string][]accessEntry{}}
}

func (x grantIndex) addByTarget(grants []accessEntry) {
	for _, e := range grants {
		for _, target := range e.targets {
			x.byTarget[target] = append(x.byTarget[target], e)
		}
	}
}

// addByHolder adds a grant for some of its targets, or an inline grant.
func (x grantIndex) addByHolder(e accessEntry, targets []string) {
	e.property = ""
	for i, holder := range e.holders {
		if holder != "" && (len(e.targets) == 0 || slices.Contains(targets, e.targets[i])) {
			x.byHolder[holder] = append(x.byHolder[holder], e)
		}
	}
}

// subtractMoved removes from some permissions of e what other resources grant to its holder with the index i.
func (m matcher) subtractMoved(e accessEntry, i int, permissions []permission, elsewhere grantIndex) []permission {
	if len(e.holders) == 0 {
		return permissions
	}
	e.property = "" // A role has its statements in Policies, and a policy has them in PolicyDocument.
	return m.subtract(e, permissions, elsewhere.byHolder[e.holders[i]])
}

// released returns the grants that a resource gives up. A retained resource keeps them, and a speculative change may not happen.
// Retain is also set for a resource whose slot another one takes over.
func (t transition) released() []remainder {
	retained := t.Retain && (t.HeldBy == "" || Retained(t.DeletionPolicy))
	if retained || t.Speculative {
		return nil
	}
	movable := slices.DeleteFunc(slices.Clone(t.before.grants), func(e accessEntry) bool { return len(e.holders) == 0 })
	return byText.uncovered(movable, t.after.grants, grantIndex{})
}

// receives reports whether grants can move to a resource. A managed policy also reaches each identity that attaches it by its ARN, even
// outside the stack. Only a new one to which nothing refers has no such identity.
func (t transition) receives() bool {
	return !resourcetype.Of(t.Type).Access.AttachedByARN || t.Unreferenced
}

// shares reports whether the grants of a resource reach only the identities that it lists. A managed policy can also be attached elsewhere.
func (t transition) shares() bool {
	facts := resourcetype.Of(t.Type).Access
	return facts.RolesIn != "" && !facts.AttachedByARN
}

// endingIDs has the physical IDs of the resources that the changes delete or may replace. Another holder may get the same name.
type endingIDs map[string]bool

func endingIn(changes []Change, rec *state.Record) endingIDs {
	if rec == nil {
		return nil
	}

	ending := endingIDs{}
	for _, c := range changes {
		was := rec.Resources[c.LogicalID]
		ends := c.Action == ActionDelete || c.Action == ActionReplace || c.MayReplace
		// A policy is not a holder, and may have the name of its role.
		if ends && was != nil && c.Leftover == "" && resourcetype.Of(was.ResourceType).AttachesTo == nil {
			ending[was.PhysicalID] = true
		}
	}
	return ending
}

// setHolders sets accessEntry.holders for the grants of a resource. physicalID is "" for a new resource.
func (ending endingIDs) setHolders(grants []accessEntry, typ, physicalID string) {
	facts := resourcetype.Of(typ).Access
	isRule := facts.Form == resourcetype.IngressRule || facts.Form == resourcetype.EgressRule
	for i, e := range grants {
		switch {
		case facts.Form == resourcetype.FunctionPermission:
			grants[i].holders = []string{ending.holder("FunctionName", e.On)}
		case e.inlineFor != "":
			grants[i].holders = []string{ending.holder(e.inlineFor, physicalID)}
		case facts.RolesIn != "" || isRule:
			grants[i].holders = collections.Map(e.targets, func(target string) string {
				property, name, _ := strings.Cut(target, ": ")
				if identity, isList := strings.CutSuffix(property, "s"); isList { // Roles, Users or Groups
					property = identity + "Name"
				}
				if isRule && property != "GroupId" { // The name of a security group is unique only in its VPC.
					return ""
				}
				return ending.holder(property, name)
			})
		}
	}
}

// holder returns a text such as "RoleName: worker". It returns "" unless the name or ARN stands for one resource before and after the deploy.
func (ending endingIDs) holder(property, name string) string {
	ends := ending[name] || slices.ContainsFunc(strings.Split(name, ":"), func(segment string) bool { return segment != "" && ending[segment] })
	if name == "" || !isLiteral(name) || ends {
		return ""
	}
	return property + ": " + name
}

// markUnreferenced sets Change.Unreferenced.
func (d *differ) markUnreferenced() {
	for i, c := range d.result.Changes {
		if c.Action != ActionCreate || !resourcetype.Of(c.Type).Access.AttachedByARN {
			continue
		}
		read := slices.ContainsFunc(d.referencesTo(c.LogicalID), func(ref template.Reference) bool { return !ref.OnlyOrders() })
		d.result.Changes[i].Unreferenced = !read && !d.mayBeNamed(c)
	}
}

// mayBeNamed reports whether another resource or an output may have the custom name of a new resource, or an ARN that ends with it.
func (d *differ) mayBeNamed(c Change) bool {
	custom := d.result.Desired[c.LogicalID][resourcetype.Of(c.Type).Name.Property]
	if custom == nil {
		return false
	}
	if !isPlain(custom) {
		return true
	}

	name := readable(custom)
	names := func(leaf any) bool {
		text := readable(leaf)
		return text == name || strings.HasSuffix(text, "/"+name)
	}
	for id, properties := range d.result.Desired {
		if id != c.LogicalID && jsonvalue.Any(properties, names) {
			return true
		}
	}
	for _, output := range d.in.Template.Outputs {
		if jsonvalue.Any(output.Value, names) {
			return true
		}
	}
	return false
}
