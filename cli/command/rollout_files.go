package command

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowfile"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// driverFlags holds the values of --driver. Each is a file with a Starlark module that adds step types to a rollout.
type driverFlags struct{ Files []string }

func (f *driverFlags) register(fs *pflag.FlagSet) {
	fs.StringArrayVar(&f.Files, "driver", nil, "`FILE` of a driver in Starlark; may be repeated")
}

// read loads the drivers (Starlark modules that add step types) in the order of the --driver flags. Each driver is named after its file.
func (f *driverFlags) read(ctx context.Context) ([]rollout.Driver, error) {
	var drivers []rollout.Driver
	for _, path := range f.Files {
		source, err := readText(ctx, path)
		if err != nil {
			return nil, err
		}
		drivers = append(drivers, rollout.Driver{Name: filepath.Base(path), Source: string(source)})
	}
	return drivers, nil
}

func readPolicies(ctx context.Context, names []string) ([]spec.Policy, error) {
	var policies []spec.Policy
	for _, name := range names {
		p := spec.Policy{Name: name}
		if !strings.HasPrefix(name, "arn:") {
			p = spec.Policy{Name: filepath.Base(name), Language: strings.TrimPrefix(strings.ToLower(filepath.Ext(name)), ".")}
			if p.Language != spec.CEL && p.Language != spec.Rego {
				return nil, usage(name+" is not a valid policy", "--policy takes a .cel or .rego file, or the ARN of a function.")
			}
			source, err := readText(ctx, name)
			if err != nil {
				return nil, err
			}
			p.Source = string(source)
		}
		policies = append(policies, p)
	}
	return policies, nil
}

func readText(ctx context.Context, path string) ([]byte, error) {
	body, err := input.FileOrPipe(ctx, path, limits.Settings)
	if err == nil {
		body, err = input.Text(body)
	}
	return body, unreadable(path, err, "Name a file that can be read.")
}

func unreadable(path string, err error, next string) error {
	if err == nil {
		return nil
	}
	return diag.Diagnostics{{Severity: diag.Error, Code: "file_unreadable", Summary: "cannot read " + path, Detail: err.Error(), Next: next}}
}

// readDocument decodes a JSON or YAML file into a JSON value. It does nothing if path is empty.
func readDocument(ctx context.Context, path string, into *any) error {
	if path == "" {
		return nil
	}
	body, err := readText(ctx, path)
	if err != nil {
		return err
	}
	return unreadable(path, flowfile.Decode(path, body, into), "Correct the file.")
}
