package resourcetype

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Deployed is a resource as recorded in the state, together with its stack's pseudo parameters.
type Deployed struct {
	PhysicalID                            string
	Properties, Attributes, Observed      map[string]any
	Partition, Region, Account, URLSuffix string
}

// Recorded looks up the given names in the resource's state entry, and returns the first non-empty string value, or "".
func (r Deployed) Recorded(names ...string) string {
	for _, name := range names {
		for _, from := range []map[string]any{r.Attributes, r.Properties, r.Observed} {
			if s, ok := from[name].(string); ok && s != "" {
				return s
			}
		}
	}
	return ""
}

// DeriveAttribute derives an attribute from the physical ID, the account and the region, or returns nil. It covers only formats that AWS
// documents (the "Resource types defined by" tables of https://docs.aws.amazon.com/service-authorization/latest/reference/). It accepts
// both the services' own IDs and Cloud Control identifiers (docs/maintainers/state-format.md#physical-ids).
func (f *Facts) DeriveAttribute(r Deployed, name string) any {
	switch {
	case f.IAMResource != "" && name == "Arn":
		return iamAttribute(r, f.IAMResource)
	case f.ARN.Service != "" && name == f.ARN.Attribute:
		return r.arn(f.ARN.Service, strings.ReplaceAll(f.ARN.Resource, "{id}", r.PhysicalID), r.PhysicalID)
	case slices.Contains(f.IDAttributes, name):
		return firstPart(r.PhysicalID)
	case slices.Contains(f.PropertyAttributes, name):
		if s, ok := r.Properties[name].(string); ok && s != "" {
			return s
		}
	case f.Attribute != nil:
		return f.Attribute(r, name)
	}
	return nil
}

// arn builds a regional ARN from service and resource. If the physical ID (id) is already an ARN, it is returned unchanged. If id has
// several parts, as in "a|b", the result is nil.
func (r Deployed) arn(service, resource, id string) any {
	if strings.HasPrefix(id, "arn:") {
		return id
	}
	if strings.Contains(id, "|") || r.Account == "" || r.Region == "" {
		return nil
	}
	return fmt.Sprintf("arn:%s:%s:%s:%s:%s", r.Partition, service, r.Region, r.Account, resource)
}

func firstPart(id string) string {
	s, _, _ := strings.Cut(id, "|")
	return s
}

// iamAttribute builds the ARN of an IAM entity, such as arn:aws:iam::account:role/path/name. Unlike cdkd (another deploy tool), it includes
// the path.
func iamAttribute(r Deployed, prefix string) any {
	if r.Account == "" || strings.Contains(r.PhysicalID, "|") {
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
	return fmt.Sprintf("arn:%s:iam::%s:%s/%s%s", r.Partition, r.Account, prefix, path, r.PhysicalID)
}

// bucketAttribute builds a bucket's ARN, domain names and website URL
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteEndpoints.html, https://docs.aws.amazon.com/general/latest/gr/s3.html).
func bucketAttribute(r Deployed, name string) any {
	bucket := r.PhysicalID
	switch name {
	case "Arn":
		return "arn:" + r.Partition + ":s3:::" + bucket
	case "DomainName":
		return bucket + ".s3." + r.URLSuffix
	case "RegionalDomainName":
		return bucket + ".s3." + r.Region + "." + r.URLSuffix
	case "DualStackDomainName":
		return bucket + ".s3.dualstack." + r.Region + "." + r.URLSuffix
	case "WebsiteURL":
		separator := "."
		switch r.Region {
		case "us-east-1", "us-west-1", "us-west-2", "eu-west-1", "ap-southeast-1", "ap-southeast-2", "ap-northeast-1", "sa-east-1", "us-gov-west-1":
			separator = "-" // these regions predate the endpoint format that uses a dot
		}
		return "http://" + bucket + ".s3-website" + separator + r.Region + "." + r.URLSuffix
	}
	return nil
}

var queueURL = lazy.Regexp(`^https?://[^/]+/(\d{12})/([^/]+)$`)

// queueAttribute derives a queue's attribute from its URL, which is its physical ID.
func queueAttribute(r Deployed, name string) any {
	if strings.HasPrefix(r.PhysicalID, "arn:") {
		return nil
	}
	account := r.Account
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
		return fmt.Sprintf("arn:%s:sqs:%s:%s:%s", r.Partition, r.Region, account, queue)
	case "QueueName":
		return queue
	case "QueueUrl":
		if isURL {
			return r.PhysicalID
		}
		return fmt.Sprintf("https://sqs.%s.%s/%s/%s", r.Region, r.URLSuffix, account, queue)
	}
	return nil
}

// ruleAttribute builds arn:…:rule/name, or arn:…:rule/bus/name for a rule that is not on the default event bus.
func ruleAttribute(r Deployed, name string) any {
	if name != "Arn" {
		return nil
	}
	id := r.PhysicalID
	if strings.HasPrefix(id, "arn:") {
		return id
	}
	if bus, rule, ok := strings.Cut(id, "|"); ok { // CloudFormation's physical ID has the form "bus|rule"
		return r.arn("events", "rule/"+bus+"/"+rule, bus)
	}
	bus, _ := r.Properties["EventBusName"].(string)
	if i := strings.LastIndexByte(bus, '/'); i >= 0 {
		bus = bus[i+1:]
	}
	if bus != "" && bus != "default" {
		id = bus + "/" + id
	}
	return r.arn("events", "rule/"+id, r.PhysicalID)
}

func topicAttribute(r Deployed, name string) any {
	if id := r.PhysicalID; name == "TopicName" && strings.HasPrefix(id, "arn:") {
		return id[strings.LastIndexByte(id, ':')+1:]
	}
	return nil
}

func stateMachineAttribute(r Deployed, name string) any {
	if id := r.PhysicalID; name == "Name" && strings.HasPrefix(id, "arn:") {
		return id[strings.LastIndexByte(id, ':')+1:]
	}
	return nil
}

func ecsServiceAttribute(r Deployed, name string) any {
	if arn := firstPart(r.PhysicalID); name == "Name" && strings.HasPrefix(arn, "arn:") {
		return arn[strings.LastIndexByte(arn, '/')+1:]
	}
	return nil
}

// logGroupAttribute derives the LogGroupArn attribute, which older state files lack.
func logGroupAttribute(r Deployed, name string) any {
	if name == "LogGroupArn" {
		return r.arn("logs", "log-group:"+r.PhysicalID, r.PhysicalID)
	}
	return nil
}

// docDBClusterAttribute derives the PortAsString attribute, which older state files lack.
func docDBClusterAttribute(r Deployed, name string) any {
	if name == "PortAsString" {
		return r.Attributes["Port"]
	}
	return nil
}

func addressAttribute(r Deployed, name string) any {
	if _, allocation, ok := strings.Cut(r.PhysicalID, "|"); ok && name == "AllocationId" {
		return allocation
	}
	return nil
}

func repositoryAttribute(r Deployed, name string) any {
	if name == "RepositoryUri" && r.Account != "" {
		return fmt.Sprintf("%s.dkr.ecr.%s.%s/%s", r.Account, r.Region, r.URLSuffix, r.PhysicalID)
	}
	return nil
}

func apiAttribute(r Deployed, name string) any {
	protocol, _ := r.Properties["ProtocolType"].(string)
	scheme := map[string]string{"HTTP": "https", "WEBSOCKET": "wss"}[protocol]
	if name == "ApiEndpoint" && scheme != "" {
		return fmt.Sprintf("%s://%s.execute-api.%s.%s", scheme, r.PhysicalID, r.Region, r.URLSuffix)
	}
	return nil
}

func userPoolAttribute(r Deployed, name string) any {
	switch name {
	case "ProviderName":
		return fmt.Sprintf("cognito-idp.%s.%s/%s", r.Region, r.URLSuffix, r.PhysicalID)
	case "ProviderURL":
		return fmt.Sprintf("https://cognito-idp.%s.%s/%s", r.Region, r.URLSuffix, r.PhysicalID)
	}
	return nil
}
