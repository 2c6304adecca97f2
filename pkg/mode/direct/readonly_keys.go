package direct

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// readOnlySealer encrypts with a key that only this process has, because nothing that it encrypts is stored. It needs the state bucket's
// key only to compare secrets with those of the last deploy, and returns secret.ErrKeyDenied if the role may not use that key.
type readOnlySealer struct {
	own, stored secret.Sealer
	denied      atomic.Bool
}

func newReadOnlySealer(stored secret.Sealer) *readOnlySealer {
	return &readOnlySealer{own: &secret.SSMKeys{Client: &unsavedParameter{}}, stored: stored}
}

// Seal implements secret.Sealer.
func (s *readOnlySealer) Seal(ctx context.Context, plain []byte, context string) ([]byte, error) {
	return s.own.Seal(ctx, plain, context)
}

// Open implements secret.Sealer.
func (s *readOnlySealer) Open(ctx context.Context, sealed []byte, context string) ([]byte, error) {
	plain, err := s.own.Open(ctx, sealed, context)
	if !errors.Is(err, secret.ErrSealed) {
		return plain, err
	}
	if s.denied.Load() {
		return nil, secret.ErrKeyDenied
	}
	plain, err = s.stored.Open(ctx, sealed, context)
	return plain, s.note(err)
}

// Digest implements secret.Sealer.
func (s *readOnlySealer) Digest(ctx context.Context, context string, value []byte) (string, error) {
	if s.denied.Load() {
		return "", secret.ErrKeyDenied
	}
	digest, err := s.stored.Digest(ctx, context, value)
	return digest, s.note(err)
}

// note remembers a denial, so that it takes only one request.
func (s *readOnlySealer) note(err error) error {
	if !awscall.Denied(err) {
		return err
	}
	s.denied.Store(true)
	return secret.ErrKeyDenied
}

// unsavedParameter keeps the keys that a secret.SSMKeys creates in memory. That SSMKeys makes one call at a time.
type unsavedParameter struct {
	// saved reads the keys that exist already. It may be nil.
	saved   secret.SSMKeysAPI
	created *types.Parameter
}

// GetParameter implements secret.SSMKeysAPI.
func (p *unsavedParameter) GetParameter(ctx context.Context, in *ssm.GetParameterInput, opts ...func(*ssm.Options)) (*ssm.GetParameterOutput, error) {
	switch {
	case p.created != nil:
		return &ssm.GetParameterOutput{Parameter: p.created}, nil
	case p.saved == nil:
		return nil, &types.ParameterNotFound{}
	}
	return p.saved.GetParameter(ctx, in, opts...)
}

// PutParameter implements secret.SSMKeysAPI.
func (p *unsavedParameter) PutParameter(_ context.Context, in *ssm.PutParameterInput, _ ...func(*ssm.Options)) (*ssm.PutParameterOutput, error) {
	p.created = &types.Parameter{Type: in.Type, Value: in.Value}
	return &ssm.PutParameterOutput{}, nil
}
