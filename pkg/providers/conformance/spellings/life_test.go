package spellings

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/providers/conformance"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// standIns has the Ref of each need that is not a resource type. The sandbox does not read what they stand for.
var standIns = map[string]string{
	"Archive": "archive-seed", "Definition": "text", "NextVersion": "2", "Signal": "sent",
	"Stream": "arn:aws:dynamodb:us-east-1:123456789012:table/orders/stream/2026-01-01T00:00:00.000",
}

// required has the properties that the schemas require of some needs, and that the cases leave out.
var required = map[string]object{
	"AWS::ApiGatewayV2::Authorizer": {"AuthorizerType": "JWT", "Name": "tokens"},
	"AWS::EC2::PrefixList":          {"AddressFamily": "IPv4", "PrefixListName": "buckets"},
	"AWS::EC2::VPNGateway":          {"Type": "ipsec.1"},
}

// deployNeeds deploys what a case needs as a stack of its own. It returns the case with literals in place of its references, so that the
// IDs of other resources are respelled too.
func deployNeeds(t *testing.T, dir string, c conformance.Case) conformance.Case {
	t.Helper()
	resources := object{"Filler": object{"Type": "AWS::SNS::Topic"}}
	parameters := object{"Seed": object{"Type": "String", "Default": "seed"}}
	for _, need := range c.Needs {
		if ref, standsIn := standIns[need.Type]; standsIn {
			parameters[need.ID] = object{"Type": "String", "Default": ref}
		} else {
			resources[need.ID] = object{"Type": need.Type, "Properties": collections.Merge(required[need.Type], need.Properties)}
		}
	}
	outputs := object{}
	mapExpressions([]any{c.Properties, c.Change, c.Replace}, func(name string, expression any) any {
		outputs[name] = object{"Value": expression}
		return nil
	})

	a := openAccount(t, dir, 1)
	defer a.close()
	template := object{"Parameters": parameters, "Resources": resources, "Outputs": outputs}
	done := a.run("Needs", template, run.Submission{Command: runlog.CommandDeploy})
	if done.Result != runlog.ResultSucceeded {
		t.Fatalf("deploying what the case needs: %s", a.errorsOf(done.Header))
	}
	deployed, _, err := a.plane.States().Load(t.Context(), "Needs", sandbox.DefaultRegion)
	if err != nil {
		t.Fatal(err)
	}

	for _, part := range []*object{&c.Properties, &c.Change, &c.Replace} {
		*part = mapExpressions(*part, func(name string, _ any) any { return deployed.Outputs[name] }).(object)
	}
	return c
}

// mapExpressions returns a copy of a value in which each intrinsic function is replaced. Equal expressions have the same name.
func mapExpressions(v any, replace func(name string, expression any) any) any {
	if intrinsic.IsIntrinsic(v) {
		return replace(nameOf(fmt.Sprint(v)), v)
	}
	switch v := v.(type) {
	case object:
		mapped := object{}
		for key, field := range v {
			mapped[key] = mapExpressions(field, replace)
		}
		return mapped
	case []any:
		return collections.Map(v, func(item any) any { return mapExpressions(item, replace) })
	}
	return v
}

// step is a command in the life of a resource.
type step struct {
	name    string
	command runlog.Command
	// properties are those of the template. rollsBack is true if the deploy fails after it has changed the resource.
	properties object
	rollsBack  bool
}

// unchangeable has the properties whose change in a case fails on the sandbox, even with literals. That would hide the other changes.
var unchangeable = map[string][]string{
	"AWS::EC2::ClientVpnEndpoint": {"DevicePostureOptions"},
	"AWS::Route53::RecordSet":     {"SetIdentifier", "Type"},
}

// stepsOf returns the life of a case's resource.
func stepsOf(t *schema.Type, c conformance.Case) []step {
	first := typed(t, c.Properties)
	changed := collections.Merge(first, typed(t, collections.Omit(c.Change, unchangeable[c.Type]...)))
	replaced := collections.Merge(first, typed(t, c.Replace))
	deploy := runlog.CommandDeploy

	steps := []step{{"create", deploy, first, false}, {"drift", tasks.Drift, first, false}}
	if len(c.Change) > 0 {
		steps = append(steps, step{"rollback", deploy, changed, true}, step{"update", deploy, changed, false})
	}
	if len(c.Removed) > 0 {
		steps = append(steps, step{"removal", deploy, collections.Omit(changed, slices.Collect(maps.Keys(c.Removed))...), false})
	}
	if len(c.Change)+len(c.Removed) > 0 {
		steps = append(steps, step{"update back", deploy, first, false})
	}
	if len(c.Replace) > 0 {
		steps = append(steps, step{"rollback of a replacement", deploy, replaced, true}, step{"replacement", deploy, replaced, false})
	}
	return append(steps, step{"delete", runlog.CommandDestroy, first, false})
}

// observation is what a step has shown and done.
type observation struct {
	// risks has the approval levels that the plan reaches, and the reasons. refusals has the codes of its errors.
	actions, risks, refusals []string
	// secretsFetched counts the secrets that the plan has fetched.
	secretsFetched int
	result         runlog.Result
	errors         string
	// calls has the writes of a deploy, or the reads of a drift check. drift is the status of the resource, or "" if it is in sync.
	calls []call
	drift string
}

// life plays the steps of one resource in one spelling.
type life struct {
	*account
	schema   *schema.Type
	spelling spelling
}

const stackName = "App"

// template returns the template of a step, and the values of its parameters.
func (l life) template(s step) (object, map[string]map[string]string) {
	properties, values := l.spelling.write(l.schema, s.properties)
	resources := object{subject: object{"Type": l.schema.Name, "Properties": properties}}
	if s.rollsBack {
		resources[failing] = object{"Type": "AWS::SNS::Topic", "DependsOn": subject}
	}
	if l.spelling != asNoEcho {
		l.mu.Lock()
		defer l.mu.Unlock()
		maps.Copy(l.values, values)
		return object{"Resources": resources}, nil
	}

	declared := object{}
	for name := range values {
		declared[name] = object{"Type": "String", "NoEcho": true}
	}
	return object{"Parameters": declared, "Resources": resources}, map[string]map[string]string{stackName: values}
}

// consent lets a deploy go on where its plan was refused for the lack of an option.
var consent = request.Options{ForceStatefulRecreation: true, Replace: true}

func (l life) play(s step) observation {
	template, parameters := l.template(s)
	if s.command == tasks.Drift {
		return l.checkDrift(template)
	}
	if s.command == runlog.CommandDestroy {
		parameters = nil
	}

	var seen observation
	if !s.rollsBack { // The next step has the same plan.
		seen = l.judge(l.run(stackName, template, run.Submission{Command: runlog.CommandPlan, Of: s.command, Parameters: parameters}))
	}
	done := l.run(stackName, template, run.Submission{Command: s.command, Options: consent, Parameters: parameters})
	seen.result = done.Result
	seen.errors = l.errorsOf(done.Header)
	seen.calls = slices.DeleteFunc(done.calls, func(c call) bool { return c.verb == "read" })
	return seen
}

// judge returns the levels and the refusals of a plan.
func (l life) judge(planned outcome) observation {
	seen := observation{secretsFetched: planned.secretsFetched}
	for _, d := range planned.Diagnostics {
		if d.Severity == diag.Error {
			seen.refusals = append(seen.refusals, d.Code)
		}
	}
	seen.refusals = collections.SortUnique(seen.refusals)
	if planned.Result != runlog.ResultSucceeded {
		return seen
	}

	views, err := l.plane.PlanViews(l.t.Context(), planned.RunID)
	if err != nil {
		l.t.Fatal(err)
	}
	for _, level := range []string{plancheck.AnyChange, plancheck.Broadening, plancheck.Destructive, plancheck.Stateful} {
		if plancheck.Reaches(level, views) {
			seen.risks = append(seen.risks, level)
		}
	}
	for _, c := range views[0].Changes {
		seen.actions = append(seen.actions, string(c.Action))
		seen.risks = append(seen.risks, risksOf(c)...)
	}
	seen.risks = collections.SortUnique(seen.risks)
	return seen
}

// These begin the risks that name a property.
const (
	lossIn   = "a loss in "
	accessIn = "more access in "
)

// risksOf returns the reasons why a change reaches a level. An edit changes many properties, so the level alone would hide a missing one.
func risksOf(c diff.Change) (risks []string) {
	for _, loss := range c.Losses() {
		risks = append(risks, lossIn+loss.Property)
	}
	for name := range c.Broadens {
		risks = append(risks, accessIn+name)
	}
	if c.MayReplace {
		risks = append(risks, "a possible replacement")
	}
	return risks
}

func (l life) checkDrift(template object) observation {
	task := &request.Task{Input: json.RawMessage("{}")}
	done := l.run(stackName, template, run.Submission{Command: tasks.Drift, Options: request.Options{Task: task}, ReadOnly: true})
	seen := observation{result: done.Result, errors: l.errorsOf(done.Header), calls: done.calls}
	if done.Result != runlog.ResultSucceeded {
		return seen
	}

	report, err := run.TaskReport(l.t.Context(), l.plane.Engine, done.RunID)
	if err != nil {
		l.t.Fatal(err)
	}
	var found tasks.DriftReport
	if err := json.Unmarshal(report.Body, &found); err != nil {
		l.t.Fatal(err)
	}
	for _, finding := range found.Stacks[0].Resources {
		seen.drift = finding.Status
		seen.errors = fmt.Sprint(finding.Reason, finding.Differences)
	}
	return seen
}
