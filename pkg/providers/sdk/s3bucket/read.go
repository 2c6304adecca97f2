package s3bucket

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

func readBucket(ctx context.Context, c *call) (sdk.Live, error) {
	tags, err := bucketTags(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	live, err := readConfigurations(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, live, renames)
	if properties["ObjectLockConfiguration"] != nil {
		properties["ObjectLockEnabled"] = true
	}
	for _, rule := range jsonvalue.Objects(object(properties["ReplicationConfiguration"])["Rules"]) {
		if rule["Filter"] == nil && rule["Prefix"] == nil {
			rule["Filter"] = map[string]any{"Prefix": ""} // An empty prefix matches all objects.
		}
	}
	properties["BucketName"] = c.PhysicalID
	properties["Tags"] = sdk.TagModel(tags)
	return sdk.Live{Properties: properties, Attributes: attributes(c.PhysicalID, c.Region)}, nil
}

// defaultReads has the action that reads each protection which S3 turns on for a new bucket.
var defaultReads = map[string]string{
	"BucketEncryption":               "s3:GetEncryptionConfiguration",
	"OwnershipControls":              "s3:GetBucketOwnershipControls",
	"PublicAccessBlockConfiguration": "s3:GetBucketPublicAccessBlock",
}

// readConfigurations reads the configurations that the template or the state has, because each one costs a call. A create also reads the
// default protections for the baseline, and a drift check reads all.
func readConfigurations(ctx context.Context, c *call) (map[string]any, error) {
	var due []configuration
	for _, k := range append(protections(), configurations()...) {
		forBaseline := c.Creating() && defaultReads[k.property] != ""
		if len(c.Properties) == 0 || c.Known(k.property) != nil || forBaseline {
			due = append(due, k)
		} else {
			c.Skips(k.property)
		}
	}

	values := make([]any, len(due))
	failures := make([]error, len(due))
	var reading errgroup.Group
	reading.SetLimit(len(defaultReads)) // They then add at most one round trip to a create.
	for i, k := range due {
		reading.Go(func() error {
			values[i], failures[i] = k.get(ctx, c)
			return nil
		})
	}
	_ = reading.Wait() // The failures are judged in the order of the configurations.

	live := map[string]any{}
	var denied []string
	for i, k := range due {
		optional := defaultReads[k.property] != "" && c.Known(k.property) == nil
		switch err := failures[i]; {
		case optional && awscall.Denied(err):
			c.Skips(k.property)
			denied = append(denied, defaultReads[k.property])
		case err != nil:
			return nil, err
		case values[i] != nil:
			live[cmp.Or(renames[k.property], k.property)] = values[i]
		}
	}
	if len(denied) > 0 {
		c.Warn("`slipway drift` can't compare all default settings of the bucket without " + strings.Join(denied, ", "))
	}
	return live, nil
}

// get returns a function that calls an S3 API operation and returns one field of the response, or the whole response if field is "". none
// lists the error codes that mean that the setting does not exist. For those errors the function returns nil.
func get[In, Out any](operation sdk.Operation[*s3.Client, In, Out, s3.Options], field string, none ...string) func(context.Context, *call) (any, error) {
	read := sdk.ReadByID(operation, "Bucket")
	return func(ctx context.Context, c *call) (any, error) {
		out, err := read(ctx, c)
		if err != nil {
			return nil, absent(err, none...)
		}
		response := plain(out)
		if field == "" {
			return response, nil
		}
		return response[field], nil
	}
}

// protections says how to read bucket properties such as versioning and Object Lock. These properties must be written in a special order,
// so facets() writes them, and configurations() does not list them.
func protections() []configuration {
	return []configuration{
		{property: "VersioningConfiguration", get: get((*s3.Client).GetBucketVersioning, "")},
		{
			property: "ObjectLockConfiguration",
			get:      get((*s3.Client).GetObjectLockConfiguration, "ObjectLockConfiguration", "ObjectLockConfigurationNotFoundError"),
		},
		{
			property: "OwnershipControls",
			get:      get((*s3.Client).GetBucketOwnershipControls, "OwnershipControls", "OwnershipControlsNotFoundError"),
		},
		{
			property: "PublicAccessBlockConfiguration",
			get:      get((*s3.Client).GetPublicAccessBlock, "PublicAccessBlockConfiguration", "NoSuchPublicAccessBlockConfiguration"),
		},
		{
			property: "ReplicationConfiguration",
			get:      get((*s3.Client).GetBucketReplication, "ReplicationConfiguration", "ReplicationConfigurationNotFoundError"),
		},
	}
}

func getLifecycle(ctx context.Context, c *call) (any, error) {
	out, err := c.Client.GetBucketLifecycleConfiguration(ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: &c.PhysicalID})
	if err != nil {
		return nil, absent(err, "NoSuchLifecycleConfiguration")
	}
	var rules []any
	for _, r := range out.Rules {
		rules = append(rules, ruleModel(plain(r)))
	}
	model := map[string]any{"Rules": rules}
	if out.TransitionDefaultMinimumObjectSize != "" {
		model["TransitionDefaultMinimumObjectSize"] = out.TransitionDefaultMinimumObjectSize
	}
	return model, nil
}

func getWebsite(ctx context.Context, c *call) (any, error) {
	out, err := c.Client.GetBucketWebsite(ctx, &s3.GetBucketWebsiteInput{Bucket: &c.PhysicalID})
	if err != nil {
		return nil, absent(err, "NoSuchWebsiteConfiguration")
	}
	return websiteModel(plain(out)), nil
}

func getNotifications(ctx context.Context, c *call) (any, error) {
	out, err := c.Client.GetBucketNotificationConfiguration(ctx, &s3.GetBucketNotificationConfigurationInput{Bucket: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	return notificationModel(plain(out)), nil
}

func getInventories(ctx context.Context, c *call) (any, error) {
	var list []any
	in := s3.ListBucketInventoryConfigurationsInput{Bucket: &c.PhysicalID}
	for {
		out, err := c.Client.ListBucketInventoryConfigurations(ctx, &in)
		if err != nil {
			return nil, absent(err, "NoSuchConfiguration")
		}
		for _, k := range out.InventoryConfigurationList {
			list = append(list, inventoryModel(plain(k)))
		}
		if out.NextContinuationToken == nil {
			return list, nil
		}
		in.ContinuationToken = out.NextContinuationToken
	}
}

// dashed lists the regions whose website endpoints have a dash before the region.
// https://docs.aws.amazon.com/general/latest/gr/s3.html#s3_website_region_endpoints
var dashed = []string{
	"us-east-1", "us-west-1", "us-west-2", "ap-southeast-1", "ap-southeast-2", "ap-northeast-1", "eu-west-1", "sa-east-1", "us-gov-west-1",
}

func attributes(name, region string) map[string]any {
	p := partition.Of(region)
	suffix := p.URLSuffix
	separator := "."
	if slices.Contains(dashed, region) {
		separator = "-"
	}
	return map[string]any{
		"Arn":                 fmt.Sprintf("arn:%s:s3:::%s", p.Name, name),
		"DomainName":          strings.Join([]string{name, "s3", suffix}, "."),
		"DualStackDomainName": strings.Join([]string{name, "s3.dualstack", region, suffix}, "."),
		"RegionalDomainName":  strings.Join([]string{name, "s3", region, suffix}, "."),
		"WebsiteURL":          fmt.Sprintf("http://%s.s3-website%s%s.%s", name, separator, region, suffix),
	}
}
