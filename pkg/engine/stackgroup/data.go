package stackgroup

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// maxNamed limits the resources that a message names.
const maxNamed = 20

// Resource is an entry in the state of a stack, or of one of its nested stacks.
type Resource struct {
	// Nested is what follows the outermost stack's name in the name of the nested stack, such as "~Inner". It is empty for other resources.
	Nested    string
	LogicalID string
	Entry     *state.Resource
}

// Resources returns the resources of the stack whose state is rec, which may be nil. It reads each nested stack, and returns that stack's
// resources in its place.
func Resources(ctx context.Context, states stackstate.Bucket, ref addrs.StackRef, rec *state.Record) ([]Resource, error) {
	if rec == nil {
		return nil, nil
	}
	var list []Resource
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		if r == nil {
			continue
		}
		if !resourcetype.IsStack(r.ResourceType) || r.ProvisionedBy == string(provider.RouteCloudControl) {
			list = append(list, Resource{Nested: strings.TrimPrefix(ref.Name, state.OutermostStack(ref.Name)), LogicalID: id, Entry: r})
			continue
		}
		inner := ref
		inner.Name = state.NestedStackName(ref.Name, id)
		more, err := ReadResources(ctx, states, inner)
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}
	return list, nil
}

// ReadResources reads the state of a stack, and returns its Resources.
func ReadResources(ctx context.Context, states stackstate.Bucket, ref addrs.StackRef) ([]Resource, error) {
	files, err := states.Find(ctx, ref)
	if err != nil {
		return nil, err
	}
	rec, err := files.Look(ctx)
	if err != nil && !state.IsNotFound(err) {
		return nil, err
	}
	return Resources(ctx, states, ref, rec)
}

// Data describes the stateful resources of a stack, for a message that advises destroying it. The zero value means that they are not known.
type Data struct {
	known     bool
	names     []string
	resources []Resource
}

// Resources returns the stateful resources of one stack.
func (d Data) Resources() []Resource { return d.resources }

// ReadData reads the stateful resources of a stack and its nested stacks. After an error they are not known.
func ReadData(ctx context.Context, states stackstate.Bucket, ref addrs.StackRef) Data {
	list, err := ReadResources(ctx, states, ref)
	if err != nil {
		return Data{}
	}
	return dataAmong(list)
}

// ReadGroupData reads the stateful resources of a group's stacks, and names each with its stack. After an error they are not known.
func ReadGroupData(ctx context.Context, states stackstate.Bucket, g Group) Data {
	all := Data{known: true}
	for _, e := range g.Stacks {
		d := ReadData(ctx, states, e.StackRef)
		if !d.known {
			return d
		}
		for _, name := range d.names {
			all.names = append(all.names, e.Name+"/"+name)
		}
	}
	return all
}

// DataOf returns the stateful resources in a state, which may be nil. A nested stack counts as one, because its state is not read.
func DataOf(rec *state.Record) Data {
	var list []Resource
	if rec != nil {
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			list = append(list, Resource{LogicalID: id, Entry: rec.Resources[id]})
		}
	}
	return dataAmong(list)
}

func dataAmong(list []Resource) Data {
	d := Data{known: true}
	for _, r := range list {
		if r.Entry != nil && (hasData(r) || resourcetype.IsStack(r.Entry.ResourceType)) {
			path := strings.TrimPrefix(strings.ReplaceAll(r.Nested, "~", "/")+"/"+r.LogicalID, "/")
			d.names = append(d.names, path+" ("+r.Entry.ResourceType+")")
			d.resources = append(d.resources, r)
		}
	}
	return d
}

// hasData reports whether a resource is stateful, and the plan of a destroy would count it. That leaves out a retained log group.
func hasData(r Resource) bool {
	removal := planrisk.Removal(map[string]*state.Resource{r.LogicalID: r.Entry}, r.LogicalID)
	return diff.Stateful(r.Entry) && !removal.StatefulExempt
}

// Possible reports whether the stack has or may have a stateful resource.
func (d Data) Possible() bool { return !d.known || len(d.names) > 0 }

// Sentence says which data the stack has.
func (d Data) Sentence() string {
	if !d.known {
		return "Its state can't be read, so it may have data."
	}
	return d.SentenceOn("It")
}

// SentenceOn is like Sentence, but begins with the given subject, such as "Stack Web".
func (d Data) SentenceOn(subject string) string {
	switch {
	case !d.known:
		return subject + " may have data, because its state can't be read."
	case len(d.names) == 0:
		return subject + " has no stateful resource."
	}
	return subject + " has data in " + texts.FirstFew(d.names, maxNamed) + "."
}
