package direct

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// KeysParameter returns the name of the SSM parameter that holds the keys for encrypting a state bucket's secrets. The parameter is in the
// bucket's region.
func KeysParameter(bucket string) string { return "/slipway/direct/" + bucket }

// sealer chooses the key that encrypts secrets. If a control plane (Slipway's deploy service) uses the same state bucket, sealer chooses
// that service's KMS key. With different keys, the CLI and the service would disagree on whether a NoEcho value has changed. If there is no
// such service, the keys come from an SSM parameter.
func (p *Plane) sealer(ctx context.Context) (secret.Sealer, error) {
	found, err := p.bucket.Found(ctx)
	if err != nil {
		return nil, err
	}
	d, err := descriptor.Read(ctx, ssm.NewFromConfig(p.cfg, func(o *ssm.Options) { o.Region = p.planeRegion }), p.plane)
	switch {
	case errors.Is(err, descriptor.ErrNoPlane):
	case err != nil:
		return nil, err
	case d.StateBucket == found.Name && d.VaultKey != "":
		cfg := p.cfg.Copy()
		cfg.Region = d.Region
		return &secret.KMS{Client: kms.NewFromConfig(cfg), KeyID: d.VaultKey, Objects: p.bucket}, nil
	}
	cfg := p.cfg.Copy()
	cfg.Region = found.Region
	return &secret.SSMKeys{Client: ssm.NewFromConfig(cfg), Name: KeysParameter(found.Name)}, nil
}
