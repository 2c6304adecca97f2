package order

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Secrets are stored sealed, and only while the rollout lasts. No program sees them.
type Secrets struct {
	Token string `json:"token,omitempty"`
	// Parameters are values by environment, id of the stack, and name.
	Parameters map[string]map[string]map[string]string `json:"parameters,omitempty"`
}

// Seal seals secrets for the object under a key. Where there are none, no key is needed and nothing comes of it.
func (s Secrets) Seal(ctx context.Context, with secret.Sealer, key string) ([]byte, error) {
	if s.Token == "" && len(s.Parameters) == 0 {
		return nil, nil
	}
	plain, _ := json.Marshal(s) // it is made of texts
	sealed, err := with.Seal(ctx, plain, key)
	if err != nil {
		return nil, fmt.Errorf("sealing the secrets of the rollout: %w", err)
	}
	return sealed, nil
}

// Unseal opens what Seal has made.
func Unseal(ctx context.Context, with secret.Sealer, sealed []byte, key string) (s Secrets, err error) {
	if len(sealed) == 0 {
		return s, nil
	}
	plain, err := with.Open(ctx, sealed, key)
	if err == nil && json.Unmarshal(plain, &s) != nil {
		err = errors.Join(secret.ErrSealed, errors.New("they are not what was expected")) // the decoder could quote them
	}
	if err != nil {
		return s, fmt.Errorf("opening the secrets of the rollout: %w", err)
	}
	return s, nil
}
