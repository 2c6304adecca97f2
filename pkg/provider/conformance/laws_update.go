package conformance

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

var (
	// destroying matches the operations that delete or disable something.
	destroying = regexp.MustCompile(`^(Delete|Disable|Decrease|Stop|Terminate)`)
	// granting matches the properties that give access.
	granting = regexp.MustCompile(`Polic(y|ies)|Roles?$|Groups?(Ids)?$|gress$|^(Users|Queues|Topics|ProviderARNs)$`)
)

// checkUpdates changes each property and changes it back, and watches the requests.
func (a *audit) checkUpdates() error {
	var undetected []string
	detected := false
	for _, name := range a.c.alone() {
		to := with(a.c.Properties, name, a.c.Change[name])
		writes, err := a.watch(name, to)
		if err != nil {
			return fmt.Errorf("changing %s: %w", name, err)
		}
		if _, err := a.watch(name, a.c.Properties); err != nil {
			return fmt.Errorf("changing %s back: %w", name, err)
		}
		// Only a value that can be read before and after shows a dropped change. One property proves that the type is read back.
		unread := slices.Contains(a.c.Unread, name) || provider.Request{Type: a.c.Type}.Schema().IsWriteOnly([]string{name})
		if detected || !plainlyDiffers(a.c.Properties[name], to[name]) || len(writes) == 0 || unread || !resourcetype.Of(a.c.Type).ReadsBack(name) {
			continue
		}
		if detected = a.failsWhenDropped(to, writes); !detected {
			undetected = append(undetected, name)
		}
	}
	for _, name := range undetected {
		if !detected {
			a.violates(itArrived, name, "the update succeeds although the service has dropped it")
		}
	}
	return nil
}

// plainlyDiffers reports whether a change replaces a scalar with a clearly different one. An ARN in place of a name, or a
// substring, does not count.
func plainlyDiffers(was, is any) bool {
	switch is := direct.Parsed(is).(type) {
	case nil:
		return false
	case map[string]any:
		before, _ := direct.Parsed(was).(map[string]any)
		return slices.ContainsFunc(slices.Collect(maps.Keys(is)), func(key string) bool { return plainlyDiffers(before[key], is[key]) })
	case []any:
		before := jsonvalue.Items(direct.Parsed(was))
		return len(before) > 0 && slices.ContainsFunc(is, func(item any) bool {
			return !slices.ContainsFunc(before, func(old any) bool { return !plainlyDiffers(old, item) })
		})
	}
	a := direct.Text(was)
	b := direct.Text(is)
	return !strings.Contains(a, b) && !strings.Contains(b, a) && strings.HasPrefix(a, "arn:") == strings.HasPrefix(b, "arn:")
}

// failsWhenDropped repeats an update against a service that gives the same responses and changes nothing.
func (a *audit) failsWhenDropped(to map[string]any, writes []write) bool {
	var err error
	a.withoutDelays(func() {
		a.tap.during(func(w write) *write {
			return &writes[max(slices.IndexFunc(writes, func(earlier write) bool { return earlier.operation == w.operation }), 0)]
		}, func() { _, err = a.runStep(a.provider().Update, a.change(a.resource(), to)) })
	})
	return err != nil
}

// watch makes the update of one property and checks the laws that apply to every update.
func (a *audit) watch(name string, to map[string]any) (writes []write, err error) {
	r := a.resource()
	var p provider.Progress
	writes = a.tap.during(func(next write) *write {
		if len(a.tap.writes) > 0 {
			a.checkAccess(name, r, to, next.operation)
		}
		return nil
	}, func() { p, err = a.runStep(a.provider().Update, a.change(r, to)) })
	if err != nil {
		return nil, err
	}
	a.checkDestruction(name, r.properties[name], to[name], writes)
	a.record(p, to)
	return writes, a.checkQuiet("a change of "+name, p)
}

// checkAccess checks "Grant before revoke" between two writes. Every grant that both templates have must exist, and a granting property that
// both templates set must not be empty.
func (a *audit) checkAccess(changed string, r made, to map[string]any, next string) {
	if !granting.MatchString(changed) || r.properties[changed] == nil || to[changed] == nil {
		return
	}
	// A provider reads only the policies that the request names, so the resource is read once with each template.
	asBefore, _ := a.read(r.id, r.properties)
	asAfter, _ := a.read(r.id, to)
	for name, was := range r.properties {
		if !granting.MatchString(name) || len(jsonvalue.Items(was)) == 0 || len(jsonvalue.Items(to[name])) == 0 || slices.Contains(a.c.Unread, name) {
			continue
		}
		live := slices.Concat(jsonvalue.Items(asBefore[name]), jsonvalue.Items(asAfter[name]))
		lapsed := slices.ContainsFunc(jsonvalue.Items(was), func(item any) bool { return among(jsonvalue.Items(to[name]), item) && !among(live, item) })
		if lapsed || len(live) == 0 {
			a.violates(grantBeforeRevoke, changed, "before %s, %s reads %s", next, name, text(live))
		}
	}
}

func among(list []any, item any) bool {
	return slices.ContainsFunc(list, func(other any) bool { return direct.Covers("", "", other, item) })
}

// checkDestruction checks "No hidden destruction". A request that deletes or disables something has to follow from a removal that the
// plan shows, or the plan has to call the update destructive. A lower retention always has to be called so.
func (a *audit) checkDestruction(name string, was, is any, writes []write) {
	if planned(a.c.Type, name, was, is).Destructive() {
		return
	}
	before, wasErr := strconv.ParseFloat(direct.Text(was), 64)
	now, isErr := strconv.ParseFloat(direct.Text(is), 64)
	if strings.Contains(name, "Retention") && wasErr == nil && isErr == nil && now < before {
		a.violates(noHiddenDestruction, name, "the plan does not call a lower retention destructive")
	}
	for _, w := range writes {
		if destroying.MatchString(w.operation) && !removes(was, is) {
			a.violates(noHiddenDestruction, w.operation, "a change of %s calls it, and the plan shows no removal", name)
		}
	}
}

// planned is the update of one property as a plan has it.
func planned(typeName, name string, was, is any) diff.Change {
	return diff.Change{Type: typeName, Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: name, Old: was, New: is}}}
}

// removes reports whether a new value lacks a part of the old one, or turns one off.
func removes(was, is any) bool {
	switch was := was.(type) {
	case nil:
		return direct.Text(is) == "false"
	case map[string]any:
		object, _ := is.(map[string]any)
		return slices.ContainsFunc(slices.Collect(maps.Keys(was)), func(key string) bool { return removes(was[key], object[key]) })
	case []any:
		return slices.ContainsFunc(was, func(item any) bool { return !among(jsonvalue.Items(is), item) })
	}
	return is == nil || direct.Text(is) == "false" && direct.Text(was) != "false"
}

// checkOutsideChanges changes every property out of band. An update of one property must leave the others as they are, and the delete must not
// detach anything that the template does not have.
func (a *audit) checkOutsideChanges() error {
	declared := a.resource()
	outside := declared
	outside.properties = maps.Clone(declared.properties)
	maps.Copy(outside.properties, a.c.Change)
	// changeOutside writes the other values. The request has the template's values as the previous ones, so that the provider sends them all.
	changeOutside := func() error {
		_, err := a.runStep(a.provider().Update, a.change(declared, outside.properties))
		return err
	}
	if err := changeOutside(); err != nil {
		return fmt.Errorf("changing everything: %w", err)
	}
	a.all = append(a.all, outside)
	for _, name := range a.c.alone() {
		if len(a.c.Change) < 2 || exempt(onlyWhatChanged, a.c.Type, everything) {
			break
		}
		before, err := a.read(outside.id, outside.properties)
		if err != nil {
			return err
		}
		previous := declared
		previous.properties = with(declared.properties, name, a.c.Change[name])
		// The service may reject this mixture of values. What matters is what the requests have changed.
		a.withoutDelays(func() { _, _ = a.runStep(a.provider().Update, a.change(previous, declared.properties)) })
		after, err := a.read(outside.id, outside.properties)
		if err != nil {
			return fmt.Errorf("after a change of %s alone: %w", name, err)
		}
		for _, other := range slices.Sorted(maps.Keys(a.c.Change)) {
			if want := a.c.Change[other]; other != name && direct.Covers(a.c.Type, other, before[other], want) && !direct.Covers(a.c.Type, other, after[other], want) {
				a.violates(onlyWhatChanged, other, "a change of %s sets it to %s", name, text(after[other]))
			}
		}
		if err := changeOutside(); err != nil {
			return fmt.Errorf("changing everything again after %s: %w", name, err)
		}
	}
	a.checkForeignAttachments(declared)
	if a.expectGone(outside) == nil {
		return nil
	}
	// An out-of-band change has blocked the delete. If it can't be reverted, the next delete fails too.
	a.withoutDelays(func() { _, _ = a.runStep(a.provider().Update, a.change(outside, declared.properties)) })
	if _, err := a.runStep(a.provider().Delete, a.removal(a.c.Type, declared)); err != nil {
		return fmt.Errorf("deleting: %w", err)
	}
	return nil
}
