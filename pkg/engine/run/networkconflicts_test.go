package run_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// conflictsAre checks the severity, the stack, the logical ID and the property of each network conflict that a run reports.
func conflictsAre(want ...string) so {
	return func(_ *world, h runlog.Header) string {
		var got []string
		for _, d := range h.Diagnostics {
			if d.Code == "network_conflict" {
				got = append(got, fmt.Sprintf("%s %s/%s %s", d.Severity, d.Stack, d.LogicalID, d.Path))
			}
		}
		return unlike("the conflicts", want, got)
	}
}

func subnetOf(vpc, block any) object {
	return typed("EC2::Subnet", object{"VpcId": vpc, "CidrBlock": block})
}

// vpcWith has a VPC and the given resources.
func vpcWith(more object) object {
	return with(object{"Vpc": typed("EC2::VPC", object{"CidrBlock": "10.0.0.0/16"})}, more)
}

func (w *world) deployResources(r object, options request.Options) runlog.Header {
	w.Helper()
	w.cloud.forget()
	return w.finish(w.submitApp(app{command: runlog.CommandDeploy, options: options, stacks: []appStack{{name: "App", template: resources(r)}}}))
}

// networkEdit is a deploy of after over before. conflict is what conflictsAre expects, or "".
type networkEdit struct {
	before, after object
	options       request.Options
	conflict      string
}

func checkNetworkEdits(t *testing.T, edits map[string]networkEdit) {
	for name, e := range edits {
		w := newWorld(t, name)
		w.strays = true // Some edits retain a resource.
		w.succeeded(w.deployResources(e.before, request.Options{}))

		e.options.ForceStatefulRecreation = true
		h := w.deployResources(e.after, e.options)
		switch {
		case e.conflict == "":
			w.succeeded(h, conflictsAre())
		case strings.HasPrefix(e.conflict, "error"):
			w.failed(h, conflictsAre(e.conflict), unbegun)
		default:
			w.succeeded(h, conflictsAre(e.conflict))
		}
	}
}

func TestASubnetMustNotOverlapADeployedOne(t *testing.T) {
	wide, narrow := subnetOf(ref("Vpc"), "10.0.0.0/18"), subnetOf(ref("Vpc"), "10.0.0.0/19")
	deployed := vpcWith(object{"A": wide})
	inZone := func(zone string) object {
		return vpcWith(object{"A": typed("EC2::Subnet", object{"VpcId": ref("Vpc"), "CidrBlock": "10.0.0.0/18", "AvailabilityZone": zone})})
	}
	retained := with(subnetOf(ref("Vpc"), "10.0.0.0/18"), object{"DeletionPolicy": "Retain"})
	otherVPC := typed("EC2::VPC", object{"CidrBlock": "10.0.0.0/17"})
	const refused, warned = "error App/B Properties.CidrBlock", "warning App/B Properties.CidrBlock"

	checkNetworkEdits(t, map[string]networkEdit{
		"a subnet shrinks":             {before: vpcWith(object{"B": wide}), after: vpcWith(object{"B": narrow}), conflict: refused},
		"the old subnet is removed":    {before: deployed, after: vpcWith(object{"B": narrow}), conflict: refused},
		"the old subnet is retained":   {before: vpcWith(object{"A": retained}), after: vpcWith(object{"B": narrow}), conflict: refused},
		"the VPC is not in the stack":  {before: object{"A": subnetOf("vpc-1", "10.0.0.0/18")}, after: object{"B": subnetOf("vpc-1", "10.0.0.0/19")}, conflict: refused},
		"the new block is free":        {before: deployed, after: vpcWith(object{"A": subnetOf(ref("Vpc"), "10.0.64.0/18")})},
		"the VPC is replaced":          {before: deployed, after: object{"Vpc": otherVPC, "A": narrow}},
		"the subnet gets a new VPC":    {before: deployed, after: vpcWith(object{"Other": otherVPC, "A": subnetOf(ref("Other"), "10.0.0.0/19")})},
		"the subnet gets another VPC":  {before: deployed, after: vpcWith(object{"A": subnetOf("vpc-2", "10.0.0.0/19")})},
		"the old one is deleted first": {before: inZone("a"), after: inZone("b"), options: request.Options{Replace: true}},
		"validation is off":            {before: deployed, after: vpcWith(object{"B": narrow}), options: request.Options{DisableValidation: true}, conflict: warned},
		"the VPC is unknown": {
			before: deployed, after: vpcWith(object{"T": topic(object{}), "B": subnetOf(att("T", "TopicName"), "10.0.0.0/19")}), conflict: warned,
		},
		"the block is unknown": {
			before: deployed, after: vpcWith(object{"T": topic(object{}), "B": subnetOf(ref("Vpc"), att("T", "TopicName"))}), conflict: warned,
		},
		"the block is unknown, and the others stay": {
			before: deployed, after: vpcWith(object{"A": wide, "T": topic(object{}), "B": subnetOf(ref("Vpc"), att("T", "TopicName"))}),
		},
	})
}

// subnetWorld has deployed the subnet A. The result overlaps it.
func subnetWorld(t *testing.T) (*world, object) {
	w := newWorld(t)
	w.cloud.script("create Vpc", script{id: "vpc-1"})
	w.succeeded(w.deployResources(vpcWith(object{"A": subnetOf(ref("Vpc"), "10.0.0.0/18")}), request.Options{}))
	return w, vpcWith(object{"B": subnetOf(ref("Vpc"), "10.0.0.0/19")})
}

func TestABlockIsFreeAfterASeparateDeploy(t *testing.T) {
	w, overlapping := subnetWorld(t)
	w.failed(w.deployResources(overlapping, request.Options{}), says("A has 10.0.0.0/18 in vpc-1"), advises("separate deploy"))

	w.succeeded(w.deployResources(vpcWith(nil), request.Options{}))
	w.succeeded(w.deployResources(overlapping, request.Options{}), conflictsAre())
}

func TestAFullVPCGetsTheAdviceToAddABlock(t *testing.T) {
	w := newWorld(t)
	halves := vpcWith(object{"A": subnetOf(ref("Vpc"), "10.0.0.0/17"), "B": subnetOf(ref("Vpc"), "10.0.128.0/17")})
	w.succeeded(w.deployResources(halves, request.Options{}))

	thirds := vpcWith(object{"A": subnetOf(ref("Vpc"), "10.0.0.0/17"), "C": subnetOf(ref("Vpc"), "10.0.128.0/18")})
	w.failed(w.deployResources(thirds, request.Options{}), advises("AWS::EC2::VPCCidrBlock"))
}

func TestVPCsAreComparedByPhysicalID(t *testing.T) {
	w, _ := subnetWorld(t)
	byID := object{"B": subnetOf("vpc-1", "10.0.0.0/19")}
	w.failed(w.deployResources(vpcWith(byID), request.Options{}), conflictsAre("error App/B Properties.CidrBlock"))

	network := appStack{name: "App", template: resources(vpcWith(object{"A": subnetOf(ref("Vpc"), "10.0.0.0/18")}))}
	other := appStack{name: "Other", template: resources(byID), dependsOn: []string{"App"}}
	w.failed(w.deployAll(network, other), conflictsAre("error Other/B Properties.CidrBlock"), says("A of stack App"))

	network.template = resources(vpcWith(nil))
	w.succeeded(w.deployAll(network, other), conflictsAre())
}

func TestOnlyASubnetThatExistsIsInTheWay(t *testing.T) {
	for kind, want := range map[provider.Kind][]string{
		provider.KindNotFound:     nil,
		provider.KindAccessDenied: {"warning App/B Properties.CidrBlock"},
	} {
		w, overlapping := subnetWorld(t)
		w.cloud.unread = func(_ context.Context, req provider.Request) *provider.Error {
			if req.Type == "AWS::EC2::Subnet" {
				return &provider.Error{Kind: kind}
			}
			return nil
		}
		w.succeeded(w.deployResources(overlapping, request.Options{}), conflictsAre(want...))
	}
}

func TestASubnetWhoseDeleteHasFailedIsInTheWay(t *testing.T) {
	w, overlapping := subnetWorld(t)
	elsewhere := object{"A": subnetOf(ref("Vpc"), "10.0.64.0/18")}
	w.cloud.script("delete A", script{fails: fails(provider.KindInvalid)})
	w.partial(w.deployResources(vpcWith(elsewhere), request.Options{}))

	w.failed(w.deployResources(with(overlapping, elsewhere), request.Options{}), conflictsAre("error App/B Properties.CidrBlock"), says("the old A"))
}

func TestAStacksOwnRunChecksItsSubnets(t *testing.T) {
	w, overlapping := subnetWorld(t)
	w.cloud.forget()
	w.failed(w.deploy(resources(overlapping)), says("B would overlap a deployed subnet"), calls())
}

func TestADiffWarnsOfAnOverlap(t *testing.T) {
	w, overlapping := subnetWorld(t)
	h, _ := planRecursively(w, resources(overlapping), nil)
	w.succeeded(h, conflictsAre("warning App/B Properties.CidrBlock"))
}

func TestARevertIsNotRefusedForAnOverlap(t *testing.T) {
	w, overlapping := subnetWorld(t)
	revert := order{template: resources(overlapping), change: func(req *request.Request) { req.Stacks[0].Restore = &restore.Spec{Revert: true} }}
	w.succeeded(w.finish(w.submit(revert)))
}

func TestTheSubnetsOfANestedStackAreChecked(t *testing.T) {
	w := newWorld(t)
	family := func(vpcBlock, block string) appStack {
		kid, nested := w.nesting(with(one("A", subnetOf(ref("P"), block)), object{"Parameters": object{"P": text}}), object{"P": ref("Vpc")}, nil)
		vpc := typed("EC2::VPC", object{"CidrBlock": vpcBlock})
		return appStack{name: "App", template: resources(object{"Vpc": vpc, "Kid": kid}), nested: nested}
	}
	w.succeeded(w.deployAll(family("10.0.0.0/16", "10.0.0.0/18")))

	w.failed(w.deployAll(family("10.0.0.0/16", "10.0.0.0/19")), conflictsAre("error App~Kid/A Properties.CidrBlock"), unbegun)
	w.succeeded(w.deployAll(family("10.0.0.0/17", "10.0.0.0/19")))
}

func elb(kind string, properties object) object {
	return typed("ElasticLoadBalancingV2::"+kind, properties)
}

func forwardTo(group string) []any {
	return []any{object{"Type": "forward", "TargetGroupArn": ref(group)}}
}

func listenerOf(balancer string, port int, group string) object {
	return elb("Listener", object{"LoadBalancerArn": ref(balancer), "Port": port, "DefaultActions": forwardTo(group)})
}

func weightedRule(listener any, group string) object {
	action := object{"Type": "forward", "ForwardConfig": object{"TargetGroups": []any{object{"TargetGroupArn": ref(group)}}}}
	return elb("ListenerRule", object{"ListenerArn": listener, "Priority": 1, "Conditions": []any{object{"Field": "path-pattern"}}, "Actions": []any{action}})
}

func TestATargetGroupMustNotGetASecondLoadBalancer(t *testing.T) {
	// The listener Web of the load balancer One forwards to the target group Blue.
	site := func(changes ...object) object {
		r := object{
			"One": elb("LoadBalancer", object{}), "Two": elb("LoadBalancer", object{}), "Web": listenerOf("One", 80, "Blue"),
			"Blue": elb("TargetGroup", object{}), "Green": elb("TargetGroup", object{}),
		}
		for _, more := range changes {
			with(r, more)
		}
		return r
	}
	internal := object{"One": elb("LoadBalancer", object{"Scheme": "internal"})}
	named := func(scheme string) object {
		return object{"One": elb("LoadBalancer", object{"Name": "one", "Scheme": scheme})}
	}
	second := object{"Second": listenerOf("Two", 80, "Green")}
	rule := object{"Rule": weightedRule(ref("Web"), "Green")}
	shared := func(balancer, listener string) object {
		return weightedRule("arn:aws:elasticloadbalancing:eu-west-1:111122223333:listener/app/shared/"+balancer+"/"+listener, "Green")
	}
	const refused = "error App/Web Properties.DefaultActions"

	checkNetworkEdits(t, map[string]networkEdit{
		"the load balancer is replaced":      {before: site(), after: site(internal), conflict: refused},
		"the listener moves to another":      {before: site(), after: site(object{"Web": listenerOf("Two", 80, "Blue")}), conflict: refused},
		"an update takes a group in use":     {before: site(second), after: site(second, object{"Web": listenerOf("One", 80, "Green")}), conflict: refused},
		"the old one is deleted first":       {before: site(named("internet-facing")), after: site(named("internal")), options: request.Options{Replace: true}},
		"the same one gets another listener": {before: site(), after: site(object{"Tls": listenerOf("One", 443, "Blue"), "Rule": weightedRule(ref("Tls"), "Blue")})},
		"the target group is new":            {before: site(), after: site(internal, object{"New": elb("TargetGroup", object{}), "Web": listenerOf("One", 80, "New")})},
		"the target group is replaced":       {before: site(), after: site(internal, object{"Blue": elb("TargetGroup", object{"Port": 81})})},
		"the target group is unused":         {before: site(), after: site(second)},
		"a rule is added to another": {
			before: site(second), after: site(second, object{"Rule": weightedRule(ref("Second"), "Blue")}), conflict: "error App/Rule Properties.Actions",
		},
		"a rule follows its load balancer": {
			before: site(rule), after: site(rule, internal, object{"Blue": elb("TargetGroup", object{"Port": 81})}), conflict: "error App/Rule Properties.Actions",
		},
		"the old listener is updated": {
			before: site(), after: site(object{"Web": listenerOf("One", 80, "Green"), "Second": listenerOf("Two", 80, "Blue")}),
			conflict: "warning App/Second Properties.DefaultActions",
		},
		"the load balancer is unknown": {
			before: site(), conflict: "warning App/Web Properties.DefaultActions",
			after: site(object{
				"Arn": typed("SSM::Parameter", object{"Type": "String", "Value": ref("One")}),
				"Web": elb("Listener", object{"LoadBalancerArn": att("Arn", "Value"), "Port": 8080, "DefaultActions": forwardTo("Blue")}),
			}),
		},
		"a rule moves within a shared one": {before: site(object{"Rule": shared("1", "a")}), after: site(object{"Rule": shared("1", "b")})},
		"a rule moves between shared ones": {
			before: site(object{"Rule": shared("1", "a")}), after: site(object{"Rule": shared("2", "b")}), conflict: "error App/Rule Properties.Actions",
		},
		"the load balancer of a rule is unknown": {
			before: site(rule), after: site(object{"Rule": weightedRule("elsewhere", "Green")}), conflict: "warning App/Rule Properties.Actions",
		},
	})
}

// CodeDeploy switches a listener to another target group.
func TestAListenerThatNoLongerForwardsToItsGroupRefusesNothing(t *testing.T) {
	w := newWorld(t)
	site := object{"One": elb("LoadBalancer", object{}), "Two": elb("LoadBalancer", object{}), "Blue": elb("TargetGroup", object{}), "Web": listenerOf("One", 80, "Blue")}
	w.succeeded(w.deployResources(site, request.Options{}))
	w.cloud.live[w.record("App").Resources["Web"].PhysicalID].Properties["DefaultActions"] = []any{object{"TargetGroupArn": "green"}}

	h := w.deployResources(with(site, object{"Second": listenerOf("Two", 80, "Blue")}), request.Options{})
	w.succeeded(h, conflictsAre("warning App/Second Properties.DefaultActions"))
}

// testdata/cost.txt counts the requests to the stores.
func TestADeployWithoutCloudControlMakesNoRequestForTheseChecks(t *testing.T) {
	w, registry := regionWorld(t)
	var reads atomic.Int32
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
		reads.Add(1)
		return nil
	}
	r := vpcWith(object{
		"A": subnetOf(ref("Vpc"), "10.0.0.0/18"), "One": elb("LoadBalancer", object{}), "Blue": elb("TargetGroup", object{}), "Web": listenerOf("One", 80, "Blue"),
	})
	w.succeeded(w.deployResources(r, request.Options{}))
	w.succeeded(w.deployResources(with(r, object{"B": subnetOf(ref("Vpc"), "10.0.64.0/18"), "Tls": listenerOf("One", 443, "Blue")}), request.Options{}))

	equal(t, int32(0), registry.requests.Load(), "the registry gets %d requests")
	equal(t, int32(0), reads.Load(), "the providers get %d reads")
}
