// Package observer reads the resources of a stack from AWS, and compares them with their baselines. `slipway drift` and the planner both
// use it, so that they agree on what has changed outside Slipway.
package observer

import (
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Stack observes the resources of one stack. Its methods need the context of that stack's calls to AWS, and are safe for concurrent use.
type Stack struct {
	addrs.StackRef
	Clock     clock.Clock
	Providers workingstate.Providers
	// Schemas has the schemas that were read from the registry of the stack's account.
	Schemas     schema.Registered
	Redactor    func(context.Context, *state.Resource) secrets.Redactor
	Attachments *Attachments
	// IgnoredTags has the saved lists of the stack and of the stacks around it. Only a drift check sets it.
	IgnoredTags []string
	// Gate, if set, makes each attempt of Observe's reads, and may delay it.
	Gate func(attempt func() error) error
}

// Observation is the result of comparing one resource with its baseline. An empty status means that the resource is in sync.
type Observation struct {
	tasks.Finding
	Subject drift.Subject
	// Live is nil unless the resource was compared. Gaps has the properties that were not.
	Live map[string]any
	Gaps []drift.Gap
	// locked is set by Locked.
	locked bool
	// Failed is true if the resource's type can be read, but the read failed. Throttled is true if throttling was the cause.
	Failed, Throttled bool
	// skippedTags has the keys of the ignored tags.
	skippedTags []string
}

// Unchecked returns the observation of a resource whose comparison does not count.
func (o Observation) Unchecked(why string) Observation {
	o.Status = tasks.Unchecked
	o.Reason = why
	o.Differences = nil
	o.Live = nil
	o.Gaps = nil
	o.skippedTags = nil
	return o
}

// Locked returns the observation as unchecked, because another run may have changed the resource.
func (o Observation) Locked() Observation {
	o.locked = true
	return o.Unchecked("the stack is locked by another run")
}

// AddTo adds the observation to the report of its stack. An unfinished resource without differences is reported as unchecked.
func (o Observation) AddTo(report *tasks.DriftStack) {
	if why := o.Subject.WhyUnfinished(o.Live); o.Status == "" && why != "" {
		o.Status = tasks.Unchecked
		o.Reason = why
	}

	if len(o.skippedTags) > 0 {
		report.IgnoredTags += len(o.skippedTags)
		report.Ignored = append(report.Ignored, tasks.IgnoredTags{LogicalID: o.LogicalID, Type: o.Type, Keys: o.skippedTags})
	}
	if path := o.Subject.ConstructPath(); path != "" && (len(o.Gaps)+len(o.skippedTags) > 0 || o.Status != "") {
		if report.ConstructPaths == nil {
			report.ConstructPaths = map[string]string{}
		}
		report.ConstructPaths[o.LogicalID] = path
	}
	if len(o.Gaps) > 0 {
		report.NotCompared = append(report.NotCompared, o.NotCompared())
	}
	if o.Status == "" {
		report.InSync++
	} else {
		report.Resources = append(report.Resources, o.Finding)
	}
}

// NotCompared returns the report's entry for the gaps.
func (o Observation) NotCompared() tasks.NotCompared {
	return tasks.NotCompared{LogicalID: o.LogicalID, Type: o.Type, Properties: o.Gaps}
}

// Subjects returns the resources of a state by logical ID. It leaves out nested stacks, which are checked separately.
func Subjects(rec *state.Record, schemas schema.Registered) map[string]drift.Subject {
	dependents := map[string][]*state.Resource{}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		for _, on := range rec.Resources[id].Dependencies {
			dependents[on] = append(dependents[on], rec.Resources[id])
		}
	}
	all := map[string]drift.Subject{}
	for id, r := range rec.Resources {
		if !workingstate.IsNested(r) {
			all[id] = drift.Subject{Resource: r, Dependents: dependents[id]}.Extended(schemas[r.ResourceType])
		}
	}
	return all
}

// ObserveAll observes up to limit resources at a time, with all their properties. It returns the results in the order of ids.
func (s Stack) ObserveAll(ctx context.Context, all map[string]drift.Subject, ids []string, limit int) []Observation {
	results := make([]Observation, len(ids))
	var readers errgroup.Group
	readers.SetLimit(limit)
	for i, id := range ids {
		readers.Go(func() error {
			results[i] = s.Observe(ctx, id, all[id], nil)
			return nil
		})
	}
	_ = readers.Wait() // The results have the errors.
	return results
}

// Observe compares one resource with its baseline. If the caller only asks about an update, it reads no more than that needs.
func (s Stack) Observe(ctx context.Context, id string, subject drift.Subject, update *drift.Write) Observation {
	o := Observation{Finding: tasks.Finding{LogicalID: id, Type: subject.ResourceType, PhysicalID: subject.PhysicalID}, Subject: subject}
	if provider.IsCustom(o.Type) {
		return o.Unchecked("a custom resource can't be read")
	}
	also := subject.AlsoRead()
	if update != nil {
		also = subject.AlsoReadFor(*update)
	}
	found, unread, err := s.read(ctx, id, subject.Resource, also)
	live := found.Properties
	switch {
	case provider.IsNotFound(err):
		o.Status = tasks.Deleted
		return o
	case errors.Is(err, workingstate.ErrPlaceholder):
		return o.Unchecked(workingstate.ErrPlaceholder.Error())
	case provider.IsUnsupported(err):
		return o.Unchecked("its type can't be read")
	case subject.BaselineRefused():
		return o.Unchecked("its import could not determine which properties are secret")
	case err != nil:
		o.Failed = true
		o.Throttled = provider.IsThrottled(err)
		return o.Unchecked(err.Error())
	}
	// An old baseline may have a secret in plaintext that is redacted in the live model.
	redacted := *subject.Resource
	redacted.ObservedProperties = s.Redactor(ctx, subject.Resource).Properties(redacted.ObservedProperties)
	o.Subject.Resource = &redacted
	o.Subject.Unread = unread
	o.Subject.LiveCode = found.Code
	o.Subject.IgnoredTags = s.IgnoredTags
	o.Live = live
	o.skippedTags = o.Subject.SkippedTags(live)
	o.Differences, o.Gaps = o.Subject.Compare(live)
	if o.mayBeAttached(update) {
		others, err := s.Attachments.to(ctx, s.Account, subject.PhysicalID)
		if err != nil {
			o.Failed = true
			return o.Unchecked(err.Error())
		}
		o.Subject.Dependents = slices.Concat(subject.Dependents, others)
		o.Differences, o.Gaps = o.Subject.Compare(live)
	}
	// The SDK provider of a role, a user or a group changes only the policies that a request names.
	if slices.Contains(subject.AlsoRead(), "Policies") {
		o.Live = o.Subject.WithoutAttachments(live) // The live model has the secrets of other resources unredacted.
	}
	if len(o.Differences) > 0 {
		o.Status = tasks.Modified
	}
	return o
}

// mayBeAttached reports whether resources of other stacks can explain a difference, or a value that --accept would record. If there is an
// update, only what it overwrites counts.
func (o Observation) mayBeAttached(update *drift.Write) bool {
	if update != nil {
		return slices.ContainsFunc(slices.Collect(maps.Keys(o.Subject.Overwritten(*update, o.Live))), drift.MayBeAttached)
	}
	return slices.ContainsFunc(drift.Properties(o.Differences), drift.MayBeAttached) ||
		slices.ContainsFunc(o.Gaps, func(g drift.Gap) bool { return g.Recordable && drift.MayBeAttached(g.Property) })
}
