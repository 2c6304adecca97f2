//go:build !localonly

package command

import (
	"cmp"
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/app/lookup/cloud"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// These timeouts limit how long a command may take to find the app's default account from the user's AWS credentials. The timeout for EC2
// instance role credentials is short, because outside EC2 the metadata service may never respond.
const (
	identityTimeout = 10 * time.Second
	instanceTimeout = time.Second
)

// setLookups configures the CDK app's context lookups. With --local, the simulated AWS serves them. Otherwise they go to AWS with the user's
// own credentials or the read-only role, even if a control plane runs the deploy. AWS is
// called only when the app needs a value. If plane is nil, AWS is also
// called to find out the default account.
func setLookups(streams *views.Streams, opts *synth.Options, plane plane.Plane, g GlobalFlags) {
	if g.Local || plane != nil && plane.Capabilities().Simulation != nil {
		opts.Lookup, opts.Account = lookup.Local(), cmp.Or(opts.Account, sandbox.DefaultAccount)
		return
	}
	config := func(ctx context.Context) (aws.Config, error) { return awsConfig(ctx, g) }
	roles := &readonlyrole.Sessions{Config: config, Path: planeRolePath(g)}
	from := cloud.New(cloud.Options{
		Config: config, ReadOnlyRole: roles.ConfigOf,
		Notice: func(text string) { streams.Notice("%s", text) },
	})
	opts.Lookup = from
	if plane == nil {
		opts.Identify = func(ctx context.Context) (account, region string) {
			account, region = identity(ctx, config, from)
			if account == "" && opts.Account == "" {
				streams.Diagnostics(diag.Diagnostics{{
					Severity: diag.Warning, Code: "credentials_unavailable", Summary: "the app runs without a default account, because no AWS credentials work",
					Next: "If it needs CDK_DEFAULT_ACCOUNT, sign in or pass --account.",
				}})
			}
			return account, region
		}
	}
}

// identity returns the credentials' account and the configured region, or "" for whichever is unknown. It ignores errors, because an app
// can be synthesized without an account or region. If a context lookup needs the credentials, that lookup reports the error.
func identity(ctx context.Context, config func(context.Context) (aws.Config, error), from *cloud.Lookups) (account, region string) {
	cfg, err := config(ctx)
	if err != nil {
		return "", ""
	}
	timeout := identityTimeout
	if cloud.OfInstance(cfg.Credentials) {
		timeout = instanceTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if account, _, err = from.Identity(ctx); err != nil {
		return "", cfg.Region
	}
	return account, cfg.Region
}
