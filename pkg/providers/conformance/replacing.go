package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// checkUnchanged runs an update that changes no property, and checks that the provider makes only read requests.
func (l *life) checkUnchanged(r createdResource) error {
	before := len(l.wire.Calls())
	if _, err := l.runStep(l.provider().Update, l.change(r, r.properties)); err != nil {
		return fmt.Errorf("changing nothing: %w", err)
	}
	for _, name := range operations(l.wire.Calls()[before:]) {
		if !reading.MatchString(name) {
			return fmt.Errorf("changing nothing calls %s", name)
		}
	}
	return nil
}

var reading = regexp.MustCompile(`^(Get|BatchGet|Describe|List|Head)`)

// replace deletes the old resource. If the case defines a replacement, it creates the replacement first, and checks that the replacement
// still exists after the delete.
func (l *life) replace(old createdResource) error {
	if len(l.c.Replace) == 0 {
		return l.remove(old)
	}
	to := maps.Clone(old.properties)
	maps.Copy(to, l.c.Replace)
	if _, err := l.runStep(l.provider().Update, l.change(old, to)); !(sdk.Errors{}).IsKind(err, provider.KindImmutable) {
		return fmt.Errorf("changing in place what replaces: %w", orFine(err))
	}
	req := l.request(l.c.Type, "Resource", to)
	req.NameSuffix = "new"
	next, err := l.createResource(req)
	if err == nil {
		err = cmp.Or(l.remove(old), l.expect(next.id, to), l.remove(next))
	}
	if err != nil {
		return fmt.Errorf("replacing: %w", err)
	}
	return nil
}

// checkOnce tests a create that must not be retried, because its response contains a secret. It runs instead of the usual retry checks. It
// drops the response to the create, and then tries again, first as the same process and then as one that takes over. Neither attempt may
// create a second resource. Both must return an error that identifies the existing one.
func (l *life) checkOnce() error {
	l.wire.Reset()
	l.wire.Lose = func(_ int, operation string) (error, bool) {
		if operation == l.c.Creates {
			return responseLost()
		}
		return nil, true
	}
	req := l.request(l.c.Type, "Resource", l.c.Properties)
	left := createdResource{properties: l.c.Properties}
	for _, req.Repeat = range []bool{false, true} {
		_, err := l.createResource(req)
		if left.id = regexp.MustCompile(l.c.Once).FindString(orFine(err).Error()); left.id == "" {
			return fmt.Errorf("a create without an answer does not name what it has left: %w", orFine(err))
		}
	}
	return cmp.Or(l.onlyOne(), l.expect(left.id, l.c.Properties), l.remove(left))
}
