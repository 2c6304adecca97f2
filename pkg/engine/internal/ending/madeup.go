package ending

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// warnOfMadeUp reports where a deploy to the sandbox has only worked because of the rule for made-up values (package madeup). It finds
// those places by evaluating the written resources and the changed outputs again without the rule. in has the stack's final state.
func (d *finishedDeploy) warnOfMadeUp(ctx context.Context, in diff.Input, outputs []diff.OutputChange) {
	if !in.Scope.Pseudo.Simulated {
		return
	}

	h := d.header
	scope := *in.Scope
	scope.Resources = workingstate.Readable(in.Record)
	onAWS := scope
	onAWS.Pseudo.Simulated = false
	lenient := intrinsic.NewResolver(&scope)
	strict := intrinsic.NewResolver(&onAWS)
	failsFunction := func(expression any) bool {
		if _, err := strict.Resolve(expression, ""); err == nil {
			return false
		}
		_, err := lenient.Resolve(expression, "")
		return err == nil
	}

	var unchecked, missing []string
	where := secret.Where{Account: h.Stack.Account, Region: h.Stack.Region}
	for _, id := range in.Template.Order {
		entry := in.Record.Resources[id]
		if op := d.ops[id]; entry == nil || op.Status != runlog.OpSucceeded || runstore.Unchanged(op) {
			continue
		}
		if failsFunction(in.Template.Resources[id].Properties) || failsCheck(d.file.Facts.Types, entry) {
			unchecked = append(unchecked, d.file.Display.Label(id))
		}
		if !resourcetype.IsStack(entry.ResourceType) { // a nested stack resolves the references that it is given
			missing = append(missing, d.Sealing.MadeUp(ctx, h.Root, d.stack.Role, where, entry.Properties)...)
		}
	}
	for _, change := range outputs {
		if o := in.Template.Outputs[change.Name]; o != nil && change.Kind != "remove" && failsFunction(o.Value) {
			unchecked = append(unchecked, "the output "+change.Name)
		}
	}

	if len(missing) > 0 {
		d.report(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.ValueMadeUp, Stack: h.Stack.Name, Summary: "the sandbox has made up the values of dynamic references",
			Detail: "on AWS, the deploy needs " + strings.Join(collections.SortUnique(missing), ", "),
		})
	}
	if len(unchecked) > 0 {
		d.report(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.ValueMadeUp, Stack: h.Stack.Name, Summary: "the sandbox can't check values that it has made up",
			Detail: "a function or a check fails on a made-up value in " + texts.FirstFew(unchecked, 3) + "; on AWS, the real value decides",
		})
	}
}

// failsCheck reports whether a resource has a made-up value that its schema forbids, or that is not a valid CIDR block of a network.
func failsCheck(types schema.Registered, entry *state.Resource) bool {
	t, known := types.Lookup(entry.ResourceType)
	if !known || !madeup.In(entry.Properties) {
		return false
	}
	network := resourcetype.Of(entry.ResourceType).Network
	if madeup.Is(entry.Properties["CidrBlock"]) && (network.IsVPC || network.ExtendsVPC || network.DividesVPC) {
		return true
	}
	return slices.ContainsFunc(schema.Validate(t, entry.Properties, schema.Options{Lenient: true}), func(p schema.Problem) bool {
		value, _ := jsonvalue.At(entry.Properties, p.Path)
		return madeup.Is(value)
	})
}
