package s3bucket

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// renames maps the paths of template fields to their names in the S3 API, where the two differ.
var renames = sdk.Renames{
	"AccelerateConfiguration/AccelerationStatus":         "Status",
	"BucketEncryption":                                   "ServerSideEncryptionConfiguration",
	"BucketEncryption/ServerSideEncryptionConfiguration": "Rules",
	"BucketEncryption/ServerSideEncryptionConfiguration/*/ServerSideEncryptionByDefault": "ApplyServerSideEncryptionByDefault",
	"CorsConfiguration/CorsRules/*/ExposedHeaders":                                       "ExposeHeaders",
	"CorsConfiguration/CorsRules/*/MaxAge":                                               "MaxAgeSeconds",
	"ReplicationConfiguration/Rules/*/Filter/TagFilter":                                  "Tag",
	"ReplicationConfiguration/Rules/*/Filter/And/TagFilters":                             "Tags",
	"LoggingConfiguration/DestinationBucketName":                                         "TargetBucket",
	"LoggingConfiguration/LogFilePrefix":                                                 "TargetPrefix",
	"WebsiteConfiguration/RoutingRules/*/RedirectRule":                                   "Redirect",
	"WebsiteConfiguration/RoutingRules/*/RoutingRuleCondition":                           "Condition",
}

// configuration is a bucket property that has its own API calls.
type configuration struct {
	property string
	// put sends the template's value to S3. drop resets the property to the value that a new bucket has.
	put, drop func(ctx context.Context, c *call) error
	// get returns the live value with the API's field names, or nil if there is none.
	get func(ctx context.Context, c *call) (any, error)
}

// configurations returns the bucket properties that don't depend on other properties, in the order in which they are applied. Replication
// is not among them, because it depends on versioning (see facets).
func configurations() []configuration {
	return []configuration{
		{
			"BucketEncryption",
			put((*s3.Client).PutBucketEncryption, "BucketEncryption"),
			// Deleting the encryption configuration restores encryption with S3 managed keys.
			drop((*s3.Client).DeleteBucketEncryption),
			get((*s3.Client).GetBucketEncryption, "ServerSideEncryptionConfiguration", "ServerSideEncryptionConfigurationNotFoundError"),
		},
		{"LifecycleConfiguration", putLifecycle, drop((*s3.Client).DeleteBucketLifecycle), getLifecycle},
		{
			"CorsConfiguration",
			put((*s3.Client).PutBucketCors, "CorsConfiguration"), drop((*s3.Client).DeleteBucketCors),
			get((*s3.Client).GetBucketCors, "", "NoSuchCORSConfiguration"),
		},
		{"WebsiteConfiguration", putWebsite, drop((*s3.Client).DeleteBucketWebsite), getWebsite},
		{"LoggingConfiguration", putLogging, dropLogging, get((*s3.Client).GetBucketLogging, "LoggingEnabled")},
		{
			"AccelerateConfiguration",
			put((*s3.Client).PutBucketAccelerateConfiguration, "AccelerateConfiguration"), nothing, // A removal arrives as its forced reset.
			get((*s3.Client).GetBucketAccelerateConfiguration, ""),
		},
		{"NotificationConfiguration", putNotifications, dropNotifications, getNotifications},
		{"InventoryConfigurations", putInventories, putInventories, getInventories},
	}
}

// put returns a function that sends one bucket property to S3 with the given API operation. It is for properties whose values need no
// conversion.
func put[In, Out any](operation sdk.Operation[*s3.Client, In, Out, s3.Options], property string) func(context.Context, *call) error {
	return sdk.PutByID(operation, "Bucket", renames, property)
}

// drop returns a function that deletes one bucket setting with the given API operation, such as DeleteBucketEncryption.
func drop[In, Out any](operation sdk.Operation[*s3.Client, In, Out, s3.Options]) func(context.Context, *call) error {
	return sdk.CallByID(operation, "Bucket")
}

func nothing(context.Context, *call) error { return nil }

// facets returns the groups of bucket properties that have their own API calls, in the order in which they are applied. Replication appears
// twice, because it requires versioning. It is removed before versioning changes, and set after that. Object Lock also requires versioning.
func facets() []sdk.Facet[*s3.Client] {
	end := drop((*s3.Client).DeleteBucketReplication)
	list := []sdk.Facet[*s3.Client]{
		{Properties: []string{"OwnershipControls", "PublicAccessBlockConfiguration", "AccessControl"}, Put: busy(putAccess)},
		{Properties: []string{"ReplicationConfiguration"}, Put: busy(sdk.PutOrRemove("ReplicationConfiguration", nothing, end))},
		{
			Properties: []string{"VersioningConfiguration"}, Put: busy(putVersioning),
			// Once enabled, versioning can only be suspended.
			Defaults: map[string]any{"VersioningConfiguration": map[string]any{"Status": "Suspended"}},
		},
		{Properties: []string{"ObjectLockConfiguration", "ObjectLockEnabled"}, Put: busy(putLock)},
		{Properties: []string{"ReplicationConfiguration"}, Put: busy(sdk.PutOrRemove("ReplicationConfiguration", putReplication, nothing))},
	}
	for _, k := range configurations() {
		list = append(list, sdk.Facet[*s3.Client]{Properties: []string{k.property}, Put: busy(sdk.PutOrRemove(k.property, k.put, k.drop))})
	}
	return append(list, sdk.Facet[*s3.Client]{Properties: []string{"Tags"}, Created: true, Put: busy(putTags)})
}

// enforced is the object ownership of a new bucket. The bucket owner owns all objects, and ACLs are disabled.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/about-object-ownership.html
const enforced = string(types.ObjectOwnershipBucketOwnerEnforced)

// ownership returns the template's ObjectOwnership, or "".
func ownership(c *call) string {
	controls, _ := c.Properties["OwnershipControls"].(map[string]any)
	rules, _ := controls["Rules"].([]any)
	if len(rules) == 0 {
		return ""
	}
	rule, _ := rules[0].(map[string]any)
	return sdk.Text(rule["ObjectOwnership"])
}

// putAccess applies the ACL, the ownership controls and the public access block. The order matters in two ways. The ownership controls can
// disable ACLs only if the bucket's ACL is private, so a private ACL is set first. Any other ACL can be set only once ACLs are enabled and
// not blocked, so it is set last.
func putAccess(ctx context.Context, c *call) error {
	list := cmp.Or(cannedACLs[c.Text("AccessControl")], types.BucketCannedACLPrivate)
	if list == types.BucketCannedACLPrivate {
		// Ignore the error for a bucket whose ACLs are disabled, because that bucket has no ACL to reset.
		if err := putACL(ctx, c, list); absent(err, "AccessControlListNotSupported") != nil {
			return err
		}
	}
	if c.Previous != nil && c.Changed("OwnershipControls") { // for a new bucket, Create has already set the ownership controls
		if err := putOwnership(ctx, c); err != nil {
			return err
		}
	}
	if c.Changed("PublicAccessBlockConfiguration") {
		in := s3.PutPublicAccessBlockInput{Bucket: &c.PhysicalID}
		if err := sdk.Into(c.Properties, &in, nil, "PublicAccessBlockConfiguration"); err != nil {
			return err
		}
		if _, err := c.Client.PutPublicAccessBlock(ctx, &in); err != nil && !deniedButAlreadySet(ctx, c, in, err) {
			return err
		}
	}
	if list != types.BucketCannedACLPrivate {
		return putACL(ctx, c, list)
	}
	return nil
}

// deniedButAlreadySet reports whether PutPublicAccessBlock was denied but the bucket already has the desired settings. Organizations often
// forbid changes to the public access block.
func deniedButAlreadySet(ctx context.Context, c *call, in s3.PutPublicAccessBlockInput, failure error) bool {
	if !awscall.Denied(failure) {
		return false
	}
	// A new bucket has all four public access block settings turned on. It is therefore as desired if the template turns on all four.
	if w := in.PublicAccessBlockConfiguration; c.Previous == nil && w != nil {
		return !slices.Contains(aws.ToBoolSlice([]*bool{w.BlockPublicAcls, w.BlockPublicPolicy, w.IgnorePublicAcls, w.RestrictPublicBuckets}), false)
	}
	out, err := c.Client.GetPublicAccessBlock(ctx, &s3.GetPublicAccessBlockInput{Bucket: in.Bucket})
	return err == nil && reflect.DeepEqual(out.PublicAccessBlockConfiguration, in.PublicAccessBlockConfiguration)
}

// putOwnership sets the ownership controls. If they were removed from the template, it deletes them, as CloudFormation does. A rollback
// restores the default controls of a new bucket instead.
func putOwnership(ctx context.Context, c *call) error {
	if !c.Has("OwnershipControls") && !c.Undoing {
		return drop((*s3.Client).DeleteBucketOwnershipControls)(ctx, c)
	}
	rule := types.OwnershipControlsRule{ObjectOwnership: types.ObjectOwnership(cmp.Or(ownership(c), enforced))}
	return sdk.Err(c.Client.PutBucketOwnershipControls(ctx, &s3.PutBucketOwnershipControlsInput{
		Bucket: &c.PhysicalID, OwnershipControls: &types.OwnershipControls{Rules: []types.OwnershipControlsRule{rule}},
	}))
}

// checkRules rejects a configuration with an empty list of rules before anything is changed. S3 also rejects an empty list, and
// CloudFormation does not treat an empty list as a removal. https://github.com/go-to-k/cdkd/issues/1671
func checkRules(c *call) error {
	for _, list := range []string{"CorsConfiguration/CorsRules", "LifecycleConfiguration/Rules", "OwnershipControls/Rules"} {
		if property, name, _ := strings.Cut(list, "/"); c.Has(property) && c.Changed(property) && sdk.Dig(c.Properties, list+"/0") == nil && !c.Undoing {
			return sdk.Invalid(property + "." + name + " is empty: add a rule, or remove " + property)
		}
	}
	return nil
}

// cannedACLs maps the values of AccessControl to the API's names. BucketOwnerRead and BucketOwnerFullControl are missing, because they apply
// to objects and S3 ignores them for buckets.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html#canned-acl
var cannedACLs = map[string]types.BucketCannedACL{
	"AuthenticatedRead": types.BucketCannedACLAuthenticatedRead,
	"AwsExecRead":       "aws-exec-read",
	"LogDeliveryWrite":  "log-delivery-write",
	"PublicRead":        types.BucketCannedACLPublicRead,
	"PublicReadWrite":   types.BucketCannedACLPublicReadWrite,
}

// putACL sets the bucket's ACL if the template's AccessControl has changed. A missing AccessControl counts as private.
func putACL(ctx context.Context, c *call, list types.BucketCannedACL) error {
	if before := cannedACLs[sdk.Text(c.Previous["AccessControl"])]; before == list || before == "" && list == types.BucketCannedACLPrivate {
		return nil
	}
	_, err := c.Client.PutBucketAcl(ctx, &s3.PutBucketAclInput{Bucket: &c.PhysicalID, ACL: list})
	return err
}

// putVersioning sets the versioning. A rollback can't turn Object Lock off, so it also leaves the versioning that Object Lock requires.
// https://github.com/localstack/localstack/blob/8b9a79f0/tests/aws/services/s3/test_s3_api.py#L2325
func putVersioning(ctx context.Context, c *call) error {
	err := put((*s3.Client).PutBucketVersioning, "VersioningConfiguration")(ctx, c)
	if c.Undoing && sdk.Says(err, "Object Lock configuration is present") {
		c.Warn("the bucket's versioning stays enabled, because its Object Lock can't be turned off")
		c.Irreversible("VersioningConfiguration")
		return nil
	}
	return err
}

// putLock configures Object Lock. Once enabled, it can't be disabled, and only its rule can be removed.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock-configure.html
func putLock(ctx context.Context, c *call) error {
	if c.Previous == nil && !c.Has("ObjectLockConfiguration") {
		return nil // The CreateBucket request has already enabled Object Lock.
	}

	if sdk.Text(c.Previous["ObjectLockEnabled"]) == "true" && c.Text("ObjectLockEnabled") == "false" && !c.Undoing {
		c.NotInForce(provider.NotInForce{
			Properties: []string{"ObjectLockEnabled"}, Reason: "S3 can't turn Object Lock off", Next: "Set ObjectLockEnabled to true again.",
		})
	}
	if c.Undoing {
		c.Irreversible("ObjectLockEnabled")
	}
	if c.Text("ObjectLockEnabled") != "true" && c.Known("ObjectLockConfiguration") == nil {
		return nil // There is no rule to remove, and every request would enable Object Lock.
	}

	// If the update failed before it enabled Object Lock, the rollback must not enable it.
	if c.Undoing && !c.Has("ObjectLockConfiguration") {
		_, err := c.Client.GetObjectLockConfiguration(ctx, &s3.GetObjectLockConfigurationInput{Bucket: &c.PhysicalID})
		if err != nil {
			return sdk.Errors{"ObjectLockConfigurationNotFoundError": provider.KindNotFound}.Unless(err, provider.KindNotFound)
		}
	}
	in := s3.PutObjectLockConfigurationInput{Bucket: &c.PhysicalID}
	if err := sdk.Into(c.Properties, &in, nil, "ObjectLockConfiguration"); err != nil {
		return err
	}
	if in.ObjectLockConfiguration == nil {
		in.ObjectLockConfiguration = new(types.ObjectLockConfiguration)
	}
	in.ObjectLockConfiguration.ObjectLockEnabled = types.ObjectLockEnabledEnabled
	_, err := c.Client.PutObjectLockConfiguration(ctx, &in)
	return err
}

func putWebsite(ctx context.Context, c *call) error {
	site, _ := c.Properties["WebsiteConfiguration"].(map[string]any)
	in := s3.PutBucketWebsiteInput{Bucket: &c.PhysicalID}
	if err := sdk.Into(map[string]any{"WebsiteConfiguration": websiteInput(site)}, &in, renames); err != nil {
		return err
	}
	_, err := c.Client.PutBucketWebsite(ctx, &in)
	return err
}

// putLogging enables access logging. The default destination is the bucket itself. The API requires a prefix, even an empty one.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-s3-bucket-loggingconfiguration.html
func putLogging(ctx context.Context, c *call) error {
	var target struct{ LoggingConfiguration types.LoggingEnabled }
	if err := sdk.Into(c.Properties, &target, renames, "LoggingConfiguration"); err != nil {
		return err
	}
	to := &target.LoggingConfiguration
	if to.TargetBucket == nil {
		to.TargetBucket = &c.PhysicalID
	}
	if to.TargetPrefix == nil {
		to.TargetPrefix = aws.String("")
	}
	_, err := c.Client.PutBucketLogging(ctx, &s3.PutBucketLoggingInput{Bucket: &c.PhysicalID, BucketLoggingStatus: &types.BucketLoggingStatus{LoggingEnabled: to}})
	return err
}

func dropLogging(ctx context.Context, c *call) error {
	_, err := c.Client.PutBucketLogging(ctx, &s3.PutBucketLoggingInput{Bucket: &c.PhysicalID, BucketLoggingStatus: new(types.BucketLoggingStatus)})
	return err
}

func putLifecycle(ctx context.Context, c *call) error {
	given, _ := c.Properties["LifecycleConfiguration"].(map[string]any)
	in := s3.PutBucketLifecycleConfigurationInput{Bucket: &c.PhysicalID}
	if size := sdk.Text(given["TransitionDefaultMinimumObjectSize"]); size != "" {
		in.TransitionDefaultMinimumObjectSize = types.TransitionDefaultMinimumObjectSize(size)
	}
	var rules []any
	for _, r := range jsonvalue.Objects(given["Rules"]) {
		rules = append(rules, ruleInput(r))
	}
	if err := sdk.Into(map[string]any{"LifecycleConfiguration": map[string]any{"Rules": rules}}, &in, nil); err != nil {
		return err
	}
	_, err := c.Client.PutBucketLifecycleConfiguration(ctx, &in)
	return err
}

func putNotifications(ctx context.Context, c *call) error {
	given, _ := c.Properties["NotificationConfiguration"].(map[string]any)
	in := s3.PutBucketNotificationConfigurationInput{Bucket: &c.PhysicalID}
	if err := sdk.Into(map[string]any{"NotificationConfiguration": notificationInput(given)}, &in, nil); err != nil {
		return err
	}
	_, err := c.Client.PutBucketNotificationConfiguration(ctx, &in)
	return err
}

func dropNotifications(ctx context.Context, c *call) error {
	_, err := c.Client.PutBucketNotificationConfiguration(ctx, &s3.PutBucketNotificationConfigurationInput{
		Bucket: &c.PhysicalID, NotificationConfiguration: new(types.NotificationConfiguration),
	})
	return err
}

// putInventories puts the template's inventory configurations and deletes the removed ones.
func putInventories(ctx context.Context, c *call) error {
	now := map[string]bool{}
	for _, given := range jsonvalue.Objects(c.Properties["InventoryConfigurations"]) {
		id := sdk.Text(given["Id"])
		now[id] = true
		in := s3.PutBucketInventoryConfigurationInput{Bucket: &c.PhysicalID, Id: &id}
		if err := sdk.Into(map[string]any{"InventoryConfiguration": inventoryInput(given)}, &in, nil); err != nil {
			return err
		}
		if _, err := c.Client.PutBucketInventoryConfiguration(ctx, &in); err != nil {
			return err
		}
	}
	for _, before := range jsonvalue.Objects(c.Previous["InventoryConfigurations"]) {
		id := sdk.Text(before["Id"])
		if now[id] {
			continue
		}
		_, err := c.Client.DeleteBucketInventoryConfiguration(ctx, &s3.DeleteBucketInventoryConfigurationInput{Bucket: &c.PhysicalID, Id: &id})
		if absent(err, "NoSuchConfiguration") != nil {
			return err
		}
	}
	return nil
}

// putReplication gives the empty prefix to a rule that has neither a prefix nor a filter, as CloudFormation does. S3 rejects such a rule.
func putReplication(ctx context.Context, c *call) error {
	complete := *c
	complete.Properties = sdk.Rewrite(c.Properties, "ReplicationConfiguration/Rules/*", func(rule any) any {
		if object(rule)["Filter"] != nil {
			return rule
		}
		return sdk.Filled(rule, map[string]any{"Prefix": ""})
	})
	return put((*s3.Client).PutBucketReplication, "ReplicationConfiguration")(ctx, &complete)
}
