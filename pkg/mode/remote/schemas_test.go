package remote_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var (
	agedFunction = hidden{
		typeName: "AWS::Lambda::Function",
		base:     object{"Code": object{"ZipFile": "x"}, "Handler": "index.h", "Runtime": "python3.12", "Role": "arn:aws:iam::123456789012:role/r"},
		property: "LoggingConfig/LogGroup", kind: "string", a: "a", b: "b", attribute: "Arn", enum: "TracingConfig/Mode", value: "Active",
	}
	agedBucket = hidden{
		typeName: "AWS::S3::Bucket", base: object{"WebsiteConfiguration": object{"IndexDocument": "index.html"}},
		property: "WebsiteConfiguration/ErrorDocument", kind: "string", a: "a.html", b: "b.html", attribute: "DualStackDomainName",
		enum: "VersioningConfiguration/Status", value: "Suspended",
	}
	agedTable = hidden{
		typeName: "AWS::DynamoDB::Table",
		base: object{
			"BillingMode": "PAY_PER_REQUEST", "KeySchema": []any{object{"AttributeName": "id", "KeyType": "HASH"}},
			"AttributeDefinitions": []any{object{"AttributeName": "id", "AttributeType": "S"}},
		},
		property: "OnDemandThroughput/MaxReadRequestUnits", kind: "integer", a: 10, b: 20, attribute: "Arn", enum: "TableClass", value: "STANDARD_INFREQUENT_ACCESS",
	}
	agedLogGroup = hidden{
		typeName: "AWS::Logs::LogGroup", base: object{},
		property: "RetentionInDays", kind: "integer", a: 7, b: 14, attribute: "Arn", enum: "LogGroupClass", value: "STANDARD",
	}
	agedRule = hidden{
		typeName: "AWS::Events::Rule", base: object{"ScheduleExpression": "rate(1 hour)"},
		property: "Description", kind: "string", a: "a", b: "b", attribute: "Arn", enum: "State", value: "DISABLED",
	}
	agedRole = hidden{
		typeName: "AWS::IAM::Role", base: object{"AssumeRolePolicyDocument": object{"Statement": []any{}}},
		property: "Path", kind: "string", a: "/a/", b: "/b/", createOnly: true, attribute: "RoleId",
	}
)

var deployment = run.Submission{Command: runlog.CommandDeploy}

// inBothModes runs a test in process, and through the control plane. The registry has what is hidden.
func inBothModes(t *testing.T, name string, h hidden, test func(*agedWorld)) {
	for _, remote := range []bool{false, true} {
		t.Run(fmt.Sprintf("%s %s remote=%v", h.typeName, name, remote), func(t *testing.T) {
			t.Parallel()
			test(newAgedWorld(t, h, remote, h.registered()))
		})
	}
}

func TestWhatOnlyTheRegistryHasIsDeployed(t *testing.T) {
	sample.Slow(t)
	if !inOwnProcess(t) {
		return
	}
	all := []hidden{agedFunction, agedBucket, agedTable, agedLogGroup, agedRule}
	for _, h := range all {
		h.hide(t)
	}
	for _, h := range sample.Of(t, all) {
		inBothModes(t, "from the start", h, liveWithAdditions)
		inBothModes(t, "later", h, func(w *agedWorld) {
			w.deploy(w.app(w.base, false))
			w.drifted()
			if n := w.registry.count(); n > 0 {
				w.Errorf("an app that uses nothing new has made %d requests", n)
			}
			w.deploy(w.app(w.base, true))
			w.wantAttribute("at its first use")
			if by := w.entry("R").ProvisionedBy; by != "sdk" {
				w.Errorf("an attribute has moved the resource to %s", by)
			}
			w.run(deployment, w.failing(w.app(with(w.base, w.property, w.a), true)), runlog.ResultFailed)
			w.wantLive("after the rollback of its first use", nil)
			liveWithAdditions(w)
		})
	}
}

// liveWithAdditions takes a resource that uses all three additions through the rest of its life.
func liveWithAdditions(w *agedWorld) {
	w.deploy(w.app(w.using(w.a), true))
	w.wantLive("after the deploy", w.a)
	w.wantAttribute("after the deploy")
	if got := w.deploy(w.app(w.using(w.a), true)).Counts; got.Unchanged != 2 {
		w.Errorf("the same app has made the changes %+v", got)
	}
	if got := w.deploy(w.app(w.using(w.b), true)).Counts; got.Updated != 1 || got.Replaced != 0 {
		w.Errorf("the update has made the changes %+v", got)
	}
	w.wantLive("after the update", w.b)

	w.run(deployment, w.failing(w.app(w.using(w.a), true)), runlog.ResultFailed)
	w.wantLive("after the automatic rollback", w.b)
	// Only the journal has the property now.
	w.run(run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoRollback: true}}, w.failing(w.app(w.base, true)), runlog.ResultFailed)
	w.wantLive("after its removal", nil)
	w.do(runlog.CommandRollback)
	w.wantLive("after the rollback", w.b)

	if found := w.drifted(); len(found) > 0 {
		w.Errorf("the drift is %v", found)
	}
	w.changeOutside(w.a)
	if found := w.drifted(); !slices.Equal(found, []string{tasks.Modified, strings.ReplaceAll(w.property, "/", ".")}) {
		w.Errorf("after a change outside, the drift is %v", found)
	}
	w.do(tasks.DriftRevert)
	w.wantLive("after the revert of the drift", w.b)

	before := w.registry.count()
	w.do(runlog.CommandDestroy)
	if keys := w.stateKeys(); len(keys) > 0 || w.registry.count() > before {
		w.Errorf("the destroy has left %v, and made %d requests", keys, w.registry.count()-before)
	}
}

// change plans a deploy, and returns the change of R.
func (w *agedWorld) change(template object) diff.Change {
	w.Helper()
	h := w.run(run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}, template, runlog.ResultSucceeded)
	views, err := w.caller.PlanViews(w.ctx, h.RunID)
	if err != nil || len(views) != 1 || len(views[0].Changes) == 0 || views[0].Changes[0].LogicalID != "R" {
		w.Fatalf("the plan is %+v, %v", views, err)
	}
	return views[0].Changes[0]
}

func TestANewCreateOnlyPropertyReplaces(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	agedRole.hide(t)
	inBothModes(t, "", agedRole, func(w *agedWorld) {
		w.deploy(w.app(w.base, true)) // The SDK provider creates it, and Cloud Control reads the attribute.
		w.wantAttribute("after the create")
		for _, properties := range []object{w.using(w.a), w.using(w.b), w.base} {
			if c := w.change(w.app(properties, false)); c.Action != diff.ActionReplace {
				w.Errorf("the change to %v is planned as %s", properties[w.property], c.Action)
			}
			if got := w.deploy(w.app(properties, false)).Counts; got.Replaced != 1 {
				w.Errorf("the change to %v has made the changes %+v", properties[w.property], got)
			}
		}
	})
}

func TestWithoutTheRegistry(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	agedRule.hide(t)
	denied := errors.New("AccessDenied: not authorized")
	const action = "cloudformation:DescribeType"

	inBothModes(t, "what is new is refused", agedRule, func(w *agedWorld) {
		w.registry.refuse(denied)
		if h := w.deploy(w.app(w.base, false)); len(h.Diagnostics) > 0 {
			w.Errorf("an app that uses nothing new gets %v", h.Diagnostics)
		}
		w.cdk = "2.999.0" // Only a sandbox that has no schema goes by that.
		h := w.run(deployment, w.app(with(w.using(w.a), "Targest", []any{}), true), runlog.ResultFailed)
		w.wantSaid(h, "invalid_property", "no property Description", "may be newer", schemacache.Date(), "not authorized", action, "upgrade")
		w.wantSaid(h, "invalid_property", "Properties.State", "may be newer", action, "Correct the value")
		w.wantSaid(h, "invalid_property", "did you mean Targets?", action)
		w.wantSaid(h, "unknown_attribute", "may be newer", action)
		w.wantLive("after the refusal", nil)
		if w.entry("Reader") != nil || w.registry.count() != 1 {
			w.Errorf("after %d requests, the state has %+v", w.registry.count(), w.entry("Reader"))
		}
	})

	inBothModes(t, "what is deployed goes on", agedRule, func(w *agedWorld) {
		w.deploy(w.app(w.using(w.a), false))
		w.registry.refuse(denied)
		w.wantSaid(w.do(tasks.Drift), "schema_unread", "Description", action)
		// The value is deployed, so it needs no schema.
		w.wantSaid(w.deploy(w.app(with(w.base, w.enum, w.value), false)), "schema_unread", "Description", action)
		w.wantLive("after its removal", nil)
		w.do(runlog.CommandDestroy)
	})

	inBothModes(t, "each region has its own", agedRule, func(w *agedWorld) {
		w.deploy(w.app(w.using(w.a), false))
		w.region = "eu-west-1"
		w.wantSaid(w.run(deployment, w.app(w.using(w.a), false), runlog.ResultFailed), "invalid_property", "no property Description")
	})

	t.Run("the sandbox refuses for an older CDK", func(t *testing.T) {
		w := newAgedWorld(t, agedRule, false)
		w.wantSaid(w.run(deployment, w.app(w.using(w.a), false), runlog.ResultFailed), "invalid_property", "may be newer", schemacache.Date(), ".slipway/types")
	})
}

func TestTheSandboxAssumesWhatANewerCDKWrites(t *testing.T) {
	sample.Slow(t)
	if !inOwnProcess(t) {
		return
	}
	for _, h := range []hidden{agedFunction, agedRule} {
		h.hide(t)
		h.attribute = "Later" // The sandbox has a rule of its own for an ARN.
		t.Run(h.typeName, func(t *testing.T) {
			w := newAgedWorld(t, h, false)
			w.cdk = "2.999.0"
			w.deploy(w.app(w.base, false))
			first := w.deploy(w.app(w.using(w.a), true))
			w.wantSaid(first, "schema_assumed", "has no property", "2.999.0", schemacache.Date(), "possible replacement", ".slipway/types")
			w.wantSaid(first, "schema_assumed", "has no attribute")
			w.wantSaid(first, "schema_assumed", "must be one of")
			w.wantLive("after the deploy", w.a)
			if value := w.entry("Reader").Properties["Value"]; !madeup.Is(value) {
				t.Errorf("the attribute is %v", value)
			}
			if c := w.change(w.app(w.using(w.b), true)); c.Action != diff.ActionUpdate || !c.MayReplace {
				t.Errorf("the change is %+v", c)
			}
			w.deploy(w.app(w.using(w.b), true))
			w.run(run.Submission{Command: runlog.CommandDeploy, Options: request.Options{NoRollback: true}}, w.failing(w.app(w.using(w.a), true)), runlog.ResultFailed)
			w.do(runlog.CommandRollback)
			w.wantLive("after the rollback", w.b)
			if found := w.drifted(); len(found) > 0 {
				t.Errorf("the drift is %v", found)
			}
			w.wantSaid(w.run(deployment, w.app(with(w.using(w.b), "Tags", "none"), false), runlog.ResultFailed), "invalid_property", "must be a list")
			w.do(runlog.CommandDestroy)
		})
	}
}

func TestANewAttributeThatNoProviderCanReadIsRefused(t *testing.T) {
	h := hidden{typeName: "AWS::IAM::Policy", property: "PolicyName", kind: "string", attribute: "Later"}
	w := newAgedWorld(t, h, false, h.registered())
	app := w.app(object{"PolicyName": "p", "PolicyDocument": object{}, "Roles": []any{"r"}}, true)
	w.wantSaid(w.run(deployment, app, runlog.ResultFailed), "attribute_unreadable", "can't read Later", "Upgrade Slipway")
	if keys := w.stateKeys(); len(keys) > 0 {
		t.Errorf("the refused deploy has left %v", keys)
	}
}
