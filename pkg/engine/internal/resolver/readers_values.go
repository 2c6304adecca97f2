package resolver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// hasEarlierValue reports whether a reader may have another value than the current one.
func (g ExportGuard) hasEarlierValue(ctx context.Context, producer addrs.StateAddress, r Reader) (bool, error) {
	current, err := g.currentValue(ctx, producer, r)
	if state.IsNotFound(err) {
		return true, nil
	}
	var ws *workingstate.State
	if err == nil {
		ws, err = g.load(ctx, r.Stack)
	}
	if err != nil {
		_, transient := runstore.AsDiagnostics(err)
		return true, transient // A damaged state may have any value.
	}
	held := slices.DeleteFunc(ws.ImportedValues(), func(v crossstack.Import) bool { return v.Name != current.Name })
	unrecorded := len(held) == 0 && r.withRole
	return unrecorded || slices.ContainsFunc(held, func(v crossstack.Import) bool { return v.Digest != current.Digest }), nil
}

// currentValue returns what a reader would get if it were deployed now. The error is state.ErrNotFound if there is no such value.
func (g ExportGuard) currentValue(ctx context.Context, producer addrs.StateAddress, r Reader) (crossstack.Import, error) {
	// The reader has the value under name, and the producer under key.
	name := r.Name
	key := r.Name
	var value any
	if output, weak := crossstack.ParseOutput(r.Name); weak {
		rec, err := g.States.Of(producer).Look(ctx)
		if err != nil {
			return crossstack.Import{}, err
		}
		published, found := rec.Outputs[output.Name]
		if !found {
			return crossstack.Import{}, state.ErrNotFound
		}
		if r.withRole {
			output.Account = producer.Account
		}
		name = crossstack.OutputName(output)
		key = output.Name
		value = anchored(published, producer.Region, r.Stack)
	} else {
		files, err := g.States.Find(ctx, r.Stack)
		if err != nil {
			return crossstack.Import{}, err
		}
		var export state.Export
		if export, producer, err = files.LookupExport(ctx, name); err != nil {
			return crossstack.Import{}, err
		}
		value = export.Value
	}
	if !secrets.HasMask(value) {
		return crossstack.ImportOf(name, value, ""), nil
	}
	ws, err := workingstate.Load(ctx, g.States.Of(producer))
	if err != nil {
		return crossstack.Import{}, err
	}
	return crossstack.ImportOf(name, value, secrets.OutputDigest(ws.Masked, key)), nil
}

// foreignValues returns the known values that the template reads from other stacks, by crossstack.Import.Name.
func (f FactSet) foreignValues() map[string]crossstack.Import {
	values := map[string]crossstack.Import{}
	for name, value := range f.Imports {
		values[name] = crossstack.ImportOf(name, value, f.NoEcho.Digests[intrinsic.ExportPrefix+name])
	}
	for _, key := range slices.Sorted(maps.Keys(f.StackOutputs)) {
		parts := strings.Split(key, "|")
		output := crossstack.Output{Stack: parts[0], Region: parts[1], Name: parts[2]}
		if m := roleARN().FindStringSubmatch(parts[len(parts)-1]); m != nil {
			output.Account = m[1]
		}
		name := crossstack.OutputName(output)
		values[name] = crossstack.ImportOf(name, f.StackOutputs[key], f.NoEcho.Digests[intrinsic.OutputPrefix+key])
	}
	return values
}

// FromStacks returns what the template reads from the stacks of the state bucket, and what it reads with a role.
func (f FactSet) FromStacks() crossstack.Reads {
	reads := crossstack.Reads{Imports: f.ImportedFrom, Outputs: f.OutputsFrom}
	values := f.foreignValues()
	for _, i := range f.ImportedFrom {
		reads.Values = append(reads.Values, values[i.ExportName])
	}
	inBucket := collections.Set(collections.Map(f.OutputsFrom, crossstack.NameOfRead))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if output, _ := crossstack.ParseOutput(name); inBucket[name] || output.Account != "" {
			reads.Values = append(reads.Values, values[name])
		}
	}
	return reads
}

// Named returns the imports, and the outputs without a role, that the template names, also those that an earlier stack has yet to
// publish. The result has no Values.
func (f FactSet) Named() crossstack.Reads {
	return crossstack.Reads{Imports: slices.Concat(f.ImportedFrom, f.plannedReads.Imports), Outputs: slices.Concat(f.OutputsFrom, f.plannedReads.Outputs)}
}

// Superseded returns those of the values that the template may no longer read.
func (f FactSet) Superseded(held []crossstack.Import) []crossstack.Import {
	values := f.foreignValues()
	return slices.DeleteFunc(slices.Clone(held), func(v crossstack.Import) bool {
		now, known := values[v.Name]
		return known && now.Digest == v.Digest
	})
}
