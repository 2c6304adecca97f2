package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
)

// Resend describes what a deploy does for a resource that refers to a recreated one, although the reference keeps its value. The deploy
// first reads the resource. If AWS has deleted it with the other one, it is created again, unless it is stateful.
type Resend struct {
	// Causes are the logical IDs of the resources that are or may be recreated. A resource of another stack or an earlier run is not listed.
	Causes []string `json:"causes,omitempty"`
	// Sent are the top-level properties that an update sends again, and Unsent are those that it can't send.
	Sent   []string `json:"sent,omitempty"`
	Unsent []string `json:"unsent,omitempty"`
	// Attributes is set only in a rollback. It has the attributes that the resource reads and that a revert may change, as "Table.StreamArn".
	Attributes []string `json:"attributes,omitempty"`
}

// recreation has the physical.Names that may outlast a resource. certain is false if it is only recreated should it be gone.
type recreation struct {
	names   []string
	certain bool
}

// followRecreated sets Change.Resend for a resource that refers to a recreated one. A custom resource gets no request for that reason.
func (d *decision) followRecreated() {
	id := d.LogicalID
	was := d.was
	if resourcetype.IsCustom(d.Type) || (d.Action == ActionReplace && !d.Speculative) {
		return
	}

	var found Resend
	var names []string
	if len(resend.Referring(was, d.in.Recreated[id])) > 0 {
		names = slices.Clone(d.in.Recreated[id])
	}
	for _, ref := range d.in.Dependencies[id] {
		target := d.recreations[ref.Target]
		if len(target.names) == 0 || !resend.Through(was, resend.PropertiesOf(ref), target.names) {
			continue
		}
		found.Causes = append(found.Causes, ref.Target)
		if target.certain {
			names = append(names, target.names...)
		}
	}
	if len(found.Causes)+len(names) == 0 {
		return
	}

	found.Causes = collections.SortUnique(found.Causes)
	found.Sent, found.Unsent = resend.Split(d.in.lookup(d.Type), was, was.Properties, names, d.attributesReadOf(id))
	d.Resend = &found

	switch {
	case resourcetype.IsStack(d.Type):
		d.recreations[id] = recreation{names: names, certain: true}
	case len(found.Sent) == 0 && !Stateful(was): // A resource that can point elsewhere is not expected to be gone.
		d.recreations[id] = recreation{names: physical.Names(was)}
	}
}

func (d *differ) attributesReadOf(id string) (attributes []string) {
	for _, ref := range d.referencesTo(id) {
		if ref.Attribute != "" {
			attributes = append(attributes, ref.Attribute)
		}
	}
	return collections.SortUnique(attributes)
}

// noteRecreation records the names that a new resource may share with an earlier one.
func (d *differ) noteRecreation(c *Change, was *state.Resource) {
	id := c.LogicalID
	if c.Action == ActionReplace && len(c.DeletedBefore) > 0 {
		c.Resend = nil // A part is created with all its properties.
	}
	switch {
	case resourcetype.IsStack(c.Type):
		if d.in.RecreatedIn != nil {
			d.recreations[id] = recreation{names: slices.Concat(d.recreations[id].names, d.in.RecreatedIn(id)), certain: true}
		}
	case c.Action == ActionCreate:
		d.recreations[id] = recreation{names: physical.Names(&state.Resource{ResourceType: c.Type, Properties: d.result.Desired[id]}), certain: true}
	case c.Action == ActionReplace && (c.DeleteFirst || d.scope.Resources[id].KnownRef != ""):
		d.recreations[id] = recreation{names: physical.Names(was), certain: !c.Speculative || c.Resend == nil}
	}
}

// Recreated returns the IDs, names and ARNs that a resource may share with an earlier one, if the deploy creates it. For a nested stack,
// it returns those of the recreated resources that its parameters or outputs refer to.
func (r Result) Recreated(id string) []string {
	if r.differ == nil || !r.differ.recreations[id].certain {
		return nil
	}
	return r.differ.recreations[id].names
}
