package local

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/published"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// facts answers the engine's questions about an AWS account, such as its Availability Zones and SSM parameters, from the sandbox.
type facts struct {
	sandbox       *sandbox.Sandbox
	makeUpMissing bool
}

var (
	_ run.Facts      = facts{}
	_ run.Attributes = facts{}
	_ secret.Source  = facts{}
	_ madeup.Source  = facts{}
)

// Zones implements run.Facts: every simulated region has three zones.
func (facts) Zones(_ context.Context, _, region string) ([]string, error) {
	return []string{region + "a", region + "b", region + "c"}, nil
}

// SSMParameter implements run.Facts. The names of AWS's public parameters resolve in every account. As in GetParameter, a name
// may end with a colon and a version.
func (f facts) SSMParameter(ctx context.Context, account, region, name string) (string, error) {
	if value, ok := published.Parameter(region, name); ok {
		return value, nil
	}

	var version string
	if plain, selector, _ := strings.Cut(name, ":"); selector != "" && texts.IsDigits(selector) {
		name = plain
		version = selector
	}
	value, err := f.sandbox.ParameterValue(ctx, sandbox.Caller{Account: account, Region: region}, name, version)
	return value, missing(err, version)
}

// TypeSchema returns the schema of a type that is registered in the sandbox.
func (f facts) TypeSchema(_ context.Context, _, _, typeName string) ([]byte, error) {
	return f.sandbox.TypeSchema(typeName), nil
}

// Attribute implements run.Attributes. If the sandbox does not have the resource, that is not an error. The resource is assumed to exist in
// real AWS, and the attribute is reported as unknown.
func (f facts) Attribute(ctx context.Context, account, region, typeName, id, name string) (string, bool, error) {
	r, err := f.sandbox.Show(ctx, sandbox.Caller{Account: account, Region: region}, strings.TrimSuffix(typeName, "::Id"), id)
	if _, ok := errors.AsType[*sandbox.Refusal](err); ok {
		return "", false, nil
	}
	if err != nil {
		return "", false, err
	}
	key, tagged := strings.CutPrefix(name, "Tags.")
	if !tagged {
		value, ok := r.Properties[name].(string)
		return value, ok, nil
	}
	tags, _ := r.Properties["Tags"].([]any)
	for _, tag := range tags {
		if tag, ok := tag.(map[string]any); ok && tag["Key"] == key {
			value, _ := tag["Value"].(string)
			return value, true, nil
		}
	}
	return "", true, nil
}

// Parameter implements secret.Source by reading an SSM parameter from the sandbox. The result is never a SecureString, because
// CloudFormation can't create those. For AWS's public parameters, the version is ignored.
func (f facts) Parameter(ctx context.Context, in secret.Where, name, version string) (secret.Parameter, error) {
	if value, ok := published.Parameter(in.Region, name); ok {
		return secret.Parameter{Value: value}, nil
	}
	value, err := f.sandbox.ParameterValue(ctx, sandbox.Caller{Account: in.Account, Region: in.Region}, name, version)
	if err != nil {
		value, err = f.orMadeUp(in, name, version, err)
	}
	return secret.Parameter{Value: value}, err
}

// SecretString implements secret.Source.
func (f facts) SecretString(ctx context.Context, in secret.Where, id, stage, version string) (string, error) {
	text, err := f.sandbox.SecretVersion(ctx, sandbox.Caller{Account: in.Account, Region: in.Region}, id, stage, version)
	if err != nil {
		return f.orMadeUp(in, id, stage+version, err)
	}
	return text, nil
}

// MakesUpValues implements madeup.Source.
func (facts) MakesUpValues() {}

// orMadeUp handles the error of reading a dynamic reference. If the account lacks the value, it makes one up or says how to get one.
func (f facts) orMadeUp(in secret.Where, name, version string, err error) (string, error) {
	switch err = missing(err, version); {
	case !errors.Is(err, secret.ErrNotFound):
		return "", err
	case f.makeUpMissing:
		return madeup.Missing(in.Account, in.Region, name+":"+version), nil
	}
	return "", fmt.Errorf("%w; to let the sandbox make up a value, pass %s", err, madeup.Flag)
}

// missing wraps secret.ErrNotFound if the simulated AWS has rejected the read of a secret or an SSM parameter. It returns other errors
// unchanged. version is the version that was requested, or "" for the latest.
func missing(err error, version string) error {
	var sandboxErr *sandbox.Refusal
	if errors.As(err, &sandboxErr) && version != "" {
		return fmt.Errorf("there is no such version: %w in the simulated account", secret.ErrNotFound)
	}
	if errors.As(err, &sandboxErr) {
		return fmt.Errorf("%w in the simulated account", secret.ErrNotFound)
	}
	return err
}
