package providertest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// runLifecycle creates, changes and deletes the resource.
func (l *lifecycleTest) runLifecycle() {
	create := l.request(l.token())
	r := l.must(l.p.Create, create)
	l.expect(r, "after the create", l.c.Properties)
	for _, name := range l.c.Attributes {
		if jsonvalue.Attribute(r.attributes, name) == nil {
			l.Errorf("there is no attribute %s", name)
		}
	}
	if again := l.must(l.s.Open(l.T).Create, create); again.id != r.id {
		l.Errorf("the same create again made %s, the first one %s", again.id, r.id)
	}
	l.createSecond(r)
	r = l.changes(r)
	l.removals(r)
	l.createOnly(r)
	l.deleteResource(r)
}

// createSecond creates a second resource from the same properties.
func (l *lifecycleTest) createSecond(r createdResource) {
	l.Helper()
	before, _ := l.readProperties(r)
	p, err := l.runStep(l.p.Create, l.request(l.token()))
	if l.c.Named {
		if !provider.IsAlreadyExists(err) {
			l.Fatalf("a second create under the name answers %v", err)
		}
		if e, ok := errors.AsType[*provider.Error](err); ok && e.PhysicalID != "" {
			l.Error("the failed create claims the resource that was there before")
		}
	} else {
		if err != nil {
			l.Fatalf("a second create: %v", err)
		}
		if p.PhysicalID == r.id {
			l.Fatal("a second create returns the first resource")
		}
		second := createdResource{p.PhysicalID, p.Attributes}
		l.must(l.p.Delete, l.removal(second, l.c.Properties))
		if _, found := l.readProperties(second); found {
			l.Error("the second resource is still there")
		}
	}
	after, found := l.readProperties(r)
	if !found || !sameJSON(before, after) {
		l.Error("the second create has touched the first resource")
	}
}

// changes updates the mutable properties and changes them back, first one at a time and then all together.
func (l *lifecycleTest) changes(r createdResource) createdResource {
	l.Helper()
	names := slices.Sorted(maps.Keys(l.c.Change))
	update := func(when string, previous, desired map[string]any) {
		l.Helper()
		req := l.change(r, previous, desired)
		next := l.must(l.p.Update, req)
		if next.id != r.id {
			l.Errorf("%s: the update made %s out of %s", when, next.id, r.id)
		}
		l.expect(r, when, desired)
		for name := range previous {
			if _, kept := desired[name]; !kept {
				l.expectGone(r, when, name)
			}
		}
		if again := l.must(l.s.Open(l.T).Update, req); again.id != r.id {
			l.Errorf("%s: the same update again made %s", when, again.id)
		}
		l.expect(r, when+", repeated", desired)
		r.attributes = next.attributes
	}
	all := format.Clone(l.c.Properties)
	for _, name := range names {
		changed := with(l.c.Properties, name, l.c.Change[name])
		update("with another "+name, l.c.Properties, changed)
		update("with the first "+name, changed, l.c.Properties)
		all[name] = l.c.Change[name]
	}
	if len(names) > 1 {
		update("with everything changed", l.c.Properties, all)
		update("with nothing changed", all, all)
		update("with everything as it was", all, l.c.Properties)
	}
	if len(names) > 0 {
		update("before the rollback", l.c.Properties, all)
		l.rollBack(r, all)
		update("after the rollback", all, l.c.Properties) // The rollback has kept what AWS can't revert.
	}
	return r
}

// rollBack reverts an update, and checks that the provider reports only Case.Unrestored.
func (l *lifecycleTest) rollBack(r createdResource, failed map[string]any) {
	l.Helper()
	req := l.change(r, failed, l.c.Properties)
	req.Undoing = true

	p, err := l.runStep(l.p.Update, req)
	if err != nil {
		l.Fatalf("the rollback: %v", err)
	}

	switch {
	case p.NotInForce == nil && len(l.c.Unrestored) > 0:
		l.Errorf("the rollback is complete, want it to report %v", l.c.Unrestored)
	case p.NotInForce != nil && (len(l.c.Unrestored) == 0 || !slices.Equal(p.NotInForce.Properties, l.c.Unrestored)):
		l.Errorf("the rollback is incomplete: %+v", *p.NotInForce)
	}
}

func (l *lifecycleTest) removals(r createdResource) {
	l.Helper()
	for _, name := range l.c.Optional {
		less := without(l.c.Properties, name)
		req := l.change(r, l.c.Properties, less)
		next := l.must(l.p.Update, req)
		l.expectGone(r, "removed", name)
		l.expect(r, "without "+name, less)
		l.must(l.p.Update, l.change(next, less, l.c.Properties))
		l.expect(r, "with "+name+" again", l.c.Properties)
	}
}

func (l *lifecycleTest) expectGone(r createdResource, when, name string) {
	l.Helper()
	live, _ := l.readProperties(r)
	if reset, resets := l.c.Resets[name]; resets {
		if !sameJSON(reset, live[name]) {
			l.Errorf("%s: %s is %v, want it reset to %v", when, name, live[name], reset)
		}
		return
	}

	if live[name] != nil {
		if want, before := l.c.Properties[name]; !before || sameJSON(want, live[name]) {
			l.Errorf("%s: %s is still there", when, name)
		}
	}
}

// createOnly tries to update each create-only property. The provider may reject or ignore the update, but the resource must not change.
func (l *lifecycleTest) createOnly(r createdResource) {
	l.Helper()
	before, _ := l.readProperties(r)
	for _, name := range slices.Sorted(maps.Keys(l.c.CreateOnly)) {
		_, err := l.runStep(l.p.Update, l.change(r, l.c.Properties, with(l.c.Properties, name, l.c.CreateOnly[name])))
		if err != nil && provider.KindOf(err) != provider.KindImmutable {
			l.Errorf("changing %s: %v", name, err)
		}
	}
	if after, found := l.readProperties(r); !found || !sameJSON(before, after) {
		l.Error("a create-only property has changed")
	}
}

// finalSnapshot requests a delete with a final snapshot. The provider must either succeed and delete the resource, or refuse and keep it.
func (l *lifecycleTest) finalSnapshot() {
	l.Helper()
	r := l.must(l.p.Create, l.request(l.token()))
	req := l.removal(r, l.c.Properties)
	req.FinalSnapshot = "last-one"
	_, err := l.runStep(l.p.Delete, req)
	_, there := l.readProperties(r)
	switch {
	case err == nil && there:
		l.Error("the deletion with a final snapshot has not deleted")
	case err != nil && !provider.IsUnsupported(err):
		l.Errorf("deleting with a final snapshot: %v", err)
	case err != nil && !there:
		l.Errorf("a final snapshot can't be taken (%v), and the resource is gone", err)
	}
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
}

func (l *lifecycleTest) deleteResource(r createdResource) {
	l.Helper()
	req := l.removal(r, l.c.Properties)
	p, err := l.p.Delete(context.Background(), req)
	var handle *provider.Handle
	for err == nil && !p.Done {
		handle = p.Handle
		p, err = l.poll(req, p)
	}
	if err != nil || p.Skipped != "" {
		l.Fatalf("the delete: %v %s", err, p.Skipped)
	}
	if _, found := l.readProperties(r); found {
		l.Fatal("the resource is still there")
	}
	if handle != nil {
		if p, err := l.s.Open(l.T).Poll(context.Background(), req, *handle); err != nil || !p.Done {
			l.Errorf("the poll of a finished delete: %+v, %v", p, err)
		}
	}
	l.must(l.s.Open(l.T).Delete, req)
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
}

// deletedOutOfBand checks that reading or updating a resource reports NotFound after somebody else has deleted the resource.
func (l *lifecycleTest) deletedOutOfBand() {
	r := l.must(l.p.Create, l.request(l.token()))
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
	if _, found := l.readProperties(r); found {
		l.Error("the resource is still there")
	}
	if names := slices.Sorted(maps.Keys(l.c.Change)); len(names) > 0 && l.s.Look == nil {
		_, err := l.runStep(l.p.Update, l.change(r, l.c.Properties, with(l.c.Properties, names[0], l.c.Change[names[0]])))
		if !provider.IsNotFound(err) {
			l.Errorf("changing %s of what is gone: %v", names[0], err)
		}
	}
	// The name is free again.
	again := l.must(l.p.Create, l.request(l.token()))
	l.must(l.p.Delete, l.removal(again, l.c.Properties))
}

// crash simulates a crash after the service has accepted a request. It tests two ways to resume: polling with the Handle that the provider
// returned, and repeating the request because the response was lost.
func (l *lifecycleTest) crash() {
	create := l.request(l.token())
	first, err := l.p.Create(context.Background(), create)
	if err != nil {
		l.Fatal(err)
	}
	// The response was lost, so another process repeats the step with the same token.
	r := l.must(l.s.Open(l.T).Create, create)
	if first.Handle != nil {
		p, err := l.poll(create, first)
		if err != nil || !p.Done || p.PhysicalID != r.id {
			l.Errorf("the first handle leads to %+v, %v", p, err)
		}
	}
	changed := l.c.Properties
	if len(l.c.Change) > 0 {
		name := slices.Sorted(maps.Keys(l.c.Change))[0]
		changed = with(l.c.Properties, name, l.c.Change[name])
		update := l.change(r, l.c.Properties, changed)
		if _, err := l.p.Update(context.Background(), update); err != nil {
			l.Fatal(err)
		}
		l.must(l.s.Open(l.T).Update, update)
		l.expect(r, "after the repeated update", changed)
	}
	remove := l.removal(r, changed)
	if _, err := l.p.Delete(context.Background(), remove); err != nil {
		l.Fatal(err)
	}
	l.must(l.s.Open(l.T).Delete, remove)
	if _, found := l.readProperties(r); found {
		l.Error("the resource is still there")
	}
}

// tokenConflict sends two creates with different properties and the same client token. It checks that the second fails with
// KindTokenConflict.
func (l *lifecycleTest) tokenConflict() {
	names := slices.Sorted(maps.Keys(l.c.Change))
	if len(names) == 0 {
		return
	}
	create := l.request(l.token())
	r := l.must(l.p.Create, create)
	other := create
	other.Properties = with(l.c.Properties, names[0], l.c.Change[names[0]])
	if _, err := l.runStep(l.p.Create, other); provider.KindOf(err) != provider.KindTokenConflict {
		l.Errorf("another create with the token: %v", err)
	}
	l.expect(r, "after the conflict", l.c.Properties)
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
}

// busy starts a second operation on a resource while the first is still running. It applies only to providers whose operations take time.
func (l *lifecycleTest) busy() {
	names := slices.Sorted(maps.Keys(l.c.Change))
	if len(names) == 0 {
		return
	}
	r := l.must(l.p.Create, l.request(l.token()))
	changed := with(l.c.Properties, names[0], l.c.Change[names[0]])
	req := l.change(r, l.c.Properties, changed)
	p, err := l.p.Update(context.Background(), req)
	if err != nil {
		l.Fatal(err)
	}
	if p.Handle != nil && p.RetryAfter > 0 {
		if _, err := l.p.Update(context.Background(), l.change(r, l.c.Properties, changed)); provider.KindOf(err) != provider.KindConflict {
			l.Errorf("an update during an update: %v", err)
		}
		if _, err := l.p.Delete(context.Background(), l.removal(r, changed)); provider.KindOf(err) != provider.KindConflict {
			l.Errorf("a delete during an update: %v", err)
		}
	}
	for !p.Done {
		if p, err = l.poll(req, p); err != nil {
			l.Fatal(err)
		}
	}
	l.expect(r, "after the first update", changed)
	l.must(l.p.Delete, l.removal(r, changed))
}

// cancelledCall cancels a call before the service responds, and checks that the step can be retried.
func (l *lifecycleTest) cancelledCall() {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	create := l.request(l.token())
	if _, err := l.p.Create(ctx, create); !provider.IsUnavailable(err) || !errors.Is(err, context.Canceled) {
		l.Errorf("a create that is cut off: %v", err)
	}
	r := l.must(l.p.Create, create)
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
}

func (l *lifecycleTest) invalid() {
	for _, name := range slices.Sorted(maps.Keys(l.c.Invalid)) {
		req := l.request(l.token())
		req.Properties = with(l.c.Properties, name, l.c.Invalid[name])
		_, err := l.runStep(l.p.Create, req)
		if provider.KindOf(err) != provider.KindInvalid {
			l.Errorf("creating with a bad %s: %v", name, err)
		}
		if text, ok := l.c.Invalid[name].(string); ok && err != nil && text != "" && strings.Contains(err.Error(), text) {
			l.Errorf("the error repeats the value of %s", name)
		}
		if e, ok := errors.AsType[*provider.Error](err); ok && e.PhysicalID != "" {
			l.Errorf("a refused create names %s as left behind", e.PhysicalID)
		}
	}
	r := l.must(l.p.Create, l.request(l.token()))
	for name, value := range l.c.Invalid {
		if _, err := l.runStep(l.p.Update, l.change(r, l.c.Properties, with(l.c.Properties, name, value))); provider.KindOf(err) != provider.KindInvalid {
			l.Errorf("updating to a bad %s: %v", name, err)
		}
	}
	l.expect(r, "after refused updates", l.c.Properties)
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
}

// inUse checks that a delete fails with a dependency violation while another resource refers to the resource.
func (l *lifecycleTest) inUse() {
	r := l.must(l.p.Create, l.request(l.token()))
	dependent := *l
	dependent.c = l.c.HeldBy(r.attributes)
	held := dependent.must(dependent.p.Create, dependent.request(l.token()))
	if _, err := l.runStep(l.p.Delete, l.removal(r, l.c.Properties)); provider.KindOf(err) != provider.KindDependencyViolation {
		l.Errorf("deleting what a %s uses: %v", dependent.c.Type, err)
	}
	l.expect(r, "after the refused delete", l.c.Properties)
	dependent.must(dependent.p.Delete, dependent.removal(held, dependent.c.Properties))
	l.must(l.p.Delete, l.removal(r, l.c.Properties))
}

func sameJSON(a, b any) bool {
	return jsonOf(a) == jsonOf(b)
}
