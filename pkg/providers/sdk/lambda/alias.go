package lambda

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func alias() sdk.Kind[*client] {
	settings := []string{"Description", "FunctionVersion", "RoutingConfig"}
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::Alias", Identity: sdk.ByName, Unmarkable: true,
		CreateOnly: []string{"FunctionName", "Name"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := lambda.CreateAliasInput{RoutingConfig: routing(c)}
			if err := sdk.Into(c.Properties, &in, nil, "FunctionName", "Name", "FunctionVersion", "Description"); err != nil {
				return "", err
			}
			out, err := c.Client.CreateAlias(ctx, &in)
			if err != nil {
				return "", classifyConflict(ctx, c, err, findAlias)
			}
			return aws.ToString(out.AliasArn), nil
		},
		Find: findAlias,
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			function, name := versionOf(c)
			return provisionedLevel(ctx, c, function, name)
		},
		Facets: []sdk.Facet[*client]{
			{
				Properties: settings, Created: true, Defaults: map[string]any{"Description": ""},
				Due: func(c *call) bool {
					return !c.Creating() && (slices.ContainsFunc(settings, c.Changed) || shifts(c) || abandonedShift(c))
				},
				Put: func(ctx context.Context, c *call) error {
					if err := shiftTraffic(ctx, c); err != nil {
						return err
					}
					function, name := versionOf(c)
					in := lambda.UpdateAliasInput{FunctionName: &function, Name: &name, RoutingConfig: routing(c)}
					if err := sdk.Into(c.Properties, &in, nil, "FunctionVersion", "Description"); err != nil {
						return err
					}
					_, err := c.Client.UpdateAlias(ctx, &in)
					return err
				},
			},
			{
				Properties: []string{"ProvisionedConcurrencyConfig"},
				Put:        putAliasConcurrency,
			},
		},
		Read: readAlias,
		Delete: func(ctx context.Context, c *call) error {
			function, name := versionOf(c)
			_, err := c.Client.DeleteAlias(ctx, &lambda.DeleteAliasInput{FunctionName: &function, Name: &name})
			return err
		},
	}
}

// putAliasConcurrency sets the provisioned concurrency of an alias. After such an alias gets a new version, Lambda keeps a weight on the
// old one until it has allocated the new one, and rejects another concurrency meanwhile
// (https://github.com/hashicorp/terraform-provider-aws/pull/48116).
func putAliasConcurrency(ctx context.Context, c *call) error {
	const property = "ProvisionedConcurrencyConfig"
	if c.Previous[property] != nil && c.Has(property) && c.Changed("FunctionVersion") {
		if err := awaitAllocation(ctx, c); err != nil {
			return err
		}
	}
	function, name := versionOf(c)
	err := putProvisioned(ctx, c, function, name)
	if sdk.Says(err, "Alias with weights") { // An earlier deploy may have changed the version without waiting.
		return cmp.Or(awaitAllocation(ctx, c), err)
	}
	return err
}

// awaitAllocation returns sdk.ErrWait while Lambda keeps a weight that the template does not have. That weight stays if the allocation
// fails, which ends the wait with an error. A rollback goes on instead, because the failure may be that of the update which it reverts.
func awaitAllocation(ctx context.Context, c *call) error {
	function, name := versionOf(c)
	live, err := c.Client.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: &function, Name: &name})
	if err != nil || live.RoutingConfig == nil {
		return err
	}
	kept := live.RoutingConfig.AdditionalVersionWeights
	if declared := routing(c); declared != nil {
		maps.DeleteFunc(kept, func(version string, _ float64) bool {
			_, ours := declared.AdditionalVersionWeights[version]
			return ours
		})
	}
	if len(kept) == 0 {
		return nil
	}
	if _, err := provisionedLevel(ctx, c, function, name); err != nil {
		if c.Undoing && errorKinds.IsKind(err, provider.KindFailed) {
			return nil
		}
		return err
	}
	c.Waiting("Lambda keeps a weight on the alias's earlier version until it has allocated the provisioned concurrency of the new one")
	return sdk.ErrWait
}

// routing converts RoutingConfig for the API. If the property is absent, it returns nil for a create and an empty configuration for an
// update. Without the empty configuration, Lambda would keep the old weights.
func routing(c *call) *types.AliasRoutingConfiguration {
	config, _ := c.Properties["RoutingConfig"].(map[string]any)
	list, _ := config["AdditionalVersionWeights"].([]any)
	if len(list) == 0 && c.Previous == nil {
		return nil
	}
	out := &types.AliasRoutingConfiguration{AdditionalVersionWeights: map[string]float64{}}
	for _, e := range list {
		var weight struct {
			FunctionVersion string
			FunctionWeight  float64
		}
		if item, ok := e.(map[string]any); ok && sdk.Into(item, &weight, nil) == nil {
			out.AdditionalVersionWeights[weight.FunctionVersion] = weight.FunctionWeight
		}
	}
	return out
}

func findAlias(ctx context.Context, c *call) (sdk.Found, error) {
	out, err := c.Client.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: aws.String(c.Text("FunctionName")), Name: aws.String(c.Text("Name"))})
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: aws.ToString(out.AliasArn), Properties: aliasModel(c, out)}, nil
}

func aliasModel(c *call, out *lambda.GetAliasOutput) map[string]any {
	function, _ := functionOf(aws.ToString(out.AliasArn))
	properties := map[string]any{
		"Name": aws.ToString(out.Name), "FunctionVersion": aws.ToString(out.FunctionVersion), "FunctionName": functionName(c, "FunctionName", function),
	}
	if text := aws.ToString(out.Description); text != "" {
		properties["Description"] = text
	}
	if out.RoutingConfig != nil && len(out.RoutingConfig.AdditionalVersionWeights) > 0 {
		var weights []any
		for _, version := range slices.Sorted(maps.Keys(out.RoutingConfig.AdditionalVersionWeights)) {
			weights = append(weights, map[string]any{"FunctionVersion": version, "FunctionWeight": out.RoutingConfig.AdditionalVersionWeights[version]})
		}
		properties["RoutingConfig"] = map[string]any{"AdditionalVersionWeights": weights}
	}
	return properties
}

func readAlias(ctx context.Context, c *call) (sdk.Live, error) {
	function, name := versionOf(c)
	out, err := c.Client.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: &function, Name: &name})
	if err != nil {
		return sdk.Live{}, err
	}
	properties := aliasModel(c, out)
	if c.Asks("ProvisionedConcurrencyConfig") {
		config, err := concurrency(ctx, c, function, name)
		if err != nil {
			return sdk.Live{}, err
		}
		properties["ProvisionedConcurrencyConfig"] = provisionedModel(config)
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"AliasArn": c.PhysicalID}}, nil
}
