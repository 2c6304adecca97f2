// Package calls maps an AWS request to the IAM actions and resources that authorize it. It uses only the request, so it works both for
// the SDK in this process (Recorder) and for a proxy in front of an emulator. It supports the requests that Slipway itself sends. An
// unknown request is an error and is never assumed to be harmless.
//
// Actions and resources are those of the service authorization reference
// (https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html).
package calls

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Place has the partition and account that are needed to build the ARNs of a request's resources.
type Place struct {
	Partition string // an empty string means "aws"
	Account   string
}

// Signed has the information in a request's signature.
type Signed struct {
	// AccessKey is the id of the caller's key.
	AccessKey string
	// Region and Service are the signature's scope.
	Region, Service string
}

// SignatureOf reads the signature of a request; ok is false for an unsigned one.
func SignatureOf(r *http.Request) (s Signed, ok bool) {
	credential := r.URL.Query().Get("X-Amz-Credential")
	if _, rest, signed := strings.Cut(r.Header.Get("Authorization"), "Credential="); signed {
		credential, _, _ = strings.Cut(rest, ",")
	}
	// The credential has the form ACCESS_KEY/DATE/REGION/SERVICE/aws4_request.
	parts := strings.Split(credential, "/")
	if len(parts) != 5 {
		return Signed{}, false
	}
	return Signed{AccessKey: parts[0], Region: parts[2], Service: parts[3]}, true
}

// Of returns the IAM actions and resources for which the sender of a request needs permission. There is usually one pair. body is the
// request's body.
func Of(r *http.Request, body []byte, in Place) ([]iampolicy.Call, error) {
	s, ok := SignatureOf(r)
	if !ok {
		return nil, fmt.Errorf("%s %s is not signed", r.Method, r.URL.Path)
	}
	in.Partition = cmp.Or(in.Partition, "aws")
	q := request{Request: r, body: body, place: in, region: s.Region}
	switch s.Service {
	case "s3":
		return q.s3()
	case "lambda":
		return q.lambda()
	case "route53":
		return q.route53()
	case "sts", "ec2", "cloudformation", "sns":
		return q.form(s.Service)
	}
	return q.target()
}

// request is an AWS request that is being mapped to IAM calls.
type request struct {
	*http.Request
	body   []byte
	place  Place
	region string
}

// arn is the ARN of a resource of this account and region.
func (q request) arn(service, resource string) string {
	return "arn:" + q.place.Partition + ":" + service + ":" + q.region + ":" + q.place.Account + ":" + resource
}

func call(action, resource string) []iampolicy.Call {
	return []iampolicy.Call{{Action: action, Resource: resource}}
}

// target returns the IAM actions and resources that a request needs permission for. It handles services whose requests name the operation
// in the X-Amz-Target header.
func (q request) target() ([]iampolicy.Call, error) {
	target := q.Header.Get("X-Amz-Target")
	service, operation, _ := strings.Cut(target, ".")
	var in map[string]any
	if err := format.Unmarshal(q.body, &in); err != nil {
		return nil, fmt.Errorf("reading the body of %s: %w", target, err)
	}
	text := func(name string) string { v, _ := in[name].(string); return v }
	named := func(service, kind, name string) string {
		if strings.HasPrefix(name, "arn:") {
			return name
		}
		return q.arn(service, kind+name)
	}
	switch service {
	case "DynamoDB_20120810":
		return q.dynamo(operation, in)
	case "TrentService":
		c := call("kms:"+operation, named("kms", "key/", text("KeyId")))
		if context, ok := in["EncryptionContext"].(map[string]any); ok {
			c[0].Context = map[string][]string{}
			for k, v := range context {
				c[0].Context["kms:EncryptionContext:"+k] = []string{fmt.Sprint(v)}
			}
		}
		return c, nil
	case "AWSStepFunctions":
		switch operation {
		case "StartExecution":
			return call("states:StartExecution", text("stateMachineArn")), nil
		case "SendTaskSuccess":
			return call("states:SendTaskSuccess", "*"), nil
		case "DescribeExecution", "StopExecution", "GetExecutionHistory":
			return call("states:"+operation, text("executionArn")), nil
		}
	case "AmazonSSM":
		if operation == "GetParameter" {
			name := text("Name")
			if strings.HasPrefix(name, "/aws/service/") {
				// The ARNs of AWS's public parameters have no account.
				return call("ssm:GetParameter", "arn:"+q.place.Partition+":ssm:"+q.region+"::parameter"+name), nil
			}
			return call("ssm:GetParameter", named("ssm", "parameter/", strings.TrimPrefix(name, "/"))), nil
		}
	case "Logs_20140328":
		if operation == "FilterLogEvents" {
			return call("logs:FilterLogEvents", q.arn("logs", "log-group:"+text("logGroupName")+":log-stream:")), nil
		}
	case "AmazonSQS":
		if operation == "ListQueues" {
			return call("sqs:ListQueues", "*"), nil
		}
	case "secretsmanager":
		if operation == "GetSecretValue" {
			return call("secretsmanager:GetSecretValue", named("secretsmanager", "secret:", text("SecretId"))), nil
		}
	case "AWSEvents":
		if entries, _ := in["Entries"].([]any); operation == "PutEvents" && len(entries) == 1 {
			entry, _ := entries[0].(map[string]any)
			return call("events:PutEvents", named("events", "event-bus/", fmt.Sprint(entry["EventBusName"]))), nil
		}
	case "GraniteServiceVersion20100801":
		// These two actions need permission on "*". Slipway's requests always include composite alarms, and CloudWatch returns those only if
		// the policy allows the action on all resources.
		if operation == "DescribeAlarms" || operation == "DescribeAlarmHistory" {
			return call("cloudwatch:"+operation, "*"), nil
		}
	case "CloudApiService":
		// Cloud Control's actions do not support resource-level permissions.
		return call("cloudformation:"+operation, "*"), nil
	}
	return nil, fmt.Errorf("the request %s is not known", target)
}

// form returns the IAM actions and resources that a request needs permission for. It handles services, such as STS, whose requests name the
// operation in the form field "Action".
func (q request) form(service string) ([]iampolicy.Call, error) {
	form, err := url.ParseQuery(string(q.body))
	if err != nil {
		return nil, fmt.Errorf("reading the form of a request to %s: %w", service, err)
	}
	switch action := form.Get("Action"); service + ":" + action {
	case "sts:GetCallerIdentity":
		return nil, nil // this action requires no permission, and no policy can deny it
	case "sts:AssumeRole":
		c := call("sts:AssumeRole", form.Get("RoleArn"))
		if form.Has("Tags.member.1.Key") {
			c = append(c, iampolicy.Call{Action: "sts:TagSession", Resource: form.Get("RoleArn")})
		}
		if form.Has("SourceIdentity") {
			c = append(c, iampolicy.Call{Action: "sts:SetSourceIdentity", Resource: form.Get("RoleArn")})
		}
		return c, nil
	case "cloudformation:CreateChangeSet", "cloudformation:DescribeChangeSet", "cloudformation:GetTemplate", "cloudformation:DeleteStack",
		"cloudformation:DescribeStacks":
		// The stack's ARN ends in an ID that is not known in advance, so "*" stands in for the ID. CreateChangeSet also needs permission on the
		// template's macros. Those are left out, because the request does not list them.
		return call(service+":"+action, q.arn(service, "stack/"+form.Get("StackName")+"/*")), nil
	case "sns:Publish":
		return call("sns:Publish", form.Get("TopicArn")), nil
	case "cloudformation:DescribeType", "ec2:DescribeAvailabilityZones", "ec2:DescribeSubnets":
		return call(service+":"+action, "*"), nil
	default:
		return nil, fmt.Errorf("the request %s to %s is not known", action, service)
	}
}

// route53 returns the IAM calls for the requests of a hosted zone's lookup.
func (q request) route53() ([]iampolicy.Call, error) {
	rest := strings.TrimPrefix(q.URL.Path, "/2013-04-01/")
	zone, isZone := strings.CutPrefix(rest, "hostedzone/")
	switch {
	case q.Method == http.MethodGet && rest == "hostedzonesbyname":
		return call("route53:ListHostedZonesByName", "*"), nil
	case q.Method == http.MethodGet && isZone && !strings.Contains(zone, "/"):
		return call("route53:GetHostedZone", "arn:"+q.place.Partition+":route53:::"+rest), nil
	}
	return nil, fmt.Errorf("the request %s %s to route53 is not known", q.Method, q.URL.Path)
}

// lambda returns the IAM calls for a Lambda Invoke request.
func (q request) lambda() ([]iampolicy.Call, error) {
	rest, ok := strings.CutPrefix(q.URL.Path, "/2015-03-31/functions/")
	name, ok2 := strings.CutSuffix(rest, "/invocations")
	if !ok || !ok2 || q.Method != http.MethodPost {
		return nil, fmt.Errorf("the request %s %s to lambda is not known", q.Method, q.URL.Path)
	}
	if !strings.HasPrefix(name, "arn:") {
		name = q.arn("lambda", "function:"+name)
	}
	return call("lambda:InvokeFunction", name), nil
}
