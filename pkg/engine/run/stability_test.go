package run_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fullWaits records the creates and updates that get a full wait. As on AWS, a service or distribution is unstable after any other.
type fullWaits struct {
	mu    sync.Mutex
	calls []string
}

func recordFullWaits(w *world) *fullWaits {
	f := &fullWaits{}
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		if req.Wait == provider.WaitFull {
			f.mu.Lock()
			f.calls = append(f.calls, verb+" "+req.LogicalID)
			f.mu.Unlock()
		}
		p, err := do()
		p.Unstable = verb != "delete" && req.Wait != provider.WaitFull && (req.LogicalID == "Service" || req.LogicalID == "Site")
		return p, err
	}
	return f
}

// take returns the calls since the last take, joined by commas.
func (f *fullWaits) take() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	taken := strings.Join(collections.SortUnique(f.calls), ", ")
	f.calls = nil
	return taken
}

// running is a service with its task definition, and further resources.
func running(image string, more object) object {
	return resources(with(service(image, "One", nil)["Resources"].(object), more))
}

func distributing(more object) object {
	return resources(with(object{"Site": site("One")["Resources"].(object)["Site"], "One": topic(object{})}, more))
}

func dependingOn(r object, ids ...any) object { return with(r, object{"DependsOn": ids}) }

func customOf(typeName string, value any) object {
	return object{"Type": "Custom::" + typeName, "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:111111111111:function:f", "Value": value}}
}

// calling is an AwsCustomResource that passes a value to an API call.
func calling(service, action string, value any) object {
	call := object{"Fn::Join": []any{"", []any{`{"service":"` + service + `","action":"` + action + `","parameters":{"Value":"`, value, `"}}`}}}
	r := customOf("AWS", "1")
	r["Properties"] = with(r["Properties"].(object), object{"Create": call, "Update": call})
	return r
}

func polling(function string) object {
	return typed("Lambda::EventSourceMapping", object{"FunctionName": function, "EventSourceArn": "arn:aws:sqs:eu-west-1:111111111111:jobs"})
}

func TestADeployWaitsOnlyIfSomethingInItsStackCanTell(t *testing.T) {
	smoke := func(v string) object {
		return running(v, object{"Smoke": dependingOn(customOf("Check", v), "Service")})
	}
	grant := func(to any) object {
		return typed("SNS::TopicPolicy", object{"Topics": []any{ref("One")}, "PolicyDocument": object{"Id": to}})
	}
	function := func(name string) object {
		return one("Fn", typed("Lambda::Function", object{"FunctionName": name, "Role": "arn:aws:iam::111111111111:role/r", "Code": object{"ZipFile": "0"}}))
	}
	for name, c := range map[string]struct {
		before, after object
		mode          provider.WaitMode
		want          string
	}{
		"a new image":               {before: running("1", nil), after: running("2", nil)},
		"a check of the service":    {before: smoke("1"), after: smoke("2"), want: "update Service"},
		"the first check":           {after: smoke("1"), want: "create Service"},
		"a check under --no-wait":   {before: smoke("1"), after: smoke("2"), mode: provider.WaitNone},
		"a check of something else": {after: running("1", object{"Smoke": dependingOn(customOf("Check", "1"), "One")})},
		"a check that does not change": {
			before: smoke("1"), after: running("2", object{"Smoke": dependingOn(customOf("Check", "1"), "Service")}),
		},
		"a check behind a new resource": {
			after: running("1", object{"Name": showing(ref("Service")), "Smoke": customOf("Check", ref("Name"))}), want: "create Service",
		},
		"a service that follows another": {
			after: running("1", object{"Front": dependingOn(typed("ECS::Service", object{"TaskDefinition": ref("Task")}), "Service")}), want: "create Service",
		},
		"a dependent that is deleted": {
			before: running("1", object{"Name": showing(ref("Service"))}), after: running("2", nil), want: "update Service",
		},
		"a name that moves to a new distribution": {
			before: resources(object{"Name": showing("balancer")}), after: distributing(object{"Name": showing(ref("Site"))}), want: "create Site",
		},
		"a new website": {after: distributing(object{
			"Name": showing(ref("Site")), "Grant": grant(ref("Site")),
			"Empty": dependingOn(customOf("S3AutoDeleteObjects", "1"), "Grant"), "Upload": customOf("CDKBucketDeployment", ref("Site")),
		})},
		"a check after the upload": {
			after: distributing(object{"Upload": customOf("CDKBucketDeployment", ref("Site")), "Smoke": dependingOn(customOf("Check", "1"), "Upload")}),
			want:  "create Site",
		},
		"handlers that only configure AWS": {after: distributing(object{
			"Keep": customOf("LogRetention", ref("Site")), "Notify": customOf("S3BucketNotifications", ref("Site")),
			"Export": customOf("CrossRegionExportWriter", ref("Site")), "Store": calling("SSM", "putParameter", ref("Site")),
		})},
		"a call that changes": {
			before: one("Store", calling("SSM", "putParameter", "old")), after: distributing(object{"Store": calling("SSM", "putParameter", ref("Site"))}),
		},
		"a call that may reach the site": {after: distributing(object{"Call": calling("Lambda", "invoke", ref("Site"))}), want: "create Site"},
		"a check after a call": {
			after: distributing(object{"Store": calling("SSM", "putParameter", ref("Site")), "Smoke": dependingOn(customOf("Check", "1"), "Store")}),
			want:  "create Site",
		},
		"a call after a service":    {after: running("1", object{"Store": calling("SSM", "putParameter", ref("Service"))}), want: "create Service"},
		"an upload after a service": {after: running("1", object{"Upload": dependingOn(customOf("CDKBucketDeployment", "1"), "Service")}), want: "create Service"},
		"a policy that the distribution needs": {
			before: resources(object{"One": topic(object{}), "Grant": grant("nobody")}), after: distributing(object{"Grant": grant(ref("Site"))}),
		},
		"a function that is replaced": {before: function("old"), after: function("new"), want: "create Fn"},
		"a mapping that is added":     {before: one("Old", polling("old")), after: resources(object{"Old": polling("old"), "New": polling("new")})},
		"a mapping that takes over":   {before: one("Old", polling("old")), after: one("New", polling("new")), want: "create New"},
		"a mapping under --no-wait":   {before: one("Old", polling("old")), after: one("New", polling("new")), mode: provider.WaitNone, want: "create New"},
	} {
		w := newHotswapWorld(t, name)
		waits := recordFullWaits(w)
		if c.before != nil {
			w.succeeded(w.deploy(c.before))
			waits.take()
		}
		w.succeeded(w.deploy(c.after, func(o *request.Options) { o.Wait = c.mode }))
		same(w, "the full waits", c.want, waits.take())
	}
}

// versionedApp builds the stacks of an app in version "1" or "2".
type versionedApp func(w *world, v string) []appStack

func backend(v string) object { return publishing(running(v, nil), ref("Service")) }

// readingBackend is an app whose second stack has the given resources, and an import of the service.
func readingBackend(r func(v string) object) versionedApp {
	return func(_ *world, v string) []appStack {
		front := resources(with(object{"Name": showing(importOf("out"))}, r(v)))
		return []appStack{{name: "Back", template: backend(v)}, {name: "App", template: front, dependsOn: []string{"Back"}}}
	}
}

// withKid is an app with one nested stack, Kid.
func withKid(w *world, parent, inner, parameters object) []appStack {
	s := appStack{name: "App", template: parent}
	parent["Resources"].(object)["Kid"], s.nested = w.nesting(inner, parameters, nil)
	return []appStack{s}
}

func nestedBackend(v string) object {
	return with(running(v, nil), object{"Outputs": object{"Service": object{"Value": ref("Service")}, "Topic": object{"Value": ref("One")}}})
}

func withParameter(template object) object {
	return with(template, object{"Parameters": object{"P": text}})
}

func TestADeployWaitsOnlyIfSomethingInAnotherStackCanTell(t *testing.T) {
	checking := func(value any) func(string) object {
		return func(v string) object { return object{"Smoke": customOf("Check", []any{v, value})} }
	}
	moving := func(_ *world, v string) []appStack {
		from, to := running("1", nil), one("Other", showing("x"))
		if v == "2" {
			from, to = to, from
		}
		return []appStack{{name: "New", template: to}, {name: "App", template: from, dependsOn: []string{"New"}}}
	}
	usesParents := func(w *world, v string) []appStack {
		inner := withParameter(one("Service", typed("ECS::Service", object{"TaskDefinition": ref("P")})))
		return withKid(w, one("Topic"+v, topic(object{})), inner, object{"P": ref("Topic" + v)})
	}
	// The second stack reads an SSM parameter by its name.
	storing := func(writer func(value any) object) versionedApp {
		return func(w *world, v string) []appStack {
			w.ssm["/site"] = "name"
			back := one("One", topic(object{}))
			if v == "2" {
				back = distributing(object{"Store": writer(ref("Site"))})
			}
			front := one("Reader", customOf("Check", []any{v, ref("P")}))
			front["Parameters"] = object{"P": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/site"}}
			return []appStack{{name: "Back", template: back}, {name: "App", template: front, dependsOn: []string{"Back"}}}
		}
	}
	exporting := func(value any) object { return customOf("CrossRegionExportWriter", value) }
	putting := func(value any) object { return calling("ssm", "PutParameter", value) }
	for name, c := range map[string]struct {
		app  versionedApp
		mode provider.WaitMode
		want string
	}{
		"a check of an import":             {app: readingBackend(checking(importOf("out"))), want: "update Service"},
		"a check behind an importer":       {app: readingBackend(checking(ref("Name"))), want: "update Service"},
		"a check of a computed import":     {app: readingBackend(checking(object{"Fn::ImportValue": object{"Fn::Sub": "out"}})), want: "update Service"},
		"a check of an output":             {app: readingBackend(checking(object{"Fn::GetStackOutput": object{"StackName": "Back", "OutputName": "Out"}})), want: "update Service"},
		"a check that only comes later":    {app: readingBackend(checking("other"))},
		"a check of a cross-region export": {app: storing(exporting), want: "create Site"},
		"a check of a stored name":         {app: storing(putting), want: "create Site"},
		"a service that moves":             {app: moving, want: "create Service"},
		"a service that moves, --no-wait":  {app: moving, mode: provider.WaitNone},
		"the parent deletes what was used": {app: usesParents, want: "update Service"},
		"the parent deletes, --no-wait":    {app: usesParents, mode: provider.WaitNone},
		"a check of a nested output": {want: "update Service", app: func(w *world, v string) []appStack {
			return withKid(w, resources(checking(att("Kid", "Outputs.Service"))(v)), nestedBackend(v), nil)
		}},
		"a check of another nested output": {app: func(w *world, v string) []appStack {
			return withKid(w, resources(checking(att("Kid", "Outputs.Topic"))(v)), nestedBackend(v), nil)
		}},
		"a reader of a nested output that stays": {app: func(w *world, v string) []appStack {
			return withKid(w, one("Name", showing(att("Kid", "Outputs.Service"))), nestedBackend(v), nil)
		}},
		"a check after a nested stack": {want: "update Service", app: func(w *world, v string) []appStack {
			return withKid(w, one("Smoke", dependingOn(customOf("Check", v), "Kid")), nestedBackend(v), nil)
		}},
		"a nested check of a parameter": {want: "update Service", app: func(w *world, v string) []appStack {
			return withKid(w, running(v, nil), withParameter(resources(checking(ref("P"))(v))), object{"P": ref("Service")})
		}},
		"a nested check of something else": {app: func(w *world, v string) []appStack {
			inner := withParameter(resources(with(checking("other")(v), object{"Name": showing(ref("P"))})))
			return withKid(w, running(v, nil), inner, object{"P": ref("Service")})
		}},
		"a nested stack deletes what was used": {want: "update Service", app: func(w *world, v string) []appStack {
			inner := with(one("Topic"+v, topic(object{})), object{"Outputs": object{"Out": object{"Value": ref("Topic" + v)}}})
			return withKid(w, one("Service", typed("ECS::Service", object{"TaskDefinition": att("Kid", "Outputs.Out")})), inner, nil)
		}},
		"a producer deletes what was used": {want: "update Service", app: func(_ *world, v string) []appStack {
			user := resources(object{"Service": typed("ECS::Service", object{"TaskDefinition": importOf("out")}), "Other": showing(v)})
			return []appStack{
				{name: "Back", template: publishing(one("Topic"+v, topic(object{})), ref("Topic"+v))}, {name: "App", template: user, dependsOn: []string{"Back"}},
			}
		}},
	} {
		w := newHotswapWorld(t, name)
		waits := recordFullWaits(w)
		w.succeeded(w.deployAll(c.app(w, "1")...))
		waits.take()
		w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: c.app(w, "2"), options: request.Options{Wait: c.mode}})))
		same(w, "the full waits", c.want, waits.take())
	}
}

func TestAStackThatIsComparedOnlyInItsRunMayHaveAnything(t *testing.T) {
	// The condition needs the ID of a new resource.
	undecided := func(template object) object {
		template["Resources"].(object)["Maybe"] = with(topic(object{}), object{"Condition": "On"})
		return with(withParameter(template), object{"Conditions": object{"On": object{"Fn::Equals": []any{ref("P"), "x"}}}})
	}
	for name, c := range map[string]struct {
		parent, inner object
		want          string
	}{
		"it may check a service": {running("1", object{"Name": showing(ref("Service"))}), resources(object{}), "create Service"},
		"it may have a service": {
			resources(object{"Name": topic(object{}), "Smoke": customOf("Check", att("Kid", "Outputs.Service"))}), nestedBackend("1"), "create Service",
		},
		"nothing follows it": {one("Name", topic(object{})), nestedBackend("1"), ""},
	} {
		w := newHotswapWorld(t, name)
		waits := recordFullWaits(w)
		w.succeeded(w.deployAll(withKid(w, c.parent, undecided(c.inner), object{"P": ref("Name")})...))
		same(w, "the full waits", c.want, waits.take())
	}
}

func TestARollbackWaitsForANestedServiceBeforeItDeletesWhatThatHasUsed(t *testing.T) {
	w := newHotswapWorld(t)
	waits := recordFullWaits(w)
	inner := withParameter(one("Service", typed("ECS::Service", object{"TaskDefinition": ref("P")})))
	w.succeeded(w.deployAll(withKid(w, one("One", topic(object{})), inner, object{"P": ref("One")})...))
	w.cloud.script("create Bad", script{fails: failsFirst()})
	parent := resources(object{"One": topic(object{}), "Two": topic(object{}), "Bad": dependingOn(topic(object{}), "Kid")})
	w.failed(w.deployAll(withKid(w, parent, inner, object{"P": ref("Two")})...), unstable())
	same(w, "the full waits", "update Service", waits.take())
}

// unstable: the run of the stack App names these resources as not stable.
func unstable(want ...string) so {
	return func(w *world, h runlog.Header) string {
		if h.Kind != runlog.KindStack {
			h = w.children(h.RunID)["App"]
		}
		got := collections.Map(h.Unstable, func(u runlog.Unstable) string { return u.Stack + "/" + u.LogicalID })
		return unlike("the unstable resources", strings.Join(want, ", "), strings.Join(got, ", "))
	}
}

func TestTheResultNamesTheResourcesThatAreNotStable(t *testing.T) {
	w := newHotswapWorld(t)
	recordFullWaits(w)
	w.cloud.script("create Bad", script{fails: refuses(never, provider.KindInvalid, "Invalid", "no")})
	failing := object{"Bad": dependingOn(topic(object{}), "Service")}
	w.failed(w.deploy(running("1", failing)), unstable())
	w.succeeded(w.deploy(running("1", nil)), unstable("App/Service"))
	w.succeeded(w.deploy(running("1", nil)), unstable())
	w.failed(w.deploy(running("2", failing)), unstable("App/Service"))
	full := func(o *request.Options) { o.Wait = provider.WaitFull }
	w.failed(w.deploy(running("2", failing), full), unstable())
	w.succeeded(w.deploy(running("2", nil), full), unstable())

	w = newHotswapWorld(t, "nested")
	recordFullWaits(w)
	for _, v := range []string{"1", "2", "3"} {
		w.succeeded(w.deployAll(withKid(w, resources(object{}), nestedBackend(v), nil)...), unstable("App~Kid/Service"))
	}
}
