package statecmd

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/internal/core/drift"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// observation is the result of comparing one resource with its baseline. An empty status means that the resource is in sync.
type observation struct {
	tasks.Finding
	subject drift.Subject
	live    map[string]any
	gaps    []drift.Gap
	// failed is true if the resource's type can be read, but the read failed.
	failed bool
}

func (l observation) unchecked(why string) observation {
	l.Status = tasks.Unchecked
	l.Reason = why
	l.Differences = nil
	l.gaps = nil
	return l
}

// mayBeAttached reports whether resources of other stacks can explain a difference, or a value that --accept would record.
func (l observation) mayBeAttached() bool {
	return slices.ContainsFunc(drift.Properties(l.Differences), drift.MayBeAttached) ||
		slices.ContainsFunc(l.gaps, func(g drift.Gap) bool { return g.Recordable && drift.MayBeAttached(g.Property) })
}

// subjectsOf returns the subjects of a stack, with the schemas that their properties need.
func (c *driftCheck) subjectsOf(ctx context.Context, st *Stack) map[string]drift.Subject {
	if st.Schemas == nil {
		st.Schemas = schema.Registered{}
		deployed := slices.Collect(maps.Values(st.Working.Record.Resources))
		c.Note(c.Planner.Facts.Schemas(c.Request, st.StackRef, st.Schemas).Cover(st.Context(ctx), deployed).InStack(st.Name)...)
	}
	all := subjects(st.Working.Record)
	for id, subject := range all {
		all[id] = subject.Extended(st.Schemas[subject.ResourceType])
	}
	return all
}

// subjects returns the resources of a state by logical ID. It leaves out nested stacks, which are checked separately.
func subjects(rec *state.Record) map[string]drift.Subject {
	dependents := map[string][]*state.Resource{}
	for _, r := range rec.Resources {
		for _, on := range r.Dependencies {
			dependents[on] = append(dependents[on], r)
		}
	}
	all := map[string]drift.Subject{}
	for id, r := range rec.Resources {
		if !IsNested(r) {
			all[id] = drift.Subject{Resource: r, Dependents: dependents[id]}
		}
	}
	return all
}

// observeAll reads resources concurrently, and returns the results in the order of ids.
func (c *driftCheck) observeAll(ctx context.Context, st *Stack, all map[string]drift.Subject, ids []string) []observation {
	results := make([]observation, len(ids))
	var readers sync.WaitGroup
	for first := range driftConcurrency {
		readers.Go(func() {
			for i := first; i < len(ids); i += driftConcurrency {
				results[i] = c.observe(ctx, st, ids[i], all[ids[i]])
			}
		})
	}
	readers.Wait()
	return results
}

func (c *driftCheck) observe(ctx context.Context, st *Stack, id string, subject drift.Subject) observation {
	l := observation{Finding: tasks.Finding{LogicalID: id, Type: subject.ResourceType, PhysicalID: subject.PhysicalID}, subject: subject}
	if provider.IsCustom(l.Type) {
		return l.unchecked("a custom resource can't be read")
	}
	live, unread, err := c.read(ctx, st, id, subject)
	switch {
	case provider.IsNotFound(err):
		l.Status = tasks.Deleted
	case provider.IsUnsupported(err):
		return l.unchecked("its type can't be read")
	case subject.BaselineRefused():
		return l.unchecked("its import could not determine which properties are secret")
	case err != nil:
		l.failed = true
		return l.unchecked(err.Error())
	default:
		// An old baseline may have a secret in plaintext that is redacted in the live model.
		redacted := *subject.Resource
		redacted.ObservedProperties = st.Redactor(ctx, subject.Resource).Properties(redacted.ObservedProperties)
		l.subject.Resource = &redacted
		l.subject.Unread = unread
		l.live = live
		l.Differences, l.gaps = l.subject.Compare(l.live)
		if l.mayBeAttached() {
			others, err := c.attachments.to(ctx, c.Session, st.Account, subject.PhysicalID)
			if err != nil {
				l.failed = true
				return l.unchecked(err.Error())
			}
			l.subject.Dependents = slices.Concat(subject.Dependents, others)
			l.Differences, l.gaps = l.subject.Compare(l.live)
		}
		// The SDK provider of a role, a user or a group changes only the policies that a request names.
		if slices.Contains(subject.AlsoRead(), "Policies") {
			l.live = l.subject.WithoutAttachments(l.live) // The live model has the secrets of other resources unredacted.
		}
		if len(l.Differences) > 0 {
			l.Status = tasks.Modified
		}
	}
	return l
}
