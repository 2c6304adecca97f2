package run_test

import (
	"context"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func typed(typeName string, properties object) object {
	return object{"Type": "AWS::" + typeName, "Properties": properties}
}

// service is an ECS service whose tasks run an image and publish to a topic.
func service(image, uses string, settings object) object {
	return resources(object{
		uses: topic(object{}),
		"Task": typed("ECS::TaskDefinition", object{"ContainerDefinitions": []any{object{
			"Name": "app", "Image": image, "Environment": []any{object{"Name": "TOPIC", "Value": ref(uses)}},
		}}}),
		"Service": typed("ECS::Service", with(object{"TaskDefinition": ref("Task")}, settings)),
	})
}

func site(origin string) object {
	return resources(object{
		origin:            topic(object{}),
		origin + "Policy": typed("SNS::TopicPolicy", object{"Topics": []any{ref(origin)}, "PolicyDocument": object{}}),
		"Site": typed("CloudFront::Distribution", object{"DistributionConfig": object{
			"Enabled": true, "Origins": []any{object{"Id": "o", "DomainName": ref(origin)}},
			"DefaultCacheBehavior": object{"TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all"},
		}}),
	})
}

// waitModes records the wait mode of the last call of each step.
func waitModes(w *world) map[string]provider.WaitMode {
	modes := map[string]provider.WaitMode{}
	w.cloud.forget()
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		modes[verb+" "+req.LogicalID] = req.Wait
		return do()
	}
	return modes
}

func noWait(o *request.Options) { o.Wait = provider.WaitNone }

func TestADeployWaitsForWhatStillUsesAResourceThatItDeletes(t *testing.T) {
	for user, pair := range map[string][2]object{
		"Service": {service("1", "One", nil), service("1", "Two", nil)},
		"Site":    {site("One"), site("Two")},
	} {
		w := newHotswapWorld(t, user)
		modes := waitModes(w)
		w.succeeded(w.deploy(pair[0]))
		same(w, "the wait for the create", provider.WaitDefault, modes["create "+user])
		w.succeeded(w.deploy(pair[1]), awaits(0), lives(3))
		same(w, "the wait for the update", provider.WaitFull, modes["update "+user])
	}
}

func TestTheNewOriginHasItsPolicyWhileTheDistributionUsesIt(t *testing.T) {
	app := func(origin string, more object) object {
		all := site(origin)["Resources"].(object)
		with(all[origin+"Policy"].(object), object{"DependsOn": "Site"})
		return resources(with(all, more))
	}
	w := newWorld(t)
	w.succeeded(w.deploy(app("One", nil)))
	w.cloud.forget()
	w.failed(w.deploy(app("Two", object{"Bad": with(topic(object{}), object{"DependsOn": "Site"})})),
		calls("create Two", "create TwoPolicy", "update Site", "create Bad", "update Site", "delete TwoPolicy", "delete Two"))
}

func TestAFailedDeploymentOfAServiceIsRolledBackAndDeletesNothingOld(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(service("1", "One", nil)))
	before, modes := w.cloud.exists(), waitModes(w)
	w.cloud.script("update Service", script{fails: failsFirst()})
	w.failed(w.deploy(service("1", "Two", nil)))
	same(w, "the resources", before, w.cloud.exists())
	same(w, "the wait of the rollback, which deletes the new topic", provider.WaitFull, modes["update Service"])
}

func TestAnOldTaskDefinitionAloneIsLeftToTheNextDeploy(t *testing.T) {
	w := newHotswapWorld(t)
	w.succeeded(w.deploy(service("1", "One", nil)))
	modes := waitModes(w)
	w.succeeded(w.deploy(service("2", "One", nil)), calls("create Task", "update Service"), awaits(1), silent("Task"))
	same(w, "the wait", provider.WaitDefault, modes["update Service"])

	// Each deploy deletes the revision before the last, so they don't pile up.
	w.cloud.forget()
	w.succeeded(w.deploy(service("3", "One", nil)), calls("create Task", "update Service", "delete Task"), awaits(1))
	w.succeeded(w.deploy(service("3", "One", nil)), awaits(0), lives(3))
	same(w, "what the sidecar holds to be in use", nil, w.sidecar().InUse)
}

func TestAPostponedDeleteWaitsUntilItsUserIsStable(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(site("One")))
	w.succeeded(w.deploy(site("Two"), noWait), lives(5), warns("Site", "does not delete One, OnePolicy yet", "--no-wait"))

	w.cloud.unstable = true
	w.succeeded(w.deploy(site("Two")), lives(5), warns("Site", "still in progress"))
	w.cloud.unstable = false
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
		return &provider.Error{Kind: provider.KindAccessDenied}
	}
	w.succeeded(w.deploy(site("Two")), lives(5), warns("Site", "could not be read"))
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error { return nil }
	w.succeeded(w.deploy(site("Two")), lives(3), recorded("Site", "Two", "TwoPolicy"))
}

func TestTheRevisionThatAServiceFellBackToIsNotDeleted(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(service("1", "One", nil)))
	id := w.record("App").Resources["Service"].PhysicalID
	first := w.cloud.live[id]
	w.succeeded(w.deploy(service("1", "Two", nil), noWait), lives(5))
	w.cloud.live[id] = first
	w.succeeded(w.deploy(service("1", "Two", nil)), lives(5), warns("Service", "still uses Task-"))
	w.succeeded(w.destroy(), lives(0))
}

func TestAReturnToThePendingTaskDefinitionWaitsBeforeItDeletes(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(service("1", "One", nil)))
	w.succeeded(w.deploy(service("1", "Two", nil), noWait))
	modes := waitModes(w)
	w.succeeded(w.deploy(service("1", "One", nil)), calls("update Service", "delete Task", "delete Two"), silent("does not delete"))
	same(w, "the wait", provider.WaitFull, modes["update Service"])
}

func TestAResourceThatCanFailLateIsAwaited(t *testing.T) {
	breaker := func(enabled any) object {
		return service("1", "One", object{"DeploymentConfiguration": object{"DeploymentCircuitBreaker": object{"Enable": enabled, "Rollback": true}}})
	}
	function := func(more object) object {
		return one("Service", typed("Lambda::Function", with(object{"Role": "arn:aws:iam::111111111111:role/r", "Code": object{"ZipFile": "0"}}, more)))
	}
	for name, c := range map[string]struct {
		template object
		option   func(*request.Options)
		want     provider.WaitMode
	}{
		"a circuit breaker":          {breaker(true), noRollback, provider.WaitFull},
		"one that is turned off":     {breaker("false"), noRollback, provider.WaitDefault},
		"a breaker under --no-wait":  {breaker(true), noWait, provider.WaitNone},
		"a function in a VPC":        {function(object{"VpcConfig": object{}}), noRollback, provider.WaitFull},
		"a function outside of VPCs": {function(nil), noRollback, provider.WaitDefault},
	} {
		w := newHotswapWorld(t, name)
		modes := waitModes(w)
		w.succeeded(w.deploy(c.template, c.option))
		same(w, "the wait", c.want, modes["create Service"])
	}
}

func TestAReplicatedVersionStaysPendingAndFailsNoDeploy(t *testing.T) {
	edge := func(version string) object {
		return resources(object{"Fn" + version: topic(object{}), "V" + version: typed("Lambda::Version", object{"FunctionName": ref("Fn" + version)})})
	}
	w := newWorld(t)
	w.succeeded(w.deploy(edge("1")))
	w.cloud.script("delete V1", script{fails: refuses(never, provider.KindInvalid, "InvalidParameterValueException",
		"Lambda was unable to delete the version because it is a replicated function.")})
	for range 2 {
		w.succeeded(w.deploy(edge("2")), lives(4), warns("V1", "Lambda@Edge"))
	}
	w.partial(w.destroy(), lives(2))
	w.cloud.script("delete V1", script{})
	w.succeeded(w.destroy(), lives(0))
}

func TestAGatewayWaitsOutItsPublicAddresses(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("At", typed("EC2::VPCGatewayAttachment", object{"VpcId": "vpc-1", "InternetGatewayId": "igw-1"}))))
	free := w.clk.Now().Add(10 * time.Minute)
	w.cloud.script("delete At", script{fails: func(attempt int) *provider.Error {
		if w.clk.Now().After(free) {
			return nil
		}
		return fails(provider.KindDependencyViolation)(attempt)
	}})
	w.succeeded(w.destroy(), lives(0))
}

func TestAChangedPolicyGetsTimeBeforeCodeRunsUnderIt(t *testing.T) {
	app := func(action, code, description string) object {
		return resources(object{
			"Role": typed("IAM::Role", object{"AssumeRolePolicyDocument": object{}, "Description": description, "Policies": []any{
				object{"PolicyName": "p", "PolicyDocument": object{"Statement": []any{object{"Action": action}}}},
			}}),
			"Fn":    typed("Lambda::Function", object{"Role": "arn:aws:iam::111111111111:role/r", "Description": ref("Role"), "Code": object{"ZipFile": code}}),
			"Files": object{"Type": "Custom::Files", "Properties": object{"ServiceToken": att("Fn", "Arn")}},
		})
	}
	w := newWorld(t)
	after := func(h runlog.Header, id string) time.Duration {
		return w.op(h.RunID, id).StartedAt.Sub(w.op(h.RunID, "Role").FinishedAt)
	}
	h := w.succeeded(w.deploy(app("a", "1", "")))
	same(w, "the delays of a new function and of a custom resource", [2]time.Duration{0, 10 * time.Second}, [2]time.Duration{after(h, "Fn"), after(h, "Files")})
	same(w, "the events that explain the delay", 1, len(w.events(h.RunID, runlog.WaitingForIAM)))
	same(w, "the delay of new code under a new policy", 10*time.Second, after(w.succeeded(w.deploy(app("b", "2", ""))), "Fn"))
	same(w, "the delay of new code under the same policy", 0, after(w.succeeded(w.deploy(app("b", "3", "other"))), "Fn"))

	failing := app("c", "4", "other")
	failing["Resources"].(object)["Bad"] = topic(object{"DisplayName": ref("Fn")})
	failing["Resources"].(object)["Bad"].(object)["DependsOn"] = "Fn"
	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
	h = w.failed(w.deploy(failing))
	same(w, "the delay of the old code under the reverted policy", 10*time.Second, w.op(h.RunID, "Fn.undo").StartedAt.Sub(w.op(h.RunID, "Role.undo").FinishedAt))
}

func TestASlowResourceDoesNotHoldBackADelayedOne(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Slow", script{takes: 4 * time.Minute})
	h := w.succeeded(w.deploy(resources(object{
		"Slow":   topic(object{}),
		"Policy": typed("IAM::Policy", object{"PolicyName": "p", "PolicyDocument": object{}, "Roles": []any{"r"}}),
		"Files":  object{"Type": "Custom::Files", "DependsOn": "Policy", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:111111111111:function:f"}},
	})))
	if delay := w.op(h.RunID, "Files").StartedAt.Sub(w.op(h.RunID, "Policy").FinishedAt); delay > 30*time.Second {
		t.Errorf("the custom resource started %s after its policy", delay)
	}
}

func TestAnAttributeIsReadAgainAfterAnotherResourceHasChangedIt(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Address", script{before: func() { w.cloud.reported = object{"PublicIp": "192.0.2.1"} }})
	w.succeeded(w.deploy(object{
		"Resources": object{
			"Host":    typed("EC2::Instance", object{"ImageId": "ami-1"}),
			"Address": typed("EC2::EIP", object{"InstanceId": ref("Host")}),
			"Reader":  with(topic(object{"DisplayName": att("Host", "PublicIp")}), object{"DependsOn": "Address"}),
		},
		"Outputs": object{"Ip": object{"Value": att("Host", "PublicIp")}},
	}))
	same[any](w, "the output", "192.0.2.1", w.record("App").Outputs["Ip"])
	same[any](w, "the property", "192.0.2.1", w.record("App").Resources["Reader"].Properties["DisplayName"])
}

func TestAnEmptierAndItsHandlerWaitWithTheirBucket(t *testing.T) {
	app := func(uses any, more object) object {
		return resources(with(object{
			"Site": typed("CloudFront::Distribution", object{"DistributionConfig": object{
				"Enabled": true, "Origins": []any{object{"Id": "o", "DomainName": uses}},
				"DefaultCacheBehavior": object{"TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all"},
			}}),
		}, more))
	}
	w := newWorld(t)
	w.succeeded(w.deploy(app(ref("Files"), object{
		"Files": typed("S3::Bucket", object{}), "Handler": topic(object{}),
		"Emptier": object{"Type": "Custom::S3AutoDeleteObjects", "DependsOn": "Handler", "Properties": object{"ServiceToken": firstHandler, "BucketName": ref("Files")}},
	})))
	w.succeeded(w.deploy(app("example.com", nil), noWait), lives(4))
	w.cloud.forget()
	w.succeeded(w.deploy(app("example.com", nil)), lives(1))
	equal(t, 1, len(w.cloud.steps("delete Emptier")), "the emptier got %d Deletes")
}
