package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// deletedWholes returns the resources that are deleted first, and that a resource is a part of.
func (d *differ) deletedWholes(part *state.Resource) (ids []string) {
	for _, id := range part.Dependencies {
		if c := d.changes[id]; c.DeleteFirst && c.Action != ActionUpdate && physical.IsPart(part, d.in.recorded(id)) {
			ids = append(ids, id)
		}
	}
	return ids
}

// predictRef lets the readers of a new or recreated resource see its custom name.
func (d *differ) predictRef(c Change, desired map[string]any) {
	t := d.in.lookup(c.Type)
	name := knownRef(t, desired)
	secret := slices.ContainsFunc(d.result.SecretPaths(c.LogicalID), func(path jsonvalue.Path) bool {
		return len(path) == 0 || path[0] == resourcetype.Of(c.Type).Name.Property
	})
	r := d.scope.Resources[c.LogicalID]
	if name != "" && !secret && (c.Action == ActionCreate || (c.Action == ActionReplace && name == knownRef(t, r.Properties))) {
		r.KnownRef = name
		d.scope.Resources[c.LogicalID] = r
	}
}

// orderRemovals finds the removed resources that can't wait for the cleanup.
func (d *differ) orderRemovals() {
	added := map[string][]string{}
	for _, c := range d.result.Changes {
		api, _ := resourcetype.APIOf(c.Type)
		if c.Action == ActionCreate || (c.Action == ActionReplace && c.Type == api.Deployment) {
			added[c.Type] = append(added[c.Type], c.LogicalID)
		}
	}
	for found := true; found; {
		found = false
		for i, c := range d.result.Changes {
			if c.Action != ActionDelete {
				continue
			}
			was := d.in.recorded(c.LogicalID)
			waiting := d.deletedWholes(was)
			if !c.Retain {
				waiting = append(waiting, d.publishers(c.LogicalID, added)...)
				waiting = append(waiting, d.successors(c.LogicalID, added)...)
			}
			if len(waiting) > len(c.DeletedBefore) {
				c.DeletedBefore = waiting
				c.DeleteFirst = true
				c.Stateful = c.Stateful || c.Retain
				c.Retain = false
				d.result.Changes[i] = c
				d.changes[c.LogicalID] = c
				found = true
			}
		}
	}
}

// publishers returns the new resources that wait for the delete of a removed route of an API. A deployment would keep serving the
// route, and a path can have only one variable at each position.
func (d *differ) publishers(id string, added map[string][]string) (ids []string) {
	was := d.in.recorded(id)
	snapshot := resourcetype.Of(was.ResourceType).PublishedBy
	if snapshot == "" || d.hasStayingPart(id) {
		return nil
	}
	api, _ := resourcetype.APIOf(snapshot)
	for _, other := range added[snapshot] {
		if old, desired := d.judged(other, was); identical(desired[api.IDProperty], old[api.IDProperty]) {
			ids = append(ids, other)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return append(ids, added[was.ResourceType]...)
}

// hasStayingPart reports whether a removed resource has a part, at any depth, that the deploy does not remove.
func (d *differ) hasStayingPart(id string) bool {
	return slices.ContainsFunc(physical.PartsOf(d.in.Record.Resources, id), func(part string) bool {
		return d.result.Desired[part] != nil || Retained(d.in.recorded(part).DeletionPolicy) || d.hasStayingPart(part)
	})
}
