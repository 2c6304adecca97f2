//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/slipway-cdk/slipway/cli/internal/signin"
	"github.com/slipway-cdk/slipway/pkg/app/lookup/cloud"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
)

// awsConfig loads the AWS configuration as the AWS CLI does. All of a command's AWS clients are configured here, so this one function can
// keep sandbox commands from reaching AWS.
func awsConfig(ctx context.Context, g GlobalFlags) (aws.Config, error) {
	if g.Local {
		return aws.Config{}, refusal("unsupported_in_mode", "this command works on a real AWS account, so it can't be used with --local",
			"Leave out --local, or add --local=false if SLIPWAY_LOCAL or cdk.json sets it.")
	}
	if g.emulator != nil {
		if err := checkEmulator(ctx, *g.emulator); err != nil {
			return aws.Config{}, err
		}
	}
	l := cmp.Or(g.login, &login{})
	cfg, needsCode, err := signin.Load(ctx, signin.Options{
		Profile: g.Profile, Region: g.Region, Role: g.callerRole.forProfile(g.Profile), AskCode: l.askCode, Ended: l.ended,
		NeedsRegion: g.PlaneRegion == "" && !g.regionIsOptional,
	})
	if missing, ok := errors.AsType[config.SharedConfigProfileNotExistError](err); ok {
		return aws.Config{}, refusal("credentials_unavailable", fmt.Sprintf("your AWS configuration has no profile %q", missing.Profile),
			"Correct the name, or create the profile with `aws configure`. `aws configure list-profiles` shows the profiles that exist.")
	}
	if err != nil {
		return aws.Config{}, fmt.Errorf("reading the AWS configuration: %w", err)
	}
	shared, _ := l.credentials.LoadOrStore(g.Profile, cfg.Credentials)
	cfg.Credentials, _ = shared.(aws.CredentialsProvider)
	client, _ := l.connections.LoadOrStore(g.Profile, cfg.HTTPClient)
	cfg.HTTPClient, _ = client.(aws.HTTPClient)
	cfg = connections.Configure(cfg)
	if g.emulator != nil {
		cfg.APIOptions = append(cfg.APIOptions, g.emulator.Guard)
	}
	if needsCode {
		// Ask for the MFA code now, before the app's output or the progress display could hide the prompt.
		if _, err := cfg.Credentials.Retrieve(ctx); err != nil {
			return aws.Config{}, fmt.Errorf("signing in with MFA: %w", err)
		}
	}
	return cfg, nil
}

func (l *login) askCode(device string) (string, error) {
	if l.ask == nil {
		return "", errors.New("the profile needs a code from " + device + ", and there is no terminal to ask in; " +
			"set the variables that `aws configure export-credentials --format env` prints instead")
	}
	code, err := l.ask("MFA code for " + device + ":")
	return strings.TrimSpace(code), err
}

// reachable checks that a region and credentials are configured, which are needed to find a control plane.
func reachable(ctx context.Context, cfg aws.Config) error {
	if cfg.Region == "" {
		return noControlPlane(errNoRegion, "no AWS region is configured")
	}
	return checkCredentials(ctx, cfg)
}

// checkCredentials returns an error that wraps errNoCredentials if the user has no credentials, and another if they can't be loaded.
func checkCredentials(ctx context.Context, cfg aws.Config) error {
	if cfg.Credentials == nil {
		return noControlPlane(errNoCredentials, "no AWS credentials are configured")
	}
	switch _, err := cfg.Credentials.Retrieve(ctx); {
	case err == nil || ctx.Err() != nil:
		return ctx.Err()
	case cloud.OfInstance(cfg.Credentials):
		return noControlPlane(errNoCredentials, "no AWS credentials could be loaded")
	default:
		return fmt.Errorf("loading your AWS credentials: %w", err)
	}
}

// credentialsMayPrompt reports whether the credentials come from a credential_process, which may prompt the user on its own.
func credentialsMayPrompt(ctx context.Context, g GlobalFlags) bool {
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return false
	}
	for _, source := range cfg.ConfigSources {
		shared, _ := source.(config.SharedConfig)
		for profile := &shared; profile != nil; profile = profile.Source {
			if profile.CredentialProcess != "" {
				return true
			}
		}
	}
	return false
}
