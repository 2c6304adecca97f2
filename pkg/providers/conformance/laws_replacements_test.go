package conformance

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// replacements checks the law "Replacements". It runs through the engine, because the engine decides what a provider is told of the old
// resource and of the new one.
type replacements struct {
	*audit
	engine *engine
	// current is the resource that the last successful deploy has created.
	current createdResource
}

// checkReplacements rolls back a replacement of the case's resource, replaces the resource twice, and then destroys the stack.
func (l *life) checkReplacements(t *testing.T) error {
	t.Helper()
	l.all = nil // A dependency of the same type is not part of the stack.
	r := &replacements{audit: &audit{life: l}, engine: newEngine(t, l)}
	return r.finish(r.run())
}

func (r *replacements) run() error {
	first := r.c.Properties
	second := collections.Merge(first, r.c.Replace)
	if err := r.create(first); err != nil {
		return fmt.Errorf("creating: %w", err)
	}

	for _, step := range []struct {
		subject string
		run     func() error
	}{
		{"rollback", func() error { return r.rollBack(second) }},
		{"replacement", func() error { return r.replaceWith(second) }},
		{"second replacement", func() error { return r.replaceWith(first) }},
		{"removal", r.destroy},
	} {
		r.judge(replacedCleanly, step.subject, step.run())
	}
	return nil
}

func (r *replacements) template(properties map[string]any) map[string]any {
	return map[string]any{"Resource": map[string]any{
		"Type": r.c.Type, "Properties": properties, "DeletionPolicy": "Delete", "UpdateReplacePolicy": "Delete",
	}}
}

// deploy deploys a template that may replace a stateful resource. If the plan refuses to change a property, it passes --recreate.
func (r *replacements) deploy(resources map[string]any) error {
	options := request.Options{ForceStatefulRecreation: true}
	h, err := r.engine.deploy(resources, options)
	if h.Failure != nil && h.Failure.Code == "immutable_property" {
		options.Recreate = []string{"Resource"}
		_, err = r.engine.deploy(resources, options)
	}
	return err
}

// create deploys properties that need a new resource. That resource must have them, and no drift.
func (r *replacements) create(properties map[string]any) error {
	count := len(r.all)
	if err := r.deploy(r.template(properties)); err != nil {
		return err
	}
	if len(r.all) != count+1 {
		return fmt.Errorf("the deploy has created %d resources, want 1", len(r.all)-count)
	}

	r.current = r.all[count]
	return r.expectCurrent(properties)
}

// expectCurrent checks that the state names the current resource, and that the resource is as the template says.
func (r *replacements) expectCurrent(properties map[string]any) error {
	id, err := r.engine.recordedID()
	if err != nil {
		return err
	}
	if id != r.current.id {
		return fmt.Errorf("the state has %s, want %s", id, r.current.id)
	}

	found, err := r.engine.drift(r.template(properties))
	if err != nil {
		return err
	}
	if len(found) > 0 {
		return fmt.Errorf("drift reports %s", text(found))
	}
	return r.expect(id, properties)
}

// replaceWith deploys a replacement, and checks that the old resource is gone.
func (r *replacements) replaceWith(properties map[string]any) error {
	old := r.current
	if err := r.create(properties); err != nil {
		return err
	}
	return r.expectGone(old)
}

// rollBack deploys a replacement together with a resource that fails after it. The old resource must then be as it was, and the
// replacement must be gone.
func (r *replacements) rollBack(properties map[string]any) error {
	old := r.current
	before, err := r.read(old.id, old.properties)
	if err != nil {
		return err
	}

	count := len(r.all)
	failing := with(r.template(properties), "Failure", map[string]any{"Type": rejectedType, "DependsOn": "Resource"})
	err = r.deploy(failing)
	if len(r.all) == count {
		return fmt.Errorf("the deploy has created no replacement: %w", orFine(err))
	}
	if len(r.engine.failures()) != 1 {
		return fmt.Errorf("exactly one operation was to fail: %w", orFine(err))
	}

	after, err := r.read(old.id, old.properties)
	if err != nil {
		return fmt.Errorf("the old resource: %w", err)
	}
	if text(after) != text(before) {
		return fmt.Errorf("the old resource reads %s, want %s", text(after), text(before))
	}
	return cmp.Or(r.expectGone(r.all[count]), r.expectCurrent(r.c.Properties))
}

// destroy removes the resource. Every resource that the stack has had must then be gone.
func (r *replacements) destroy() error {
	if _, err := r.engine.execute(runlog.CommandDestroy, "", request.Options{}); err != nil {
		return err
	}

	for _, had := range r.all {
		if err := r.expectGone(had); err != nil {
			return err
		}
	}
	return nil
}
