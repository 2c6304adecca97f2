package conformance

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/services"
)

// standInName is the key of a shape that no emulator can record.
const standInName = "stand-in"

// standInCases are the cases with calls that neither emulator has. The value is true if neither can even create the resource, so that
// its shape is recorded here.
var standInCases = map[string]bool{
	"cloudwatch-anomalydetector": true, "dms-replicationinstance": true, "ec2-clientvpnendpoint": true,
	"ec2-clientvpntargetnetworkassociation": true, "ec2-networkinterfacepermission": true, "cloudfront-originaccessidentity": true,
	"dax-cluster": false, "elasticsearch-domain": false, "fsx-filesystem": false, "lakeformation-resource": false,
	"appscaling-policy-step": false, "ec2-route-endpoint": false, "logs-loggroup-policies": false, "glue-job": false, "glue-job-capacity": false,
}

// TestCasesThatNoEmulatorHas runs every check of the matrix against standIn. That shows that the providers survive lost responses and
// crashes, and send and read back every property. It does not show that AWS behaves like the stand-in.
func TestCasesThatNoEmulatorHas(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		recordsShape, ok := standInCases[c.Name]
		if !ok {
			continue
		}
		for _, k := range checks {
			t.Run(c.Name+"/"+k.name, func(t *testing.T) {
				l, service := standInLife(t, c)
				if err := k.run(l); err != nil {
					t.Fatal(err)
				}
				if err := l.clear(); err != nil || len(service.all) > 0 {
					t.Errorf("%d resources are left: %v", len(service.all), err)
				}
			})
		}
		if recordsShape {
			t.Run(c.Name+"/shape", func(t *testing.T) { checkStandInShape(t, c) })
		}
	}
}

func checkStandInShape(t *testing.T, c Case) {
	l, _ := standInLife(t, c)
	s, err := l.shapeOf("")
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := readShapes()
	if err != nil {
		t.Fatal(err)
	}
	if golden.Update() {
		recorded[c.Name] = map[string]shape{standInName: s}
		if err := recorded.write(); err != nil {
			t.Fatal(err)
		}
	}
	for _, d := range s.differences(recorded[c.Name]) {
		t.Errorf("%s: run with SLIPWAY_TEST_UPDATE=1", d)
	}
}

// standInLife prepares a case whose providers call a standIn. What the case needs of other types is only an ID.
func standInLife(t *testing.T, c Case) (*life, *standIn) {
	t.Helper()
	service := new(standIn)
	l := &life{c: c, lab: &lab{
		clock: clock.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), wire: new(direct.Recorder),
		account: "123456789012", region: "us-east-1", seed: "5eed5eed", yield: func(time.Duration) {},
		plain: map[string]func(map[string]any) (string, func() error, error){},
	}}
	cfg := aws.Config{
		Region: l.region, Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
		APIOptions: []func(*middleware.Stack) error{l.wire.Middleware, service.intercept},
	}
	providers := services.Providers(direct.Env{Clock: l.clock, Config: func(_, _ string) aws.Config { return cfg }})
	maps.DeleteFunc(providers, func(name string, _ provider.Provider) bool {
		return !slices.Contains([]string{c.Type, "AWS::EC2::ClientVpnEndpoint"}, name)
	})
	l.open = func(typeName string) provider.Provider { return providers[typeName] }
	for _, n := range c.Needs {
		l.plain[n.Type] = func(map[string]any) (string, func() error, error) {
			return service.neededID(n.Type), func() error { return nil }, nil
		}
	}
	if err := l.prepare(); err != nil {
		t.Fatal(err)
	}
	l.wire.Reset()
	return l, service
}

// neededID returns a new ID for a resource that a case needs. It has AWS's format where a provider parses it.
func (s *standIn) neededID(typeName string) string {
	switch typeName {
	case "AWS::EC2::VPCEndpoint":
		return s.id("vpce-")
	case "AWS::ApplicationAutoScaling::ScalableTarget":
		return s.id("table/") + "|dynamodb:table:ReadCapacityUnits|dynamodb"
	}
	return s.id("need-")
}

// intercept responds to each call in place of the transport, after the SDK has validated, serialized and signed its input.
func (s *standIn) intercept(stack *middleware.Stack) error {
	var input any
	keep := middleware.InitializeMiddlewareFunc("KeepInput",
		func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
			input = in.Parameters
			return next.HandleInitialize(ctx, in)
		})
	answer := middleware.DeserializeMiddlewareFunc("StandIn",
		func(ctx context.Context, _ middleware.DeserializeInput, _ middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
			if in, untyped := input.(doc); untyped {
				serve := s.scalingPolicies
				if awsmiddleware.GetServiceID(ctx) == "Glue" {
					serve = s.glueJobs
				}
				out, err := serve(awsmiddleware.GetOperationName(ctx), direct.Tree(in))
				return middleware.DeserializeOutput{Result: out}, middleware.Metadata{}, err
			}
			for _, service := range []func(any, doc) (any, error){
				s.clientVPN, s.interfacePermissions, s.anomalyDetectors, s.dms, s.dax, s.elasticsearch, s.fsx, s.lakeFormation, s.routes, s.logGroups,
				s.originAccessIdentities,
			} {
				if out, err := service(input, direct.Filled(direct.Tree(input), nil)); out != nil || err != nil {
					return middleware.DeserializeOutput{Result: out}, middleware.Metadata{}, err
				}
			}
			panic(fmt.Sprintf("the stand-in does not have %T", input))
		})
	if err := stack.Initialize.Add(keep, middleware.After); err != nil {
		return err
	}
	return stack.Deserialize.Add(answer, middleware.Before)
}
