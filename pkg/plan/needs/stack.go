package needs

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// stack adds what a deploy needs beside its resources.
func (c *collector) stack() {
	need := func(targets []target, actions ...string) { c.add(Resource{}, false, targets, actions...) }
	for _, s := range c.Storage {
		if s.Bucket != "" {
			need(c.named(resourcetype.S3Bucket, s.Bucket), "s3:GetObject", "s3:ListBucket", "s3:PutObject")
			continue
		}
		need(anywhere(), "ecr:GetAuthorizationToken")
		need([]target{{c.arn("ecr", s.Region, s.Account, "repository/"+literal(s.Repository))}},
			"ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:CompleteLayerUpload", "ecr:DescribeRepositories",
			"ecr:GetDownloadUrlForLayer", "ecr:InitiateLayerUpload", "ecr:PutImage", "ecr:UploadLayerPart")
	}
	if c.Signals {
		need(c.stacks(c.Name), "cloudformation:CancelUpdateStack", "cloudformation:CreateStack", "cloudformation:DeleteStack", "cloudformation:DescribeStackResource",
			"cloudformation:DescribeStacks", "cloudformation:GetTemplate", "cloudformation:TagResource", "cloudformation:UpdateStack")
	}
	if !c.wholeLife {
		return // The plan itself has made the other calls.
	}
	need(anywhere(), "cloudformation:DescribeStacks", "cloudformation:DescribeStackResources")
	for _, name := range c.Parameters {
		need(c.parameter(name), "ssm:GetParameter")
	}
	for _, address := range c.Templates {
		need(c.named(resourcetype.S3Bucket, bucketOf(address)), "s3:GetObject", "s3:GetObjectVersion")
	}
	if c.Preview {
		need([]target{{c.arn("logs", c.Region, c.Account, "log-group:/aws/lambda/*")}}, "logs:DeleteLogGroup")
	}
	if c.Zones {
		need(anywhere(), "ec2:DescribeAvailabilityZones", "ec2:DescribeSubnets")
	}
	if c.Imports {
		need(anywhere(), "cloudformation:ListExports")
	}
	if c.PrivateTypes {
		need(anywhere(), "cloudformation:DescribeType", "cloudformation:GetResource") // The latter reads a new attribute.
	}
	if slices.ContainsFunc(c.Resources, func(r Resource) bool { return r.Route == provider.RouteCloudControl }) {
		need(anywhere(), "cloudformation:DescribeType") // The plan checks that the region has the type.
	}
	if c.Macros {
		need(c.stacks("cdkd-macro-expand-*"), "cloudformation:CreateChangeSet", "cloudformation:DeleteStack", "cloudformation:DescribeChangeSet", "cloudformation:GetTemplate")
		need([]target{{c.arn("cloudformation", c.Region, "*", "transform/*")}}, "cloudformation:CreateChangeSet")
	}
}

var s3URL = lazy.Regexp(`^https://(?:s3[.-][^/]+/([^/]+)|([^/]+)\.s3[.-][^/]+)/`)

// bucketOf returns the bucket in the URL of an object, or "".
func bucketOf(address string) string {
	if m := s3URL().FindStringSubmatch(address); m != nil {
		return m[1] + m[2]
	}
	return ""
}

// references adds what the dynamic references of a resource read.
func (c *collector) references(r Resource) {
	if r.Action == diff.ActionDelete && !c.wholeLife {
		return
	}
	for _, text := range jsonvalue.Texts(r.Properties) {
		refs, _ := intrinsic.DynamicReferences(text, "") // The plan refuses a malformed one.
		for _, ref := range refs {
			if ref.Service == "secretsmanager" {
				c.add(r, false, c.named(resourcetype.Secret, ref.Name), "secretsmanager:GetSecretValue")
			} else {
				c.add(r, false, c.parameter(ref.Name), "ssm:GetParameter")
			}
		}
	}
	for _, value := range r.PendingSecrets {
		c.add(r, false, c.named(resourcetype.Secret, value), "secretsmanager:GetSecretValue")
	}
}

func (c *collector) parameter(name string) []target {
	if strings.HasPrefix(name, "/aws/service/") { // Public parameters belong to no account.
		return []target{{c.arn("ssm", c.Region, "", "parameter"+literal(name))}}
	}
	return c.named(resourcetype.SSMParameter, name)
}

func (c *collector) stacks(name string) []target {
	return []target{{c.arn("cloudformation", c.Region, c.Account, "stack/"+name+"/*")}}
}
