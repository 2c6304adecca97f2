//go:build emulators

package everyday

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/cli/internal/everyday/slow"
	"github.com/slipway-cdk/slipway/pkg/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

type object = map[string]any

// standIns answer for code that is not run here: Cloud Control's handlers, and the handlers of custom resources.
type standIns struct {
	*account
	// types are the resource types that a stand-in has served.
	types map[string]bool
	// cloud is Cloud Control. It is opened at the first call.
	cloud *sandbox.Sandbox
	// twins are the resources that exist on the emulator too, by their generated ID in the sandbox.
	twins map[string]twin
}

// twin is a resource on the emulator that other resources depend on.
type twin struct {
	id     string
	remove func() error
}

func newStandIns(a *account) standIns {
	return standIns{account: a, types: map[string]bool{}, twins: map[string]twin{}}
}

func (s *standIns) list() []string {
	if s.cloud == nil {
		return nil
	}
	var out []string
	for _, r := range must(s.cloud.List(s.t.Context(), sandbox.Filter{})) {
		out = append(out, "cloudcontrolapi "+r.Type+" "+r.Identifier)
	}
	return out
}

// serve reports whether it has answered the call.
func (s *standIns) serve(w http.ResponseWriter, r *http.Request, c slow.Call) bool {
	switch _, function, part := c.Function(); {
	case part == "invocations":
		s.handle(w, c, function)
	case c.String() == "ssm GetParameter" && c.Field("Name") == foreignParameter && len(s.writes) == 0:
		// The failing versions need a name that is taken only after the plan has checked it.
		faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, "ParameterNotFound", "")
	case c.String() == "sts GetCallerIdentity":
		fmt.Fprintf(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>%s</Account><UserId>AROA:test</UserId>
			<Arn>arn:aws:sts::%[1]s:assumed-role/%s/test</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>`, s.id, deployer)
	case c.Service == "cloudcontrolapi":
		if err := s.control(w, r, c); err != nil {
			faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, "InvalidRequestException", err.Error())
		}
	default:
		return false
	}
	return true
}

// handle is the handler of every custom resource. It does nothing, but fails as a real one does while its policy is not in force.
func (s *standIns) handle(w http.ResponseWriter, c slow.Call, function string) {
	s.types[c.Field("ResourceType")] = true
	response := object{
		"Status": "SUCCESS", "PhysicalResourceId": cmp.Or(c.Field("PhysicalResourceId"), c.Field("LogicalResourceId")),
		"StackId": c.Field("StackId"), "RequestId": c.Field("RequestId"), "LogicalResourceId": c.Field("LogicalResourceId"),
	}
	if s.slow.AwaitsPolicy(function) {
		response["Status"], response["Reason"] = "FAILED", "Command returned non-zero exit status 1."
	}
	// The emulators would reject the presigned URL itself, which is signed in the future.
	bucket, key, _ := strings.Cut(must(url.Parse(c.Field("ResponseURL"))).Path[1:], "/")
	must(s.s3().PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(must(json.Marshal(response)))}))
	_, _ = w.Write([]byte("null")) // it is a recorder
}

// control passes a call to the sandbox's Cloud Control. The caller sees the emulator's IDs of the resources that have a twin.
func (s *standIns) control(w http.ResponseWriter, r *http.Request, c slow.Call) error {
	if s.cloud == nil {
		s.cloud = must(sandbox.Open(s.t.Context(), s.t.TempDir(), sandbox.Options{Clock: s.clock}))
		s.t.Cleanup(func() { _ = s.cloud.Close() }) // nothing is in flight
	}
	body := string(c.Body)
	for id, twin := range s.twins {
		body = strings.ReplaceAll(body, twin.id, id)
		if c.Operation == "DeleteResource" && strings.HasPrefix(c.Field("Identifier"), twin.id) {
			if err := twin.remove(); err != nil {
				return err
			}
		}
	}
	r.Body = io.NopCloser(strings.NewReader(body))
	response := httptest.NewRecorder()
	s.cloud.ServeHTTP(response, r)
	if c.Operation == "CreateResource" {
		s.types[c.Field("TypeName")] = true
		if err := s.createTwins(c.Field("TypeName")); err != nil {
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

// createTwins creates the twins that the sandbox's resources of a type still lack.
func (s *standIns) createTwins(typeName string) error {
	for _, r := range must(s.cloud.List(s.t.Context(), sandbox.Filter{Type: typeName})) {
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

// create does what the handler of a type does to other resources, and returns how to revert that. It sets Id in the model.
func (s *standIns) create(typeName string, model object) (remove func() error, err error) {
	ctx, network := s.t.Context(), ec2.NewFromConfig(s.plain)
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

func (s *standIns) served() []string { return slices.Sorted(maps.Keys(s.types)) }
