package conformance

import (
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// forDefaults returns the case as the law "Defaults" tries it on an emulator, and the properties that it tries there. Each is tried on
// the first emulator that can remove it.
func (c Case) forDefaults(known results, emulator string) (lawful Case, names []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Removed)) {
		first := slices.IndexFunc(emulatorNames, func(e string) bool { return checked(known[e]["remove"], name) })
		if first >= 0 && emulatorNames[first] == emulator && c.defaultOf(name) != nil {
			names = append(names, name)
		}
	}

	for _, d := range c.Differs {
		if d.Emulator == emulator && d.Check == "remove" {
			c = c.less(d.Properties)
		}
	}
	return c, names
}

// defaultOf returns a value with which a template can say the same as by omitting a property of Case.Removed, or nil if none is known. For
// a property that is absent after its removal, that is the empty value with which the provider clears it, or an empty list.
func (c Case) defaultOf(name string) any {
	if value := c.Removed[name]; value != nil {
		return value
	}
	if value := sentDefaults()[c.Type][name]; value != nil {
		return value
	}

	req := provider.Request{Type: c.Type}
	if req.Schema().At([]string{name}).Of(schema.KindList) != nil {
		return []any{}
	}
	return nil
}

// checkDefaults checks the law "Defaults". It spells out the default of each named property, and then removes that property
// alone. A second change in the same update would hide a provider that can't cope with having nothing to send.
func (l *life) checkDefaults(names []string) error {
	a := &audit{life: l}
	return a.finish(a.removeDefaults(names))
}

func (a *audit) removeDefaults(names []string) error {
	full := a.c.withRemovable()
	r, err := a.createResource(a.request(a.c.Type, "Resource", full))
	if err != nil {
		return err
	}

	for _, name := range names {
		var problem error
		r, problem = a.removeDefault(r, name)
		a.judge(defaultsRemovable, name, problem)

		if _, err := a.runStep(a.provider().Update, a.change(r, full)); err != nil {
			return fmt.Errorf("putting %s back: %w", name, err)
		}
		r.properties = full
	}
	return a.remove(r)
}

// removeDefault spells out the default of one property, and removes it. It returns the resource as of the last update that has succeeded.
func (a *audit) removeDefault(r createdResource, name string) (createdResource, error) {
	spelled := with(r.properties, name, a.c.defaultOf(name))
	if _, err := a.runStep(a.provider().Update, a.change(r, spelled)); err != nil {
		return r, fmt.Errorf("setting it to %s: %w", text(spelled[name]), err)
	}
	r.properties = spelled

	before, err := a.read(r.id, spelled)
	if err != nil {
		return r, err
	}

	req := a.change(r, collections.Omit(spelled, name))
	req.Former = nil // life.change imitates a rollback if a deletion protection is removed.
	p, err := a.runStep(a.provider().Update, req)
	if err != nil {
		return r, fmt.Errorf("removing the value %s: %w", text(spelled[name]), err)
	}
	r.properties = req.Properties
	if p.Warning != "" {
		return r, fmt.Errorf("removing the value %s warns: %s", text(spelled[name]), p.Warning)
	}

	after, err := a.read(r.id, spelled)
	if err != nil {
		return r, err
	}
	for _, other := range slices.Sorted(maps.Keys(spelled)) {
		if !sdk.Same(a.c.Type, other, before[other], after[other]) {
			return r, fmt.Errorf("removing the value %s changes %s from %s to %s", text(spelled[name]), other, text(before[other]), text(after[other]))
		}
	}
	return r, nil
}
