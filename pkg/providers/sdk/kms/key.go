package kms

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/apierror"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// immutableDefaults lists the immutable properties of a key, with their defaults.
// https://docs.aws.amazon.com/kms/latest/APIReference/API_CreateKey.html
var immutableDefaults = map[string]any{"KeySpec": "SYMMETRIC_DEFAULT", "KeyUsage": "ENCRYPT_DECRYPT", "MultiRegion": false, "Origin": "AWS_KMS"}

func key() sdk.Kind[*kms.Client] {
	return sdk.Kind[*kms.Client]{
		// A new key's policy can take a few seconds to propagate. Until then, calls on the key may be denied, and Find can't read the key's
		// ownership tag.
		// https://docs.aws.amazon.com/kms/latest/developerguide/accessing-kms.html#programming-eventual-consistency
		Type: "AWS::KMS::Key", Identity: sdk.ByMark, Window: time.Minute,
		Create: createKey, Find: findKey, Stable: stableKey, Read: readKey, Delete: deleteKey,
		// Enabled appears twice in this list, because the rotation of a disabled key can't be changed. A key is enabled before its rotation
		// is changed, and disabled after that. The policy appears twice too. CloudFormation puts it after those calls, which a new policy may
		// deny, so a rollback has to put the earlier policy before them.
		// https://github.com/go-to-k/cdkd/blob/3d76e49d/src/provisioning/providers/kms/key-update.ts
		Facets: []sdk.Facet[*kms.Client]{
			{
				Properties: []string{"KeySpec", "KeyUsage", "MultiRegion", "Origin"}, Created: true, Defaults: immutableDefaults,
				Put: func(_ context.Context, c *call) error {
					for name, defaultValue := range immutableDefaults {
						if was, is := orElse(c.Previous[name], defaultValue), orElse(c.Properties[name], defaultValue); was != is {
							return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: name + " of a key can't be changed"}
						}
					}
					return nil
				},
			},
			{Properties: []string{"Description"}, Created: true, Put: withDeletionCheck(func(ctx context.Context, c *call) error {
				_, err := c.Client.UpdateKeyDescription(ctx, &kms.UpdateKeyDescriptionInput{KeyId: &c.PhysicalID, Description: aws.String(c.Text("Description"))})
				return err
			})},
			policyFacet(true),
			{Properties: []string{"Enabled"}, Defaults: map[string]any{"Enabled": true}, Put: withDeletionCheck(enable)},
			{Properties: []string{"EnableKeyRotation", "RotationPeriodInDays"}, Put: withDeletionCheck(putRotation)},
			{
				Properties: []string{"Enabled", "EnableKeyRotation", "RotationPeriodInDays"}, Defaults: map[string]any{"Enabled": true},
				Put: withDeletionCheck(disable),
			},
			policyFacet(false),
			// PendingWindowInDays needs no API call. It is stored in the state and used when the key is deleted.
			{Properties: []string{"PendingWindowInDays"}, Created: true, Put: func(context.Context, *call) error { return nil }},
			sdk.Tags("Tags",
				func(ctx context.Context, c *call, tags map[string]string) error {
					_, err := c.Client.TagResource(ctx, &kms.TagResourceInput{KeyId: &c.PhysicalID, Tags: sdk.TagList(tags, tag)})
					return notFoundIfPendingDeletion(ctx, c, err)
				},
				func(ctx context.Context, c *call, keys []string) error {
					_, err := c.Client.UntagResource(ctx, &kms.UntagResourceInput{KeyId: &c.PhysicalID, TagKeys: keys})
					return notFoundIfPendingDeletion(ctx, c, err)
				}),
		},
	}
}

// orElse returns v as a string, or defaultValue if v is not set.
func orElse(v, defaultValue any) string {
	if v == nil {
		v = defaultValue
	}
	return sdk.Text(v)
}

func createKey(ctx context.Context, c *call) (string, error) {
	in := kms.CreateKeyInput{Tags: sdk.TagList(c.Tags(), tag)}
	if err := sdk.Into(c.Properties, &in, nil, "BypassPolicyLockoutSafetyCheck", "Description", "KeySpec", "KeyUsage", "MultiRegion", "Origin"); err != nil {
		return "", err
	}
	if c.Has("KeyPolicy") {
		policy, err := sdk.Document(c.Properties["KeyPolicy"])
		if err != nil {
			return "", err
		}
		in.Policy = &policy
	}
	out, err := c.Client.CreateKey(ctx, &in)
	if err != nil {
		return "", err
	}
	return *out.KeyMetadata.KeyId, nil
}

// findKey searches for the key that this operation created. It reads the tags of every key and looks for the operation's ownership tag,
// because KMS can't search by tag. It skips a key if access to the tags is denied or the key is pending deletion.
func findKey(ctx context.Context, c *call) (sdk.Found, error) {
	keys := kms.NewListKeysPaginator(c.Client, &kms.ListKeysInput{Limit: aws.Int32(1000)})
	for keys.HasMorePages() {
		page, err := keys.NextPage(ctx)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, k := range page.Keys {
			tags, err := keyTags(ctx, c, *k.KeyId)
			if errorKinds.IsKind(err, provider.KindAccessDenied) || errorKinds.IsKind(err, provider.KindNotFound) {
				continue
			}
			if err != nil {
				return sdk.Found{}, err
			}
			if tags[sdk.MarkKey] != c.Mark() {
				continue
			}
			switch _, err := describeKey(ctx, c, *k.KeyId); {
			case err == nil:
				return sdk.Found{ID: *k.KeyId, Tags: tags}, nil
			case !errorKinds.IsKind(err, provider.KindNotFound):
				return sdk.Found{}, err
			}
		}
	}
	return sdk.Found{}, nil
}

func keyTags(ctx context.Context, c *call, id string) (map[string]string, error) {
	tags := map[string]string{}
	pages := kms.NewListResourceTagsPaginator(c.Client, &kms.ListResourceTagsInput{KeyId: &id})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		maps.Copy(tags, sdk.TagMap(page.Tags, pair))
	}
	return tags, nil
}

// describeKey describes a key. Like CloudFormation, it treats a key that is pending deletion as not found.
func describeKey(ctx context.Context, c *call, id string) (*types.KeyMetadata, error) {
	out, err := c.Client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: &id})
	if err != nil {
		return nil, err
	}
	switch out.KeyMetadata.KeyState {
	case types.KeyStatePendingDeletion, types.KeyStatePendingReplicaDeletion:
		return nil, sdk.NotFound("key", id)
	}
	return out.KeyMetadata, nil
}

// notFoundIfPendingDeletion converts an invalid state error to NotFound if the key is pending deletion. It returns other errors unchanged.
func notFoundIfPendingDeletion(ctx context.Context, c *call, err error) error {
	if awscall.Code(err) == "KMSInvalidStateException" {
		if _, gone := describeKey(ctx, c, c.PhysicalID); gone != nil {
			return gone
		}
	}
	return err
}

func withDeletionCheck(put func(ctx context.Context, c *call) error) func(ctx context.Context, c *call) error {
	return func(ctx context.Context, c *call) error { return notFoundIfPendingDeletion(ctx, c, put(ctx, c)) }
}

// stableKey checks whether a key has finished being created or updated. A key that is waiting for imported key material counts as finished.
func stableKey(ctx context.Context, c *call) (sdk.Level, error) {
	k, err := describeKey(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.NotYet, err
	}
	switch k.KeyState {
	case types.KeyStateCreating, types.KeyStateUpdating:
		return sdk.NotYet, nil
	}
	return sdk.Settled, nil
}

// policyName is the name of the one policy that a key has.
const policyName = "default"

// defaultPolicy returns the policy that KMS gives a key that is created without one.
// https://docs.aws.amazon.com/kms/latest/developerguide/key-policy-default.html
func defaultPolicy(c *call) map[string]any {
	return map[string]any{
		"Version": "2012-10-17", "Id": "key-default-1",
		"Statement": []any{map[string]any{
			"Sid": "Enable IAM User Permissions", "Effect": "Allow", "Action": "kms:*", "Resource": "*",
			"Principal": map[string]any{"AWS": fmt.Sprintf("arn:%s:iam::%s:root", sdk.Partition(c.Region), c.Account)},
		}},
	}
}

// policyFacet returns the facet that changes the policy, either in a rollback or in any other update. A change of
// BypassPolicyLockoutSafetyCheck alone needs no call, because it only affects the next change of the policy.
func policyFacet(inRollback bool) sdk.Facet[*kms.Client] {
	return sdk.Facet[*kms.Client]{
		Properties: []string{"KeyPolicy", "BypassPolicyLockoutSafetyCheck"}, Created: true, Put: withDeletionCheck(putPolicy),
		Due: func(c *call) bool { return !c.Creating() && c.Undoing == inRollback && c.Changed("KeyPolicy") },
	}
}

func putPolicy(ctx context.Context, c *call) error {
	var given any = defaultPolicy(c)
	if c.Has("KeyPolicy") {
		given = c.Properties["KeyPolicy"]
	}
	policy, err := sdk.Document(given)
	if err != nil {
		return err
	}
	_, err = c.Client.PutKeyPolicy(ctx, &kms.PutKeyPolicyInput{
		KeyId: &c.PhysicalID, PolicyName: aws.String(policyName), Policy: &policy, BypassPolicyLockoutSafetyCheck: c.Text("BypassPolicyLockoutSafetyCheck") == "true",
	})
	return err
}

func enabled(properties map[string]any) bool {
	return properties["Enabled"] == nil || sdk.Text(properties["Enabled"]) == "true"
}

func enable(ctx context.Context, c *call) error {
	if !enabled(c.Properties) || c.Previous == nil || enabled(c.Previous) {
		return nil
	}
	_, err := c.Client.EnableKey(ctx, &kms.EnableKeyInput{KeyId: &c.PhysicalID})
	return err
}

func disable(ctx context.Context, c *call) error {
	if enabled(c.Properties) {
		return nil
	}
	_, err := c.Client.DisableKey(ctx, &kms.DisableKeyInput{KeyId: &c.PhysicalID})
	return err
}

// putRotation configures the key's rotation. It enables a disabled key to do so, and the next facet disables it again.
func putRotation(ctx context.Context, c *call) error {
	rotates := c.Text("EnableKeyRotation") == "true"
	if !rotates && sdk.Text(c.Previous["EnableKeyRotation"]) != "true" {
		return nil
	}
	set := func() error {
		if !rotates {
			_, err := c.Client.DisableKeyRotation(ctx, &kms.DisableKeyRotationInput{KeyId: &c.PhysicalID})
			return err
		}
		in := kms.EnableKeyRotationInput{KeyId: &c.PhysicalID}
		if err := sdk.Into(c.Properties, &in, nil, "RotationPeriodInDays"); err != nil {
			return err
		}
		if in.RotationPeriodInDays == nil && c.Previous["RotationPeriodInDays"] != nil {
			in.RotationPeriodInDays = aws.Int32(365) // https://docs.aws.amazon.com/kms/latest/APIReference/API_EnableKeyRotation.html
		}
		_, err := c.Client.EnableKeyRotation(ctx, &in)
		return err
	}
	err := set()
	if awscall.Code(err) != "DisabledException" {
		return err
	}
	if _, err := c.Client.EnableKey(ctx, &kms.EnableKeyInput{KeyId: &c.PhysicalID}); err != nil {
		return err
	}
	if err = set(); awscall.Code(err) == "DisabledException" {
		// KMS may take a minute to see the key as enabled, which CloudFormation's handler waits for (KeyHandlerHelper.enableKeyIfNecessary).
		// https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-kms/tree/HEAD/common
		return apierror.Classify(err, map[string]provider.Kind{"DisabledException": provider.KindPropagation})
	}
	return err
}

func readKey(ctx context.Context, c *call) (sdk.Live, error) {
	k, err := describeKey(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	// An import may name the key by an alias, which only DescribeKey accepts.
	id := cmp.Or(k.KeyId, &c.PhysicalID)
	tags, err := keyTags(ctx, c, *id)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, k, nil)
	properties["Tags"] = sdk.TagModel(tags)
	drift := len(c.Properties) == 0
	if drift || c.Asks("KeyPolicy") {
		out, err := c.Client.GetKeyPolicy(ctx, &kms.GetKeyPolicyInput{KeyId: id, PolicyName: aws.String(policyName)})
		if err != nil {
			return sdk.Live{}, err
		}
		properties["KeyPolicy"] = sdk.ParseDocument(out.Policy)
	}
	// Only symmetric keys outside CloudHSM can be rotated.
	if symmetric := k.KeySpec == types.KeySpecSymmetricDefault && k.Origin != types.OriginTypeAwsCloudhsm; symmetric && (drift || c.Asks("EnableKeyRotation")) {
		out, err := c.Client.GetKeyRotationStatus(ctx, &kms.GetKeyRotationStatusInput{KeyId: id})
		if err != nil {
			return sdk.Live{}, err
		}
		properties["EnableKeyRotation"] = out.KeyRotationEnabled
		if out.KeyRotationEnabled && out.RotationPeriodInDays != nil {
			properties["RotationPeriodInDays"] = int(*out.RotationPeriodInDays)
		}
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Arn": aws.ToString(k.Arn), "KeyId": aws.ToString(k.KeyId)}}, nil
}

// deleteKey schedules the key's deletion. The key counts as deleted at once, although it can be restored during the waiting period.
func deleteKey(ctx context.Context, c *call) error {
	in := kms.ScheduleKeyDeletionInput{KeyId: &c.PhysicalID}
	if err := sdk.Into(c.Previous, &in, nil, "PendingWindowInDays"); err != nil {
		return err
	}
	_, err := c.Client.ScheduleKeyDeletion(ctx, &in)
	return notFoundIfPendingDeletion(ctx, c, err)
}
