package conformance

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	sweep "github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/simulated"
)

// sandboxLab returns a test fixture that creates its resources in the sandbox.
func sandboxLab(t *testing.T) *lab {
	t.Helper()
	clk := clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
	s, err := sandbox.Open(context.Background(), t.TempDir(), sandbox.Options{Seed: 5, Clock: clk})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	endpoint, err := s.Serve()
	if err != nil {
		t.Fatal(err)
	}
	shared := sandbox.NewHTTPClient()
	t.Cleanup(shared.CloseIdleConnections)
	one := provider.Named{Provider: &simulated.Direct{Clock: clk, Client: func(account, region string) *sandbox.Client {
		return &sandbox.Client{Endpoint: endpoint, Account: account, Region: region, HTTP: shared}
	}}}
	all := map[string]provider.Provider{}
	for _, name := range schema.Names() {
		all[name] = one
	}
	l := &lab{
		clock: clk, wire: new(Recorder), account: "123456789012", region: "us-east-1", seed: "5eed5eed",
		yield: func(time.Duration) {},
		open:  func(typeName string) provider.Provider { return all[typeName] },
	}
	l.plain = map[string]func(map[string]any) (string, func() error, error){
		// The simulated AWS has no S3 objects, so this function creates nothing and only returns the bucket's name.
		"Archive": func(properties map[string]any) (string, func() error, error) {
			return sdk.Text(properties["BucketName"]), func() error { return nil }, nil
		},
		"Signal": func(map[string]any) (string, func() error, error) { return "one", func() error { return nil }, nil },
		"Definition": func(properties map[string]any) (string, func() error, error) {
			return sdk.Text(properties["Key"]), func() error { return nil }, nil
		},
		"Stream": func(properties map[string]any) (string, func() error, error) {
			arn := "arn:aws:dynamodb:us-east-1:123456789012:table/" + sdk.Text(properties["TableName"]) + "/stream/2026-03-01T12:00:00.000"
			return arn, func() error { return nil }, nil
		},
		"NextVersion": func(properties map[string]any) (string, func() error, error) {
			one := &life{lab: l}
			r, err := one.createResource(one.request("AWS::Lambda::Version", "Next", properties))
			if err != nil {
				return "", nil, err
			}
			return sdk.Text(r.attributes["Version"]), func() error {
				_, err := l.runStep(all["AWS::Lambda::Version"].Delete, one.removal("AWS::Lambda::Version", r))
				return err
			}, nil
		},
	}
	return l
}

// implied has, by resource type, required properties that a test case may leave out when it declares a resource that it depends on. Against
// an emulator, the function that creates that resource (lab.plain) supplies the values itself.
var implied = map[string]map[string]any{
	"AWS::ApiGatewayV2::Authorizer": {"AuthorizerType": "REQUEST", "Name": "implied"},
	"AWS::EC2::PrefixList":          {"AddressFamily": "IPv4", "PrefixListName": "implied"},
	"AWS::EC2::VPNGateway":          {"Type": "ipsec.1"},
}

// The sandbox's physical IDs, Ref values and attributes must have the formats that were recorded from each type's SDK provider.
func TestTheSandboxMatchesTheSDKProviders(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := readShapes()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range services.Coverage() {
		if !slices.ContainsFunc(cases, func(k Case) bool { return k.Type == c.Type && len(recorded[k.Name]) > 0 }) {
			t.Errorf("no shape of %s is recorded: run TestShapes at the emulators with SLIPWAY_TEST_UPDATE=1", c.Type)
		}
	}
	for _, c := range sweep.Of(t, cases) {
		t.Run(c.Name, func(t *testing.T) {
			if len(recorded[c.Name]) == 0 {
				t.Fatal("no shape is recorded: run TestShapes at the emulators with SLIPWAY_TEST_UPDATE=1")
			}
			one := &life{lab: sandboxLab(t), c: c}
			for i, n := range c.Needs {
				properties := maps.Clone(implied[n.Type])
				if properties == nil {
					continue
				}
				maps.Copy(properties, n.Properties)
				one.c.Needs[i].Properties = properties
			}
			if err := one.prepare(); err != nil {
				t.Fatal(err)
			}
			s, err := one.shapeOf("https://sqs.us-east-1.amazonaws.com")
			if err != nil {
				t.Fatal(err)
			}
			if err := one.deleteDependencies(); err != nil {
				t.Error(err)
			}
			found := s.differences(recorded[c.Name])
			for name, because := range c.Unlike {
				before := len(found)
				found = slices.DeleteFunc(found, func(d string) bool {
					return strings.HasPrefix(d, "the attribute "+name+" is") || strings.HasPrefix(d, "the physical "+name+" is")
				})
				if len(found) == before {
					t.Errorf("%s is as recorded, and the case says: %s", name, because)
				}
			}
			for _, d := range found {
				t.Error(d)
			}
		})
	}
}
