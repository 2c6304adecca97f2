package plancheck

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// AllowedChange is a change that would reach an approval level, had a value of --allow-change not allowed it.
type AllowedChange struct {
	// Check is the approval level for which the change is allowed.
	Check   string `json:"check"`
	Stack   string `json:"stack"`
	Region  string `json:"region"`
	Account string `json:"account"`
	// LogicalID is empty if the stack as a whole is allowed, such as a copy of one that CloudFormation manages.
	LogicalID string `json:"logicalId,omitempty"`
	// Change names the resource or the stack in the form that --allow-change takes. It ends in "#PROPERTY" if only a property is allowed.
	Change string `json:"change"`
	// AllowedBy is the value that allows the change.
	AllowedBy string `json:"allowedBy"`
}

// Unallowed returns the plans without the changes that the values of --allow-change allow for an approval level. The result is only for
// judging and explaining that level. An empty level means AnyChange.
func Unallowed(level string, list []plan.StackView, values []string) []plan.StackView {
	rest, _ := allow(level, list, values)
	return rest
}

// Allowed returns the changes that Unallowed leaves out for some approval levels. It always includes those of the level Stateful, because
// their values consent to a loss at every level.
func Allowed(list []plan.StackView, values []string, levels ...string) (all []AllowedChange) {
	for _, level := range []string{AnyChange, Broadening, Destructive, Stateful} {
		if level == Stateful || slices.Contains(levels, level) {
			_, allowed := allow(level, list, values)
			all = append(all, allowed...)
		}
	}
	return all
}

// allowance applies the rules of one level to the plans of a deploy.
type allowance struct {
	level string
	rules allowchange.Rules
	// plans are the whole plans. rest begins as their copy, and loses what is allowed.
	plans, rest []plan.StackView
}

func allow(level string, list []plan.StackView, values []string) (rest []plan.StackView, all []AllowedChange) {
	if level == "" {
		level = AnyChange
	}
	a := allowance{level: level, rules: allowchange.Valid(values).For(level), plans: list, rest: slices.Clone(list)}
	if len(a.rules) == 0 {
		return list, nil
	}

	// A nested stack follows its parent in the list, and is judged first.
	for i := range slices.Backward(list) {
		all = slices.Concat(a.allowStack(&a.rest[i]), a.allowChanges(&a.rest[i]), all)
	}
	return a.rest, all
}

// allowStack removes from a plan the allowed reasons for which the stack as a whole reaches the level.
func (a allowance) allowStack(v *plan.StackView) (allowed []AllowedChange) {
	if rule, ok := a.rules.Stack(v.Stack, pathInLosses(*v, "")); ok && a.level == Stateful && (v.Duplicate || v.Predecessor != "") {
		v.Duplicate = false
		v.Predecessor = ""
		allowed = append(allowed, a.entry(*v, "", v.Stack, rule))
	}

	// Nobody knows what changes in a stack that was not compared. No value selects outputs, so it always counts for AnyChange.
	if rule, ok := a.rules.Everything(); ok && a.level != AnyChange && planrisk.Undecided(*v) != "" {
		before := a.notCompared()
		v.Undecided = ""
		if v.Nested != nil {
			v.Nested = &plan.NestedView{Parent: v.Nested.Parent, LogicalID: v.Nested.LogicalID, Gone: v.Nested.Gone}
		}
		if a.notCompared() < before {
			allowed = append(allowed, a.entry(*v, "", v.Stack, rule))
		}
	}
	return slices.Compact(allowed)
}

// notCompared counts the stacks that still reach the level because they were not compared. A new nested stack can only broaden access.
func (a allowance) notCompared() int {
	return len(slices.DeleteFunc(planrisk.Of(a.rest).NotCompared, func(n planrisk.NotCompared) bool { return n.New && a.level != Broadening }))
}

// allowChanges removes the allowed changes of resources from a plan.
func (a allowance) allowChanges(v *plan.StackView) (allowed []AllowedChange) {
	whole := *v
	risks := planrisk.DataRisks(whole)
	v.Changes = nil
	for _, c := range whole.Changes {
		var entries []AllowedChange
		ok := false
		if a.counts(whole, risks, c) {
			entries, ok = a.judge(whole, c)
		}
		if !ok {
			v.Changes = append(v.Changes, c)
			continue
		}

		allowed = append(allowed, entries...)
		if c.Action == diff.ActionCreate {
			// An unknown output counts only while a resource changes. One that now refers to this resource is an edit of its own.
			v.Outputs = collections.Map(v.Outputs, func(o diff.OutputChange) diff.OutputChange {
				o.Unknown = false
				return o
			})
		}
		if a.level == Broadening {
			v.Broadened = slices.DeleteFunc(slices.Clone(v.Broadened), func(b diff.Broadening) bool { return b.LogicalID == c.LogicalID })
			v.Access = slices.DeleteFunc(slices.Clone(v.Access), func(e diff.AccessChange) bool { return e.LogicalID == c.LogicalID })
		}
	}
	return slices.Compact(allowed)
}

// counts reports whether a change reaches the level. risks are those of its plan.
func (a allowance) counts(v plan.StackView, risks []planrisk.DataRisk, c diff.Change) bool {
	switch a.level {
	case Broadening:
		return c.Leftover == "" && slices.ContainsFunc(v.Broadened, func(b diff.Broadening) bool { return b.LogicalID == c.LogicalID })
	case Destructive:
		return c.Destructive()
	case Stateful:
		return slices.ContainsFunc(risks, func(r planrisk.DataRisk) bool { return r.LogicalID == c.LogicalID && r.Leftover == c.Leftover })
	}
	return Changed(c)
}

// judge reports whether the rules allow everything through which a change reaches the level, and lists what they allow.
func (a allowance) judge(v plan.StackView, c diff.Change) (allowed []AllowedChange, ok bool) {
	if resourcetype.IsStack(c.Type) {
		inner := a.nestedIn(v, c)
		compared := inner >= 0 && planrisk.Undecided(a.rest[inner]) == ""
		if _, everything := a.rules.Everything(); !compared && (!everything || a.level == AnyChange) {
			return nil, false // The change stands for resources that no plan lists.
		}
		if a.level == AnyChange && a.onlyCarries(c, inner) {
			return nil, true
		}
	}

	if a.level == Stateful {
		return a.judgeLosses(v, c)
	}
	return a.judgeResource(v, c)
}

// judgeResource is judge for the rules that select the changed resource itself.
func (a allowance) judgeResource(v plan.StackView, c diff.Change) (allowed []AllowedChange, ok bool) {
	resource := resourceOf(v, c)
	if rule, ok := a.rules.Resource(resource); ok {
		return []AllowedChange{a.entry(v, c.LogicalID, resource.Selector(), rule)}, true
	}

	properties := propertiesReaching(a.level, v, c)
	for _, property := range properties {
		rule, ok := a.ruleOfProperty(resource, c, property)
		if !ok {
			return nil, false
		}
		allowed = append(allowed, a.entry(v, c.LogicalID, resource.Selector()+"#"+property, rule))
	}
	return allowed, len(properties) > 0
}

// ruleOfProperty returns a rule that allows a top-level property, if each of its differences is allowed.
func (a allowance) ruleOfProperty(resource allowchange.Resource, c diff.Change, property string) (rule allowchange.Rule, ok bool) {
	differences := slices.DeleteFunc(slices.Clone(c.Changes), func(pc diff.PropertyChange) bool { return pc.Property() != property })
	paths := collections.Map(differences, func(pc diff.PropertyChange) string { return pc.Path })
	if len(paths) == 0 {
		paths = []string{property}
	}

	for _, path := range slices.Backward(paths) {
		if rule, ok = a.rules.Property(resource, path); !ok {
			break
		}
	}
	return rule, ok
}

// nestedIn returns the position of the plan of the nested stack that a change is about, or -1.
func (a allowance) nestedIn(parent plan.StackView, c diff.Change) int {
	return slices.IndexFunc(a.plans, func(v plan.StackView) bool {
		return v.Nested != nil && v.Nested.LogicalID == c.LogicalID &&
			addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Nested.Parent} == plan.StackOf(parent)
	})
}

// onlyCarries reports whether a nested stack is updated only for changes within it that are all allowed.
func (a allowance) onlyCarries(c diff.Change, inner int) bool {
	ownChange := slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool { return pc.Property() != "TemplateURL" })
	if c.Action != diff.ActionUpdate || ownChange || len(c.PolicyChanges) > 0 || Moves(c) {
		return false
	}
	return Count(a.plans[inner:inner+1]).Any() && !Count(a.rest[inner:inner+1]).Any()
}

func (a allowance) entry(v plan.StackView, logicalID, change string, rule allowchange.Rule) AllowedChange {
	return AllowedChange{Check: a.level, Stack: v.Stack, Region: v.Region, Account: v.Account, LogicalID: logicalID, Change: change, AllowedBy: rule.Text}
}
