package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// An update sends the template's values, with two exceptions. A rollback returns to the values that were live before the deploy, and
// --on-drift revert returns to the baseline. The state keeps the template's values in both cases.

// keepOverwritten records the drift and the accepted values that an update is about to overwrite. live is nil if the resource was not read.
func (e Executor) keepOverwritten(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, live *provider.Snapshot) (runlog.Op, error) {
	if c.before == nil || c.req.Undoing || op.Overwritten != nil {
		return op, nil
	}
	if c.req.Repeat { // In a repeated update, the live values may be the new ones already.
		live = nil
	}
	subject, now := c.observed(live)
	values, absent := subject.ToRestore(c.write(), now)
	c.req.WasStopped = c.foundStopped(live)
	if len(values)+len(absent) == 0 && !c.req.WasStopped {
		return op, nil
	}
	// Most values of a property that is declared for the first time are defaults of AWS. The baseline has those, so they need no key.
	stored := drift.Overlay(subject.Declared(), subject.WithFirstDeclared(c.write(), nil, nil))
	kept := e.Sealing.SealOverwritten(ctx, c.req, stored, values)
	kept.Absent = absent
	kept.Stopped = c.req.WasStopped
	var err error
	if op.Overwritten, err = format.Marshal(kept); err != nil {
		return op, fmt.Errorf("encoding the former values of %s: %w", op.LogicalID, err)
	}
	return e.putProgress(ctx, o, op)
}

// foundStopped reports whether the read before an update has found an instance that no earlier attempt or deploy can have stopped.
func (c *providerCall) foundStopped(live *provider.Snapshot) bool {
	return live != nil && live.Stopped && c.req.Attempt <= 1 && c.req.Unfinished == nil && len(c.before.UnsettledProperties) == 0
}

// observed returns the resource of an update and its live properties, both redacted. The drift that the update reverts is left out, because
// a revert is not rolled back. If live is nil, so are the properties.
func (c *providerCall) observed(live *provider.Snapshot) (drift.Subject, map[string]any) {
	subject := drift.Subject{Resource: c.before, Unread: map[string]string{}}.Extended(c.input.Schema)
	if live == nil {
		return subject, nil
	}
	redactor := secrets.RedactorByPosition(c.before)
	redacted := *c.before
	redacted.ObservedProperties = redactor.Properties(redacted.ObservedProperties)
	subject.Resource = &redacted
	now := collections.Merge(redactor.Properties(live.Properties))

	// A read redacts a whole property if it may echo an earlier secret, and shows a reference wherever the new template has one. A redacted
	// value is no evidence of drift.
	jsonvalue.Walk(live.Properties, nil, func(path []string, leaf any) {
		if was, recorded := jsonvalue.At(redacted.ObservedProperties, path); recorded && (leaf == secret.Mask || secret.HasReference(leaf)) {
			now = jsonvalue.ReplaceIn(now, path, was)
		}
	})

	for _, name := range live.Unread {
		subject.Unread[name] = drift.NotRead
	}
	for _, name := range cmp.Or(c.input.Revert, &runstore.Revert{}).Properties {
		now[name] = redacted.ObservedProperties[name]
	}
	return subject, now
}

// withKeptDrift adds to the error of a rejected update which drift the update has sent along, because that may be the cause. It reads the
// resource again, but only if the read before the update has found drift.
func (c *providerCall) withKeptDrift(ctx context.Context, op runlog.Op, err error) error {
	perr, ok := errors.AsType[*provider.Error](err)
	if !ok || len(op.Drifted) == 0 || c.before == nil || c.req.Undoing || c.input.Operation.Action != plan.ActionUpdate {
		return err
	}
	// NotFound may be about something that a kept value names.
	rejections := []provider.Kind{provider.KindInvalid, provider.KindFailed, provider.KindNotFound}
	if perr.Call == "" || perr.Undecided || !slices.Contains(rejections, perr.Kind) {
		return err
	}
	live, readErr := c.readCurrent(ctx)
	if readErr != nil {
		return err
	}
	subject, now := c.observed(&live)
	kept := subject.Kept(c.write(), now)
	if len(kept) == 0 {
		return err
	}
	advised := *perr
	advised.Message += " (the update has kept what was changed outside Slipway in " + texts.FirstFew(kept, 5) +
		"; if that is the cause, put it into the app or pass --on-drift revert)"
	return &advised
}

func (e Executor) putProgress(ctx context.Context, o Invocation, op runlog.Op) (runlog.Op, error) {
	recorded, err := e.Log.PutOp(ctx, o.RunID, o.RunStatus, op)
	if err != nil {
		return op, fmt.Errorf("recording the progress of %s: %w", op.OpID, err)
	}
	return recorded, nil
}

// write describes the call's update.
func (c *providerCall) write() drift.Write {
	w := drift.Write{Desired: restore.WithPins(c.input.Recordable(), c.input.Pinned), Route: c.route}
	w.Changed = slices.Concat(drift.Subject{Resource: c.before}.ChangedProperties(w.Desired), c.input.Resend.Properties)
	for key := range c.input.Secrets.Changed() {
		w.Changed = append(w.Changed, secret.ParsePath(key)[0])
	}
	if c.req.OwnStack != nil {
		w.Route = provider.RouteCloudFormation
	}
	return w
}

// substitute puts the values of a rollback or a revert into the call's request. unredacted is its provider without the redaction.
func (e Executor) substitute(ctx context.Context, c *providerCall, op runlog.Op, unredacted provider.Provider) error {
	switch {
	case c.input.Operation.Action != plan.ActionUpdate || c.before == nil:
	case c.input.Restores != nil:
		return e.restoreLive(ctx, c, op)
	case c.input.Revert != nil:
		return e.revertDrift(ctx, c, unredacted)
	}
	return nil
}

func (e Executor) restoreLive(ctx context.Context, c *providerCall, op runlog.Op) error {
	entry := c.input.Restores.Entry
	kept := runstore.DecodeOverwritten(c.input.Restores.Overwritten)
	if op.Overwritten != nil { // See withoutLiveValues.
		kept = runstore.DecodeOverwritten(op.Overwritten)
	}
	values, lost, err := e.Sealing.OpenOverwritten(ctx, c.req, entry.Properties, kept)
	if err != nil {
		return secrets.Unresolvable(err)
	}
	c.input.Substituted = &runstore.Substitution{Properties: slices.Sorted(maps.Keys(values)), Entry: entry}
	if len(lost) > 0 {
		c.input.Unrestored = c.input.Unrestored.And(&provider.NotInForce{
			Reason: "it can't restore what was changed outside Slipway in " + strings.Join(lost, ", ") + ", so it has used the earlier template",
			Next:   "Put that change into the app if you still need it.",
		})
	}
	if len(kept.Absent) > 0 {
		c.input.Substituted.Warning = "AWS did not return " + strings.Join(kept.Absent, ", ") +
			" before the update, so the rollback has used the earlier template"
	}
	c.req.Properties = drift.Overlay(c.req.Properties, values)
	c.provider = secrets.RedactorByPosition(entry).Guard(c.provider, values)
	return nil
}

// refusesLiveValues reports whether AWS has refused a rollback to live values for good.
func (c *providerCall) refusesLiveValues(err error) bool {
	return c.input.Restores != nil && c.input.Substituted != nil && len(c.input.Substituted.Properties) > 0 &&
		!provider.Retryable(err) && !provider.IsUndecided(err) && !provider.IsNotFound(err)
}

// withoutLiveValues repeats a rollback with the earlier template, for example because a live value names something that is gone by now.
func (e Executor) withoutLiveValues(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (_ runlog.Op, err error) {
	kept := runstore.DecodeOverwritten(c.input.Restores.Overwritten)
	lost := runstore.Overwritten{Lost: kept.Properties(), Absent: kept.Absent}
	if op.Overwritten, err = format.Marshal(lost); err != nil {
		return op, fmt.Errorf("encoding the former values of %s: %w", op.LogicalID, err)
	}
	op.Token += templateToken
	op.Status = runlog.OpIntent
	op.Handle = nil
	op.OnlyReads = false
	if op, err = e.putProgress(ctx, o, op); err != nil {
		return op, err
	}
	c.input.Repeats = true
	return e.callProvider(ctx, o, c.input, op, c.until)
}

// revertDrift makes the update start from the live values of the drifted properties. A property that the template does not change gets
// its baseline, so that accepted values stay.
func (e Executor) revertDrift(ctx context.Context, c *providerCall, unredacted provider.Provider) error {
	subject := drift.Subject{Resource: c.before, Dependents: c.input.Revert.Dependents, IgnoredTags: c.input.Revert.IgnoredTags}.Extended(c.input.Schema)
	drifted := c.input.Revert.Properties
	reading := c.req
	reading.Properties = nil
	reading.Previous = c.before.Properties
	unredacted = workingstate.ReadingAsSent(unredacted, c.before)
	reading.AlsoRead = slices.DeleteFunc(slices.Clone(subject.AlsoRead()), func(name string) bool { return !slices.Contains(drifted, name) })
	redactor := e.Sealing.RedactorFor(ctx, c.before)
	read := lazy.Shared(func() (map[string]any, error) {
		found, err := unredacted.Read(ctx, reading)
		return found.Properties, err
	})
	clear, err := read()
	if err != nil {
		return redactor.Failure(err)
	}
	live := redactor.Properties(clear)
	if slices.Contains(subject.AlsoRead(), "Policies") { // See observer.Stack.Observe.
		live = subject.WithoutAttachments(live)
	}
	update := subject.Revert(live, drifted)
	changed := c.write().Changed
	desired := map[string]any{}
	for _, name := range collections.UnionKeys(update.Desired, update.Previous) {
		asDeclared := jsonvalue.Equal(update.Desired[name], subject.Declared()[name]) && !jsonvalue.Contains(c.req.Properties[name], secret.Mask)
		if !slices.Contains(changed, name) && !asDeclared {
			desired[name] = update.Desired[name]
		}
	}
	if desired, err = redactor.Reveal(desired, read); err != nil {
		return redactor.Failure(err)
	}
	c.req.Properties = drift.Overlay(c.req.Properties, desired)
	previous := maps.Clone(desired)
	maps.Copy(previous, subject.Drifted(drifted, live))
	for _, name := range drifted {
		if !slices.Contains(changed, name) {
			previous[name] = update.Previous[name]
		}
	}
	c.req.Previous = drift.Overlay(c.req.Previous, previous)
	c.req.Reverting = len(changed) == 0
	kept := slices.DeleteFunc(slices.Collect(maps.Keys(previous)), func(name string) bool { return slices.Contains(changed, name) })
	c.input.Substituted = &runstore.Substitution{Properties: kept, Entry: c.before}
	c.provider = redactor.Guard(c.provider, desired, previous)
	return nil
}

// withTemplateValues undoes a substitution in the entry that an update has produced.
func withTemplateValues(after *state.Resource, input runstore.OperationInput) {
	declared := input.Recordable()
	values := map[string]any{}
	for _, name := range input.Substituted.Properties {
		values[name] = declared[name]
	}
	after.Properties = drift.Overlay(after.Properties, values)
}
