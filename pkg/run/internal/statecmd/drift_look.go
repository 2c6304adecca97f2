package statecmd

import (
	"context"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/internal/feature/drift"
	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// look is what was seen of one resource. Without a status it is in sync.
type look struct {
	tasks.Finding
	subject drift.Subject
	live    map[string]any
	gaps    []drift.Gap
	// failed: it is of a type that can be read, and was not.
	failed bool
}

func (l look) unchecked(why string) look {
	l.Status, l.Reason, l.Differences, l.gaps = tasks.Unchecked, why, nil, nil
	return l
}

// mayBeAttached reports whether resources of other stacks can explain a difference, or a value that --accept would record.
func (l look) mayBeAttached() bool {
	return slices.ContainsFunc(drift.Properties(l.Differences), drift.MayBeAttached) ||
		slices.ContainsFunc(l.gaps, func(g drift.Gap) bool { return g.Recordable && drift.MayBeAttached(g.Property) })
}

// subjects are the resources of a record but for its nested stacks, which are looked at by themselves.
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

// lookAll reads resources side by side, and answers in their order.
func (c *check) lookAll(ctx context.Context, st *Stack, all map[string]drift.Subject, ids []string) []look {
	seen := make([]look, len(ids))
	var readers sync.WaitGroup
	for first := range abreast {
		readers.Go(func() {
			for i := first; i < len(ids); i += abreast {
				seen[i] = c.look(ctx, st, ids[i], all[ids[i]])
			}
		})
	}
	readers.Wait()
	return seen
}

func (c *check) look(ctx context.Context, st *Stack, id string, subject drift.Subject) look {
	l := look{Finding: tasks.Finding{LogicalID: id, Type: subject.ResourceType, PhysicalID: subject.PhysicalID}, subject: subject}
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
		// An old baseline may have in clear what the live model has masked.
		veiled := *subject.Resource
		veiled.ObservedProperties = st.Veil(ctx, subject.Resource).Properties(veiled.ObservedProperties)
		l.subject.Resource, l.subject.Unread, l.live = &veiled, unread, live
		if l.Differences, l.gaps = l.subject.Compare(l.live); l.mayBeAttached() {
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
			l.live = l.subject.Own(l.live) // the secrets of other resources are not masked in it
		}
		if len(l.Differences) > 0 {
			l.Status = tasks.Modified
		}
	}
	return l
}
