// Package flowfile turns the files that define a rollout, its flow and its environments, into the parts of a spec.Order. The command line
// reads them from disk, and a control plane from an upload to an inbox. The package does no I/O.
package flowfile

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/parametervalues"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// DefaultEnvironments returns the environments of a rollout that has no file for them. Each uses the default account and region.
func DefaultEnvironments(flow any) any {
	environments := map[string]any{}
	for name := range spec.Members(flow, "environments") {
		environments[name] = map[string]any{}
	}
	return environments
}

// Parameters has the values of template parameters by environment.
type Parameters map[string][]parametervalues.Value

// TakeParameters removes the parameter values from the environments of o, which are stored unencrypted, and returns them.
func TakeParameters(o *spec.Order) (Parameters, error) {
	values := Parameters{}
	for name, environment := range spec.Members(o.Environments) {
		written := spec.Members(environment)["parameters"]
		if written == nil {
			continue
		}
		delete(spec.Members(environment), "parameters")

		body, _ := format.Marshal(written) // The value was decoded from JSON, so it can be encoded.
		list, problem := parametervalues.Parse(body, "the environment "+name)
		if problem != "" {
			return nil, diag.Diagnostics{{
				Severity: diag.Error, Code: "invalid_parameters_file", Summary: "the parameters of the environment " + name + " can't be read: " + problem,
				Next: `They are {"Key": "Value"} or {"Stack": {"Key": "Value"}}.`,
			}}
		}
		if len(list) > 0 {
			values[name] = list
		}
	}
	return values, nil
}

// Assign gives each value to the stacks that declare its parameter. The result has the form of spec.Secrets.Parameters.
func (p Parameters) Assign(asm *assembly.Assembly) (map[string]map[string]map[string]string, error) {
	assigned := map[string]map[string]map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(p)) {
		values, err := parametervalues.Assign(p[name], asm.Stacks)
		if err != nil {
			return nil, err
		}
		assigned[name] = values
	}
	return assigned, nil
}

// Settings converts the settings of cdk.json that apply to a deploy into the default options of a rollout's steps.
func Settings(o request.Options) (map[string]any, error) {
	body, err := format.Marshal(o) // Marshaling omits the options that are not set.
	if err != nil {
		return nil, err
	}

	var settings map[string]any
	err = format.Unmarshal(body, &settings)
	return settings, err
}

// VersionSet describes which version of each stack the rollout deploys. A stack's version is the SHA-256 digest of its template. The digest
// also changes if an asset changes, because the template contains the asset hashes.
func VersionSet(stacks []*assembly.Stack) any {
	services := []any{}
	for _, s := range stacks {
		artifact := map[string]any{"name": "template", "version": fmt.Sprintf("%x", sha256.Sum256(s.Template)), "source": map[string]any{"type": "cloud_assembly"}}
		services = append(services, map[string]any{"name": s.DisplayName, "artifacts": []any{artifact}})
	}
	return map[string]any{"services": services}
}
