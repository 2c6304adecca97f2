// Package elasticsearch provisions AWS::Elasticsearch::Domain, the former type of Amazon OpenSearch Service. Cloud Control has only its
// successor, AWS::OpenSearchService::Domain.
package elasticsearch

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	es "github.com/aws/aws-sdk-go-v2/service/elasticsearchservice"
	"github.com/aws/aws-sdk-go-v2/service/elasticsearchservice/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*es.Client]

// change is the key under which an operation remembers, between polls, the ID of the configuration change that it requested (see
// Call.Note). The value is "unknown" if the ID is not known.
const change = "change"

// Service returns the service's resource types.
func Service() sdk.Set { return sdk.NewService("es", es.NewFromConfig, errorKinds, domain()) }

var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindInvalid:     "InvalidTypeException DisabledOperationException",
	provider.KindUnavailable: "InternalException",
})

var settings = strings.Fields(`AccessPolicies AdvancedOptions AdvancedSecurityOptions CognitoOptions DomainEndpointOptions EBSOptions
	ElasticsearchClusterConfig EncryptionAtRestOptions LogPublishingOptions NodeToNodeEncryptionOptions SnapshotOptions VPCOptions`)

func domain() sdk.Kind[*es.Client] {
	fixed := []string{"DomainName"}
	return sdk.Kind[*es.Client]{
		Type: "AWS::Elasticsearch::Domain", Identity: sdk.ByName, LookFirst: true, CreateOnly: fixed, Deadline: 8 * time.Hour,
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given(slices.Concat(fixed, settings, []string{version})...)
			values["TagList"] = sdk.TagModel(c.Tags())
			return c.Text("DomainName"), sdk.Err(sdk.Submit(ctx, c.Client.CreateElasticsearchDomain, &es.CreateElasticsearchDomainInput{}, values, nil))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.FoundAt(ctx, c, c.Text("DomainName"), read)
		},
		Stable: stable, Read: read, Gone: sdk.UntilNotFound(get),
		Facets: []sdk.Facet[*es.Client]{
			{Properties: []string{version}, Created: true, Put: upgrade},
			{Properties: settings, Created: true, Put: put},
			sdk.Tags("Tags",
				func(ctx context.Context, c *call, tags map[string]string) error {
					return sdk.Err(sdk.Submit(ctx, c.Client.AddTags, &es.AddTagsInput{ARN: arn(c)}, map[string]any{"TagList": sdk.TagModel(tags)}, nil))
				},
				func(ctx context.Context, c *call, keys []string) error {
					return sdk.Err(c.Client.RemoveTags(ctx, &es.RemoveTagsInput{ARN: arn(c), TagKeys: keys}))
				}),
		},
		Delete: func(ctx context.Context, c *call) error {
			status, err := get(ctx, c)
			if err != nil || aws.ToBool(status.Deleted) {
				return err
			}
			return sdk.Err(c.Client.DeleteElasticsearchDomain(ctx, &es.DeleteElasticsearchDomainInput{DomainName: &c.PhysicalID}))
		},
	}
}

func arn(c *call) *string {
	return new(strings.Join([]string{"arn", sdk.Partition(c.Region), "es", c.Region, c.Account, "domain/" + c.PhysicalID}, ":"))
}

func get(ctx context.Context, c *call) (*types.ElasticsearchDomainStatus, error) {
	out, err := c.Client.DescribeElasticsearchDomain(ctx, &es.DescribeElasticsearchDomainInput{DomainName: &c.PhysicalID})
	if err != nil || out.DomainStatus == nil {
		return nil, cmp.Or(err, sdk.NotFound("domain", c.PhysicalID))
	}
	return out.DomainStatus, nil
}

func endpoint(status *types.ElasticsearchDomainStatus) string {
	return cmp.Or(aws.ToString(status.Endpoint), status.Endpoints["vpc"])
}

func busy(status *types.ElasticsearchDomainStatus) bool {
	return aws.ToBool(status.Processing) || aws.ToBool(status.UpgradeProcessing)
}

// stable reports how far the domain has stabilized. Even with --no-wait, the deploy waits for the endpoint, because the endpoint is an
// attribute. stable also checks the domain's ChangeProgressDetails, because the service validates a configuration change only after it has
// accepted the change.
func stable(ctx context.Context, c *call) (sdk.Level, error) {
	status, err := get(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	progress := cmp.Or(status.ChangeProgressDetails, &types.ChangeProgressDetails{})
	takesOver := c.Unfinished != nil && c.Noted(change) == ""
	if ours := c.Creating() || takesOver || c.Noted(change) == "unknown" || c.Noted(change) != "" && c.Noted(change) == aws.ToString(progress.ChangeId); ours {
		switch progress.ConfigChangeStatus {
		case types.ConfigChangeStatusValidationFailed, types.ConfigChangeStatusCancelled, types.ConfigChangeStatusPendingUserInput:
			return sdk.NotYet, sdk.Broken("the configuration change of the domain is "+string(progress.ConfigChangeStatus), progress.Message)
		case types.ConfigChangeStatusPending, types.ConfigChangeStatusInitializing, types.ConfigChangeStatusValidating, types.ConfigChangeStatusApplyingChanges:
			status.Processing = new(true)
		case types.ConfigChangeStatusCompleted:
		}
	}
	switch {
	case endpoint(status) == "":
		return sdk.NotYet, nil
	case busy(status):
		return sdk.Usable, nil
	}
	return sdk.Settled, nil
}

// put sends the changed settings. The service keeps settings that the request omits. If the template has removed the access policy or a
// log, put therefore turns it off explicitly.
func put(ctx context.Context, c *call) error {
	values := c.Changes(settings...)
	// These security options can't be turned off again, so a rollback leaves them on.
	for _, name := range []string{"AdvancedSecurityOptions", "EncryptionAtRestOptions", "NodeToNodeEncryptionOptions"} {
		if c.Undoing && sdk.Text(sdk.Dig(c.Previous[name], "Enabled")) == "true" && sdk.Text(sdk.Dig(values[name], "Enabled")) != "true" {
			delete(values, name)
			c.Irreversible(name)
		}
	}
	if c.Removed("AccessPolicies") {
		values["AccessPolicies"] = ""
	}
	if c.Changed("LogPublishingOptions") {
		logs := sdk.Filled(c.Previous["LogPublishingOptions"], nil)
		for name, option := range logs {
			logs[name] = sdk.Filled(map[string]any{"Enabled": false}, sdk.Filled(option, nil))
		}
		values["LogPublishingOptions"] = sdk.Filled(c.Properties["LogPublishingOptions"], logs)
	}
	// The master user's password may have been changed since the last deploy, so it is sent only if it has changed in the template.
	if security := sdk.Filled(values["AdvancedSecurityOptions"], nil); len(security) > 0 {
		if sdk.Same(c.Type, "", sdk.Dig(c.Previous, "AdvancedSecurityOptions/MasterUserOptions"), security["MasterUserOptions"]) {
			delete(security, "MasterUserOptions")
		}
		values["AdvancedSecurityOptions"] = security
	}
	if len(values) == 0 {
		return nil
	}
	if status, err := get(ctx, c); err != nil || busy(status) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	out, err := sdk.Submit(ctx, c.Client.UpdateElasticsearchDomainConfig, &es.UpdateElasticsearchDomainConfigInput{DomainName: &c.PhysicalID}, values, nil)
	if err == nil {
		c.Note(change, cmp.Or(sdk.Text(sdk.Dig(sdk.Tree(out), "DomainConfig/ChangeProgressDetails/ChangeId")), "unknown"))
	}
	return err
}

func read(ctx context.Context, c *call) (sdk.Live, error) {
	status, err := get(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	maps.DeleteFunc(status.LogPublishingOptions, func(name string, option types.LogPublishingOption) bool {
		return !aws.ToBool(option.Enabled) && sdk.Dig(c.Known("LogPublishingOptions"), name) == nil
	})
	live := sdk.View{
		Attributes: map[string]string{"Arn": "ARN", "DomainArn": "ARN", "DomainEndpoint": "Endpoint", "Id": "DomainId"},
	}.Of(c.Type, status, map[string]any{"Endpoint": endpoint(status)})
	out, err := c.Client.ListTags(ctx, &es.ListTagsInput{ARN: status.ARN})
	live.Properties["Tags"] = sdk.TagModel(sdk.TagsOf(sdk.Tree(out)["TagList"]))
	return live, err
}
