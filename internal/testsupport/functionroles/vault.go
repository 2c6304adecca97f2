package functionroles

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Vault adds permission checks to a vault, the store for secrets. The checks assume that the vault keeps its objects in the state bucket
// and encrypts them with secret.KMS.
func (g Guard) Vault(v *secret.Vault) *secret.Vault {
	return &secret.Vault{Objects: g.Objects(v.Objects), Sealer: sealer{g, v.Sealer}}
}

type sealer struct {
	Guard
	sealer secret.Sealer
}

func (s sealer) Seal(ctx context.Context, plain []byte, context string) ([]byte, error) {
	s.checkActions(ctx, vaultKey, "kms:GenerateDataKey")
	return s.sealer.Seal(ctx, plain, context)
}

func (s sealer) Open(ctx context.Context, sealed []byte, context string) ([]byte, error) {
	s.checkActions(ctx, vaultKey, "kms:Decrypt")
	return s.sealer.Open(ctx, sealed, context)
}

// Digest checks that the caller may create the secret key with which digests are computed. That key is created on first use, and any call
// may be the first.
func (s sealer) Digest(ctx context.Context, context string, value []byte) (string, error) {
	const key = "slipway/keys/digest"
	objects{Guard: s.Guard}.read(ctx, key, objectstore.ErrNotFound)
	s.checkActions(ctx, bucket+"/"+key, "s3:PutObject")
	s.checkActions(ctx, vaultKey, "kms:GenerateDataKey", "kms:Decrypt")
	return s.sealer.Digest(ctx, context, value)
}
