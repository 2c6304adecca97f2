package facts

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/names"
	"github.com/slipway-cdk/slipway/pkg/run/internal/relay"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stored"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// fetchSecrets finds out what is behind the values that other stacks publish as "***". From here on they are held like the values of NoEcho
// parameters, under their intrinsic.Foreign names.
func (g Gatherer) fetchSecrets(ctx context.Context, root string, earlier *Earlier, f *Set) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	values, recorded := f.Foreign(), f.producers()
	for _, name := range names.Sorted(values) {
		if o, planned := earlier.secret(name); planned {
			f.hold(name, o)
			continue
		}
		if !relay.Masked(values[name]) {
			continue
		}
		var o relay.Output
		if at, ok := recorded[name]; ok {
			from := runlog.StackRef{Name: at.SourceStack, Region: at.SourceRegion}
			found, err := relay.Relay{States: g.States, Vault: g.Sealing.Vault}.Take(ctx, root, from, at.OutputName)
			if err != nil {
				return stored.Refusal(err)
			}
			o = found[at.OutputName]
		}
		if o.Digest == "" {
			diags = append(diags, NotRelayed(name, "nothing tells whether it has changed"))
		}
		if f.hold(name, o); o.Value == nil {
			f.NoEcho.Kept = append(f.NoEcho.Kept, name)
		}
	}
	return diags, nil
}

// NotRelayed is the refusal of what needs a secret of another stack that this deployment does not have.
func NotRelayed(name, why string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Summary: "the " + strings.Replace(name, ":", " ", 1) + " is made from a NoEcho value, so it was not kept",
		Detail: why,
		Next:   "Deploy its stack together with this one, with that value; or take a dynamic reference to a secret.",
	}
}

// Foreign is what the template reads of other stacks, by intrinsic.Foreign names: as it is published, nil while that is pending.
func (f Set) Foreign() map[string]any {
	all := map[string]any{}
	for _, name := range slices.Concat(names.Sorted(f.Imports), names.Sorted(f.pendingImports)) {
		all[intrinsic.ExportPrefix+name] = f.Imports[name]
	}
	for _, key := range slices.Concat(names.Sorted(f.StackOutputs), names.Sorted(f.pendingOutputs)) {
		all[intrinsic.OutputPrefix+key] = f.StackOutputs[key]
	}
	return all
}

// producers tells where those of them stand that were found in records.
func (f Set) producers() map[string]state.OutputRead {
	at := map[string]state.OutputRead{}
	for _, i := range f.ImportedFrom {
		at[intrinsic.ExportPrefix+i.ExportName] = state.OutputRead{SourceStack: i.SourceStack, SourceRegion: i.SourceRegion, OutputName: i.ExportName}
	}
	for _, o := range f.OutputsFrom {
		at[OutputName(o.SourceStack, o.SourceRegion, o.OutputName)] = o
	}
	return at
}

// OutputName is the intrinsic.Foreign name of an output.
func OutputName(stack, region, output string) string {
	return intrinsic.OutputPrefix + intrinsic.StackOutput{Stack: stack, Region: region, Output: output}.Key()
}

func (f *Set) hold(name string, o relay.Output) {
	if f.NoEcho.Digests == nil {
		f.NoEcho.Digests = map[string]string{}
	}
	if f.NoEcho.Digests[name] = o.Digest; o.Value != nil {
		f.clear[name] = o.Value
	}
}

// revealed are the values of other stacks as expressions see them: a secret in clear, or not known.
func (f Set) revealed(prefix string, published map[string]any) map[string]any {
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

// Promised is a secret output that an earlier stack of the deployment will publish.
type Promised struct {
	relay.Output
	By runlog.StackRef
}

// Promise notes the secret outputs of a planned stack, and which of them are exports.
func (pub *Earlier) Promise(by runlog.StackRef, outputs relay.Outputs, exports map[string]bool) {
	for name, o := range outputs {
		pub.Secrets[OutputName(by.Name, by.Region, name)] = Promised{o, by}
		if exports[name] {
			pub.Secrets[intrinsic.ExportPrefix+name] = Promised{o, by}
		}
	}
}

func (pub *Earlier) secret(name string) (relay.Output, bool) {
	if pub == nil {
		return relay.Output{}, false
	}
	p, ok := pub.Secrets[name]
	return p.Output, ok
}
