package sim

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"path"

	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// sealer is a fake KMS. It encodes values instead of encrypting them. Encoding needs no randomness, and is enough to hide the values from
// checkForSecrets.
type sealer struct{ p *process }

func seal(plain []byte, context string) []byte { return hex.AppendEncode([]byte(context+" "), plain) }

// Seal implements secret.Sealer.
func (s sealer) Seal(_ context.Context, plain []byte, context string) ([]byte, error) {
	return orZero(seal(plain, context), s.request("kms.GenerateDataKey"))
}

// Open implements secret.Sealer.
func (s sealer) Open(_ context.Context, sealed []byte, context string) ([]byte, error) {
	if err := s.request("kms.Decrypt"); err != nil {
		return nil, err
	}
	encoded, ok := bytes.CutPrefix(sealed, []byte(context+" "))
	if !ok {
		return nil, secret.ErrSealed
	}
	return hex.AppendDecode(nil, encoded)
}

// Digest implements secret.Sealer. It simulates no KMS request, because a real process keeps the key for these digests in memory.
func (sealer) Digest(_ context.Context, context string, value []byte) (string, error) {
	return digestOf(seal(value, context)), nil
}

func (s sealer) request(method string) error {
	return s.p.call(reads|rareCall, method, "", faultResponses{unknownOutcome: uploadtest.Status(http.StatusInternalServerError)}, func() error { return nil })
}

// secretsManager resolves dynamic references.
type secretsManager struct{ p *process }

// SecretString implements secret.Source. It does not wait for the simulation's scheduler, because the resolver holds a mutex during the
// call.
func (m secretsManager) SecretString(_ context.Context, _ secret.Where, id, _, _ string) (string, error) {
	s := m.p.s
	s.mu.Lock()
	defer s.mu.Unlock()
	unlucky := s.faults.rate[Broken] > 0 && hashed(uint64(s.now.UnixMilli()), m.p.name)%11 == 0
	if !unlucky || !s.faults.take(Broken) {
		return secretMark + id, nil
	}
	s.steps = append(s.steps, step{at: s.now, who: m.p.name, method: "secretsmanager.GetSecretValue", detail: id, fault: Broken})
	return "", secret.ErrUnavailable
}

// Parameter implements secret.Source. No template of the simulation refers to a parameter.
func (secretsManager) Parameter(context.Context, secret.Where, string, string) (secret.Parameter, error) {
	return secret.Parameter{}, secret.ErrNotFound
}

// stableVaultKeys wraps the object store that holds a deploy's encrypted secrets. It replaces the random IDs in the S3 keys with sequence
// numbers. The simulation's scheduler sorts pending calls by S3 key, so with random keys the same seed would give different results.
// Deletes are passed through unchanged, because they only use keys that a listing has returned.
type stableVaultKeys struct {
	objectstore.Store
	secrets *secrets
}

func (s stableVaultKeys) rename(key string) string {
	s.secrets.mu.Lock()
	defer s.secrets.mu.Unlock()
	if s.secrets.renamed[key] == "" {
		s.secrets.renamed[key] = fmt.Sprintf("%s/%04d", path.Dir(key), len(s.secrets.renamed))
	}
	return s.secrets.renamed[key]
}

// Get implements objectstore.Store.
func (s stableVaultKeys) Get(ctx context.Context, key string) (objectstore.Object, error) {
	return s.Store.Get(ctx, s.rename(key))
}

// List implements objectstore.Store. Only a purge lists the vault of a single run.
func (s stableVaultKeys) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	s.secrets.mu.Lock()
	s.secrets.purged[anyRunID.FindString(prefix)] = true
	s.secrets.mu.Unlock()
	return s.Store.List(ctx, prefix, bounds)
}

// Put implements objectstore.Store.
func (s stableVaultKeys) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	return s.Store.Put(ctx, s.rename(key), body, cond)
}
