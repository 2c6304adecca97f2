package resolver

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// CanBePublished reports whether AsPublished returns the facts that the stack's own run would gather. That is so if the plans of earlier
// stacks have supplied only known exports and outputs. The own run has to read an SSM parameter or a secret, and to check a role.
func (f FactSet) CanBePublished() bool {
	planned := 0
	for _, is := range f.planned {
		if is {
			planned++
		}
	}
	for name := range f.Foreign() {
		if _, secret := f.NoEcho.Digests[name]; secret {
			return false
		}
	}
	pending := len(f.pendingImports) + len(f.pendingOutputs) + len(f.unknown)
	return pending == 0 && planned == len(f.plannedReads.Imports)+len(f.plannedReads.Outputs)
}

// AsPublished returns the facts for the case that the earlier stacks have stored exactly what their plans say.
func (f FactSet) AsPublished() FactSet {
	if len(f.plannedReads.Imports)+len(f.plannedReads.Outputs) == 0 {
		return f
	}
	// The order is that of intrinsic.Needs, and so that of the stack's state.
	all := f.Named()
	slices.SortFunc(all.Imports, func(a, b state.Import) int { return strings.Compare(a.ExportName, b.ExportName) })
	key := func(o state.OutputRead) string {
		return intrinsic.StackOutput{Stack: o.SourceStack, Region: o.SourceRegion, Output: o.OutputName}.Key()
	}
	slices.SortFunc(all.Outputs, func(a, b state.OutputRead) int { return cmp.Compare(key(a), key(b)) })
	f.ImportedFrom = all.Imports
	f.OutputsFrom = all.Outputs
	f.plannedReads = crossstack.Reads{}
	return f
}
