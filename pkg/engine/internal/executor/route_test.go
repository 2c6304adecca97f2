package executor

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestWhichProviderAnOperationUses(t *testing.T) {
	const database = "AWS::RDS::DBInstance"
	recorded := func(action plan.Action, snapshot string) runstore.OperationInput {
		return runstore.OperationInput{Operation: plan.Operation{Action: action}, Route: provider.RouteCloudControl, FinalSnapshot: snapshot}
	}
	for name, c := range map[string]struct {
		input runstore.OperationInput
		op    runlog.Op
		want  provider.Route
	}{
		"a create that an earlier release has begun": {runstore.OperationInput{}, runlog.Op{Type: database, Status: runlog.OpRunning, Handle: &provider.Handle{Provider: "cloudcontrol"}}, provider.RouteCloudControl},
		"an update of what it has made":              {recorded(plan.ActionUpdate, ""), runlog.Op{Type: database}, provider.RouteCloudControl},
		"a type that leaves Cloud Control":           {recorded(plan.ActionUpdate, ""), runlog.Op{Type: "AWS::Glue::Job"}, provider.RouteSDK},
		"a deletion with options, although Cloud Control is preferred": {
			runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionDelete}, Route: provider.RouteSDK, CloudControl: true},
			runlog.Op{Type: "AWS::ECR::Repository"}, provider.RouteSDK,
		},
		"its deletion": {recorded(plan.ActionDelete, ""), runlog.Op{Type: "AWS::SQS::Queue"}, provider.RouteCloudControl},
		"a database's deletion that an earlier release has begun": {
			recorded(plan.ActionDelete, ""), runlog.Op{Type: database, Status: runlog.OpRunning, Handle: &provider.Handle{Provider: "cloudcontrol"}}, provider.RouteCloudControl,
		},
		"the same in a preview, which first turns the protection off": {
			recorded(plan.ActionDelete, ""), runlog.Op{Type: database, Status: runlog.OpRunning, Handle: &provider.Handle{Provider: "-unprotect-cloudcontrol"}}, provider.RouteCloudControl,
		},
		"its deletion with a snapshot":             {recorded(plan.ActionDelete, "last"), runlog.Op{Type: database}, provider.RouteSDK},
		"that of a type without a direct provider": {recorded(plan.ActionDelete, "last"), runlog.Op{Type: "AWS::Redshift::Cluster"}, provider.RouteCloudControl},
	} {
		if got := routeOf(c.input, c.op, &state.Resource{Properties: map[string]any{"EmptyOnDelete": true}}); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAPreviewsBucketInAStackOfItsOwnIsEmptiedByTheSDKProvider(t *testing.T) {
	const bucket = "AWS::S3::Bucket"
	type stub struct{ provider.Provider }
	sdk, cloudControl := &stub{}, &stub{}
	e := Executor{Providers: &provider.Registry{Direct: map[string]provider.Provider{bucket: sdk}, CloudControl: cloudControl}}
	before := &state.Resource{ResourceType: bucket, PhysicalID: "uploads", ProvisionedBy: string(provider.RouteCloudControl)}
	for dispose, want := range map[bool]provider.Provider{true: sdk, false: cloudControl} {
		input := runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionDelete}, OwnStack: true, Dispose: dispose}
		if own := e.ownStackOf(input, bucket, before, true); own == nil || own.Reader != want {
			t.Errorf("with Dispose %t, got %+v, which has the wrong provider", dispose, own)
		}
	}
}

func TestCloudFormationUpdatesAnHTTPAPIWithADocument(t *testing.T) {
	const api = "AWS::ApiGatewayV2::Api"
	before := &state.Resource{ResourceType: api, PhysicalID: "a1", ProvisionedBy: string(provider.RouteCloudControl)}
	for _, c := range []struct {
		action   plan.Action
		property string
		want     bool
	}{
		{plan.ActionUpdate, "Body", true}, {plan.ActionUpdate, "BodyS3Location", true}, {plan.ActionUpdate, "Name", false},
		{plan.ActionCreate, "Body", false}, {plan.ActionDelete, "Body", false},
	} {
		input := runstore.OperationInput{Operation: plan.Operation{Action: c.action}, Properties: map[string]any{c.property: "v"}}
		if got := needsCloudFormation(input, runlog.Op{Type: api}, before, provider.RouteCloudControl); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestCloudFormationIsNoWayOutForAMissingType(t *testing.T) {
	for code, advised := range map[string]bool{"UnsupportedActionException": true, "TypeNotFoundException": false} {
		op := failed(runlog.Op{Type: "AWS::EKS::Nodegroup"}, &provider.Error{Kind: provider.KindUnsupported, Code: code, Message: "no"})
		if isRejected(op) != advised {
			t.Errorf("whether %s is a rejection is not %t", code, advised)
		}
	}
}
