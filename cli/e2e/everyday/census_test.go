//go:build emulators

package everyday

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
)

// listing describes an API call that lists resources. The test sends it as a plain HTTP request, which works because the AWS emulators
// don't check signatures. The test therefore shares no code with the resource providers that it checks.
type listing struct {
	service string
	// request has one of three forms, depending on the service's protocol: a URL path, a form-encoded query, or the X-Amz-Target of a JSON
	// call, which may be followed by a body.
	request string
	// id is the response field that identifies a resource.
	id string
}

const (
	ec2Form = "Version=2016-11-15&Action="
	iamForm = "Version=2010-05-08&Action="
	rdsForm = "Version=2014-10-31&Action="
	elbForm = "Version=2015-12-01&Action="
	ecsCall = "AmazonEC2ContainerServiceV20141113."
)

var listings = []listing{
	{"acm", "CertificateManager.ListCertificates", "CertificateArn"},
	{"apigateway", "/restapis", "id"},
	{"apigateway", "/v2/apis", "apiId"},
	{"application-autoscaling", `AnyScaleFrontendService.DescribeScalableTargets {"ServiceNamespace":"ecs"}`, "ResourceId"},
	{"application-autoscaling", `AnyScaleFrontendService.DescribeScalableTargets {"ServiceNamespace":"dynamodb"}`, "ResourceId"},
	{"appsync", "/v1/apis", "apiId"},
	{"autoscaling", "Version=2011-01-01&Action=DescribeAutoScalingGroups", "AutoScalingGroupName"},
	{"cloudfront", "/2020-05-31/distribution", "ARN"},
	{"cloudfront", "/2020-05-31/origin-access-control", "Id"},
	{"codebuild", "CodeBuild_20161006.ListProjects", "projects"},
	{"cognito-idp", `AWSCognitoIdentityProviderService.ListUserPools {"MaxResults":60}`, "Id"},
	{"dynamodb", "DynamoDB_20120810.ListTables", "TableNames"},
	{"ec2", ec2Form + "DescribeAddresses", "allocationId"},
	{"ec2", ec2Form + "DescribeFlowLogs", "flowLogId"},
	{"ec2", ec2Form + "DescribeInstances", "instanceId"},
	{"ec2", ec2Form + "DescribeInternetGateways", "internetGatewayId"},
	{"ec2", ec2Form + "DescribeLaunchTemplates", "launchTemplateId"},
	{"ec2", ec2Form + "DescribeNatGateways", "natGatewayId"},
	{"ec2", ec2Form + "DescribeSecurityGroups", "groupName"},
	{"ec2", ec2Form + "DescribeSubnets", "subnetId"},
	{"ec2", ec2Form + "DescribeVpcEndpoints", "vpcEndpointId"},
	{"ec2", ec2Form + "DescribeVpcs", "vpcId"},
	{"ecr", "AmazonEC2ContainerRegistry_V20150921.DescribeRepositories", "repositoryName"},
	{"ecs", ecsCall + "ListClusters", "clusterArns"},
	{"ecs", ecsCall + `ListTaskDefinitions {"status":"ACTIVE"}`, "taskDefinitionArns"},
	{"elasticfilesystem", "/2015-02-01/file-systems", "FileSystemId"},
	{"elasticloadbalancing", elbForm + "DescribeLoadBalancers", "LoadBalancerName"},
	{"elasticloadbalancing", elbForm + "DescribeTargetGroups", "TargetGroupName"},
	{"events", "AWSEvents.ListEventBuses", "Name"},
	{"events", "AWSEvents.ListRules", "Name"},
	{"firehose", "Firehose_20150804.ListDeliveryStreams", "DeliveryStreamNames"},
	{"iam", iamForm + "ListGroups", "GroupName"},
	{"iam", iamForm + "ListInstanceProfiles", "InstanceProfileName"},
	{"iam", iamForm + "ListPolicies&Scope=Local", "PolicyName"},
	{"iam", iamForm + "ListRoles", "RoleName"},
	{"iam", iamForm + "ListUsers", "UserName"},
	{"kinesis", "Kinesis_20131202.ListStreams", "StreamNames"},
	{"kms", "TrentService.ListAliases", "AliasName"},
	{"lambda", "/2015-03-31/event-source-mappings", "UUID"},
	{"lambda", "/2015-03-31/functions", "FunctionName"},
	{"lambda", "/2018-10-31/layers", "LayerVersionArn"},
	{"logs", "Logs_20140328.DescribeLogGroups", "logGroupName"},
	{"monitoring", "Version=2010-08-01&Action=DescribeAlarms", "AlarmName"},
	{"monitoring", "Version=2010-08-01&Action=ListDashboards", "DashboardName"},
	{"rds", rdsForm + "DescribeDBClusters", "DBClusterIdentifier"},
	{"rds", rdsForm + "DescribeDBInstances", "DBInstanceIdentifier"},
	{"rds", rdsForm + "DescribeDBParameterGroups", "DBParameterGroupName"},
	{"rds", rdsForm + "DescribeDBSubnetGroups", "DBSubnetGroupName"},
	{"route53", "/2013-04-01/hostedzone", "Id"},
	{"s3", "/", "Name"},
	{"scheduler", "/schedules", "Name"},
	{"secretsmanager", "secretsmanager.ListSecrets", "Name"},
	{"sns", "Version=2010-03-31&Action=ListSubscriptions", "SubscriptionArn"},
	{"sns", "Version=2010-03-31&Action=ListTopics", "TopicArn"},
	{"sqs", "AmazonSQS.ListQueues", "QueueUrls"},
	{"ssm", "AmazonSSM.DescribeParameters", "Name"},
	{"states", "AWSStepFunctions.ListStateMachines", "name"},
}

// initialInventory records the resources that existed in each service before the program first called that service.
type initialInventory map[string][]string

func (c initialInventory) begin(a *account, service string) {
	if _, ok := c[service]; !ok {
		c[service] = a.list(service)
	}
}

// added returns the resources that exist now but were not in the initial inventory.
func (c initialInventory) added(a *account) []string {
	var out []string
	for service, before := range c {
		for _, resource := range a.list(service) {
			if !slices.Contains(before, resource) {
				out = append(out, resource)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func (a *account) list(service string) []string {
	if service == "cloudcontrolapi" {
		return a.standIns.list()
	}
	var out []string
	for _, l := range listings {
		if l.service != service {
			continue
		}
		document, err := a.sendListRequest(l)
		if err != nil {
			a.t.Errorf("the census, %s %s: %v", service, l.request, err)
		}
		for _, name := range named(document, l.id) {
			// RDS creates a default parameter group along with the first database of each engine, and never deletes that group.
			if !strings.HasPrefix(name, "default.") && (l.id != "clusterArns" || !a.inactive(name)) {
				out = append(out, service+" "+l.id+" "+name)
			}
		}
	}
	return out
}

// inactive reports whether an ECS cluster has been deleted. moto continues to list deleted clusters.
func (a *account) inactive(cluster string) bool {
	described := must(a.sendListRequest(listing{service: "ecs", request: ecsCall + `DescribeClusters {"clusters":["` + cluster + `"]}`}))
	return slices.Contains(named(described, "status"), "INACTIVE")
}

func (a *account) sendListRequest(l listing) (any, error) {
	var r *http.Request
	switch target, body, _ := strings.Cut(l.request, " "); {
	case strings.HasPrefix(l.request, "/"):
		r = must(http.NewRequest(http.MethodGet, a.emulator+l.request, nil))
	case strings.HasPrefix(l.request, "Version="):
		r = must(http.NewRequest(http.MethodPost, a.emulator, strings.NewReader(l.request)))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	default:
		if body == "" {
			body = "{}"
		}
		r = must(http.NewRequest(http.MethodPost, a.emulator, strings.NewReader(body)))
		r.Header.Set("Content-Type", "application/x-amz-json-1.1")
		r.Header.Set("X-Amz-Target", target)
	}
	r.Header.Set("Authorization", fmt.Sprintf("AWS4-HMAC-SHA256 Credential=%s/20260101/%s/%s/aws4_request, SignedHeaders=host, Signature=0", a.id, region, l.service))
	response, err := a.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s %.200s", response.Status, body)
	}
	var document any
	if json.Unmarshal(body, &document) == nil {
		return document, nil
	}
	var root node
	err = xml.Unmarshal(body, &root)
	return root.value(), err
}

// node is an XML element.
type node struct {
	XMLName  xml.Name
	Text     string `xml:",chardata"`
	Children []node `xml:",any"`
}

// value converts the element to a JSON value, with a list of children for each element name.
func (n node) value() any {
	if len(n.Children) == 0 {
		return n.Text
	}
	fields := map[string]any{}
	for _, child := range n.Children {
		earlier, _ := fields[child.XMLName.Local].([]any)
		fields[child.XMLName.Local] = append(earlier, child.value())
	}
	return fields
}

// named returns the values of a field, at any depth in a document. It skips deleted resources that AWS still lists.
func named(document any, field string) []string {
	var out []string
	switch v := document.(type) {
	case []any:
		for _, item := range v {
			out = append(out, named(item, field)...)
		}
	case map[string]any:
		if state := fmt.Sprint(v["state"], v["instanceState"]); strings.Contains(state, "deleted") || strings.Contains(state, "terminated") {
			return nil
		}
		if v[field] != nil {
			return strings.Fields(strings.Trim(fmt.Sprint(v[field]), "[]"))
		}
		for _, inner := range v {
			out = append(out, named(inner, field)...)
		}
	}
	return out
}
