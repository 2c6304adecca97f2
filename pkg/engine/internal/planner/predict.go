package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// prediction follows changed values across the boundaries of stacks.
//
// The plan of one stack can't tell whether an unknown value from another stack will differ: all outputs of a nested stack are unknown as
// soon as anything in it changes. A prediction compares the planned stacks once more, in memory, as if they were one template. It only
// decides what the plans announce. No run deploys a predicted value.
type prediction struct {
	// published has the exports and outputs of the stacks so far, by publishedKey.
	published map[string]predicted
	// replacements has crossstack.Forecast.Replacements by the ID of the outermost stack.
	replacements replacements
	// all also has the replacements that the plans already show. A second plan needs them, because it has more unknown values than the first.
	all replacements
	// unplanned is true if the plans lack one of those replacements.
	unplanned bool
	// again are the nested stacks whose outputs change although their parents pass the same values.
	again []string
	// exports has the exports and outputs that change or may change, by the ID of their stack.
	exports map[string]map[string]schema.Replacement
	// changes has the changes of the stacks that could be compared, by their ID.
	changes map[string]predictedChanges
	// recreated has the names of the recreated resources that a stack's outputs refer to.
	recreated map[*Stack][]string
	// unproven has predicted.unproven of the unknown values that each stack gets from other stacks.
	unproven map[plannedValue]bool
	// standIns has predicted.standIn of those values, by the stack and the reference.
	standIns map[*Stack]map[string]any
}

// replacements has the effect on each resource that is or may be replaced, by the ID of the outermost stack and the resource's path.
type replacements map[string]map[string]schema.Replacement

func (r replacements) add(p *Stack, logicalID string, effect schema.Replacement) {
	family := familyID(p.ref())
	if r[family] == nil {
		r[family] = map[string]schema.Replacement{}
	}
	r[family][crossstack.Path(p.View.Stack, logicalID)] = effect
}

// predicted is a value after the deploy. If it is unknown, value is nil, and effect is what it does to a create-only property.
type predicted struct {
	value  any
	effect schema.Replacement
	// unproven is true if the value is expected to change only because an attribute may. That is no reason to refuse a deploy.
	unproven bool
	// standIn is set if the value is unknown only because of equivalent revisions. See nextRevisions.
	standIn any
}

// receive notes what else is known of an unknown value that a stack gets from another one.
func (pr *prediction) receive(p *Stack, ref string, value predicted) {
	pr.unproven[plannedValue{p, ref}] = value.unproven
	if value.standIn != nil {
		pr.standIns[p] = collections.Merge(pr.standIns[p], map[string]any{ref: value.standIn})
	}
}

// unknown predicts a value of a stack that is not known until the deploy.
func (pr *prediction) unknown(p *Stack, result diff.Result, refs []string) predicted {
	proven := slices.DeleteFunc(slices.Clone(refs), func(ref string) bool { return result.OnlyMayChange(ref) || pr.unproven[plannedValue{p, ref}] })
	effect := result.Effect(refs)
	return predicted{effect: effect, unproven: effect != result.Effect(proven)}
}

// applyPrediction is the revision for a value that crosses a stack's boundary, and changes more than the plans show.
func (d *deployment) applyPrediction(context.Context) (bool, error) {
	if d.prediction != nil || d.at.command != runlog.CommandDeploy || d.diags.HasErrors() {
		return false, nil
	}
	d.prediction = predict(d.plans[:deployedCount(d.req.Stacks)])
	if !d.prediction.unplanned && len(d.prediction.again) == 0 {
		return false, nil
	}
	d.predicted = d.prediction.all
	return true, nil
}

func (d *deployment) forgetPrediction() {
	d.prediction = nil
	d.predicted = nil
}

// predict makes the prediction for the plans of a deployment.
func predict(plans []*Stack) *prediction {
	pr := &prediction{
		published: map[string]predicted{}, replacements: replacements{}, all: replacements{}, exports: map[string]map[string]schema.Replacement{},
		changes: map[string]predictedChanges{}, recreated: map[*Stack][]string{}, unproven: map[plannedValue]bool{},
		standIns: map[*Stack]map[string]any{},
	}
	for _, p := range plans {
		protects := len(p.exported) > 0 || len(p.deletionPaths()) > 0 || p.dropsImports
		alone := len(plans) == 1 && len(p.Children) == 0 && (!protects || len(p.Outputs.Changes)+len(p.Outputs.Failed) == 0)
		idle := len(p.Children)+len(p.Reads)+len(p.View.Changes)+len(p.Outputs.Changes) == 0 && !p.isUndecided()
		if !alone && !idle {
			pr.compare(p, nil, nil)
		}
	}
	return pr
}

// compare predicts a stack and its nested stacks. It returns the outputs that are not secret, or nil if the stack can't be compared.
// recreated has the names of the recreated resources that its parameters refer to.
func (pr *prediction) compare(p *Stack, parameters map[string]predicted, recreated []string) map[string]predicted {
	exports := map[string]schema.Replacement{}
	pr.exports[runstore.StackID(p.ref())] = exports
	for name := range p.exported {
		exports[name] = schema.ReplaceMaybe
	}
	var readable []string
	for name := range p.outputs {
		if p.parent == nil {
			readable = append(readable, p.outputName(name))
			exports[p.outputName(name)] = schema.ReplaceMaybe
		}
	}
	if p.input.Template == nil {
		return nil
	}
	in := p.input
	var effects map[string]schema.Replacement
	in.Scope, effects = pr.scope(p, parameters)
	in.Outside = func(_, ref string) schema.Replacement { return effects[ref] }
	in.NestedOutputs = func(id string, soFar diff.Result) map[string]any { return pr.compareNested(p, id, soFar, effects) }
	in.Recreated = inherited(in, recreated)
	in.RecreatedIn = func(id string) []string { return pr.recreated[p.child(id)] }
	result, diags := diff.Compute(in) // The plan reports the errors.
	if len(result.Desired) < len(p.desired) {
		return nil
	}
	pr.noteReplacements(p, result)
	pr.recreated[p] = recreatedInOutputs(in, result, recreated)

	in.Scope = result.Scope
	set := diff.EvaluateOutputs(in)
	outputs := map[string]predicted{}
	for name, value := range set.Values {
		if !secrets.HasMask(value) {
			outputs[name] = predicted{value: value}
		}
	}
	next := nextRevisionsIn(result, in.Record, pr.standIns[p])
	standIns := next.outputs(in)
	for name, refs := range set.UnknownRefs {
		output := pr.unknown(p, result, refs)
		output.standIn = standIns[name]
		outputs[name] = output
	}
	for name, output := range outputs {
		pr.published[publishedKey(p.ref(), resolver.OutputName(p.View.Stack, p.View.Region, name))] = output
		if set.Exports[name] {
			pr.published[publishedKey(p.ref(), intrinsic.ExportPrefix+name)] = output
		}
	}
	// An export that can't be resolved may be dropped.
	maps.DeleteFunc(exports, func(name string, _ schema.Replacement) bool { return len(set.Failed) == 0 || set.Exports[name] })
	for _, name := range readable {
		delete(exports, name)
	}
	pr.noteOutputs(p, set.Changes, outputs)
	expected := newPredictedChanges(result, diags, set, outputs)
	expected.revisions = next
	pr.changes[runstore.StackID(p.ref())] = expected
	return outputs
}

// noteOutputs records the changes of a stack's outputs.
func (pr *prediction) noteOutputs(p *Stack, changes []diff.OutputChange, outputs map[string]predicted) {
	id := runstore.StackID(p.ref())
	for _, c := range changes {
		effect := schema.ReplaceAlways
		if c.Unknown {
			effect = outputs[c.Name].effect
		}
		if outputs[c.Name].unproven {
			effect = schema.ReplaceMaybe
		}
		if c.Kind != "modify" || effect == schema.ReplaceNever || !c.Unknown && secret.HasReference(c.New) {
			continue // Only the plan can compare a dynamic reference with what cdkd has stored for it.
		}
		if c.Export {
			pr.exports[id][c.Name] = effect
		}
		if p.isReadable(c) {
			pr.exports[id][p.outputName(c.Name)] = effect
		}
		if p.parent != nil && !slices.ContainsFunc(p.parent.View.Changes, func(c diff.Change) bool {
			return c.LogicalID == p.View.Nested.LogicalID && c.Action != diff.ActionNone
		}) {
			pr.again = append(pr.again, id)
		}
	}
}

// noteReplacements records the replacements that the stack's own run may not see. It knows less than the plan if a nested stack
// runs only for its own sake, because that makes its outputs unknown.
func (pr *prediction) noteReplacements(p *Stack, result diff.Result) {
	planned := map[string]diff.Change{}
	for _, c := range p.View.Changes {
		if c.Leftover == "" {
			planned[c.LogicalID] = c
		}
	}
	for _, c := range result.Changes {
		effect := schema.ReplaceAlways
		if c.Action != diff.ActionReplace {
			effect = schema.ReplaceMaybe
			if !result.MayNeedReplacement(c) {
				continue
			}
		}
		pr.all.add(p, c.LogicalID, effect)
		shown := planned[c.LogicalID].Action == diff.ActionReplace || effect == schema.ReplaceMaybe && planned[c.LogicalID].MayReplace
		if shown && len(p.Children) == 0 {
			continue
		}
		pr.unplanned = pr.unplanned || !shown
		pr.replacements.add(p, c.LogicalID, effect)
	}
}

// familyID returns the ID of a stack's outermost stack.
func familyID(ref addrs.StackRef) string {
	ref.Name = state.OutermostStack(ref.Name)
	return runstore.StackID(ref)
}

// compareNested predicts a nested stack from what its parent passes to it. It returns the attributes of the nested stack's resource, and
// adds the effects of the unknown ones.
func (pr *prediction) compareNested(parent *Stack, id string, soFar diff.Result, effects map[string]schema.Replacement) map[string]any {
	child := parent.child(id)
	if child == nil {
		return nil
	}
	passed, _ := soFar.Desired[id]["Parameters"].(map[string]any)
	parameters := map[string]predicted{}
	next := nextRevisionsIn(soFar, parent.input.Record, pr.standIns[parent])
	for name, value := range passed {
		hidden := slices.ContainsFunc(soFar.SecretPaths(id), func(p jsonvalue.Path) bool { return p[0] == "Parameters" && (len(p) == 1 || p[1] == name) })
		switch refs := intrinsic.HasUnknown(value); {
		case len(refs) > 0:
			parameter := pr.unknown(parent, soFar, refs)
			parameter.standIn = next.known(id, "Parameters", name)
			parameters[name] = parameter
		case !hidden && !secrets.HasMask(value):
			parameters[name] = predicted{value: value}
		case len(passedAsBefore(id, []string{name}, parent.View.Changes)) == 0:
			parameters[name] = predicted{effect: schema.ReplaceMaybe}
		default:
			parameters[name] = predicted{}
		}
	}
	outputs := pr.compare(child, parameters, soFar.Recreated(id))
	if outputs == nil {
		for _, attribute := range parent.file.Attributes[id] {
			effects[id+"."+attribute] = schema.ReplaceMaybe
		}
		return nil
	}
	attributes := map[string]any{}
	for _, attribute := range parent.file.Attributes[id] {
		output := outputs[strings.TrimPrefix(attribute, nested.OutputPrefix)]
		ref := id + "." + attribute
		attributes[attribute] = output.value
		if output.value == nil {
			attributes[attribute] = intrinsic.Unknown{Refs: []string{ref}}
			effects[ref] = output.effect
			pr.receive(parent, ref, output)
		}
	}
	return attributes
}

// scope returns the scope of a stack with the predicted values from other stacks, and the effects of those that are unknown.
func (pr *prediction) scope(p *Stack, parameters map[string]predicted) (*intrinsic.Scope, map[string]schema.Replacement) {
	scope := *p.input.Scope
	effects := map[string]schema.Replacement{}
	scope.Parameters = collections.Merge(scope.Parameters)
	for name, declared := range p.input.Template.Parameters {
		ref := secrets.KeptPrefix + name
		passed, isPassed := parameters[name]
		_, ssm := declared.SSMType()
		switch {
		case isPassed && passed.value == nil:
			scope.Parameters[name] = intrinsic.Unknown{Refs: []string{ref}}
			effects[ref] = passed.effect
			pr.receive(p, ref, passed)
		case declared.NoEcho:
		case ssm:
			effects[ref] = schema.ReplaceMaybe // It is unknown if another stack of the deployment writes it.
		case isPassed:
			text, _ := nested.Text(passed.value)
			one := template.Template{Parameters: map[string]*template.Parameter{name: declared}}
			bound, _ := one.BindParameters(map[string]string{name: text}, nil) // The nested stack's run reports an invalid value.
			maps.Copy(scope.Parameters, bound)
		}
	}
	foreign := func(prefix string, values map[string]any, pending map[string]bool) (map[string]any, map[string]bool) {
		values, pending = collections.Merge(values), collections.Merge(pending)
		for _, key := range collections.UnionKeys(values, pending) {
			switch output, found := pr.published[publishedKey(p.ref(), prefix+key)]; {
			case !found && pending[key]:
				effects[prefix+key] = schema.ReplaceMaybe
			case !found:
			case output.value == nil:
				delete(values, key)
				pending[key] = true
				effects[prefix+key] = output.effect
				pr.receive(p, prefix+key, output)
			default:
				delete(pending, key)
				values[key] = output.value
			}
		}
		return values, pending
	}
	scope.Imports, scope.PendingImports = foreign(intrinsic.ExportPrefix, scope.Imports, scope.PendingImports)
	scope.StackOutputs, scope.PendingStackOutputs = foreign(intrinsic.OutputPrefix, scope.StackOutputs, scope.PendingStackOutputs)
	return &scope, effects
}

// publishedKey identifies the value that a stack reads under an intrinsic.Foreign name. The name of an output has its region, and ends with
// a role if the output is in another account.
func publishedKey(reader addrs.StackRef, name string) string {
	if strings.HasPrefix(name, intrinsic.OutputPrefix) {
		var role string
		name, role, _ = strings.Cut(name, "|arn:")
		if parts := strings.Split(role, ":"); len(parts) > 3 {
			reader.Account = parts[3]
		}
		reader.Region = ""
	}
	return resolver.NameOf(reader, "", name)
}
