package direct

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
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
	case awscall.Denied(err):
		if err := requireNoControlPlaneKey(ctx, p.bucket, p.plane, err); err != nil {
			return nil, err
		}
	case err != nil:
		return nil, err
	case d.StateBucket == found.Name && d.VaultKey != "":
		cfg := p.cfg.Copy()
		cfg.Region = d.Region
		return &secret.KMS{Client: kms.NewFromConfig(cfg), KeyID: d.VaultKey, Objects: p.bucket}, nil
	}
	cfg := p.cfg.Copy()
	cfg.Region = found.Region
	var client secret.SSMKeysAPI = keysClient{SSMKeysAPI: ssm.NewFromConfig(cfg), s3: s3store.NewClient(cfg, found.Region), bucket: found.Name, owner: found.Owner}
	if p.opts.ReadOnly {
		client = &unsavedParameter{saved: client}
	}
	return &secret.SSMKeys{Client: client, Name: KeysParameter(found.Name)}, nil
}

// keyNeeds returns the permissions for the calls of sealer. The caller's own credentials make them, so a role that only deploys the stacks
// needs none.
func (p *Plane) keyNeeds(ctx context.Context) ([]plan.Need, error) {
	found, err := p.bucket.Found(ctx)
	if err != nil || p.opts.Role != "" || p.opts.Roles[found.Owner] != "" {
		return nil, err
	}
	parameter := func(region, name string) []string {
		return []string{"arn:" + partition.Of(region).Name + ":ssm:" + region + ":" + found.Owner + ":parameter" + name}
	}
	return []plan.Need{
		{Actions: []string{"ssm:GetParameter"}, Resources: parameter(p.planeRegion, descriptor.Parameter(cmp.Or(p.plane, descriptor.DefaultName)))},
		{Actions: []string{"ssm:GetParameter", "ssm:PutParameter"}, Resources: parameter(found.Region, KeysParameter(found.Name))},
	}, nil
}

// requireNoControlPlaneKey returns an error if a control plane has stored a key in the state bucket. It replaces the search for a control
// plane if that is denied, which IAM does even if the account has none.
func requireNoControlPlaneKey(ctx context.Context, bucket objectstore.Store, plane string, denied error) error {
	_, err := bucket.Get(ctx, layout.DigestKey.Key(""))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("looking for the key of a control plane: %w", err)
	}
	return fmt.Errorf("%w: %w", denied, diag.Diagnostics{{
		Severity: diag.Error, Code: "vault_key_missing", Summary: "the key for secrets can't be found",
		Detail: "a control plane has encrypted secrets in this state bucket, and reading the name of its key is denied",
		Next:   "Allow ssm:GetParameter on " + descriptor.Parameter(cmp.Or(plane, descriptor.DefaultName)) + ", and kms:GenerateDataKey and kms:Decrypt on the key.",
	}})
}
