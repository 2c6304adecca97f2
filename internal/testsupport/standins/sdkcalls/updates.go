package sdkcalls

import (
	"cmp"
	"fmt"
	"slices"

	logs "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// This file fakes the resource types that an AWS emulator can create but can't update.

// routes handles calls for routes that target VPC endpoints. EC2 reports the endpoint as the route's gateway.
func (s *StandIn) routes(input any, in doc) (any, error) {
	id := fmt.Sprint("route/", in["RouteTableId"], "/", in["DestinationCidrBlock"])
	target := doc{"GatewayId": in["VpcEndpointId"], "Origin": "CreateRoute", "State": "active"}
	switch typed := input.(type) {
	case *ec2.CreateRouteInput:
		if len(s.describe(id, doc{})) > 0 {
			return reject("RouteAlreadyExists")
		}
		s.add(id, in, target)
		return respond[ec2.CreateRouteOutput](doc{"Return": true})
	case *ec2.ReplaceRouteInput:
		return on[ec2.ReplaceRouteOutput](s, id, "InvalidParameterValue", changeWithSteps(target))
	case *ec2.DeleteRouteInput:
		return on[ec2.DeleteRouteOutput](s, id, "InvalidRoute.NotFound", s.removing)
	case *ec2.DescribeRouteTablesInput:
		table := doc{"RouteTableId": typed.RouteTableIds[0], "Routes": s.describe("route/"+typed.RouteTableIds[0], doc{})}
		return respond[ec2.DescribeRouteTablesOutput](doc{"RouteTables": []any{table}})
	}
	return nil, nil
}

func (s *StandIn) logGroups(input any, in doc) (any, error) {
	const (
		missing = "ResourceNotFoundException"
		prefix  = "arn:aws:logs:us-east-1:123456789012:log-group:"
	)
	arn := fmt.Sprint(prefix, cmp.Or(in["LogGroupName"], in["LogGroupIdentifier"]))
	switch typed := input.(type) {
	case *logs.CreateLogGroupInput:
		if len(s.describe(arn, doc{})) > 0 {
			return reject("ResourceAlreadyExistsException")
		}
		s.add(arn, in, doc{"Arn": arn + ":*"})
		return respond[logs.CreateLogGroupOutput](nil)
	case *logs.DescribeLogGroupsInput:
		return listOr[logs.DescribeLogGroupsOutput]("LogGroups", s.describe(prefix+*typed.LogGroupNamePrefix, doc{}), "")
	case *logs.DeleteLogGroupInput:
		if len(s.describe(arn, doc{"DeletionProtectionEnabled": true})) > 0 {
			return reject("ValidationException")
		}
		return on[logs.DeleteLogGroupOutput](s, arn, missing, s.removing)
	case *logs.ListTagsForResourceInput:
		return on[logs.ListTagsForResourceOutput](s, in["ResourceArn"], missing, func(r *stored) doc { return doc{"Tags": r.tags} })
	case *logs.AssociateKmsKeyInput:
		return on[logs.AssociateKmsKeyOutput](s, arn, missing, changeWithSteps(in))
	case *logs.DisassociateKmsKeyInput:
		return on[logs.DisassociateKmsKeyOutput](s, arn, missing, clearing("KmsKeyId"))
	case *logs.PutBearerTokenAuthenticationInput:
		return on[logs.PutBearerTokenAuthenticationOutput](s, arn, missing, changeWithSteps(in))
	case *logs.PutLogGroupDeletionProtectionInput:
		return on[logs.PutLogGroupDeletionProtectionOutput](s, arn, missing, changeWithSteps(in))
	case *logs.PutDataProtectionPolicyInput:
		policy := doc{"PolicyDocument": *typed.PolicyDocument, "DataProtectionStatus": "ACTIVATED"}
		return on[logs.PutDataProtectionPolicyOutput](s, arn, missing, changeWithSteps(policy))
	case *logs.GetDataProtectionPolicyInput:
		return on[logs.GetDataProtectionPolicyOutput](s, arn, missing, allFields)
	case *logs.DeleteDataProtectionPolicyInput:
		return on[logs.DeleteDataProtectionPolicyOutput](s, arn, missing, clearing("PolicyDocument", "DataProtectionStatus"))
	case *logs.PutIndexPolicyInput:
		policy := doc{"PolicyDocument": *typed.PolicyDocument, "Source": "LOG_GROUP"}
		return on[logs.PutIndexPolicyOutput](s, arn, missing, changeWithSteps(doc{"IndexPolicies": []any{policy}}))
	case *logs.DescribeIndexPoliciesInput:
		return on[logs.DescribeIndexPoliciesOutput](s, prefix+typed.LogGroupIdentifiers[0], missing, allFields)
	case *logs.DeleteIndexPolicyInput:
		return on[logs.DeleteIndexPolicyOutput](s, arn, missing, clearing("IndexPolicies"))
	}
	return nil, nil
}

// scalingPolicies handles the calls for Application Auto Scaling policies. The client for that service uses untyped documents as inputs
// and outputs.
func (s *StandIn) scalingPolicies(operation string, in doc) (any, error) {
	arn := fmt.Sprintf("arn:aws:autoscaling:us-east-1:123456789012:scalingPolicy:1:resource/%s/%s:policyName/%s",
		in["ServiceNamespace"], in["ResourceId"], cmp.Or(in["PolicyName"], sdk.Dig(in, "PolicyNames/0")))
	isPolicy := func(r *stored) bool { return r.id == arn }
	switch operation {
	case "PutScalingPolicy":
		s.all = slices.DeleteFunc(s.all, isPolicy)
		s.add(arn, in, doc{"PolicyARN": arn})
		return doc{"PolicyARN": arn}, nil
	case "DescribeScalingPolicies":
		return doc{"ScalingPolicies": s.describe(arn, doc{})}, nil
	case "DeleteScalingPolicy":
		if !slices.ContainsFunc(s.all, isPolicy) {
			return reject("ObjectNotFoundException")
		}
		s.all = slices.DeleteFunc(s.all, isPolicy)
		return doc{}, nil
	}
	panic("the stand-in does not have " + operation)
}

// removing deletes a fake resource immediately. It can be passed as the change argument of the function on.
func (s *StandIn) removing(r *stored) doc {
	s.remove(r)
	return nil
}

// clearing returns a change callback that removes the given fields from a resource.
func clearing(fields ...string) func(*stored) doc {
	return func(r *stored) doc {
		for _, name := range fields {
			delete(r.fields, name)
		}
		return nil
	}
}

func allFields(r *stored) doc { return r.fields }
