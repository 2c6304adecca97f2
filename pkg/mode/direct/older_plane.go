package direct

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// refuseOlderControlPlane returns an error if a control plane shares this state, and would not let a stack keep the asset storage of cdk
// bootstrap. Its callers can't read the state bucket, so they could not find that out later. Credentials that may not look for a control
// plane pass, because --direct has never needed that permission.
func (p *Plane) refuseOlderControlPlane(ctx context.Context) error {
	found, err := p.bucket.Found(ctx)
	if prefix := p.opts.Bucket.Prefix; err != nil || (prefix != "" && prefix != state.DefaultPrefix) {
		return err
	}
	d, err := descriptor.Read(ctx, ssm.NewFromConfig(p.cfg, func(o *ssm.Options) { o.Region = p.planeRegion }), p.plane)
	switch {
	case errors.Is(err, descriptor.ErrNoPlane), awscall.Denied(err):
		return nil
	case err != nil || d.StateBucket != found.Name || d.Protocol >= descriptor.KeptAssets:
		return err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "control_plane_outdated", Summary: "the control plane of this state bucket would ignore --use-cdk-bootstrap-assets",
		Next: "Upgrade it with `slipway bootstrap --region " + p.planeRegion + "`.",
	}}
}
