package conformance

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// detaching matches the operations that take something away from a resource.
var detaching = regexp.MustCompile(`^(Delete|Deregister|Detach|Disassociate|Remove|Revoke|Unsubscribe|Untag)`)

// withoutDelays runs a step without sleeping between polls. It is for steps that are expected to time out.
func (l *lab) withoutDelays(step func()) {
	yield := l.yield
	l.yield = func(time.Duration) {}
	step()
	l.yield = yield
}

// checkNameCollision checks that a create leaves somebody else's resource alone (the rule "Not ours, not touched"). A second operation
// tries to create a resource that already exists, and its first write fails with a server error. That operation may succeed or fail, but it
// must not adopt or change the existing resource.
func (a *audit) checkNameCollision() error {
	if a.c.Shared {
		return nil
	}
	r := a.resource()
	before, err := a.read(r.id, r.properties)
	if err != nil {
		return err
	}
	hit := false
	a.wire.Lose = func(_ int, operation string) (error, bool) {
		if hit || reading.MatchString(operation) {
			return nil, true
		}
		hit = true
		return serverError()
	}
	var p provider.Progress
	a.withoutDelays(func() { p, err = a.drive(creating, a.request(a.c.Type, "Resource", a.c.Properties)) })
	a.wire.Lose = nil
	if failure, ok := errors.AsType[*provider.Error](err); ok {
		p.PhysicalID = failure.PhysicalID
	}
	if p.PhysicalID == r.id {
		a.violates(foreignUntouched, "create", "after a server error, another operation claims the resource")
		return nil
	}
	if err == nil {
		if _, err := a.runStep(a.provider().Delete, a.removal(a.c.Type, createdResource{id: p.PhysicalID, attributes: p.Attributes, properties: r.properties})); err != nil {
			return fmt.Errorf("deleting the second resource: %w", err)
		}
	}
	if after, err := a.read(r.id, r.properties); err != nil || text(after) != text(before) {
		a.violates(foreignUntouched, "create", "another operation has changed the resource: %v", err)
	}
	return nil
}

// checkForeignAttachments checks that a delete leaves somebody else's attachments alone (the rule "Not ours, not touched"). The resource's
// list properties have items that are not in the template. The delete may fail because of those items, but no request may remove any of
// them.
func (a *audit) checkForeignAttachments(declared createdResource) {
	writes := a.tap.during(nil, func() {
		a.withoutDelays(func() { _, _ = a.runStep(a.provider().Delete, a.removal(a.c.Type, declared)) })
	})
	known := text(declared.properties) + declared.id
	for _, name := range slices.Sorted(maps.Keys(a.c.Change)) {
		list, _ := a.c.Change[name].([]any)
		for _, foreign := range jsonvalue.Texts(list) {
			word := regexp.MustCompile(`["=/>]` + regexp.QuoteMeta(foreign) + `($|["&/< ])`)
			for _, w := range writes {
				if detaching.MatchString(w.operation) && !strings.Contains(known, foreign) && word.MatchString(w.request) {
					a.violates(foreignUntouched, w.operation, "the delete removes %s of %s, which somebody else has added", foreign, name)
				}
			}
		}
	}
}

// checkFalseNotFound checks that a delete does not trust a NotFound error blindly (the rule "Gone means gone"). During a delete, the first
// call of each mutating API operation gets a spurious NotFound. The delete may fail, but it must not succeed while the resource exists.
func (a *audit) checkFalseNotFound() error {
	if a.c.Stays {
		return nil
	}
	r, err := a.createResource(a.request(a.c.Type, "Resource", a.c.Properties))
	if err != nil {
		return err
	}
	hit := map[string]bool{}
	a.wire.Lose = func(_ int, operation string) (error, bool) {
		if hit[operation] || reading.MatchString(operation) {
			return nil, true
		}
		hit[operation] = true
		return &smithy.GenericAPIError{Code: "ResourceNotFoundException", Message: "injected"}, false
	}
	_, err = a.runStep(a.provider().Delete, a.removal(a.c.Type, r))
	a.wire.Lose = nil
	if err == nil && a.expectGone(r) != nil {
		a.violates(deletionConfirmed, "delete", "it succeeds after a NotFound of %s, and the resource still exists", strings.Join(slices.Sorted(maps.Keys(hit)), ", "))
	}
	return nil
}
