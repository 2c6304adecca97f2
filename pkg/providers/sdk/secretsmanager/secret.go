package secretsmanager

import (
	"context"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

func secret() sdk.Kind[*secretsmanager.Client] {
	return sdk.Kind[*secretsmanager.Client]{
		Type: "AWS::SecretsManager::Secret", Identity: sdk.ByName,
		CreateOnly: []string{"Name"},
		Create:     createSecret, Find: findSecret,
		Facets: []sdk.Facet[*secretsmanager.Client]{
			{
				Properties: []string{"Description", "GenerateSecretString", "KmsKeyId", "SecretString"}, Created: true, Put: putSecret,
				// An empty KmsKeyId selects the AWS managed key.
				// https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_UpdateSecret.html
				Defaults: map[string]any{"Description": "", "KmsKeyId": ""},
			},
			{Properties: []string{"ReplicaRegions"}, Created: true, Put: putReplicas},
			sdk.TagsBy((*secretsmanager.Client).TagResource, (*secretsmanager.Client).UntagResource, "SecretId", sdk.ID),
		},
		Unhandled: map[string]string{"Type": "for secrets that partners hold"},
		Read:      readSecret, Prepare: deleteReplicas,
		// Like CloudFormation, the provider deletes without a recovery window, so that the name can be reused.
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteSecret(ctx, &secretsmanager.DeleteSecretInput{SecretId: &c.PhysicalID, ForceDeleteWithoutRecovery: aws.Bool(true)})
			return err
		},
		// Secrets Manager deletes in the background, and the name stays taken until it has finished.
		// https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_DeleteSecret.html
		Gone: func(ctx context.Context, c *call) (bool, error) {
			_, err := c.Client.DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: &c.PhysicalID})
			return false, err
		},
	}
}

func tag(k, v *string) types.Tag      { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string) { return t.Key, t.Value }

// createSecret creates a secret, and uses the operation's unique ID (Call.Mark) as the ID of its first version. If the value is generated,
// each retry sends a different one. The secret keeps the value from the first request that arrives, because later requests find the name
// taken.
func createSecret(ctx context.Context, c *call) (string, error) {
	value, err := value(ctx, c)
	if err != nil {
		return "", err
	}
	in := secretsmanager.CreateSecretInput{ClientRequestToken: aws.String(c.Mark()), SecretString: value, Tags: sdk.TagList(c.Tags(), tag)}
	if err := sdk.Into(c.Properties, &in, sdk.Renames{"ReplicaRegions": "AddReplicaRegions"}, "Name", "Description", "KmsKeyId", "ReplicaRegions"); err != nil {
		return "", err
	}
	out, err := c.Client.CreateSecret(ctx, &in)
	if err != nil {
		return "", classifyReservedName(ctx, c, err)
	}
	return aws.ToString(out.ARN), nil
}

// classifyReservedName distinguishes the two causes of the error "already scheduled for deletion". A secret in its recovery window can
// still be described, and keeps its name for days. A secret that was deleted without recovery, as Slipway does, can't be
// described, and its name will be free soon.
// https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_DeleteSecret.html
func classifyReservedName(ctx context.Context, c *call, createErr error) error {
	var api smithy.APIError
	if !errors.As(createErr, &api) || !strings.Contains(api.ErrorMessage(), "already scheduled for deletion") {
		return createErr
	}
	_, err := c.Client.DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: aws.String(c.Text("Name"))})
	switch {
	case errorKinds.IsKind(err, provider.KindNotFound):
		return &provider.Error{Kind: provider.KindRecentlyDeleted, Code: api.ErrorCode(), Message: api.ErrorMessage(), Err: createErr}
	case err != nil:
		return createErr
	}
	return &provider.Error{
		Kind: provider.KindInvalid, Code: api.ErrorCode(), Err: createErr,
		Message: strings.TrimRight(api.ErrorMessage(), ". ") + ": restore it, or delete it without recovery, then repeat the command",
	}
}

func findSecret(ctx context.Context, c *call) (sdk.Found, error) {
	out, err := describe(ctx, c, c.Text("Name"))
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: aws.ToString(out.ARN), Tags: sdk.TagMap(out.Tags, pair)}, nil
}

// describe returns a secret's metadata, or NotFound if it is scheduled for deletion.
func describe(ctx context.Context, c *call, id string) (*secretsmanager.DescribeSecretOutput, error) {
	out, err := c.Client.DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: &id})
	if err != nil {
		return nil, err
	}
	if out.DeletedDate != nil {
		return nil, &provider.Error{Kind: provider.KindNotFound, Code: resourcetype.CodeNameReserved, Message: "secret " + id + " is scheduled for deletion"}
	}
	return out, nil
}

// putSecret updates a secret. It creates a new version if SecretString or GenerateSecretString has changed. The version's ID has the
// operation's unique ID (Call.Mark). If that version already exists, an earlier attempt created it. Its value is then kept, even if this
// attempt generated a different value.
func putSecret(ctx context.Context, c *call) error {
	in := secretsmanager.UpdateSecretInput{SecretId: &c.PhysicalID}
	if c.Changed("Description") {
		in.Description = aws.String(c.Text("Description"))
	}
	if c.Changed("KmsKeyId") {
		in.KmsKeyId = aws.String(c.Text("KmsKeyId"))
	}
	about := in.Description != nil || in.KmsKeyId != nil
	if c.Changed("SecretString") || c.Changed("GenerateSecretString") {
		if err := setValue(ctx, c, &in); err != nil {
			return err
		}
	}
	if in.SecretString == nil && !about {
		return nil // The value was removed from the template, so the secret keeps its current value.
	}
	err := writeVersion(ctx, c, &in)
	if in.SecretString == nil || !errorKinds.IsKind(err, provider.KindAlreadyExists) {
		return err
	}
	if !about {
		return nil
	}
	in.SecretString = nil
	in.ClientRequestToken = nil
	_, err = c.Client.UpdateSecret(ctx, &in)
	return err
}

// replicas returns the KMS key of each region in ReplicaRegions, with "" for the AWS managed key.
func replicas(v any) map[string]string {
	out := map[string]string{}
	list, _ := v.([]any)
	for _, e := range list {
		if r, ok := e.(map[string]any); ok {
			out[sdk.Text(r["Region"])] = sdk.Text(r["KmsKeyId"])
		}
	}
	return out
}

// putReplicas adds and removes a secret's replicas. It first reads which replicas exist, because Secrets Manager rejects adding an existing
// replica or removing a missing one. Like CloudFormation, it changes a replica's key in place, by replicating to its region again.
// https://github.com/go-to-k/cdkd/blob/6394f028/src/provisioning/providers/secretsmanager-secret/update.ts
func putReplicas(ctx context.Context, c *call) error {
	before := replicas(c.Previous["ReplicaRegions"])
	now := replicas(c.Properties["ReplicaRegions"])
	there, err := replicated(ctx, c)
	if err != nil {
		return err
	}
	var gone []string
	for region := range before {
		if _, ok := now[region]; !ok && there[region] != nil {
			gone = append(gone, region)
		}
	}
	var added []types.ReplicaRegionType
	for region, key := range now {
		was, known := before[region]
		if live := there[region]; live != nil {
			if !known || was == key || *live == key || key == "" && *live == standardKey {
				continue
			}
		}
		r := types.ReplicaRegionType{Region: &region}
		if key != "" {
			r.KmsKeyId = &key
		}
		added = append(added, r)
	}
	if err := removeReplicas(ctx, c, gone); err != nil || len(added) == 0 {
		return err
	}
	_, err = c.Client.ReplicateSecretToRegions(ctx, &secretsmanager.ReplicateSecretToRegionsInput{SecretId: &c.PhysicalID, AddReplicaRegions: added})
	return err
}

// standardKey is the KMS key that a replica uses if the template specifies no key.
const standardKey = "alias/aws/secretsmanager"

// replicated returns the KMS key of each live replica, by region.
func replicated(ctx context.Context, c *call) (map[string]*string, error) {
	out, err := describe(ctx, c, c.PhysicalID)
	if err != nil {
		return nil, err
	}
	there := map[string]*string{}
	for _, r := range out.ReplicationStatus {
		there[aws.ToString(r.Region)] = aws.String(aws.ToString(r.KmsKeyId))
	}
	return there, nil
}

func removeReplicas(ctx context.Context, c *call, regions []string) error {
	if len(regions) == 0 {
		return nil
	}
	_, err := c.Client.RemoveRegionsFromReplication(ctx, &secretsmanager.RemoveRegionsFromReplicationInput{SecretId: &c.PhysicalID, RemoveReplicaRegions: regions})
	return err
}

// deleteReplicas removes a secret's replicas, because DeleteSecret does not remove them.
func deleteReplicas(ctx context.Context, c *call) error {
	recorded := replicas(c.Known("ReplicaRegions"))
	if len(recorded) == 0 {
		return nil
	}
	there, err := replicated(ctx, c)
	if err != nil {
		return err
	}
	var regions []string
	for region := range recorded {
		if there[region] != nil {
			regions = append(regions, region)
		}
	}
	return removeReplicas(ctx, c, regions)
}

func readSecret(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := describe(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out, nil)
	delete(properties, "Type")
	properties["Tags"] = sdk.TagModel(sdk.TagMap(out.Tags, pair))
	var regions []any
	for _, r := range out.ReplicationStatus {
		region := map[string]any{"Region": aws.ToString(r.Region)}
		if key := aws.ToString(r.KmsKeyId); key != "" {
			region["KmsKeyId"] = key
		}
		regions = append(regions, region)
	}
	if len(regions) > 0 {
		properties["ReplicaRegions"] = regions
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": aws.ToString(out.ARN)}}, nil
}
