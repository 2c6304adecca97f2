package conformance

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

var (
	// destroying matches the names of AWS API operations that delete or disable something, such as DeleteBucketPolicy.
	destroying = regexp.MustCompile(`^(Delete|Disable|Decrease|Stop|Terminate)`)
	// granting matches the names of resource properties that grant access, such as Policies or SecurityGroupIngress.
	granting = regexp.MustCompile(`Polic(y|ies)|Roles?$|Groups?(Ids)?$|gress$|^(Users|Queues|Topics|ProviderARNs)$`)
)

// checkUpdates changes and reverts each property, and checks the requests of each update against the provider rules.
func (a *audit) checkUpdates() error {
	var undetected []string
	detected := false
	for _, name := range a.c.singlyChangeable() {
		to := with(a.c.Properties, name, a.c.Change[name])
		writes, err := a.watch(name, to)
		if err != nil {
			return fmt.Errorf("changing %s: %w", name, err)
		}
		if slices.Contains(a.c.Irreversible, name) {
			a.c.Properties = to
			continue
		}
		if _, err := a.watch(name, a.c.Properties); err != nil {
			return fmt.Errorf("changing %s back: %w", name, err)
		}
		// Check that the provider notices when AWS accepts an update but ignores it. The provider can notice this only for a property that
		// it can read back, and whose value clearly changes. One such property is enough to prove that the provider verifies its updates.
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
			a.violates(changesApplied, name, "the update succeeds although the service has dropped it")
		}
	}
	return nil
}

// plainlyDiffers reports whether a change replaces a scalar with a clearly different one. Replacing a name with an ARN does not count, and
// neither do two values of which one contains the other.
func plainlyDiffers(was, is any) bool {
	switch is := sdk.Parsed(is).(type) {
	case nil:
		return false
	case map[string]any:
		before, _ := sdk.Parsed(was).(map[string]any)
		return slices.ContainsFunc(slices.Collect(maps.Keys(is)), func(key string) bool { return plainlyDiffers(before[key], is[key]) })
	case []any:
		before := jsonvalue.Items(sdk.Parsed(was))
		return len(before) > 0 && slices.ContainsFunc(is, func(item any) bool {
			return !slices.ContainsFunc(before, func(old any) bool { return !plainlyDiffers(old, item) })
		})
	}
	a := sdk.Text(was)
	b := sdk.Text(is)
	return !strings.Contains(a, b) && !strings.Contains(b, a) && strings.HasPrefix(a, "arn:") == strings.HasPrefix(b, "arn:")
}

// failsWhenDropped reports whether an update fails when the service ignores it. It repeats the update without sending the write requests.
// The provider receives the responses that were recorded for the same API operations earlier.
func (a *audit) failsWhenDropped(to map[string]any, writes []write) bool {
	var err error
	a.withoutDelays(func() {
		a.tap.during(func(w write) *write {
			return &writes[max(slices.IndexFunc(writes, func(earlier write) bool { return earlier.operation == w.operation }), 0)]
		}, func() { _, err = a.runStep(a.provider().Update, a.change(a.resource(), to)) })
	})
	return err != nil
}

// watch updates one property and checks the provider rules that apply to every update.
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
	before := a.entry
	a.updateState(p, to)
	a.checkStaleRead(name, before)
	return writes, a.checkNoDiff("a change of "+name, p)
}

// checkAccess checks that an update never interrupts access (the rule "Grant before revoke"). It runs between two write requests of the
// update. Every grant that is in both the old and the new template must exist at that moment. If both templates set a property that grants
// access, its live value must not be empty.
func (a *audit) checkAccess(changed string, r createdResource, to map[string]any, next string) {
	if !granting.MatchString(changed) || r.properties[changed] == nil || to[changed] == nil {
		return
	}
	// A provider reads only the policies that the read request lists. Read the resource twice, with the old and with the new properties, so
	// that the policies of both are seen.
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
	return slices.ContainsFunc(list, func(other any) bool { return sdk.Covers("", "", other, item) })
}

// checkDestruction checks that the plan announces anything destructive (the rule "No hidden destruction"). A request may delete or disable
// something only if the plan shows that removal or flags the update as destructive. Shortening a retention period must always be flagged as
// destructive.
func (a *audit) checkDestruction(name string, was, is any, writes []write) {
	if planned(a.c.Type, name, was, is).Destructive() {
		return
	}
	before, wasErr := strconv.ParseFloat(sdk.Text(was), 64)
	now, isErr := strconv.ParseFloat(sdk.Text(is), 64)
	if strings.Contains(name, "Retention") && wasErr == nil && isErr == nil && now < before {
		a.violates(noHiddenDestruction, name, "the plan does not call a lower retention destructive")
	}
	for _, w := range writes {
		if destroying.MatchString(w.operation) && !removes(was, is) {
			a.violates(noHiddenDestruction, w.operation, "a change of %s calls it, and the plan shows no removal", name)
		}
	}
}

// planned returns the change that a plan would show for an update of one property.
func planned(typeName, name string, was, is any) diff.Change {
	return diff.Change{Type: typeName, Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: name, Old: was, New: is}}}
}

// removes reports whether the new value omits or disables any part of the old value.
func removes(was, is any) bool {
	switch was := was.(type) {
	case nil:
		return sdk.Text(is) == "false"
	case map[string]any:
		object, _ := is.(map[string]any)
		return slices.ContainsFunc(slices.Collect(maps.Keys(was)), func(key string) bool { return removes(was[key], object[key]) })
	case []any:
		return slices.ContainsFunc(was, func(item any) bool { return !among(jsonvalue.Items(is), item) })
	}
	return is == nil || sdk.Text(is) == "false" && sdk.Text(was) != "false"
}

// checkOutsideChanges first changes every property outside the template, as somebody might in the AWS console. An update of one property
// must then leave the others as they are. The delete must not detach anything that the template does not have.
func (a *audit) checkOutsideChanges() error {
	// A change of a property that identifies the resource would make another one.
	rules, _ := resourcetype.ReplacingOf(a.c.Type)
	defer func(all map[string]any) { a.c.Change = all }(a.c.Change)
	a.c.Change = collections.Omit(a.c.Change, strings.Fields(rules.Derived)...)
	bound := slices.DeleteFunc(slices.Collect(maps.Keys(a.c.Change)), func(name string) bool { return exempt(onlyWhatChanged, a.c.Type, name) })
	declared := a.resource()
	outside := declared
	outside.properties = maps.Clone(declared.properties)
	maps.Copy(outside.properties, a.c.Change)
	// changeOutside simulates an out-of-band change by applying the values in Case.Change. The request gives the template's values as the
	// previous values, so that the provider sends every change.
	changeOutside := func() error {
		_, err := a.runStep(a.provider().Update, a.change(declared, outside.properties))
		return err
	}
	if err := changeOutside(); err != nil {
		return fmt.Errorf("changing everything: %w", err)
	}
	a.all = append(a.all, outside)
	if err := a.checkLevels(outside); err != nil {
		return fmt.Errorf("reading the changed resource: %w", err)
	}
	for _, name := range a.c.singlyChangeable() {
		if len(bound) < 2 {
			break
		}
		previous := declared
		previous.properties = with(declared.properties, name, a.c.Change[name])
		if err := a.keepsOthers(name, outside, a.change(previous, declared.properties)); err != nil {
			return err
		}
		if err := changeOutside(); err != nil {
			return fmt.Errorf("changing everything again after %s: %w", name, err)
		}
	}
	if err := a.checkUndeclared(outside); err != nil {
		return err
	}
	a.checkForeignAttachments(declared)
	if a.expectGone(outside) == nil {
		return nil
	}
	// The resource still exists, because one of the changes made outside the template has blocked the delete. Revert those changes and
	// delete again. An error from the revert is ignored, because the second delete then fails too.
	a.withoutDelays(func() { _, _ = a.runStep(a.provider().Update, a.change(outside, declared.properties)) })
	if _, err := a.runStep(a.provider().Delete, a.removal(a.c.Type, declared)); err != nil {
		return fmt.Errorf("deleting: %w", err)
	}
	return nil
}
