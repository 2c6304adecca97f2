//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/smithy-go/logging"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/lookup/cloud"
)

// awsConfig loads the AWS configuration as the AWS CLI does. Every client of a command comes from here, so the sandbox can't reach AWS.
func awsConfig(ctx context.Context, g globalFlags) (aws.Config, error) {
	if g.Local {
		return aws.Config{}, usage("this command works on a real AWS account, so it can't be used with --local",
			"Leave out --local, or add --local=false if SLIPWAY_LOCAL or cdk.json sets it.")
	}
	needsMFA := false
	opts := []func(*config.LoadOptions) error{
		// The SDK would print its own warnings, such as one about a response body that it could not drain, between the progress lines.
		config.WithLogger(logging.Nop{}),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			// The SDK's default of 15 minutes would also limit the URL to which a custom resource's handler responds.
			o.Duration = cmp.Or(o.Duration, time.Hour)
			if device := aws.ToString(o.SerialNumber); device != "" {
				needsMFA = true
				o.TokenProvider = func() (string, error) { return g.login.askCode(device) }
			}
		}),
	}
	if g.Region != "" {
		opts = append(opts, config.WithRegion(g.Region))
	}
	if g.Profile != "" {
		opts = append(opts, config.WithSharedConfigProfile(g.Profile))
	}
	cfg, err := config.LoadDefaultConfig(ctx, opts...)
	if err != nil {
		return aws.Config{}, fmt.Errorf("reading the AWS configuration: %w", err)
	}
	if needsMFA && g.login != nil {
		shared, _ := g.login.credentials.LoadOrStore(g.Profile, cfg.Credentials)
		cfg.Credentials, _ = shared.(aws.CredentialsProvider)
		// The question comes now, before the output of the app or a live display could hide it.
		if _, err := cfg.Credentials.Retrieve(ctx); err != nil {
			return aws.Config{}, fmt.Errorf("signing in with MFA: %w", err)
		}
	}
	return cfg, nil
}

func (l *login) askCode(device string) (string, error) {
	if l == nil || l.ask == nil {
		return "", errors.New("the profile needs a code from " + device + ", and there is no terminal to ask in; " +
			"set the variables that `aws configure export-credentials --format env` prints instead")
	}
	code, err := l.ask("MFA code for " + device + ":")
	return strings.TrimSpace(code), err
}

// reachable checks that there is an account in which to look for a control plane.
func reachable(ctx context.Context, cfg aws.Config) error {
	if cfg.Region == "" {
		return noControlPlane("no AWS region is configured")
	}
	if cfg.Credentials == nil {
		return noControlPlane("no AWS credentials are configured")
	}
	switch _, err := cfg.Credentials.Retrieve(ctx); {
	case err == nil || ctx.Err() != nil:
		return ctx.Err()
	case cloud.OfInstance(cfg.Credentials):
		return noControlPlane("no AWS credentials could be loaded")
	default:
		why := err.Error()
		if _, ofProcess := errors.AsType[*processcreds.ProviderError](err); ofProcess {
			why = "the profile's credential_process has failed" // The error may quote the keys that the process has printed.
		}
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "your AWS credentials could not be loaded", Detail: why,
			Next: "Log in again, for example with `aws sso login`. `aws sts get-caller-identity` checks the same credentials.",
		}}
	}
}
