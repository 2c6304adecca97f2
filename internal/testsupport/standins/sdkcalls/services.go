package sdkcalls

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	dms "github.com/aws/aws-sdk-go-v2/service/databasemigrationservice"
	"github.com/aws/aws-sdk-go-v2/service/dax"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	es "github.com/aws/aws-sdk-go-v2/service/elasticsearchservice"
	"github.com/aws/aws-sdk-go-v2/service/fsx"
	"github.com/aws/aws-sdk-go-v2/service/lakeformation"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

type doc = map[string]any

// StandIn is a fake of several AWS services that keeps its resources in memory. It describes them with the fields from the SDK's
// documentation. It has one method for each service. Each method takes the input of a call twice: as the SDK's typed value, and as a map.
// It returns nil if the call belongs to another service.
type StandIn struct {
	all []*stored
	ids int
}

// stored is one fake AWS resource, kept in memory.
type stored struct {
	id     string
	fields doc
	tags   map[string]string
	// steps are changes that have not been applied yet. Each describe call applies the next one, to simulate a slow operation. A nil step
	// deletes the resource.
	steps []doc
}

func (s *StandIn) id(prefix string) string {
	s.ids++
	return fmt.Sprintf("%s0abcdef%010x", prefix, s.ids)
}

func (s *StandIn) add(id string, in, more doc, steps ...doc) *stored {
	r := &stored{id: id, fields: doc{}, tags: sdk.TagsOf(in["Tags"]), steps: steps}
	r.merge(in, more)
	s.all = append(s.all, r)
	return r
}

// merge recursively merges the given fields into the resource.
func (r *stored) merge(changes ...doc) {
	var into func(fields, change doc) doc
	into = func(fields, change doc) doc {
		for name, v := range change {
			if inner, ok := v.(doc); ok {
				fields[name] = into(sdk.Filled(fields[name], nil), inner)
			} else if v != nil && v != "" {
				fields[name] = v
			}
		}
		return fields
	}
	for _, change := range changes {
		into(r.fields, change)
	}
}

// describe returns the fake resources whose ID starts with prefix and that have all the field values in with. If a resource is simulating a
// slow operation, describe also advances that operation by one step.
func (s *StandIn) describe(prefix string, with doc) (found []any) {
	for _, r := range slices.Clone(s.all) {
		if !strings.HasPrefix(r.id, prefix) || !sdk.Covers("", "", r.fields, with) {
			continue
		}
		if len(r.steps) > 0 {
			step := r.steps[0]
			r.steps = r.steps[1:]
			if step == nil {
				s.remove(r)
				continue
			}
			r.merge(step)
		}
		found = append(found, sdk.Filled(doc{"Tags": sdk.TagModel(r.tags)}, r.fields))
	}
	return found
}

func (s *StandIn) remove(r *stored) {
	s.all = slices.DeleteFunc(s.all, func(other *stored) bool { return other == r })
}

// respond converts a map of fields to a call's SDK output type.
func respond[Out any](fields doc) (any, error) {
	out := new(Out)
	raw, err := json.Marshal(fields)
	if err == nil {
		err = json.Unmarshal(raw, out)
	}
	if err != nil {
		panic(err)
	}
	return out, nil
}

func reject(code string) (any, error) {
	return nil, &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusBadRequest}},
		Err:      &smithy.GenericAPIError{Code: code},
	}}
}

// on handles a call on the resource with the given ID. It calls change, which modifies the resource and returns the fields of the call's
// output. If the resource does not exist, the call fails with the error code missing.
func on[Out any](s *StandIn, id any, missing string, change func(r *stored) doc) (any, error) {
	i := slices.IndexFunc(s.all, func(r *stored) bool { return r.id == id })
	if i < 0 {
		return reject(missing)
	}
	return respond[Out](change(s.all[i]))
}

// listOr returns an output whose named field holds the list. If the list is empty and missing is set, the call fails with missing as its
// error code.
func listOr[Out any](field string, list []any, missing string) (any, error) {
	if len(list) == 0 && missing != "" {
		return reject(missing)
	}
	return respond[Out](doc{field: list})
}

// changeWithSteps returns a function that simulates a slow operation on a fake resource. The function applies change at once, and queues
// steps. Each later describe call applies one of the steps.
func changeWithSteps(change doc, steps ...doc) func(*stored) doc {
	return func(r *stored) doc {
		r.merge(change)
		r.steps = steps
		return nil
	}
}

func tagging(tags any) func(*stored) doc {
	return func(r *stored) doc { maps.Copy(r.tags, sdk.TagsOf(tags)); return nil }
}

func untagging(keys []string) func(*stored) doc {
	return func(r *stored) doc {
		maps.DeleteFunc(r.tags, func(key, _ string) bool { return slices.Contains(keys, key) })
		return nil
	}
}

func tagsAs(field string) func(*stored) doc {
	return func(r *stored) doc { return doc{field: sdk.TagModel(r.tags)} }
}

// objects converts a list of IDs to a list of objects of the form {field: ID}.
func objects(ids any, field string) any {
	return sdk.Rewrite(doc{"ids": ids}, "ids/*", func(id any) any { return doc{field: id} })["ids"]
}

func (s *StandIn) clientVPN(input any, in doc) (any, error) {
	const noEndpoint = "InvalidClientVpnEndpointId.NotFound"
	status := func(code string) doc { return doc{"Status": doc{"Code": code}} }
	portal := doc{}
	if in["SelfServicePortal"] == "enabled" {
		portal["SelfServicePortalUrl"] = "https://self-service.example"
	}
	switch typed := input.(type) {
	case *ec2.CreateClientVpnEndpointInput:
		id := s.id("cvpn-endpoint-")
		in = sdk.Rewrite(in, "AuthenticationOptions/*/MutualAuthentication", func(v any) any {
			return doc{"ClientRootCertificateChain": sdk.Dig(v, "ClientRootCertificateChainArn")}
		})
		in["Tags"] = sdk.Dig(in, "TagSpecifications/0/Tags")
		in["ClientVpnEndpointId"] = id
		s.add(id, sdk.Filled(in, doc{"SessionTimeoutHours": 24, "VpnPort": 443}), portal, status("pending-associate"))
		return respond[ec2.CreateClientVpnEndpointOutput](doc{"ClientVpnEndpointId": id})
	case *ec2.DescribeClientVpnEndpointsInput:
		if len(typed.ClientVpnEndpointIds) == 0 {
			return listOr[ec2.DescribeClientVpnEndpointsOutput]("ClientVpnEndpoints", s.describe("cvpn-endpoint-", doc{}), "")
		}
		return listOr[ec2.DescribeClientVpnEndpointsOutput]("ClientVpnEndpoints", s.describe(typed.ClientVpnEndpointIds[0], doc{}), noEndpoint)
	case *ec2.ModifyClientVpnEndpointInput:
		return on[ec2.ModifyClientVpnEndpointOutput](s, in["ClientVpnEndpointId"], noEndpoint, func(r *stored) doc {
			r.merge(in, portal)
			if typed.DnsServers != nil {
				r.fields["DnsServers"] = sdk.Dig(in, "DnsServers/CustomDnsServers")
			}
			if typed.SelfServicePortal == ec2types.SelfServicePortalDisabled {
				delete(r.fields, "SelfServicePortalUrl")
			}
			if typed.DevicePostureOptions != nil {
				r.fields["DevicePostureOptions"] = in["DevicePostureOptions"]
			}
			return nil
		})
	case *ec2.DeleteClientVpnEndpointInput:
		return on[ec2.DeleteClientVpnEndpointOutput](s, in["ClientVpnEndpointId"], noEndpoint, changeWithSteps(status("deleting"), doc{}, nil))
	case *ec2.AssociateClientVpnTargetNetworkInput:
		if len(s.describe("cvpn-assoc-", doc{"TargetNetworkId": in["SubnetId"]})) > 0 {
			return reject("InvalidClientVpnDuplicateAssociationException")
		}
		id := s.id("cvpn-assoc-")
		s.add(id, in, doc{"AssociationId": id, "TargetNetworkId": in["SubnetId"]}, status("associating"), doc{}, doc{}, status("associated"))
		return respond[ec2.AssociateClientVpnTargetNetworkOutput](doc{"AssociationId": id})
	case *ec2.DescribeClientVpnTargetNetworksInput:
		return listOr[ec2.DescribeClientVpnTargetNetworksOutput]("ClientVpnTargetNetworks", s.describe("cvpn-assoc-", doc{"ClientVpnEndpointId": in["ClientVpnEndpointId"]}), "")
	case *ec2.DisassociateClientVpnTargetNetworkInput:
		return on[ec2.DisassociateClientVpnTargetNetworkOutput](s, in["AssociationId"], "InvalidClientVpnAssociationIdNotFound", changeWithSteps(status("disassociating"), doc{}, nil))
	}
	return nil, nil
}

func (s *StandIn) interfacePermissions(input any, in doc) (any, error) {
	const missing = "InvalidPermissionID.NotFound"
	state := func(code string) doc { return doc{"PermissionState": doc{"State": code}} }
	switch typed := input.(type) {
	case *ec2.CreateNetworkInterfacePermissionInput:
		id := s.id("eni-perm-")
		r := s.add(id, in, doc{"NetworkInterfacePermissionId": id}, state("pending"), state("granted"))
		return respond[ec2.CreateNetworkInterfacePermissionOutput](doc{"InterfacePermission": r.fields})
	case *ec2.DescribeNetworkInterfacePermissionsInput:
		if ids := typed.NetworkInterfacePermissionIds; len(ids) > 0 {
			return listOr[ec2.DescribeNetworkInterfacePermissionsOutput]("NetworkInterfacePermissions", s.describe(ids[0], doc{}), missing)
		}
		with := doc{}
		fields := map[string]string{"aws-account-id": "AwsAccountId", "network-interface-id": "NetworkInterfaceId", "permission": "Permission"}
		for _, f := range typed.Filters {
			with[fields[strings.TrimPrefix(*f.Name, "network-interface-permission.")]] = f.Values[0]
		}
		return listOr[ec2.DescribeNetworkInterfacePermissionsOutput]("NetworkInterfacePermissions", s.describe("eni-perm-", with), "")
	case *ec2.DeleteNetworkInterfacePermissionInput:
		return on[ec2.DeleteNetworkInterfacePermissionOutput](s, in["NetworkInterfacePermissionId"], missing, changeWithSteps(state("revoking"), nil))
	}
	return nil, nil
}

func (s *StandIn) anomalyDetectors(input any, in doc) (any, error) {
	metric := doc{"Namespace": in["Namespace"], "MetricName": in["MetricName"], "Stat": in["Stat"]}
	id := "detector " + sdk.Text(metric)
	switch input.(type) {
	case *cloudwatch.PutAnomalyDetectorInput:
		s.all = slices.DeleteFunc(s.all, func(r *stored) bool { return r.id == id })
		s.add(id, in, doc{
			"AnomalyDetectorId":           "5f0c2a1e-7b3d-4c8a-9e61-0d4b7a2c9f13",
			"SingleMetricAnomalyDetector": sdk.Filled(metric, doc{"AccountId": "123456789012"}),
		})
		return respond[cloudwatch.PutAnomalyDetectorOutput](nil)
	case *cloudwatch.DescribeAnomalyDetectorsInput:
		return listOr[cloudwatch.DescribeAnomalyDetectorsOutput]("AnomalyDetectors", s.describe("detector ", metric), "")
	case *cloudwatch.DeleteAnomalyDetectorInput:
		return on[cloudwatch.DeleteAnomalyDetectorOutput](s, id, "ResourceNotFoundException", func(r *stored) doc { s.remove(r); return nil })
	}
	return nil, nil
}

func (s *StandIn) dms(input any, in doc) (any, error) {
	const missing, name, arn = "ResourceNotFoundFault", "ReplicationInstanceIdentifier", "ReplicationInstanceArn"
	status := func(code string) doc { return doc{"ReplicationInstanceStatus": code} }
	groups := doc{"VpcSecurityGroups": objects(in["VpcSecurityGroupIds"], "VpcSecurityGroupId")}
	switch typed := input.(type) {
	case *dms.CreateReplicationInstanceInput:
		if len(s.describe("", doc{name: in[name]})) > 0 {
			return reject("ResourceAlreadyExistsFault")
		}
		in[arn] = "arn:aws:dms:us-east-1:123456789012:rep:" + strings.ToUpper(s.id("instances"))
		in["ReplicationInstancePrivateIpAddresses"] = []any{"10.0.0.9"}
		in["ReplicationInstancePublicIpAddresses"] = []any{"192.0.2.9"}
		return respond[dms.CreateReplicationInstanceOutput](doc{"ReplicationInstance": s.add(sdk.Text(in[arn]), in, groups, status("creating"), doc{}, status("available")).fields})
	case *dms.DescribeReplicationInstancesInput:
		field := map[string]string{"replication-instance-arn": arn, "replication-instance-id": name}[*typed.Filters[0].Name]
		return listOr[dms.DescribeReplicationInstancesOutput]("ReplicationInstances", s.describe("", doc{field: typed.Filters[0].Values[0]}), missing)
	case *dms.ModifyReplicationInstanceInput:
		// At first, describe calls still report the instance as available, with the change in PendingModifiedValues.
		return on[dms.ModifyReplicationInstanceOutput](s, in[arn], missing, changeWithSteps(nil,
			doc{"PendingModifiedValues": doc{"MultiAZ": true}}, status("modifying"),
			sdk.Filled(groups, sdk.Filled(in, doc{"ReplicationInstanceStatus": "available", "PendingModifiedValues": (*int)(nil)}))))
	case *dms.DeleteReplicationInstanceInput:
		return on[dms.DeleteReplicationInstanceOutput](s, in[arn], missing, changeWithSteps(status("deleting"), doc{}, nil))
	case *dms.ListTagsForResourceInput:
		return on[dms.ListTagsForResourceOutput](s, in["ResourceArn"], missing, tagsAs("TagList"))
	case *dms.AddTagsToResourceInput:
		return on[dms.AddTagsToResourceOutput](s, in["ResourceArn"], missing, tagging(in["Tags"]))
	case *dms.RemoveTagsFromResourceInput:
		return on[dms.RemoveTagsFromResourceOutput](s, in["ResourceArn"], missing, untagging(typed.TagKeys))
	}
	return nil, nil
}

func (s *StandIn) dax(input any, in doc) (any, error) {
	const missing = "ClusterNotFoundFault"
	id := "arn:aws:dax:us-east-1:123456789012:cache/" + sdk.Text(in["ClusterName"])
	busy := doc{"Status": "modifying"}
	available := doc{"Status": "available"}
	settings := sdk.Filled(in, doc{
		"NotificationConfiguration": doc{"TopicArn": in["NotificationTopicArn"], "TopicStatus": in["NotificationTopicStatus"]},
		"ParameterGroup":            doc{"ParameterGroupName": in["ParameterGroupName"]},
		"SecurityGroups":            objects(in["SecurityGroupIds"], "SecurityGroupIdentifier"),
	})
	switch typed := input.(type) {
	case *dax.CreateClusterInput:
		if len(s.describe(id, doc{})) > 0 {
			return reject("ClusterAlreadyExistsFault")
		}
		available["ClusterDiscoveryEndpoint"] = doc{"Address": "cache.example", "Port": 8111, "URL": "dax://cache.example"}
		s.add(id, settings, doc{"ClusterArn": id, "TotalNodes": in["ReplicationFactor"], "Status": "creating"}, doc{}, doc{}, available)
		return respond[dax.CreateClusterOutput](nil)
	case *dax.DescribeClustersInput:
		return listOr[dax.DescribeClustersOutput]("Clusters", s.describe("", doc{"ClusterName": typed.ClusterNames[0]}), missing)
	case *dax.UpdateClusterInput:
		return on[dax.UpdateClusterOutput](s, id, missing, changeWithSteps(settings))
	case *dax.IncreaseReplicationFactorInput:
		return on[dax.IncreaseReplicationFactorOutput](s, id, missing, changeWithSteps(busy, doc{"TotalNodes": in["NewReplicationFactor"]}, available))
	case *dax.DecreaseReplicationFactorInput:
		return on[dax.DecreaseReplicationFactorOutput](s, id, missing, changeWithSteps(busy, doc{"TotalNodes": in["NewReplicationFactor"]}, available))
	case *dax.DeleteClusterInput:
		return on[dax.DeleteClusterOutput](s, id, missing, changeWithSteps(doc{"Status": "deleting"}, doc{}, nil))
	case *dax.ListTagsInput:
		return on[dax.ListTagsOutput](s, in["ResourceName"], missing, tagsAs("Tags"))
	case *dax.TagResourceInput:
		return on[dax.TagResourceOutput](s, in["ResourceName"], missing, tagging(in["Tags"]))
	case *dax.UntagResourceInput:
		return on[dax.UntagResourceOutput](s, in["ResourceName"], missing, untagging(typed.TagKeys))
	}
	return nil, nil
}

func (s *StandIn) elasticsearch(input any, in doc) (any, error) {
	const missing = "ResourceNotFoundException"
	id := "arn:aws:es:us-east-1:123456789012:domain/" + sdk.Text(in["DomainName"])
	switch typed := input.(type) {
	case *es.CreateElasticsearchDomainInput:
		in["Tags"] = in["TagList"]
		s.add(id, in, doc{"ARN": id}, doc{"Processing": true}, doc{"Processing": false}, doc{"Endpoint": "search.example"})
		return respond[es.CreateElasticsearchDomainOutput](nil)
	case *es.DescribeElasticsearchDomainInput:
		if found := s.describe("", doc{"ARN": id}); len(found) > 0 {
			return respond[es.DescribeElasticsearchDomainOutput](doc{"DomainStatus": found[0]})
		}
		return reject(missing)
	case *es.UpdateElasticsearchDomainConfigInput:
		return on[es.UpdateElasticsearchDomainConfigOutput](s, id, missing, func(r *stored) doc {
			if in["AccessPolicies"] == "" {
				delete(r.fields, "AccessPolicies")
			}
			return changeWithSteps(nil, doc{"Processing": true}, sdk.Filled(in, doc{"Processing": false}))(r)
		})
	case *es.DeleteElasticsearchDomainInput:
		return on[es.DeleteElasticsearchDomainOutput](s, id, missing, changeWithSteps(doc{"Deleted": true}, doc{}, nil))
	case *es.ListTagsInput:
		return on[es.ListTagsOutput](s, in["ARN"], missing, tagsAs("TagList"))
	case *es.AddTagsInput:
		return on[es.AddTagsOutput](s, in["ARN"], missing, tagging(in["TagList"]))
	case *es.RemoveTagsInput:
		return on[es.RemoveTagsOutput](s, in["ARN"], missing, untagging(typed.TagKeys))
	}
	return nil, nil
}

func (s *StandIn) fsx(input any, in doc) (any, error) {
	const missing, prefix = "FileSystemNotFound", "arn:aws:fsx:us-east-1:123456789012:file-system/"
	id := prefix + sdk.Text(in["FileSystemId"])
	action := func(status string) doc {
		return doc{"AdministrativeActions": []any{doc{"AdministrativeActionType": "FILE_SYSTEM_UPDATE", "Status": status}}}
	}
	switch typed := input.(type) {
	case *fsx.CreateFileSystemInput:
		name := s.id("fs-")
		more := doc{"FileSystemId": name, "ResourceARN": prefix + name, "DNSName": name + ".example", "Lifecycle": "CREATING"}
		return respond[fsx.CreateFileSystemOutput](doc{"FileSystem": s.add(prefix+name, in, more, doc{}, doc{}, doc{"Lifecycle": "AVAILABLE"}).fields})
	case *fsx.DescribeFileSystemsInput:
		if len(typed.FileSystemIds) == 0 {
			return listOr[fsx.DescribeFileSystemsOutput]("FileSystems", s.describe(prefix, doc{}), "")
		}
		return listOr[fsx.DescribeFileSystemsOutput]("FileSystems", s.describe(prefix+typed.FileSystemIds[0], doc{}), missing)
	case *fsx.UpdateFileSystemInput:
		return on[fsx.UpdateFileSystemOutput](s, id, missing, changeWithSteps(nil, action("IN_PROGRESS"), sdk.Filled(in, action("COMPLETED"))))
	case *fsx.DeleteFileSystemInput:
		return on[fsx.DeleteFileSystemOutput](s, id, missing, changeWithSteps(doc{"Lifecycle": "DELETING"}, doc{}, nil))
	case *fsx.TagResourceInput:
		return on[fsx.TagResourceOutput](s, in["ResourceARN"], missing, tagging(in["Tags"]))
	case *fsx.UntagResourceInput:
		return on[fsx.UntagResourceOutput](s, in["ResourceARN"], missing, untagging(typed.TagKeys))
	}
	return nil, nil
}

func (s *StandIn) lakeFormation(input any, in doc) (any, error) {
	const missing = "EntityNotFoundException"
	id := in["ResourceArn"]
	switch input.(type) {
	case *lakeformation.RegisterResourceInput:
		if len(s.describe("", doc{"ResourceArn": id})) > 0 {
			return reject("AlreadyExistsException")
		}
		s.add(sdk.Text(id), in, nil)
		return respond[lakeformation.RegisterResourceOutput](nil)
	case *lakeformation.DescribeResourceInput:
		return on[lakeformation.DescribeResourceOutput](s, id, missing, func(r *stored) doc { return doc{"ResourceInfo": r.fields} })
	case *lakeformation.UpdateResourceInput:
		return on[lakeformation.UpdateResourceOutput](s, id, missing, changeWithSteps(in))
	case *lakeformation.DeregisterResourceInput:
		return on[lakeformation.DeregisterResourceOutput](s, id, missing, func(r *stored) doc { s.remove(r); return nil })
	}
	return nil, nil
}
