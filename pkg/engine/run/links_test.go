package run_test

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// linkForm is one way to declare a link. A form with an end adds properties to that resource, and any other is a resource of its own.
type linkForm struct {
	end, typeName string
	// properties gets a function that refers to an end. The link is declared if they have the property marker.
	properties func(to func(id string) any) object
	marker     string
}

// linkKind has the two ends of a link, and the ways to declare it.
type linkKind struct {
	ends  object
	forms []linkForm
}

func resourceOfType(typeName string, properties object) object {
	return object{"Type": typeName, "Properties": properties}
}

var anyPolicy = object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}}}

func listing(end, property, other string) linkForm {
	return linkForm{end: end, marker: property, properties: func(to func(string) any) object { return object{property: []any{to(other)}} }}
}

// inlineOrSeparate returns a link that is an item of a list of the resource A, or a resource that names A in the property target.
func inlineOrSeparate(end object, list, typeName, target string, item object) linkKind {
	return linkKind{object{"A": end}, []linkForm{
		{end: "A", marker: list, properties: func(func(string) any) object { return object{list: []any{item}} }},
		{typeName: typeName, marker: target, properties: func(to func(string) any) object { return collections.Merge(item, object{target: to("A")}) }},
	}}
}

func handlerLink(typeName, marker string, properties object) linkKind {
	properties["ServiceToken"] = firstHandler
	return linkKind{object{}, []linkForm{{typeName: typeName, marker: marker, properties: func(func(string) any) object { return properties }}}}
}

func linkKinds() map[string]linkKind {
	role := resourceOfType("AWS::IAM::Role", object{"AssumeRolePolicyDocument": anyPolicy})
	user := resourceOfType("AWS::IAM::User", object{})
	group := resourceOfType("AWS::IAM::Group", object{})
	attachment := func(holder object, list string) linkKind {
		ends := object{"A": holder, "B": resourceOfType("AWS::IAM::ManagedPolicy", object{"PolicyDocument": anyPolicy})}
		return linkKind{ends, []linkForm{listing("A", "ManagedPolicyArns", "B"), listing("B", list, "A")}}
	}

	return map[string]linkKind{
		"a membership": {object{"A": user, "B": group}, []linkForm{listing("A", "Groups", "B"), {
			typeName: "AWS::IAM::UserToGroupAddition", marker: "Users",
			properties: func(to func(string) any) object { return object{"GroupName": to("B"), "Users": []any{to("A")}} },
		}}},
		"a role's managed policy":  attachment(role, "Roles"),
		"a user's managed policy":  attachment(user, "Users"),
		"a group's managed policy": attachment(group, "Groups"),
		"an inline policy":         inlineOrSeparate(role, "Policies", "AWS::IAM::RolePolicy", "RoleName", object{"PolicyName": "p", "PolicyDocument": anyPolicy}),
		"a subscription": inlineOrSeparate(resourceOfType("AWS::SNS::Topic", object{}), "Subscription", "AWS::SNS::Subscription", "TopicArn",
			object{"Protocol": "email", "Endpoint": "ops@example.com"}),
		"a rule": inlineOrSeparate(resourceOfType("AWS::EC2::SecurityGroup", object{"GroupDescription": "d"}), "SecurityGroupIngress",
			"AWS::EC2::SecurityGroupIngress", "GroupId", object{"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"}),
		"a lifecycle hook": inlineOrSeparate(resourceOfType("AWS::AutoScaling::AutoScalingGroup", object{"MinSize": "0", "MaxSize": "1"}),
			"LifecycleHookSpecificationList", "AWS::AutoScaling::LifecycleHook", "AutoScalingGroupName",
			object{"LifecycleHookName": "drain", "LifecycleTransition": "autoscaling:EC2_INSTANCE_TERMINATING"}),
		"a volume": inlineOrSeparate(resourceOfType("AWS::EC2::Instance", object{"ImageId": "ami-1"}), "Volumes", "AWS::EC2::VolumeAttachment",
			"InstanceId", object{"VolumeId": "vol-1", "Device": "/dev/sdf"}),
		"an address": {object{"A": resourceOfType("AWS::EC2::EIP", object{})}, []linkForm{
			{end: "A", marker: "InstanceId", properties: func(func(string) any) object { return object{"InstanceId": "i-1"} }},
			{typeName: "AWS::EC2::EIPAssociation", marker: "InstanceId", properties: func(to func(string) any) object {
				return object{"AllocationId": to("A"), "InstanceId": "i-1"}
			}},
		}},
		"a capacity provider": {object{"A": resourceOfType("AWS::ECS::Cluster", object{})}, []linkForm{
			{end: "A", marker: "CapacityProviders", properties: func(func(string) any) object { return object{"CapacityProviders": []any{"FARGATE"}} }},
			{typeName: "AWS::ECS::ClusterCapacityProviderAssociations", marker: "CapacityProviders", properties: func(to func(string) any) object {
				return object{"Cluster": to("A"), "CapacityProviders": []any{"FARGATE"}, "DefaultCapacityProviderStrategy": []any{}}
			}},
		}},
		"a patch": handlerLink("Custom::AWSCDK-EKS-KubernetesPatch", "ApplyPatchJson",
			object{"ClusterName": "c", "ResourceNamespace": "default", "ResourceName": "deployment/web", "ApplyPatchJson": "{}"}),
		"a partition index": handlerLink("Custom::GluePartitionIndex", "IndexName", object{"DatabaseName": "d", "TableName": "t", "IndexName": "i"}),
		"a log policy":      handlerLink("Custom::CloudwatchLogResourcePolicy", "Delete", object{"Delete": `{"parameters":{"policyName":"p"}}`}),
		"a canary":          handlerLink("Custom::SyntheticsAutoDeleteUnderlyingResources", "CanaryName", object{"CanaryName": "c"}),

		"a delegation":  handlerLink("Custom::CrossAccountZoneDelegation", "ParentZoneId", object{"ParentZoneId": "Z1", "DelegatedZoneName": "dev.example.com"}),
		"a Helm chart":  handlerLink("Custom::AWSCDK-EKS-HelmChart", "Release", object{"ClusterName": "c", "Release": "r"}),
		"a restriction": handlerLink("Custom::VpcRestrictDefaultSG", "DefaultSecurityGroupId", object{"DefaultSecurityGroupId": "sg-1"}),
		"a manifest": handlerLink("Custom::AWSCDK-EKS-KubernetesResource", "Manifest",
			object{"ClusterName": "c", "Manifest": `[{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}]`}),
	}
}

// linkPlace says where a link is declared. stack and id apply only to a resource of its own.
type linkPlace struct {
	form      linkForm
	stack, id string
}

func (k linkKind) places() (places []linkPlace) {
	for _, f := range k.forms {
		if f.end != "" {
			places = append(places, linkPlace{f, "Base", f.end})
		} else {
			places = append(places, linkPlace{f, "Base", "Link"}, linkPlace{f, "Base", "Renamed"}, linkPlace{f, "Other", "Moved"})
		}
	}
	return places
}

// app returns two stacks that declare the link in the given places. If fails is true, Base fails after all its other changes.
func (k linkKind) app(fails bool, places ...linkPlace) []appStack {
	in := map[string]object{"Base": collections.Merge(k.ends, object{"Filler": showing("x")}), "Other": {"OtherFiller": showing("x")}}
	for _, p := range places {
		properties := p.form.properties(func(id string) any {
			if p.stack == "Other" {
				return object{"Fn::ImportValue": id}
			}
			return object{"Ref": id}
		})
		if end, inline := k.ends[p.id].(object); inline {
			in[p.stack][p.id] = resourceOfType(end["Type"].(string), collections.Merge(end["Properties"].(object), properties))
		} else {
			in[p.stack][p.id] = resourceOfType(p.form.typeName, properties)
		}
	}
	if fails {
		in["Base"]["Bad"] = collections.Merge(showing("x"), object{"DependsOn": slices.Sorted(maps.Keys(in["Base"]))})
	}

	outputs := object{}
	for id := range k.ends {
		outputs[id] = object{"Value": object{"Ref": id}, "Export": object{"Name": id}}
	}
	return []appStack{
		{name: "Base", template: object{"Resources": in["Base"], "Outputs": outputs}},
		{name: "Other", template: resources(in["Other"]), dependsOn: []string{"Base"}},
	}
}

// isExclusive reports whether a new resource of a type can neither be created while its link exists, nor take over another one's entry.
func isExclusive(typeName string) bool {
	return resourcetype.OnlyLinks(typeName) && resourcetype.LinksOf(typeName)[0].FailsIfPresent && !slot.Occupies(typeName)
}

// watchLink returns whether the link exists. As AWS's handlers do, a request adds what only its new properties have, and removes what only
// its previous ones have, whoever else declares that.
func (w *world) watchLink(k linkKind) *bool {
	var mu sync.Mutex
	exists := new(bool)
	w.strays = true // The scripted cloud has a resource for each declaration of the one link, also for those whose delete is left out.
	declares := func(properties object) bool {
		return slices.ContainsFunc(k.forms, func(f linkForm) bool { return properties[f.marker] != nil })
	}
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		mu.Lock()
		if *exists && req.Previous == nil && isExclusive(req.Type) {
			mu.Unlock()
			return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, NoEffect: true, Message: "the link exists already"}
		}
		if now := declares(req.Properties); now != declares(req.Previous) {
			if now && *exists && req.Type == "AWS::IAM::UserToGroupAddition" && req.Joined == nil {
				w.Errorf("%s would fail, because the user is in the group already", req.LogicalID)
			}
			*exists = now
		}
		mu.Unlock()
		return do()
	}
	return exists
}

func TestALinkStaysInForceWhereverItsDeclarationMoves(t *testing.T) {
	sample.Slow(t)
	for name, k := range linkKinds() {
		for _, from := range k.places() {
			for _, to := range k.places() {
				if from.id == to.id || from.id == "Renamed" || (to.id == "Renamed" && from.id != "Link") {
					continue
				}
				t.Run(name+" from "+from.id+" to "+to.id, func(t *testing.T) {
					t.Parallel()
					w := newWorld(t)
					exists := w.watchLink(k)
					w.succeeded(w.deployAll(k.app(false, from)...))

					w.failed(w.deployAll(k.app(true, to)...))
					same(w, "the link exists after a rollback", true, *exists)

					if from.form.end == "" && to.stack == "Base" && isExclusive(to.form.typeName) {
						w.failed(w.deployAll(k.app(false, to)...))
						same(w, "the link exists after a create that came before the delete", true, *exists)
						return
					}

					w.succeeded(w.deployAll(k.app(false, to)...))
					same(w, "the link exists after the move", true, *exists)

					w.succeeded(w.deployAll(k.app(false)...))
					same(w, "the link exists after its removal", false, *exists)
				})
			}
		}
	}
}

func TestAPolicyCantMoveIntoItsRoleAndChangeAtOnce(t *testing.T) {
	k := linkKinds()["an inline policy"]
	other := object{"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*"}}}
	changed := inlineOrSeparate(k.ends["A"].(object), "Policies", "AWS::IAM::RolePolicy", "RoleName", object{"PolicyName": "p", "PolicyDocument": other})
	for _, from := range []linkPlace{k.places()[1], k.places()[3]} {
		t.Run("from "+from.stack, func(t *testing.T) {
			w := newWorld(t)
			w.watchLink(k)
			w.succeeded(w.deployAll(k.app(false, from)...))

			w.failed(w.deployAll(changed.app(false, changed.places()[0])...), says("can't move into A and change in one deploy"))

			w.succeeded(w.deployAll(k.app(false, k.places()[0])...))
			w.succeeded(w.deployAll(changed.app(false, changed.places()[0])...))
		})
	}
}

func TestAStatementMovesIntoItsEventBusOnlyUnderAnotherID(t *testing.T) {
	bus := func(sid string) object {
		return one("Bus", resourceOfType("AWS::Events::EventBus", object{"Name": "orders", "Policy": object{"Statement": []any{object{"Sid": sid}}}}))
	}
	w := newWorld(t)
	w.succeeded(w.deploy(resources(object{
		"Bus":   resourceOfType("AWS::Events::EventBus", object{"Name": "orders"}),
		"Grant": resourceOfType("AWS::Events::EventBusPolicy", object{"EventBusName": object{"Ref": "Bus"}, "StatementId": "shop"}),
	})))

	w.failed(w.deploy(bus("shop")), says("removing Grant would also remove a statement of Bus"))
	w.succeeded(w.deploy(bus("shop2")))
}

func TestANewSubscriberWaitsForTheOwnerOfItsBucket(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(subscriber("Base", "1", true)))
	owner, worker := subscriber("Base", "2", true), subscriber("Worker", "1", false)

	waiting := owner
	waiting.dependsOn = []string{"Worker"}
	w.failed(w.deployAll(worker, waiting), says("Base would erase the notifications of Worker"))

	same(w, "the stacks at once", 1, w.atOnce(deploying(worker, owner)))
}

func TestALinkIsRemovedByTheLastStackThatDeclaresIt(t *testing.T) {
	k := linkKinds()["a membership"]
	inUser, inOther := k.places()[0], k.places()[3]
	w := newWorld(t)
	exists := w.watchLink(k)
	w.succeeded(w.deployAll(k.app(false, inUser, inOther)...))

	w.succeeded(w.deployAll(k.app(false, inOther)[0]))
	same(w, "the link exists after a deploy of the user's stack alone", true, *exists)

	w.succeeded(w.deployAll(k.app(false)...))
	same(w, "the link exists after its removal", false, *exists)
}

func TestADeleteLeavesTheKubernetesObjectsOfAnotherManifest(t *testing.T) {
	const shop, blog = `{"kind":"Namespace","metadata":{"name":"shop"}}`, `{"kind":"Namespace","metadata":{"name":"blog"}}`
	manifest := func(objects string) object {
		return resourceOfType("Custom::AWSCDK-EKS-KubernetesResource", object{"ServiceToken": firstHandler, "ClusterName": "c", "Manifest": "[" + objects + "]"})
	}
	w := newWorld(t)
	w.succeeded(w.deploy(one("Both", manifest(shop+","+blog))))
	requests := w.handlerRequests()

	w.succeeded(w.deploy(one("Shop", manifest(shop))))

	same(w, "the deleted objects", any("["+blog+"]"), (*requests)[len(*requests)-1].Previous["Manifest"])
}

func notifying(bucket string, managed bool) object {
	return resourceOfType("Custom::S3BucketNotifications", object{"ServiceToken": firstHandler, "BucketName": bucket, "Managed": managed})
}

func TestNoRequestErasesTheNotificationsOfAnotherResource(t *testing.T) {
	owner := notifying("uploads", true)
	changed := resourceOfType("Custom::S3BucketNotifications", collections.Merge(owner["Properties"].(object), object{"V": "2"}))
	subscribing := notifying("uploads", false)
	stack := func(name string, r object) appStack {
		return appStack{name: name, template: resources(collections.Merge(r, object{name + "Topic": showing("x")}))}
	}
	worker := stack("Worker", object{"Subscriber": subscribing})
	worker.dependsOn = []string{"Base"}

	for name, c := range map[string]struct {
		before, after object
		others        []appStack
		refused       bool
	}{
		"the owner gets notifications":         {nil, object{"N": owner}, []appStack{worker}, true},
		"the owner alone changes them":         {object{"N": owner}, object{"N": changed}, nil, true},
		"the owner removes them":               {object{"N": owner}, nil, []appStack{worker}, true},
		"one of two subscribers leaves":        {object{"N": subscribing, "M": subscribing}, object{"M": subscribing}, nil, true},
		"the owner changes something else":     {object{"N": owner}, object{"N": owner, "T": showing("x")}, []appStack{worker}, false},
		"the owner is renamed":                 {object{"N": owner}, object{"M": owner}, []appStack{worker}, false},
		"the owner follows the advice":         {object{"N": owner}, object{"N": subscribing}, []appStack{worker}, false},
		"a subscriber of another stack leaves": {object{"N": subscribing}, nil, nil, false},
		"both leave":                           {object{"N": owner}, nil, []appStack{stack("Worker", nil)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.succeeded(w.deployAll(stack("Base", c.before), worker))

			h := w.deployAll(append([]appStack{stack("Base", c.after)}, c.others...)...)

			same(w, "the deploy succeeds", !c.refused, h.Result == runlog.ResultSucceeded)
			same(w, "it is refused for the conflict", c.refused, h.Failure.HasCode("slot_conflict"))
		})
	}
}
