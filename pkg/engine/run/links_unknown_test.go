package run_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// lookup is a custom resource whose attribute Value is not known before it is created. It then has the given value.
func lookup(value string) object {
	return resourceOfType("Custom::Lookup", object{"ServiceToken": firstHandler, "Returns": value})
}

// answerLookups makes the handler of lookup return its value.
func (w *world) answerLookups() {
	around := w.cloud.around
	w.cloud.around = func(ctx context.Context, step string, req provider.Request, do try) (provider.Progress, error) {
		p, err := around(ctx, step, req, do)
		if req.Type == "Custom::Lookup" {
			p.Attributes = object{"Value": req.Properties["Returns"]}
		}
		return p, err
	}
}

// nestIn adds a nested stack with the parameter P to a stack.
func (w *world) nestIn(s *appStack, id string, inner object, parameter any) {
	template := resources(collections.Merge(inner, object{id + "Filler": showing("x")}))
	template["Parameters"] = object{"P": text}
	kid, nested := w.nesting(template, object{"P": parameter}, nil)
	s.nested = collections.Merge(s.nested, map[string]request.Nested{id: nested["Kid"]})
	s.template["Resources"].(object)[id] = kid
}

func filled(name string, r object, dependsOn ...string) appStack {
	return appStack{name: name, template: resources(collections.Merge(r, object{name + "Filler": showing("x")})), dependsOn: dependsOn}
}

func membersOf(group, users any) object {
	return resourceOfType("AWS::IAM::UserToGroupAddition", object{"GroupName": group, "Users": users})
}

func manifestOf(objects any) object {
	return resourceOfType("Custom::AWSCDK-EKS-KubernetesResource", object{"ServiceToken": firstHandler, "ClusterName": "c", "Manifest": objects})
}

func joined(parts ...any) object { return object{"Fn::Join": []any{"", parts}} }

func TestALinkStaysIfItMovesToValuesThatThePlanDoesNotKnow(t *testing.T) {
	const shop = `[{"kind":"Namespace","metadata":{"name":"shop"}}]`
	value := att("Lookup", "Value")
	member := membersOf("admins", []any{"ann"})
	for name, c := range map[string]struct {
		kind, returns string
		old, moved    object
	}{
		"an attribute":     {"a membership", "admins", member, membersOf(value, []any{"ann"})},
		"an import":        {"a membership", "admins", member, membersOf(importOf("out"), []any{"ann"})},
		"a whole list":     {"a membership", "ann", member, membersOf("admins", object{"Fn::Split": []any{",", value}})},
		"a whole manifest": {"a manifest", shop, manifestOf(shop), manifestOf(value)},
		"a name in a manifest": {
			"a manifest", "shop", manifestOf(shop), manifestOf(joined(`[{"kind":"Namespace","metadata":{"name":"`, value, `"}}]`)),
		},
	} {
		for _, dependsOn := range [][]string{nil, {"Old"}} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				exists := w.watchLink(linkKinds()[c.kind])
				w.answerLookups()
				w.succeeded(w.deployAll(filled("Old", object{"Link": c.old})))

				giver := appStack{name: "Giver", template: publishing(one("Given", lookup(c.returns)), att("Given", "Value"))}
				moved := object{"Lookup": lookup(c.returns), "Moved": c.moved}
				failing := collections.Merge(moved, object{"Bad": with(showing("x"), object{"DependsOn": []any{"Moved"}})})

				w.failed(w.deployAll(filled("Old", nil), giver, filled("New", failing, dependsOn...)))
				same(w, "the link exists after a rollback", true, *exists)

				giver.template = publishing(one("Again", lookup(c.returns)), att("Again", "Value"))
				w.succeeded(w.deployAll(filled("Old", nil), giver, filled("New", moved, dependsOn...)))
				same(w, "the link exists after the move", true, *exists)
			})
		}
	}
}

// withUndecidedKid returns a stack whose nested stack can't be compared, because a condition needs the attribute of a new resource.
func (w *world) withUndecidedKid(name, lookupID string, outer, inner object) appStack {
	template := resources(collections.Merge(inner, object{"KidFiller": with(showing("x"), object{"Condition": "C"})}))
	template["Parameters"] = object{"P": text}
	template["Conditions"] = object{"C": object{"Fn::Equals": []any{ref("P"), "x"}}}
	kid, nested := w.nesting(template, object{"P": att(lookupID, "Value")}, nil)

	s := filled(name, collections.Merge(outer, object{lookupID: lookup("x"), "Kid": kid}))
	s.nested = nested
	return s
}

func TestALinkStaysIfItLeavesAStackThatCantBeCompared(t *testing.T) {
	link := manifestOf(`[{"kind":"Namespace","metadata":{"name":"shop"}}]`)
	for _, dependsOn := range [][]string{nil, {"Old"}} {
		w := newWorld(t)
		exists := w.watchLink(linkKinds()["a manifest"])
		w.answerLookups()
		w.succeeded(w.deployAll(w.withUndecidedKid("Old", "First", nil, object{"Link": link})))

		w.succeeded(w.deployAll(w.withUndecidedKid("Old", "Second", nil, nil), filled("New", object{"Moved": link}, dependsOn...)))

		same(w, "the link exists after the move", true, *exists)
	}
}

func TestALinkCantLeaveAnUncomparedStackForItsOwnFamily(t *testing.T) {
	link := manifestOf(`[{"kind":"Namespace","metadata":{"name":"shop"}}]`)
	w := newWorld(t)
	w.answerLookups()
	w.succeeded(w.deployAll(w.withUndecidedKid("App", "First", nil, object{"Link": link})))

	h := w.deployAll(w.withUndecidedKid("App", "Second", object{"Moved": link}, nil))

	w.failed(h, says("Link of stack App~Kid might remove what Moved adds"))
	w.succeeded(w.deployAll(w.withUndecidedKid("App", "Second", nil, nil)))
	w.succeeded(w.deployAll(w.withUndecidedKid("App", "Second", object{"Moved": link}, nil)))
}

func TestALinkIsRemovedIfTheUnknownValuesTurnOutToDiffer(t *testing.T) {
	w := newWorld(t)
	w.answerLookups()
	chart := func(release any) object {
		return resourceOfType("Custom::AWSCDK-EKS-HelmChart", object{"ServiceToken": firstHandler, "ClusterName": "c", "Release": release})
	}
	w.succeeded(w.deployAll(filled("Old", object{"Link": chart("shop")})))

	h := w.deployAll(filled("Old", nil), filled("New", object{"Lookup": lookup("blog"), "Other": chart(att("Lookup", "Value"))}))

	w.succeeded(h, calls("create Lookup", "create NewFiller", "create Other", "delete Link"))
}

func TestALinkCantMoveToUnknownValuesInItsOwnFamily(t *testing.T) {
	member := membersOf("admins", []any{"ann"})
	account := func(name string) object {
		return manifestOf(joined(`[{"kind":"ServiceAccount","metadata":{"name":"`+name+`","annotations":{"role":"`, ref("P"), `"}}}]`))
	}
	web := manifestOf(`[{"kind":"ServiceAccount","metadata":{"name":"web"}}]`)
	for name, c := range map[string]struct {
		old, added object
		passed     any
		refused    bool
	}{
		"an attribute":     {member, membersOf("admins", []any{ref("P")}), att("Lookup", "Value"), true},
		"another group":    {member, membersOf("devs", []any{ref("P")}), att("Lookup", "Value"), false},
		"a new user":       {member, membersOf("admins", []any{ref("P")}), ref("User"), false},
		"the same object":  {web, account("web"), ref("User"), true},
		"another object":   {web, account("api"), att("Lookup", "Value"), false},
		"a whole manifest": {web, manifestOf(ref("P")), att("Lookup", "Value"), true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.answerLookups()
			w.succeeded(w.deployAll(filled("App", object{"Link": c.old})))
			after := filled("App", object{"Lookup": lookup("bob"), "User": resourceOfType("AWS::IAM::User", object{})})
			w.nestIn(&after, "Kid", object{"Added": c.added}, c.passed)

			if c.refused {
				w.failed(w.deployAll(after), says("Link of stack App might remove what Added adds"))
				w.succeeded(w.deployAll(filled("App", nil)))
			}
			w.succeeded(w.deployAll(after))
		})
	}
}

// watchNotifications makes the request of Owner take a while. The function that it returns reports whether that of Added came afterwards.
func (w *world) watchNotifications() func() bool {
	const takes = 10 * time.Minute
	var mu sync.Mutex
	began := map[string]time.Time{}
	w.cloud.script("create Owner", script{takes: takes})
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		mu.Lock()
		began[req.LogicalID] = w.cloud.clk.Now()
		mu.Unlock()
		return do()
	}
	w.answerLookups()
	return func() bool { return began["Added"].Sub(began["Owner"]) >= takes }
}

func notifyingOf(bucket any, managed bool) object {
	return resourceOfType("Custom::S3BucketNotifications", object{"ServiceToken": firstHandler, "BucketName": bucket, "Managed": managed})
}

func TestANewSubscriberWaitsForEachOwnerThatMayWriteItsBucket(t *testing.T) {
	owner := object{"Owner": notifyingOf("uploads", true)}
	ownBucket := object{"Bucket": resourceOfType("AWS::S3::Bucket", object{}), "Owner": notifyingOf(ref("Bucket"), true)}
	unknown := object{"Lookup": lookup("uploads"), "Added": notifyingOf(att("Lookup", "Value"), false)}
	passed := object{"Added": notifyingOf(ref("P"), false)}
	family := func(outer object, nested map[string]object, parameter any) func(*world) []appStack {
		return func(w *world) []appStack {
			s := filled("App", outer)
			for id, inner := range nested {
				w.nestIn(&s, id, inner, parameter)
			}
			return []appStack{s}
		}
	}

	for name, stacks := range map[string]func(*world) []appStack{
		"an unknown name":        func(*world) []appStack { return []appStack{filled("Worker", unknown), filled("Base", owner)} },
		"the same stack":         family(collections.Merge(owner, unknown), nil, nil),
		"a nested subscriber":    family(owner, map[string]object{"Kid": passed}, "uploads"),
		"a new bucket":           family(ownBucket, map[string]object{"Kid": passed}, ref("Bucket")),
		"a nested owner":         family(unknown, map[string]object{"Kid": owner}, "x"),
		"both in a nested stack": family(nil, map[string]object{"Kid": collections.Merge(owner, passed)}, "uploads"),
		"two nested stacks":      family(nil, map[string]object{"One": passed, "Two": owner}, "uploads"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			waited := w.watchNotifications()

			w.succeeded(w.deployAll(stacks(w)...))

			same(w, "the subscriber has waited", true, waited())
		})
	}
}

func TestAnOwnerCantFollowASubscriberThatMayUseItsBucket(t *testing.T) {
	bucket := resourceOfType("AWS::S3::Bucket", object{"BucketName": "uploads"})
	owner := object{"Bucket": bucket, "Owner": notifyingOf(ref("Bucket"), true)}
	worker := filled("Worker", object{"Lookup": lookup("uploads"), "Added": notifyingOf(att("Lookup", "Value"), false)})

	for _, exists := range []bool{true, false} {
		w := newWorld(t)
		w.answerLookups()
		if exists {
			w.succeeded(w.deployAll(filled("Base", object{"Bucket": bucket})))
		}

		h := w.deployAll(worker, filled("Base", owner, "Worker"))

		same(w, "it is refused", exists, h.Failure.HasCode("slot_conflict"))
	}
}

func TestAnOwnerCantFollowASubscriberInItsNestedStack(t *testing.T) {
	w := newWorld(t)
	app := func(managed bool) appStack {
		s := filled("App", object{"Owner": with(notifyingOf("uploads", managed), object{"DependsOn": []any{"Kid"}})})
		w.nestIn(&s, "Kid", object{"Added": notifyingOf(ref("P"), false)}, "uploads")
		return s
	}

	w.failed(w.deployAll(app(true)), says("Owner would erase the notifications of Added of stack App~Kid"))
	w.succeeded(w.deployAll(app(false)))
}

func TestTwoResourcesCanSwapTheirLinksThroughUnknownValues(t *testing.T) {
	w := newWorld(t)
	w.answerLookups()
	stack := func(first, second string) appStack {
		return filled("App", object{
			"One": lookup(first), "Other": lookup(second),
			"First":  with(membersOf(att("One", "Value"), []any{"ann"}), object{"DependsOn": "Other"}),
			"Second": with(membersOf(att("Other", "Value"), []any{"ann"}), object{"DependsOn": "One"}),
		})
	}
	w.succeeded(w.deployAll(stack("admins", "readers")))

	around := w.cloud.around
	w.cloud.around = func(ctx context.Context, step string, req provider.Request, do try) (provider.Progress, error) {
		if req.Type == "AWS::IAM::UserToGroupAddition" && len(jsonvalue.Items(req.Previous["Users"])) > 0 && req.Previous["GroupName"] != req.Properties["GroupName"] {
			t.Errorf("%s would remove the user from %s", req.LogicalID, req.Previous["GroupName"])
		}
		return around(ctx, step, req, do)
	}

	w.succeeded(w.deployAll(stack("readers", "admins")))
}
