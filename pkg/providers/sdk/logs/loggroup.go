package logs

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func logGroup() sdk.Kind[*cloudwatchlogs.Client] {
	return sdk.Kind[*cloudwatchlogs.Client]{
		Type: "AWS::Logs::LogGroup", Identity: sdk.ByName,
		// The class of a log group can't be changed.
		// https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/CloudWatch_Logs_Log_Classes.html
		CreateOnly: []string{"LogGroupName", "LogGroupClass"},
		Implied:    map[string]any{"LogGroupClass": "STANDARD"},
		Create:     sdk.CreateNamed((*cloudwatchlogs.Client).CreateLogGroup, "LogGroupName", "LogGroupClass", "KmsKeyId", "DeletionProtectionEnabled"),
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			group, err := getLogGroup(ctx, c, c.Text("LogGroupName"))
			if err != nil {
				return sdk.Found{}, err
			}
			tags, err := tagsOf(ctx, c, group)
			return sdk.Found{ID: *group.LogGroupName, Tags: tags}, err
		},
		// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-logs-loggroup.html
		Facets: []sdk.Facet[*cloudwatchlogs.Client]{
			{Properties: []string{"KmsKeyId"}, Created: true, Put: sdk.PutOrRemove("KmsKeyId",
				sdk.PutByID((*cloudwatchlogs.Client).AssociateKmsKey, "LogGroupName", nil, "KmsKeyId"),
				sdk.CallByID((*cloudwatchlogs.Client).DisassociateKmsKey, "LogGroupName"))},
			// Without RetentionInDays, log events never expire.
			{Properties: []string{"RetentionInDays"}, Put: sdk.PutOrRemove("RetentionInDays",
				sdk.PutByID((*cloudwatchlogs.Client).PutRetentionPolicy, "LogGroupName", nil, "RetentionInDays"),
				sdk.CallByID((*cloudwatchlogs.Client).DeleteRetentionPolicy, "LogGroupName"))},
			{Properties: []string{"DataProtectionPolicy"}, Put: sdk.PutOrRemove("DataProtectionPolicy",
				sdk.PutByID((*cloudwatchlogs.Client).PutDataProtectionPolicy, "LogGroupIdentifier",
					sdk.Renames{"DataProtectionPolicy": "PolicyDocument"}, "DataProtectionPolicy"),
				removeDataProtection)},
			{Properties: []string{"FieldIndexPolicies"}, Put: putIndexPolicy},
			{
				Properties: []string{"BearerTokenAuthenticationEnabled"}, Defaults: map[string]any{"BearerTokenAuthenticationEnabled": false},
				Put: sdk.PutByID((*cloudwatchlogs.Client).PutBearerTokenAuthentication, "LogGroupIdentifier", nil, "BearerTokenAuthenticationEnabled"),
			},
			{
				Properties: []string{"DeletionProtectionEnabled"}, Created: true, Defaults: map[string]any{"DeletionProtectionEnabled": false},
				Put: sdk.PutByID((*cloudwatchlogs.Client).PutLogGroupDeletionProtection, "LogGroupIdentifier", nil, "DeletionProtectionEnabled"),
			},
			sdk.TagsBy((*cloudwatchlogs.Client).TagResource, (*cloudwatchlogs.Client).UntagResource, "ResourceArn", resourceARN),
		},
		Unhandled: map[string]string{"ResourcePolicyDocument": "a policy with revisions of its own"},
		Read:      readLogGroup,
		Delete:    sdk.CallByID((*cloudwatchlogs.Client).DeleteLogGroup, "LogGroupName"),
	}
}

// resourceARN is the group's ARN without the ":*" that stands for its streams.
func resourceARN(c *call) *string {
	return aws.String("arn:" + sdk.Partition(c.Region) + ":logs:" + c.Region + ":" + c.Account + ":log-group:" + c.PhysicalID)
}

// getLogGroup reads a log group by name. DescribeLogGroups filters by prefix and sorts by name. An exact match therefore comes first, and
// one page is enough. https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_DescribeLogGroups.html
func getLogGroup(ctx context.Context, c *call, name string) (*types.LogGroup, error) {
	out, err := c.Client.DescribeLogGroups(ctx, &cloudwatchlogs.DescribeLogGroupsInput{LogGroupNamePrefix: &name})
	if err != nil {
		return nil, err
	}
	for i := range out.LogGroups {
		if aws.ToString(out.LogGroups[i].LogGroupName) == name {
			return &out.LogGroups[i], nil
		}
	}
	return nil, sdk.NotFound("log group", name)
}

func arnOf(group *types.LogGroup) string { return strings.TrimSuffix(aws.ToString(group.Arn), ":*") }

func tagsOf(ctx context.Context, c *call, group *types.LogGroup) (map[string]string, error) {
	out, err := c.Client.ListTagsForResource(ctx, &cloudwatchlogs.ListTagsForResourceInput{ResourceArn: aws.String(arnOf(group))})
	if err != nil {
		return nil, err
	}
	if out.Tags == nil {
		return map[string]string{}, nil
	}
	return out.Tags, nil
}

// putIndexPolicy sets the field index policy. The property is a list, but a log group can have only one such policy.
// https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_PutIndexPolicy.html
func putIndexPolicy(ctx context.Context, c *call) error {
	list, _ := c.Properties["FieldIndexPolicies"].([]any)
	switch len(list) {
	case 0:
		_, err := c.Client.DeleteIndexPolicy(ctx, &cloudwatchlogs.DeleteIndexPolicyInput{LogGroupIdentifier: &c.PhysicalID})
		return errorKinds.Unless(err, provider.KindNotFound)
	case 1:
		document, err := sdk.Document(list[0])
		if err != nil {
			return err
		}
		_, err = c.Client.PutIndexPolicy(ctx, &cloudwatchlogs.PutIndexPolicyInput{LogGroupIdentifier: &c.PhysicalID, PolicyDocument: &document})
		return err
	}
	return sdk.Invalid("a log group can have one field index policy")
}

// readLogGroup reads a log group. It fetches a policy only if the DescribeLogGroups response, the template or the state shows that the
// group has that policy.
func readLogGroup(ctx context.Context, c *call) (sdk.Live, error) {
	group, err := getLogGroup(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, group, nil)
	if aws.ToString(group.RetentionPolicyName) != "" { // The response has the retention of the account's policy in place of the group's own.
		delete(properties, "RetentionInDays")
		c.Skips("RetentionInDays")
	}
	if c.NeedsTags() {
		tags, err := tagsOf(ctx, c, group)
		if err != nil {
			return sdk.Live{}, err
		}
		properties["Tags"] = sdk.TagModel(tags)
	}
	if group.DataProtectionStatus == types.DataProtectionStatusActivated || c.Known("DataProtectionPolicy") != nil {
		out, err := c.Client.GetDataProtectionPolicy(ctx, &cloudwatchlogs.GetDataProtectionPolicyInput{LogGroupIdentifier: &c.PhysicalID})
		if err != nil {
			return sdk.Live{}, err
		}
		properties["DataProtectionPolicy"] = sdk.ParseDocument(out.PolicyDocument)
	}
	if c.Asks("FieldIndexPolicies") {
		out, err := c.Client.DescribeIndexPolicies(ctx, &cloudwatchlogs.DescribeIndexPoliciesInput{LogGroupIdentifiers: []string{c.PhysicalID}})
		if err != nil {
			return sdk.Live{}, err
		}
		for _, p := range out.IndexPolicies {
			if p.Source == types.IndexSourceLogGroup {
				properties["FieldIndexPolicies"] = []any{sdk.ParseDocument(p.PolicyDocument)}
			}
		}
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Arn": arnOf(group) + ":*", "LogGroupArn": arnOf(group)}}, nil
}

// removeDataProtection succeeds if the policy is gone already. Logs reports that like a missing group, which the read that follows finds.
func removeDataProtection(ctx context.Context, c *call) error {
	_, err := c.Client.DeleteDataProtectionPolicy(ctx, &cloudwatchlogs.DeleteDataProtectionPolicyInput{LogGroupIdentifier: &c.PhysicalID})
	return errorKinds.Unless(err, provider.KindNotFound)
}
