// Package cloudcontrol is a fake Cloud Control service, for use alongside an AWS emulator. It stores its resources in the sandbox
// (Slipway's simulated AWS), where the emulator can't see them. If resources in the emulator depend on such a resource, a copy of it is
// therefore created in the emulator. That copy is called the resource's twin.
package cloudcontrol

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// StandIn is a fake Cloud Control service. It serves one call at a time.
type StandIn struct {
	t        testing.TB
	emulator aws.Config
	cloud    *sandbox.Sandbox
	// twins maps the ID of a sandbox resource to the resource's copy in the emulator.
	twins map[string]twin
}

// twin is a copy, in the AWS emulator, of a resource that this fake has created in the sandbox (Slipway's simulated AWS). The copy is
// needed because resources in the emulator depend on the resource, and the emulator can't see the sandbox.
type twin struct {
	id     string
	remove func() error
}

// Call is a request to Cloud Control whose body has been read.
type Call struct {
	Operation, TypeName, Identifier string
	Body                            []byte
}

// Open returns a fake Cloud Control service that has no resources. The fake is closed at the end of the test.
func Open(t testing.TB, emulator aws.Config, clk clock.Clock) (*StandIn, error) {
	cloud, err := sandbox.Open(t.Context(), t.TempDir(), sandbox.Options{Clock: clk})
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = cloud.Close() }) // No call is in progress when the test ends.
	return &StandIn{t: t, emulator: emulator, cloud: cloud, twins: map[string]twin{}}, nil
}

// List returns the resources that exist.
func (s *StandIn) List() ([]sandbox.Resource, error) {
	return s.cloud.List(s.t.Context(), sandbox.Filter{})
}

// Serve forwards a Cloud Control call to the sandbox (Slipway's simulated AWS). If a resource also has a copy in the AWS emulator, the
// caller sees the ID of that copy.
func (s *StandIn) Serve(w http.ResponseWriter, r *http.Request, c Call) error {
	body := string(c.Body)
	for id, twin := range s.twins {
		body = strings.ReplaceAll(body, twin.id, id)
		if c.Operation == "DeleteResource" && strings.HasPrefix(c.Identifier, twin.id) {
			if err := twin.remove(); err != nil {
				return err
			}
		}
	}
	r.Body = io.NopCloser(strings.NewReader(body))
	response := httptest.NewRecorder()
	s.cloud.ServeHTTP(response, r)
	if c.Operation == "CreateResource" {
		if err := s.createTwins(c.TypeName); err != nil {
			return err
		}
	}
	body = response.Body.String()
	for id, twin := range s.twins {
		body = strings.ReplaceAll(body, id, twin.id)
	}
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, err := io.WriteString(w, body)
	return err
}

// createTwins copies the sandbox's resources of the given type to the emulator, unless they have been copied already.
func (s *StandIn) createTwins(typeName string) error {
	resources, err := s.cloud.List(s.t.Context(), sandbox.Filter{Type: typeName})
	if err != nil {
		return err
	}
	for _, r := range resources {
		id, _, _ := strings.Cut(r.Identifier, "|")
		if _, exists := s.twins[id]; exists {
			continue
		}
		remove, err := s.create(typeName, r.Properties)
		if err != nil {
			return err
		}
		if remove != nil {
			s.twins[id] = twin{id: fmt.Sprint(r.Properties["Id"]), remove: remove}
		}
	}
	return nil
}

// create creates a resource in the emulator, as the type's create handler would, and sets the Id property of the resource model. It returns
// a function that removes the resource from the emulator.
func (s *StandIn) create(typeName string, model map[string]any) (remove func() error, err error) {
	ctx := s.t.Context()
	network := ec2.NewFromConfig(s.emulator)
	text := func(name string) *string { return new(fmt.Sprint(model[name])) }
	switch typeName {
	case "AWS::EC2::VPCCidrBlock":
		out, err := network.AssociateVpcCidrBlock(ctx, &ec2.AssociateVpcCidrBlockInput{VpcId: text("VpcId"), AmazonProvidedIpv6CidrBlock: new(true)})
		if err != nil {
			return nil, err
		}
		model["Id"] = *out.Ipv6CidrBlockAssociation.AssociationId
		return func() error {
			return failure(network.DisassociateVpcCidrBlock(ctx, &ec2.DisassociateVpcCidrBlockInput{AssociationId: text("Id")}))
		}, nil
	case "AWS::EC2::EgressOnlyInternetGateway":
		out, err := network.CreateEgressOnlyInternetGateway(ctx, &ec2.CreateEgressOnlyInternetGatewayInput{VpcId: text("VpcId")})
		if err != nil {
			return nil, err
		}
		model["Id"] = *out.EgressOnlyInternetGateway.EgressOnlyInternetGatewayId
		return func() error {
			return failure(network.DeleteEgressOnlyInternetGateway(ctx, &ec2.DeleteEgressOnlyInternetGatewayInput{EgressOnlyInternetGatewayId: text("Id")}))
		}, nil
	case "AWS::EC2::VPNGateway":
		out, err := network.CreateVpnGateway(ctx, &ec2.CreateVpnGatewayInput{Type: ec2types.GatewayTypeIpsec1})
		if err != nil {
			return nil, err
		}
		model["Id"] = *out.VpnGateway.VpnGatewayId
		return func() error {
			return failure(network.DeleteVpnGateway(ctx, &ec2.DeleteVpnGatewayInput{VpnGatewayId: text("Id")}))
		}, nil
	}
	return nil, nil
}

func failure[T any](_ T, err error) error { return err }
