//go:build emulators

package everyday

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// This file works out which IAM action and resource an AWS request needs. The tests use that to check the policies that Slipway prints, so
// the file shares no code with the printing. The operations come from botocore's models. Their resource types come from cfn-lint's copy of
// the service authorization reference.

// pythonFile returns the content of a file from the emulators' Python packages. If several files match the pattern, it uses the last
// match.
func pythonFile(pattern string) []byte {
	found := must(filepath.Glob("../../../internal/emulators/.venv/lib/python*/site-packages/" + pattern))
	return must(os.ReadFile(found[len(found)-1]))
}

func decode[T any](data []byte) (v T) {
	err := json.Unmarshal(data, &v)
	return must(v, err)
}

type serviceReference struct {
	Actions map[string]struct{ Resources []string }
}

var reference = sync.OnceValue(func() map[string]serviceReference {
	return decode[map[string]serviceReference](pythonFile("cfnlint/data/AdditionalSpecs/Policies.json"))
})

// readOnlyAccess returns the AWS managed policy ReadOnlyAccess, as copied into the source of the emulator moto.
var readOnlyAccess = sync.OnceValue(func() iampolicy.Document {
	all := bytes.Split(pythonFile("moto/iam/aws_managed_policies.py"), []byte(`"""`))[1]
	_, entry, _ := bytes.Cut(all, []byte(`"ReadOnlyAccess":`))
	var policy struct{ Document json.RawMessage }
	err := json.NewDecoder(bytes.NewReader(entry)).Decode(&policy)
	return must(iampolicy.Parse(must(policy, err).Document))
})

type restRoute struct {
	operation string
	path      *regexp.Regexp
	query     url.Values
}

var restRoutes sync.Map

func routesOf(service string) []restRoute {
	if known, ok := restRoutes.Load(service); ok {
		return known.([]restRoute)
	}
	packed := pythonFile("botocore/data/" + strings.Replace(service, "elasticfilesystem", "efs", 1) + "/*/service-2.json.gz")
	model := decode[struct {
		Operations map[string]struct {
			HTTP struct{ Method, RequestURI string }
		}
	}](must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(packed))))))
	var routes []restRoute
	for _, name := range slices.Sorted(maps.Keys(model.Operations)) {
		at := model.Operations[name].HTTP
		uri, query, _ := strings.Cut(at.RequestURI, "?")
		uri = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(strings.Replace(strings.TrimSuffix(uri, "/"), "{Key+}", "(.+)", 1), "([^/]+)")
		routes = append(routes, restRoute{name, regexp.MustCompile("^" + at.Method + " " + uri + "/?$"), must(url.ParseQuery(query))})
	}
	slices.SortStableFunc(routes, func(a, b restRoute) int { return len(b.query) - len(a.query) })
	restRoutes.Store(service, routes)
	return routes
}

// restOperation returns the operation that a REST API request calls, and the values of the request's path parameters.
func restOperation(service string, r *http.Request) (operation, labels string) {
	query := r.URL.Query()
	for _, route := range routesOf(service) {
		m := route.path.FindStringSubmatch(r.Method + " " + r.URL.EscapedPath())
		for key := range route.query {
			if !query.Has(key) || query.Get(key) != route.query.Get(key) {
				m = nil
			}
		}
		if m != nil {
			return cmp.Or(query.Get("x-id"), route.operation), must(url.PathUnescape(strings.Join(m[1:], "/")))
		}
	}
	return "Unknown " + r.URL.Path, ""
}

// renamedActions lists the IAM actions whose names differ from the names of their API operations.
var renamedActions = [][2]string{
	{`^monitoring:`, "cloudwatch:"}, {`^cloudcontrolapi:`, "cloudformation:"}, {`:Invoke$`, ":InvokeFunction"}, {`DistributionWithTags$`, "Distribution"},
	{`s3:(HeadBucket|ListObjectsV2)`, "s3:ListBucket"}, {`s3:HeadObject`, "s3:GetObject"}, {`s3:ListObjectVersions`, "s3:ListBucketVersions"},
	{`s3:DeleteObjects`, "s3:DeleteObject"}, {`s3:Delete(Bucket(Cors|Encryption|Lifecycle|Replication|Tagging|Ownership))`, "s3:Put$1"},
	{`s3:(Get|Put)Bucket(Accelerate|Encryption|Inventory|Lifecycle|Replication)\w*`, "s3:$1${2}Configuration"},
	{`s3:ListBucketInventory\w+`, "s3:GetInventoryConfiguration"}, {`s3:(Get|Put)(PublicAccessBlock|ObjectLock)`, "s3:${1}Bucket$2"},
	{`s3:((Create|Complete)MultipartUpload|UploadPart)`, "s3:PutObject"},
}

var renamedPatterns = sync.OnceValue(func() []*regexp.Regexp {
	return collections.Map(renamedActions, func(pair [2]string) *regexp.Regexp { return regexp.MustCompile(pair[0]) })
})

// resourceFields describes how to derive a resource ARN from a request. The key is a service and a resource type. The value is the text
// that precedes the name in the ARN, followed by the request fields that may contain the name or the ARN. For example, "table/ TableName"
// yields an ARN that ends with "table/" and the request's TableName. Requests for other resource types need a policy with Resource "*".
var resourceFields = map[string]string{
	"autoscaling autoscalinggroup": "autoScalingGroup:id:autoScalingGroupName/ AutoScalingGroupName Tags.member.1.ResourceId",
	"cloudwatch alarm":             "alarm: AlarmName AlarmNames", "cloudwatch dashboard": "dashboard/ DashboardName DashboardNames",
	"cloudformation stack": "stack/ StackName", "codebuild project": "project/ name names projectName",
	"dynamodb table": "table/ TableName", "ecr repository": "repository/ repositoryName repositoryNames",
	"ecs cluster": "cluster/ clusterName cluster clusters", "ecs service": "service/cluster/ serviceName service services",
	"elasticloadbalancing loadbalancer/app/": "loadbalancer/app/ Name LoadBalancerArn",
	"elasticloadbalancing targetgroup":       "targetgroup/ Name TargetGroupArn",
	"events event-bus":                       "event-bus/ Name", "events rule-on-default-event-bus": "rule/ Name Rule",
	"firehose deliverystream": "deliverystream/ DeliveryStreamName",
	"iam group":               "group/ GroupName", "iam instance-profile": "instance-profile/ InstanceProfileName", "iam policy": "policy/ PolicyArn PolicyName",
	"iam role": "role/ RoleName", "iam user": "user/ UserName", "kinesis stream": "stream/ StreamName StreamARN",
	"lambda function": "function: FunctionName label", "lambda layer": "layer: label", "lambda layerversion": "layer: label",
	"logs log-group": "log-group: logGroupName logGroupIdentifier logGroupIdentifiers", "logs log-stream": "log-group: logGroupName",
	"rds cluster": "cluster: DBClusterIdentifier", "rds cluster-pg": "cluster-pg: DBClusterParameterGroupName", "rds db": "db: DBInstanceIdentifier",
	"rds pg": "pg: DBParameterGroupName", "rds subgrp": "subgrp: DBSubnetGroupName", "scheduler schedule": "schedule/default/ label",
	"secretsmanager secret": "secret: SecretId Name", "sns topic": " TopicArn Name", "sqs queue": " QueueName QueueUrl",
	"ssm parameter": "parameter/ Name ResourceId", "states statemachine": "stateMachine: stateMachineArn name",
}

// fieldOf returns a field of a request, or the first item if it is a list.
func fieldOf(c slow.Call, name string) string {
	var document any
	if json.Unmarshal(c.Body, &document) == nil {
		value, _ := jsonvalue.Field(document, name)
		return cmp.Or(jsonvalue.Texts(value)...)
	}
	if _, rest, found := bytes.Cut(c.Body, append([]byte{byte(0x60 + len(name))}, name...)); found && c.Service == "monitoring" {
		// The body is CBOR. Skip the list header, if there is one. The code below then reads a string of up to 255 bytes.
		rest = bytes.TrimPrefix(bytes.TrimPrefix(rest, []byte{0x81}), []byte{0x9f})
		if rest[0] == 0x78 {
			return string(rest[2 : 2+int(rest[1])])
		}
		return string(rest[1 : 1+int(rest[0]-0x60)])
	}
	return c.Field(name)
}

var passedRole = regexp.MustCompile(`(?i)role(?:arn)?":\s*"(arn:aws:iam::\d+:role/[^"]+)"`)

// authorizations returns the pairs of action and resource that IAM must allow for a request to succeed.
func authorizations(account string, r *http.Request, c slow.Call) []iampolicy.Call {
	operation, labels := c.Operation, ""
	if c.Service == "apigateway" {
		operation = r.Method
	} else if strings.Contains(operation, " ") || c.Service == "s3" {
		operation, labels = restOperation(c.Service, r)
	}
	action := c.Service + ":" + operation
	for i, pattern := range renamedPatterns() {
		action = pattern.ReplaceAllString(action, renamedActions[i][1])
	}
	var all []iampolicy.Call
	for _, resource := range resourcesOf(account, action, labels, c) {
		all = append(all, iampolicy.Call{Action: action, Resource: resource})
	}
	for _, m := range passedRole.FindAllSubmatch(c.Body, -1) {
		if c.Service != "s3" && operation != "Invoke" {
			all = append(all, iampolicy.Call{Action: "iam:PassRole", Resource: string(m[1])})
		}
	}
	return all
}

func resourcesOf(account, action, labels string, c slow.Call) []string {
	service, operation, _ := strings.Cut(strings.ToLower(action), ":")
	if service == "s3" {
		return []string{"arn:aws:s3:::" + labels}
	}
	var found []string
	for _, kind := range reference()[service].Actions[operation].Resources {
		prefix, fields, _ := strings.Cut(resourceFields[service+" "+strings.ToLower(kind)], " ")
		name := ""
		for field := range strings.FieldsSeq(fields + " ResourceArn resourceArn ResourceARN ResourceName ResourceArns.member.1") {
			if field == "label" {
				name = cmp.Or(name, strings.Split(labels, "/")[0])
			}
			name = cmp.Or(name, fieldOf(c, field))
		}
		if name != "" {
			found = append(found, arnOf(account, service, prefix, name))
		}
	}
	if len(found) == 0 {
		return []string{"*"}
	}
	return slices.Compact(found)
}

func arnOf(account, service, prefix, name string) string {
	in := region
	switch {
	case strings.HasPrefix(name, "arn:"):
		return name
	case service == "iam" || prefix == "dashboard/":
		in = ""
	case service == "sqs":
		name = path.Base(name)
	case service == "elasticloadbalancing" || service == "cloudformation":
		name += "/id"
	case service == "ssm":
		name = strings.TrimPrefix(name, "/")
		if strings.HasPrefix(name, "aws/service/") {
			account = ""
		}
	}
	return strings.Join([]string{"arn:aws", service, in, account, prefix + name}, ":")
}

// firstDenied returns the first call that a policy does not allow, or "".
func firstDenied(policy iampolicy.Document, all []iampolicy.Call) string {
	for _, call := range all {
		if call.Action != "sts:GetCallerIdentity" && !must(iampolicy.Evaluate(call, policy)).Allowed {
			return call.Action + " on resource: " + call.Resource
		}
	}
	return ""
}
