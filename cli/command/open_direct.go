//go:build !localonly

package command

import (
	"context"
	"os"

	"github.com/slipway-cdk/slipway/pkg/direct"
)

func openDirect(ctx context.Context, g globalFlags) (*direct.Plane, error) {
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return nil, err
	}
	choice, err := stateBucketChoice(g)
	if err != nil {
		return nil, err
	}
	appContext, err := projectContext()
	if err != nil {
		return nil, err
	}
	of, _ := appContext["cdkd"].(map[string]any)
	stays, _ := of["useCdkBootstrapAssets"].(bool)
	dir := processDir()
	return direct.Open(ctx, direct.Options{
		CDKStorage: g.CDKStorage || stays,
		Config:     cfg, Bucket: choice, Dir: dir, ControlPlane: g.Plane, Role: g.RoleARN, ImageBuilder: os.Getenv(imageBuilder),
		Carrier: carrier(dir, "--direct", "--state-bucket="+g.StateBucket, "--state-prefix="+g.StatePrefix, "--profile="+g.Profile,
			"--plane="+g.Plane, "--region="+g.Region),
	})
}
