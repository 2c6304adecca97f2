//go:build emulators

package everyday

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	jsonpatch "github.com/evanphx/json-patch/v5"

	"github.com/slipway-cdk/slipway/cli/internal/everyday/slow"
	"github.com/slipway-cdk/slipway/pkg/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

type object = map[string]any

// standIns answer for code that is not run here: Cloud Control's handlers, and the handlers of custom resources.
type standIns struct {
	*account
	// types are the resource types that a stand-in has served.
	types map[string]bool
	// resources are those of Cloud Control, by type and identifier.
	resources map[[2]string]resource
}

type resource struct {
	model  object
	remove func() error
}

func newStandIns(a *account) standIns {
	return standIns{account: a, types: map[string]bool{}, resources: map[[2]string]resource{}}
}

func (s *standIns) list() []string {
	var out []string
	for key := range s.resources {
		out = append(out, "cloudcontrolapi "+key[0]+" "+key[1])
	}
	return out
}

// serve reports whether it has answered the call.
func (s *standIns) serve(w http.ResponseWriter, r *http.Request, c slow.Call) bool {
	switch _, function, part := c.Function(); {
	case part == "invocations":
		s.handle(w, c, function)
	case c.Service == "cloudcontrolapi":
		if answer, code := s.control(c); code != "" {
			faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, code, fmt.Sprint(answer["Message"]))
		} else {
			_, _ = w.Write(must(json.Marshal(answer))) // it is a recorder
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

// control is Cloud Control. It keeps what it is given, and creates for real what other resources depend on.
func (s *standIns) control(c slow.Call) (answer object, errorCode string) {
	typeName, id := c.Field("TypeName"), c.Field("Identifier")
	s.types[typeName] = true
	known, exists := s.resources[[2]string{typeName, id}]
	switch {
	case c.Operation == "CreateResource":
		var model object
		if err := json.Unmarshal([]byte(c.Field("DesiredState")), &model); err != nil {
			return object{"Message": err}, "InvalidRequestException"
		}
		remove, err := s.create(typeName, model)
		if err != nil {
			return object{"Message": err}, "InvalidRequestException"
		}
		id = identify(typeName, model, c.Field("ClientToken"))
		s.resources[[2]string{typeName, id}] = resource{model, remove}
	case !exists:
		return object{"Message": typeName + " " + id + " was not found"}, "ResourceNotFoundException"
	case c.Operation == "GetResource":
		return object{"TypeName": typeName, "ResourceDescription": object{"Identifier": id, "Properties": string(must(json.Marshal(known.model)))}}, ""
	case c.Operation == "UpdateResource":
		patched, err := must(jsonpatch.DecodePatch([]byte(c.Field("PatchDocument")))).Apply(must(json.Marshal(known.model)))
		if err == nil {
			clear(known.model)
			err = json.Unmarshal(patched, &known.model)
		}
		if err != nil {
			return object{"Message": err}, "InvalidRequestException"
		}
	case c.Operation == "DeleteResource":
		if known.remove != nil {
			if err := known.remove(); err != nil {
				return object{"Message": err}, "InvalidRequestException"
			}
		}
		delete(s.resources, [2]string{typeName, id})
	}
	operation := strings.ToUpper(strings.TrimSuffix(c.Operation, "Resource"))
	return object{"ProgressEvent": object{
		"TypeName": typeName, "Identifier": id, "RequestToken": c.Field("ClientToken"), "Operation": operation, "OperationStatus": "SUCCESS",
	}}, ""
}

// identify returns the primary identifier of a model, and makes up the parts that the model lacks.
func identify(typeName string, model object, token string) string {
	t, _ := schema.Lookup(typeName)
	var parts []string
	for _, name := range t.PrimaryIdentifier {
		if model[name] == nil {
			model[name] = token
		}
		parts = append(parts, fmt.Sprint(model[name]))
	}
	return strings.Join(parts, "|")
}

// create does what the handler of a type does to other resources, and returns how to revert that.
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
		model["VPNGatewayId"] = *out.VpnGateway.VpnGatewayId
		return func() error {
			return failure(network.DeleteVpnGateway(ctx, &ec2.DeleteVpnGatewayInput{VpnGatewayId: text("VPNGatewayId")}))
		}, nil
	case "AWS::SecretsManager::SecretTargetAttachment":
		model["Id"] = model["SecretId"]
	}
	return nil, nil
}

func failure[T any](_ T, err error) error { return err }

func (s *standIns) served() []string { return slices.Sorted(maps.Keys(s.types)) }
