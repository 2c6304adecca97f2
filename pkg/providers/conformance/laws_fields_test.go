//go:build emulators

package conformance

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// leftover is a nested field that has kept its live value after its removal from the template.
type leftover struct {
	path  []string
	value any
	// properties is the template without the field.
	properties map[string]any
}

// checkFields checks that a field which leaves an object that remains is either reset or listed as kept. It needs a service that merges
// requests as AWS does, so only the suite for an account runs it.
func (l *life) checkFields() error {
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	found, err := l.leftovers(r)
	if err = errors.Join(err, l.remove(r)); err != nil {
		return err
	}

	var silent []error
	for _, kept := range found {
		silent = append(silent, l.checkIsDefault(kept))
	}
	return errors.Join(silent...)
}

// optionalFields returns the paths of the fields in a property's changed value that can be removed, and that have a sibling.
func optionalFields(c Case, name string) (paths [][]string) {
	t := provider.Request{Type: c.Type}.Schema()
	var walk func(at []string, value any)
	walk = func(at []string, value any) {
		fields, _ := value.(map[string]any)
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			path := append(slices.Clone(at), field)
			parent := t.Definitions[cmp.Or(t.At(at), &schema.Property{}).Ref]
			if parent == nil || parent.Properties[field] == nil {
				continue // It is a key of a map or of a document.
			}
			if len(fields) > 1 && !slices.Contains(parent.Required, field) && field != "Name" { // A name that is removed is never generated again.
				paths = append(paths, path)
			}
			walk(path, fields[field])
		}
	}

	if !slices.Contains(c.Unread, name) && !slices.Contains(c.Irreversible, name) {
		walk([]string{name}, c.Change[name])
	}
	return paths
}

// leftovers removes each optional field alone, and returns those that stay without a word in the plan or in the result.
func (l *life) leftovers(r createdResource) (found []leftover, err error) {
	for _, name := range l.c.singlyChangeable() {
		full := with(l.c.Properties, name, l.c.Change[name])
		for _, path := range optionalFields(l.c, name) {
			if r, err = l.update(r, full); err != nil {
				return nil, fmt.Errorf("setting %s: %w", name, err)
			}

			last := len(path) - 1
			less := sdk.Rewrite(full, strings.Join(path[:last], "/"), func(object any) any { return collections.Omit(object.(map[string]any), path[last]) })
			result, err := l.runStep(l.provider().Update, l.change(r, less))
			if err != nil {
				continue // A rejection is not silent.
			}
			r.properties = less

			live, err := l.read(r.id, full)
			if err != nil {
				return nil, err
			}
			was, _ := jsonvalue.Field(full, path...)
			is, _ := jsonvalue.Field(live, path...)
			isSaid := result.Warning != "" || len(provider.RemovedSettings(l.c.Type, provider.RouteSDK, full, less)) > 0
			if text(is) == text(was) && !isSaid {
				found = append(found, leftover{path, is, less})
			}
		}
	}
	return found, nil
}

// checkIsDefault returns an error unless a new resource without the field has the same value.
func (l *life) checkIsDefault(kept leftover) error {
	r, err := l.createResource(l.request(l.c.Type, "Resource", kept.properties))
	if err != nil {
		return fmt.Errorf("%s stays when it is removed, although a resource can't be created without it: %w", strings.Join(kept.path, "."), err)
	}

	live, err := l.read(r.id, kept.properties)
	if fresh, _ := jsonvalue.Field(live, kept.path...); err == nil && text(fresh) != text(kept.value) {
		err = fmt.Errorf("%s silently stays %s when it is removed, and a new resource has %s", strings.Join(kept.path, "."), text(kept.value), text(fresh))
	}
	return errors.Join(err, l.remove(r))
}
