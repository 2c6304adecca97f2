package draft

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Stack is the state that a deploy of one stack's template would leave, built from resources that already exist. A Builder fills it
// in. The working state gets its resources only with Apply, and is stored with the session's next save.
type Stack struct {
	*task.Stack
	// Requested is the stack as a deploy would request it. For a nested stack, it includes what the parent passes in.
	Requested request.Stack
	// Template is nil if it can't be read before a deploy. Undecided then has the reason.
	Template  *template.Template
	Undecided string
	// Written is the template as the app has it. It is nil if a macro has changed it, or if it comes from CloudFormation.
	Written  map[string]any
	Facts    resolver.FactSet
	Places   *secrets.Places
	Resolver *intrinsic.Resolver
	// Wanted has the template's resources whose conditions are true, by logical ID.
	Wanted map[string]*Resource
	// Nested has the drafts of the nested stacks, by logical ID.
	Nested map[string]*Stack
	// Added has the entries that Apply adds to the state.
	Added map[string]*state.Resource
	// AddedOutputs names the outputs that Apply has put into the state.
	AddedOutputs []string
	Outputs      diff.OutputSet

	// Input is the input for a diff of the template.
	Input diff.Input
	// Applied is true if CloudFormation has deployed the template. A secret that can't be read then counts as "***", and not as unknown.
	Applied bool
	// secretOutputs has the outputs that derive from secrets.
	secretOutputs secrets.Outputs
	// Receiver is the ID of the CloudFormation stack, if that becomes the stack's signal receiver.
	Receiver string
	// incomplete is true if the next deploy has work to do in this stack.
	incomplete bool
	// MovedAttributes has the digests of the secret attributes of the resources that a refactor moves into the stack, by their new keys.
	MovedAttributes map[string]string
}

// Resource is a resource as its template declares it.
type Resource struct {
	*template.Resource
	Schema *schema.Type
	// Plaintext has the resolved properties, including secrets. A value that can't be resolved is an intrinsic.Unknown.
	Plaintext map[string]any
	Marks     []intrinsic.Mark
	// Record is the part of the resource's entry that follows from the template. It omits the properties that Unknown names.
	Record  state.Resource
	Unknown []string
	// Digests has the digests of the secret values, by path. A Claim function removes those that may not match the deployed value.
	Digests map[string]string
	// Hidden has the values of the attributes that a migration stores as secrets.
	Hidden map[string]any
	// Read lists the resource's attributes that the template refers to.
	Read []string
	// Live is the live resource of a CloudFormation stack, once Builder.Prepare has found it. LiveErr says why it can't be migrated.
	Live    *provider.Snapshot
	LiveErr error
	// Redacted has the properties of Live without secrets.
	Redacted map[string]any
}

// Family returns the draft and the drafts of all its nested stacks, parents first.
func (d *Stack) Family() []*Stack {
	family := []*Stack{d}
	for _, id := range slices.Sorted(maps.Keys(d.Nested)) {
		family = append(family, d.Nested[id].Family()...)
	}
	return family
}

// ConstructPath returns the construct path of a resource, or "" if the template has none.
func ConstructPath(r *template.Resource) string {
	path, _ := r.Metadata["aws:cdk:path"].(string)
	return path
}

// Apply puts the added resources into the working state, with the outputs that it lacks. It adds exports only if exports is set.
func (d *Stack) Apply(exports bool) {
	l := d.Working
	maps.Copy(l.Record.Resources, d.Added)
	for id, r := range d.Added {
		r.Dependencies = slices.DeleteFunc(slices.Clone(r.Dependencies), func(on string) bool { return l.Record.Resources[on] == nil })
		l.SetDigests(id, d.Wanted[id].Digests)
		l.Release(r)
	}
	if l.Persisted == nil {
		d.Generation = d.Facts.Generation(d.Facts.Given)
		l.Record.ExportNames = l.Record.ExportList(nil)
		l.Record.OutputReads = d.Facts.OutputsFrom
		d.Generation = l.Protect(d.Generation, d.Requested.TerminationProtection)
	}
	d.Generation = d.Facts.WithZones(d.Generation)
	d.Generation.Parameters = collections.Merge(d.Facts.Given, d.Generation.Parameters)
	d.Generation.NoEcho = collections.Merge(d.Facts.NoEcho.Recorded, d.Generation.NoEcho)
	for _, read := range d.Facts.ImportedFrom {
		if !slices.Contains(l.Record.Imports, read) {
			l.Record.Imports = append(slices.Clip(l.Record.Imports), read)
		}
	}
	l.Record.Outputs = collections.Merge(l.Record.Outputs)
	for _, name := range slices.Sorted(maps.Keys(d.Outputs.Values)) {
		// A secret output needs the digest of what has been deployed, which only a deploy and a migration have.
		if l.Record.Outputs[name] != nil || secrets.HasMask(d.Outputs.Values[name]) && !d.Applied || d.Outputs.Exports[name] && !exports {
			continue
		}
		d.AddedOutputs = append(d.AddedOutputs, name)
		if l.Record.Outputs[name] = d.Outputs.Values[name]; d.Outputs.Exports[name] && l.Record.ExportNames != nil {
			l.Record.ExportNames = append(slices.Clip(l.Record.ExportNames), name)
		}
	}
	if d.Applied {
		d.secretOutputs.Record(l)
	}
	l.KeepName(d.Facts.Pseudo.StackName)
	if d.Receiver != "" {
		l.Record.SignalReceiver = d.Receiver
		l.Record.SetFormer(state.Former{StackID: d.Receiver, StackName: l.Record.Former().StackName})
	}
	l.Changed = true
}

// PathOf returns the construct path of a wanted resource, or "".
func (d *Stack) PathOf(want *Resource) string {
	return construct.NewOrigin(cmp.Or(d.Requested.Constructs.Of(want.LogicalID).ConstructPath, ConstructPath(want.Resource)), "").ConstructPath
}
