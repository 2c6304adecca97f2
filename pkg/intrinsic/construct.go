package intrinsic

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// construct derives an attribute from the physical ID, the account and the region, or returns nil. It covers only formats that AWS
// documents (the "Resource types defined by" tables of https://docs.aws.amazon.com/service-authorization/latest/reference/). It accepts
// both the services' own IDs and Cloud Control identifiers (docs/state-format.md#physical-ids).
func construct(p Pseudo, r Resource, name string) any {
	switch r.Type {
	case "AWS::S3::Bucket":
		return bucketAttribute(p, r.PhysicalID, name)
	case "AWS::SQS::Queue":
		return queueAttribute(p, r, name)
	case "AWS::Events::Rule":
		if name == "Arn" {
			return ruleARN(p, r)
		}
		return nil
	}
	facts := resourcetype.Of(r.Type)
	switch {
	case facts.IAMResource != "" && name == "Arn":
		return iamAttribute(p, r, facts.IAMResource)
	case facts.ARN.Service != "" && name == facts.ARN.Attribute:
		return p.arn(facts.ARN.Service, strings.ReplaceAll(facts.ARN.Resource, "{id}", r.PhysicalID), r.PhysicalID)
	case slices.Contains(facts.IDAttributes, name):
		return first(r.PhysicalID)
	}
	return otherAttribute(p, r, name)
}

// arn builds a regional ARN. It returns an ID that is already an ARN unchanged, and nil for a composite ID.
func (p Pseudo) arn(service, resource, id string) any {
	if strings.HasPrefix(id, "arn:") {
		return id
	}
	if strings.Contains(id, "|") || p.AccountID == "" || p.Region == "" {
		return nil
	}
	return fmt.Sprintf("arn:%s:%s:%s:%s:%s", p.Partition, service, p.Region, p.AccountID, resource)
}

func first(id string) string {
	s, _, _ := strings.Cut(id, "|")
	return s
}

// iamAttribute builds arn:aws:iam::account:role/path/name. Unlike cdkd, it includes the path.
func iamAttribute(p Pseudo, r Resource, prefix string) any {
	if p.AccountID == "" || strings.Contains(r.PhysicalID, "|") {
		return nil
	}
	if strings.HasPrefix(r.PhysicalID, "arn:") {
		return r.PhysicalID
	}
	path, _ := r.Properties["Path"].(string)
	path = strings.Trim(path, "/")
	if path != "" {
		path += "/"
	}
	return fmt.Sprintf("arn:%s:iam::%s:%s/%s%s", p.Partition, p.AccountID, prefix, path, r.PhysicalID)
}

// bucketAttribute builds a bucket's ARN, domain names and website URL
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteEndpoints.html, https://docs.aws.amazon.com/general/latest/gr/s3.html).
func bucketAttribute(p Pseudo, bucket, name string) any {
	switch name {
	case "Arn":
		return "arn:" + p.Partition + ":s3:::" + bucket
	case "DomainName":
		return bucket + ".s3." + p.URLSuffix
	case "RegionalDomainName":
		return bucket + ".s3." + p.Region + "." + p.URLSuffix
	case "DualStackDomainName":
		return bucket + ".s3.dualstack." + p.Region + "." + p.URLSuffix
	case "WebsiteURL":
		separator := "."
		switch p.Region {
		case "us-east-1", "us-west-1", "us-west-2", "eu-west-1", "ap-southeast-1", "ap-southeast-2", "ap-northeast-1", "sa-east-1", "us-gov-west-1":
			separator = "-" // the regions that are older than the dotted form
		}
		return "http://" + bucket + ".s3-website" + separator + p.Region + "." + p.URLSuffix
	}
	return nil
}

var queueURL = lazy.Regexp(`^https?://[^/]+/(\d{12})/([^/]+)$`)

// queueAttribute derives a queue's attribute from its URL, which is its physical ID.
func queueAttribute(p Pseudo, r Resource, name string) any {
	if strings.HasPrefix(r.PhysicalID, "arn:") {
		return nil
	}
	account := p.AccountID
	queue := r.PhysicalID
	isURL := false
	if m := queueURL().FindStringSubmatch(r.PhysicalID); m != nil {
		account = m[1]
		queue = m[2]
		isURL = true
	} else if strings.Contains(r.PhysicalID, "/") {
		return nil
	}
	switch name {
	case "Arn":
		return fmt.Sprintf("arn:%s:sqs:%s:%s:%s", p.Partition, p.Region, account, queue)
	case "QueueName":
		return queue
	case "QueueUrl":
		if isURL {
			return r.PhysicalID
		}
		return fmt.Sprintf("https://sqs.%s.%s/%s/%s", p.Region, p.URLSuffix, account, queue)
	}
	return nil
}

// ruleARN returns arn:…:rule/name, or arn:…:rule/bus/name for a rule that is not on the default event bus.
func ruleARN(p Pseudo, r Resource) any {
	id := r.PhysicalID
	if strings.HasPrefix(id, "arn:") {
		return id
	}
	if bus, rule, ok := strings.Cut(id, "|"); ok { // CloudFormation's own physical ID
		return p.arn("events", "rule/"+bus+"/"+rule, bus)
	}
	bus, _ := r.Properties["EventBusName"].(string)
	if i := strings.LastIndexByte(bus, '/'); i >= 0 {
		bus = bus[i+1:]
	}
	if bus != "" && bus != "default" {
		id = bus + "/" + id
	}
	return p.arn("events", "rule/"+id, r.PhysicalID)
}

// otherAttribute derives the attributes that the table in package resourcetype can't describe.
func otherAttribute(p Pseudo, r Resource, name string) any {
	id := r.PhysicalID
	switch r.Type + "." + name {
	case "AWS::SNS::Topic.TopicName", "AWS::StepFunctions::StateMachine.Name":
		if i := strings.LastIndexByte(id, ':'); i >= 0 && strings.HasPrefix(id, "arn:") {
			return id[i+1:]
		}
	case "AWS::ECS::Service.Name":
		if arn := first(id); strings.HasPrefix(arn, "arn:") {
			return arn[strings.LastIndexByte(arn, '/')+1:]
		}
	case "AWS::Logs::LogGroup.LogGroupArn": // older states lack this attribute and the next one
		return p.arn("logs", "log-group:"+id, id)
	case "AWS::DocDB::DBCluster.PortAsString":
		return r.Attributes["Port"]
	case "AWS::EC2::EIP.AllocationId":
		if _, allocation, ok := strings.Cut(id, "|"); ok {
			return allocation
		}
	case "AWS::ECR::Repository.RepositoryUri":
		if p.AccountID != "" {
			return fmt.Sprintf("%s.dkr.ecr.%s.%s/%s", p.AccountID, p.Region, p.URLSuffix, id)
		}
	case "AWS::EC2::VPC.CidrBlock", "AWS::EC2::Subnet.CidrBlock", "AWS::EC2::Subnet.AvailabilityZone", "AWS::EC2::Subnet.VpcId", "AWS::EC2::SecurityGroup.VpcId":
		if s, ok := r.Properties[name].(string); ok && s != "" {
			return s
		}
	case "AWS::ApiGatewayV2::Api.ApiEndpoint":
		protocol, _ := r.Properties["ProtocolType"].(string)
		scheme := map[string]string{"HTTP": "https", "WEBSOCKET": "wss"}[protocol]
		if scheme != "" {
			return fmt.Sprintf("%s://%s.execute-api.%s.%s", scheme, id, p.Region, p.URLSuffix)
		}
	case "AWS::Cognito::UserPool.ProviderName":
		return fmt.Sprintf("cognito-idp.%s.%s/%s", p.Region, p.URLSuffix, id)
	case "AWS::Cognito::UserPool.ProviderURL":
		return fmt.Sprintf("https://cognito-idp.%s.%s/%s", p.Region, p.URLSuffix, id)
	}
	return nil
}
