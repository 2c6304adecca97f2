package direct

import (
	"cmp"
	"context"
	"errors"
	"maps"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
)

// useCredentials configures the IAM role or AWS profile to use for each target account.
//
// Role ARNs are stored with the deploy, so any process that continues or recovers the deploy uses the same roles. Profile names are not
// stored, because they are local to a machine. If a deploy was started with a profile, a process that takes it over uses its own profile or
// role for that account.
func (p *Plane) useCredentials(opts Options) {
	p.Roles, p.accounts.Roles, p.accounts.Profiles = map[string]string{}, map[string]string{}, map[string]*accounts.Profile{}
	if opts.Role != "" {
		p.Role = &acting.Role{ARN: opts.Role}
	}
	for account, name := range opts.Profiles {
		if opts.Roles[account] == "" {
			p.Roles[account], p.accounts.Profiles[account] = "", &accounts.Profile{Name: name, Load: p.profileLoader(opts)}
		}
	}
	maps.Copy(p.Roles, opts.Roles)
	maps.Copy(p.accounts.Roles, opts.Roles)
}

func (p *Plane) profileLoader(opts Options) func(context.Context, string) (aws.Config, error) {
	return func(ctx context.Context, name string) (aws.Config, error) {
		if opts.LoadProfile == nil {
			return aws.Config{}, errors.New("the option LoadProfile is not set")
		}
		cfg, err := opts.LoadProfile(ctx, name)
		cfg.Region = cmp.Or(cfg.Region, p.Region)
		return cfg, err
	}
}
