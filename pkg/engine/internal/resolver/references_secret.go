package resolver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// fetchSecrets looks up the digests and values of the outputs that other stacks publish as "***". They are then treated like the values of
// NoEcho parameters, under their intrinsic.Foreign names.
func (g Gatherer) fetchSecrets(ctx context.Context, root string, reader addrs.StackRef, earlier *EarlierStacks, f *FactSet) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	values := f.Foreign()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if output, planned := earlier.Secret(reader, name); planned {
			f.hold(name, output.Output)
			continue
		}
		if !secrets.HasMask(values[name]) {
			continue
		}
		var o secrets.Output
		if from, ok := f.producers[name]; ok {
			found, err := secrets.Relay{States: g.States, Vault: g.Sealing.Vault}.Read(ctx, root, from.stack, from.output)
			if err != nil {
				return runstore.AsDiagnostics(err)
			}
			o = found[from.output]
		}
		if o.Digest == "" {
			diags = append(diags, secrets.NotRelayed(name, "it is not known whether it has changed"))
		}
		f.hold(name, o)
		if o.Value == nil {
			f.NoEcho.Kept = append(f.NoEcho.Kept, name)
		}
	}
	return diags, nil
}

// Foreign returns the values that the template reads from other stacks, by their intrinsic.Foreign names. Each is as its stack publishes
// it, so a secret is redacted. A pending value is nil.
func (f FactSet) Foreign() map[string]any {
	all := map[string]any{}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(f.Imports)), slices.Sorted(maps.Keys(f.pendingImports))) {
		all[intrinsic.ExportPrefix+name] = f.Imports[name]
	}
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(f.StackOutputs)), slices.Sorted(maps.Keys(f.pendingOutputs))) {
		all[intrinsic.OutputPrefix+key] = f.StackOutputs[key]
	}
	return all
}

// producer is an output in the state of another stack.
type producer struct {
	stack  addrs.StateAddress
	output string
}

// OutputName returns the intrinsic.Foreign name of an output.
func OutputName(stack, region, output string) string {
	return intrinsic.OutputPrefix + intrinsic.StackOutput{Stack: stack, Region: region, Output: output}.Key()
}

func (f *FactSet) hold(name string, o secrets.Output) {
	if f.NoEcho.Digests == nil {
		f.NoEcho.Digests = map[string]string{}
	}
	f.NoEcho.Digests[name] = o.Digest
	if o.Value != nil {
		f.clear[name] = o.Value
	}
}

// revealed returns the values of other stacks as expressions see them. A secret is in clear text, or is an intrinsic.Unknown if the run
// does not have it.
func (f FactSet) revealed(prefix string, published map[string]any) map[string]any {
	all := maps.Clone(published)
	for key := range published {
		if value, known := f.clear[prefix+key]; known {
			all[key] = value
		} else if _, hidden := f.NoEcho.Digests[prefix+key]; hidden {
			all[key] = intrinsic.Unknown{Refs: []string{prefix + key}}
		}
	}
	return all
}

// PlannedSecret is a secret output that an earlier stack of the deployment will publish.
type PlannedSecret struct {
	secrets.Output
	By addrs.StackRef
}

// AddSecrets records the secret outputs of a planned stack. exports says which of them are exports.
func (e *EarlierStacks) AddSecrets(by addrs.StackRef, outputs secrets.Outputs, exports map[string]bool) {
	for name, o := range outputs {
		e.put(secretEntry, secretKey(by, OutputName(by.Name, by.Region, name)), PlannedSecret{o, by})
		if exports[name] {
			e.put(secretEntry, secretKey(by, intrinsic.ExportPrefix+name), PlannedSecret{o, by})
		}
	}
}

// Secret returns the secret that a stack reads under an intrinsic.Foreign name, if an earlier stack of its account publishes it.
func (e *EarlierStacks) Secret(reader addrs.StackRef, name string) (PlannedSecret, bool) {
	return lookUp[PlannedSecret](e, secretEntry, secretKey(reader, name))
}

// secretKey adds the scope to an intrinsic.Foreign name. The name of an output has its region already.
func secretKey(in addrs.StackRef, name string) string {
	if !strings.HasPrefix(name, intrinsic.ExportPrefix) {
		in.Region = ""
	}
	return NameOf(in, "secret", name)
}
