//go:build !localonly

package command

import (
	"context"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
)

func openDirect(ctx context.Context, g GlobalFlags) (*direct.Plane, error) {
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return nil, err
	}
	choice, err := StateBucketChoice(g)
	if err != nil {
		return nil, err
	}
	appContext, err := projectContext()
	if err != nil {
		return nil, err
	}
	dir, err := cachedir.Create()
	if err != nil {
		return nil, err
	}
	flags := []string{
		"--direct", "--state-bucket=" + g.StateBucket, "--state-prefix=" + g.StatePrefix, "--profile=" + g.Profile,
		"--plane=" + g.Plane, "--plane-region=" + g.PlaneRegion, "--region=" + g.Region,
	}
	for _, role := range g.roleARNs() {
		flags = append(flags, "--role-arn="+role)
	}
	opts := direct.Options{
		CDKStorage: usesCDKStorage(g, appContext),
		Config:     cfg, Bucket: choice, Dir: dir, ControlPlane: g.Plane, ControlPlaneRegion: g.PlaneRegion, ImageBuilder: os.Getenv(imageBuilder),
		Carrier: detachedRunner(g.assembly, dir, flags...), VerifyLater: g.deploys, ReadOnly: g.readOnly,
	}
	if err := chooseCredentials(&opts, g, appContext); err != nil {
		return nil, err
	}
	return direct.Open(ctx, opts)
}

// usesCDKStorage reports whether --direct publishes assets to the storage of cdk bootstrap, even where Slipway has its own.
func usesCDKStorage(g GlobalFlags, appContext map[string]any) bool {
	of, _ := appContext["cdkd"].(map[string]any)
	stays, _ := of["useCdkBootstrapAssets"].(bool)
	return g.CDKStorage || stays
}

// chooseCredentials sets the role or profile for each account. A role on the command line overrides the account's entry in cdk.json. If
// --role-arn is given exactly once, that role is also used for every account that has no entry in cdk.json. This prevents a stack from
// being deployed with other credentials by mistake.
func chooseCredentials(opts *direct.Options, g GlobalFlags, appContext map[string]any) error {
	configured, err := synth.Accounts(appContext)
	if err != nil || g.emulator != nil {
		return err
	}
	opts.Roles = map[string]string{}
	opts.Profiles = map[string]string{}
	for account, c := range configured {
		if c.Profile != "" {
			opts.Profiles[account] = c.Profile
		} else {
			opts.Roles[account] = c.RoleARN
		}
	}
	for _, role := range g.roleARNs() {
		opts.Roles[synth.RoleAccount(role)] = role
	}
	if len(g.MoreRoleARNs) == 0 {
		opts.Role = g.RoleARN
	}
	opts.LoadProfile = func(ctx context.Context, name string) (aws.Config, error) {
		return awsConfig(ctx, GlobalFlags{Profile: name, Region: g.Region, login: g.login, regionIsOptional: true})
	}
	return nil
}
