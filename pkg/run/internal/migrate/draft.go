// Package drafting works out the record that a deploy of a template would leave, from resources that exist already. It walks the
// template as a deploy does, nested stacks included, and where a deploy would create a resource it asks its caller for one. Imports,
// refactorings and exports differ in what they answer. Nothing is written before Apply.
package migrate

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Draft is the record of one stack in the making.
type Draft struct {
	*statecmd.Stack
	// Asked is the stack as its deploy would be asked for: a nested one with what is passed to it.
	Asked request.Stack
	// Template is nil where it can't be read before a deploy; Undecided says why.
	Template  *template.Template
	Undecided string
	Facts     resolver.Facts
	Places    *secrets.Places
	Resolver  *intrinsic.Resolver
	// Wanted are the template's resources that its conditions leave, by logical ID.
	Wanted map[string]*Wanted
	// Nested are the drafts of its nested stacks, by logical ID.
	Nested map[string]*Draft
	// Added are the resources that the record gets.
	Added   map[string]*state.Resource
	Outputs diff.OutputSet

	// Input is what the template is compared by.
	Input diff.Input
	// open: the next deploy has something to do here.
	open bool
}

// Wanted is a resource as its template wants it.
type Wanted struct {
	*template.Resource
	Schema *schema.Type
	// Clear are the resolved properties, with secrets, and with intrinsic.Unknown where something is missing.
	Clear map[string]any
	Marks []intrinsic.Mark
	// Record has all of its record that the template tells. The properties that Unknown names are left out of it.
	Record  state.Resource
	Unknown []string
	// Digests are those of its secret places, by path. A claim removes those that it can't vouch for.
	Digests map[string]string
	// Read are the attributes that the template reads of it.
	Read []string
}

// Family is the draft and those nested in it, parents first.
func (d *Draft) Family() []*Draft {
	family := []*Draft{d}
	for _, id := range slices.Sorted(maps.Keys(d.Nested)) {
		family = append(family, d.Nested[id].Family()...)
	}
	return family
}

// Address is how a command names a resource: by its logical ID, after those of the nested stacks around it.
func Address(stack, id string) string {
	return strings.Join(append(strings.Split(stack, "~")[1:], id), "/")
}

// ConstructPath is where the app has a resource, "" where the template does not tell.
func ConstructPath(r *template.Resource) string {
	path, _ := r.Metadata["aws:cdk:path"].(string)
	return path
}

// Apply puts what was added into the ledger, with the outputs that the record lacks. Exports are among them only if asked for.
func (d *Draft) Apply(exports bool) {
	l := d.Ledger
	maps.Copy(l.Record.Resources, d.Added)
	for id, r := range d.Added {
		r.Dependencies = slices.DeleteFunc(slices.Clone(r.Dependencies), func(on string) bool { return l.Record.Resources[on] == nil })
		l.Mask(id, d.Wanted[id].Digests)
		l.Release(r)
	}
	if l.Stands == nil {
		d.Generation = d.Facts.Generation(d.Facts.Given)
		l.Record.ExportNames, l.Record.OutputReads = l.Record.ExportList(nil), d.Facts.OutputsFrom
		d.Generation = l.Protect(d.Generation, d.Asked.TerminationProtection)
	}
	d.Generation.Parameters = filled(d.Generation.Parameters, d.Facts.Given)
	d.Generation.NoEcho = filled(d.Generation.NoEcho, d.Facts.NoEcho.Recorded)
	for _, read := range d.Facts.ImportedFrom {
		if !slices.Contains(l.Record.Imports, read) {
			l.Record.Imports = append(slices.Clip(l.Record.Imports), read)
		}
	}
	l.Record.Outputs = filled(l.Record.Outputs, nil)
	for _, name := range slices.Sorted(maps.Keys(d.Outputs.Values)) {
		// A secret output needs a deploy, which passes it on.
		if l.Record.Outputs[name] != nil || secrets.HasMask(d.Outputs.Values[name]) || d.Outputs.Exports[name] && !exports {
			continue
		}
		if l.Record.Outputs[name] = d.Outputs.Values[name]; d.Outputs.Exports[name] && l.Record.ExportNames != nil {
			l.Record.ExportNames = append(slices.Clip(l.Record.ExportNames), name)
		}
	}
	l.Changed = true
}

// filled is a copy of a map with those entries of another one that it lacks.
func filled[V any](have, more map[string]V) map[string]V {
	all := map[string]V{}
	maps.Copy(all, more)
	maps.Copy(all, have)
	return all
}

// DescribeEdit describes what happens to a resource.
func DescribeEdit(st *statecmd.Stack, action, id string, r *state.Resource) tasks.Edit {
	return tasks.Edit{Action: action, Stack: st.Name, Account: st.Account, LogicalID: id, Type: r.ResourceType, PhysicalID: r.PhysicalID}
}

// EmitEdit is an edit, after it has become a part of the stack's story.
func EmitEdit(st *statecmd.Stack, e tasks.Edit) tasks.Edit {
	st.Tell(runlog.Event{Type: runlog.OpDone, Action: e.Action, LogicalID: e.LogicalID, ResourceType: e.Type, PhysicalID: e.PhysicalID, Message: e.Detail()})
	return e
}

// OpenSoleStack reads the input of a task that works on one stack, and opens that.
func OpenSoleStack(ctx context.Context, s *statecmd.Session, input any) (*statecmd.Stack, error) {
	if err := s.Input(input); err != nil {
		return nil, err
	}
	if len(s.Request.Stacks) != 1 {
		return nil, diag.Diagnostics{{Severity: diag.Error, Summary: string(s.Request.Command) + " works on one stack at a time", Next: "Name one."}}
	}
	return s.Stack(ctx, s.Request.Stacks[0].StackRef)
}

// WaitingForMacros is a kind of task that waits for the macros of its templates.
func WaitingForMacros(turn func(context.Context, *statecmd.Session) error) statecmd.Kind {
	return statecmd.Kind{Turn: func(ctx context.Context, s *statecmd.Session) error {
		err := turn(ctx, s)
		if running := resolver.MacroStillRunning(err); running != nil {
			s.Again(running.Wait)
			return nil
		}
		return err
	}}
}
