package kms

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// alias provisions a key alias. An alias has no tags, so after a lost create response the provider recognizes it by its target key.
func alias() sdk.Kind[*kms.Client] {
	return sdk.Kind[*kms.Client]{
		Type: "AWS::KMS::Alias", Identity: sdk.ByName, Unmarkable: true,
		CreateOnly: []string{"AliasName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			name := c.Text("AliasName")
			_, err := c.Client.CreateAlias(ctx, &kms.CreateAliasInput{AliasName: &name, TargetKeyId: aws.String(c.Text("TargetKeyId"))})
			return name, err
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			model, err := aliasModel(ctx, c, c.Text("AliasName"))
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: c.Text("AliasName"), Properties: model}, nil
		},
		Facets: []sdk.Facet[*kms.Client]{{
			Properties: []string{"TargetKeyId"}, Created: true,
			Put: sdk.PutByID((*kms.Client).UpdateAlias, "AliasName", nil, "TargetKeyId"),
		}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			model, err := aliasModel(ctx, c, c.PhysicalID)
			return sdk.Live{Properties: model}, err
		},
		Delete: sdk.CallByID((*kms.Client).DeleteAlias, "AliasName"),
	}
}

// aliasModel reads an alias. It returns the target key as an ID or an ARN, whichever the template uses.
func aliasModel(ctx context.Context, c *call, name string) (map[string]any, error) {
	out, err := c.Client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: &name})
	if err != nil {
		return nil, err
	}
	target := aws.ToString(out.KeyMetadata.KeyId)
	if sdk.Text(c.Known("TargetKeyId")) == aws.ToString(out.KeyMetadata.Arn) {
		target = aws.ToString(out.KeyMetadata.Arn)
	}
	return map[string]any{"AliasName": name, "TargetKeyId": target}, nil
}
