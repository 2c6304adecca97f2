package spec

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Secrets are the secret inputs of a rollout. They are stored encrypted, and Starlark drivers never see them. The callback token is
// deleted when the rollout ends. The parameter values are kept until the stored version that they belong to is deleted.
type Secrets struct {
	Token string `json:"token,omitempty"`
	// Parameters holds parameter values by environment, stack ID and parameter name.
	Parameters map[string]map[string]map[string]string `json:"parameters,omitempty"`
}

// Seal encrypts the secrets. The argument key is the S3 object key under which they will be stored, and Unseal needs the same value. If
// there are no secrets, Seal returns nil without using the encryption key.
func (s Secrets) Seal(ctx context.Context, with secret.Sealer, key string) ([]byte, error) {
	if s.Token == "" && len(s.Parameters) == 0 {
		return nil, nil
	}
	plain, _ := json.Marshal(s) // Secrets contains only strings, so Marshal can't fail
	sealed, err := with.Seal(ctx, plain, key)
	if err != nil {
		return nil, fmt.Errorf("sealing the secrets of the rollout: %w", err)
	}
	return sealed, nil
}

// Unseal decrypts the result of Seal.
func Unseal(ctx context.Context, with secret.Sealer, sealed []byte, key string) (s Secrets, err error) {
	if len(sealed) == 0 {
		return s, nil
	}
	plain, err := with.Open(ctx, sealed, key)
	if err == nil && json.Unmarshal(plain, &s) != nil {
		err = errors.Join(secret.ErrSealed, errors.New("they are not what was expected")) // replace the decoder's error, because it could quote a secret
	}
	if err != nil {
		return s, fmt.Errorf("opening the secrets of the rollout: %w", err)
	}
	return s, nil
}
