package iam

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// accessKey returns the provider for access keys. It keeps the secret access key in memory until the create ends. IAM returns the secret
// only in the create's response, and the progress that is saved between polls (the Handle) must not contain secrets.
func accessKey() sdk.Kind[*iam.Client] {
	var secrets sync.Map
	return sdk.Kind[*iam.Client]{
		Type: "AWS::IAM::AccessKey", Identity: sdk.ByMark, Window: 10 * time.Second, CreateOnly: []string{"Serial", "UserName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := c.Client.CreateAccessKey(ctx, &iam.CreateAccessKeyInput{UserName: keyOwner(c)})
			if err != nil {
				return "", err
			}
			id := aws.ToString(out.AccessKey.AccessKeyId)
			secrets.Store(id, aws.ToString(out.AccessKey.SecretAccessKey))
			return id, nil
		},
		Find: suspectKeys,
		Facets: []sdk.Facet[*iam.Client]{{Properties: []string{"Status"}, Put: func(ctx context.Context, c *call) error {
			if c.Creating() && keyStatus(c) == types.StatusTypeActive {
				return nil
			}
			return sdk.Err(c.Client.UpdateAccessKey(ctx, &iam.UpdateAccessKeyInput{UserName: keyOwner(c), AccessKeyId: &c.PhysicalID, Status: keyStatus(c)}))
		}}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			if !c.Creating() {
				return readKey(ctx, c)
			}
			secretKey, ok := secrets.LoadAndDelete(c.PhysicalID)
			if !ok {
				return sdk.Live{}, secretLost("the creation was interrupted, and the secret of the key is lost: repeat the command")
			}
			return liveKey(c, keyStatus(c), secretKey), nil
		},
		Delete: func(ctx context.Context, c *call) error {
			secrets.Delete(c.PhysicalID)
			return sdk.Err(c.Client.DeleteAccessKey(ctx, &iam.DeleteAccessKeyInput{UserName: keyOwner(c), AccessKeyId: &c.PhysicalID}))
		},
	}
}

// keyOwner returns the user name. It never returns nil, because IAM would then act on the caller's own keys.
func keyOwner(c *call) *string { return new(sdk.Text(c.Known("UserName"))) }

func keyStatus(c *call) types.StatusType {
	return cmp.Or(types.StatusType(c.Text("Status")), types.StatusTypeActive)
}

func secretLost(message string) error {
	return &provider.Error{Kind: provider.KindFailed, Code: "SecretLost", Message: message}
}

// suspectKeys runs after the response to a create was lost. It lets the create be retried only if the user has no access keys, and
// otherwise returns an error. An existing key may come from the lost request, but IAM does not show who created it. Creating another key
// would leave the existing key unnoticed, and deleting the existing key might lock somebody out.
func suspectKeys(ctx context.Context, c *call) (sdk.Found, error) {
	out, err := c.Client.ListAccessKeys(ctx, &iam.ListAccessKeysInput{UserName: keyOwner(c)})
	if err != nil || len(out.AccessKeyMetadata) == 0 {
		return sdk.Found{}, err
	}
	var keys []string
	for _, k := range out.AccessKeyMetadata {
		keys = append(keys, aws.ToString(k.AccessKeyId)+" of "+aws.ToTime(k.CreateDate).UTC().Format(time.RFC3339))
	}
	return sdk.Found{}, secretLost("a request without a response may have created a key whose secret is lost; the user has " + strings.Join(keys, " and ") +
		": if one is of this deploy's time, remove it with `aws iam delete-access-key`, then repeat the command")
}

func readKey(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.ListAccessKeys(ctx, &iam.ListAccessKeysInput{UserName: keyOwner(c)})
	if err != nil {
		return sdk.Live{}, err
	}
	for _, k := range out.AccessKeyMetadata {
		if aws.ToString(k.AccessKeyId) == c.PhysicalID {
			return liveKey(c, k.Status, cmp.Or(sdk.Text(c.Attributes["SecretAccessKey"]), secret.Mask)), nil
		}
	}
	return sdk.Live{}, sdk.NotFound("access key", c.PhysicalID)
}

func liveKey(c *call, status types.StatusType, secretKey any) sdk.Live {
	return sdk.Live{
		Properties: map[string]any{"UserName": *keyOwner(c), "Status": string(status)},
		Attributes: map[string]any{"Id": c.PhysicalID, "SecretAccessKey": secretKey},
	}
}
