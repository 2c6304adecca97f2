package conformance

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/sdkcalls"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// standInName is the key in shapes.json for results that were recorded from a fake service. Other results use the emulator's name.
const standInName = "stand-in"

// standInCases lists the test cases that need API calls that neither emulator implements, and that therefore run against a fake service.
// The value is true if neither emulator can even create the resource. The format of its ID and attributes is then recorded from the fake
// service too.
var standInCases = map[string]bool{
	"cloudwatch-anomalydetector": true, "dms-replicationinstance": true, "ec2-clientvpnendpoint": true,
	"ec2-clientvpntargetnetworkassociation": true, "ec2-networkinterfacepermission": true, "cloudfront-originaccessidentity": true,
	"dax-cluster": false, "elasticsearch-domain": false, "fsx-filesystem": false, "lakeformation-resource": false,
	"appscaling-policy-step": false, "ec2-route-endpoint": false, "logs-loggroup-policies": false, "glue-job": false, "glue-job-capacity": false,
}

// TestCasesThatNoEmulatorHas runs every conformance check against a fake service (sdkcalls.StandIn). The test shows that the providers
// survive lost responses and crashes, and that they send and read back every property. It does not show that AWS behaves like the fake.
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
				if err := l.deleteDependencies(); err != nil || service.Count() > 0 {
					t.Errorf("%d resources are left: %v", service.Count(), err)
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

// standInLife returns a fixture that runs a test case against a fake AWS service instead of an emulator. If the case depends on a resource
// that the fake does not cover, that resource gets only an ID and is not created.
func standInLife(t *testing.T, c Case) (*life, *sdkcalls.StandIn) {
	t.Helper()
	service := new(sdkcalls.StandIn)
	l := &life{c: c, lab: &lab{
		clock: clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), wire: new(Recorder),
		account: "123456789012", region: "us-east-1", seed: "5eed5eed", yield: func(time.Duration) {},
		plain: map[string]func(map[string]any) (string, func() error, error){},
	}}
	cfg := aws.Config{
		Region: l.region, Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
		APIOptions: []func(*middleware.Stack) error{l.wire.Middleware, service.Intercept},
	}
	providers := services.Providers(sdk.Env{Clock: l.clock, Config: func(_, _ string) aws.Config { return cfg }})
	maps.DeleteFunc(providers, func(name string, _ provider.Provider) bool {
		return !slices.Contains([]string{c.Type, "AWS::EC2::ClientVpnEndpoint"}, name)
	})
	l.open = func(typeName string) provider.Provider { return providers[typeName] }
	for _, n := range c.Needs {
		l.plain[n.Type] = func(map[string]any) (string, func() error, error) {
			return service.NeededID(n.Type), func() error { return nil }, nil
		}
	}
	if err := l.prepare(); err != nil {
		t.Fatal(err)
	}
	l.wire.Reset()
	return l, service
}
