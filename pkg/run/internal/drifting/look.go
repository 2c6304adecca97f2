package drifting

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/drift"
	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/task"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// look is what was seen of one resource. Without a status it is in sync.
type look struct {
	tasks.Finding
	subject drift.Subject
	live    map[string]any
	// failed: it is of a type that can be read, and was not.
	failed bool
}

func (l look) unchecked(why string) look {
	l.Status, l.Reason, l.Differences = tasks.Unchecked, why, nil
	return l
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
		if !task.IsNested(r) {
			all[id] = drift.Subject{Resource: r, Dependents: dependents[id]}
		}
	}
	return all
}

// lookAll reads resources side by side, and answers in their order.
func (c *check) lookAll(ctx context.Context, st *task.Stack, all map[string]drift.Subject, ids []string) []look {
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

func (c *check) look(ctx context.Context, st *task.Stack, id string, subject drift.Subject) look {
	l := look{Finding: tasks.Finding{LogicalID: id, Type: subject.ResourceType, PhysicalID: subject.PhysicalID}, subject: subject}
	if provider.IsCustom(l.Type) {
		return l.unchecked("a custom resource can't be read")
	}
	// The direct provider of a role reads and changes only the policies that it is told of.
	read, itemwise := st.Read, l.Type == "AWS::IAM::Role" && subject.ProvisionedBy != string(provider.RouteCloudControl)
	if itemwise {
		read = st.ReadAll
	}
	found, err := read(ctx, id, subject.Resource)
	for try := 1; try < tries && provider.Retryable(err) && c.Clock.Sleep(ctx, time.Duration(try)*time.Second) == nil; try++ {
		found, err = read(ctx, id, subject.Resource)
	}
	switch {
	case provider.IsNotFound(err):
		l.Status = tasks.Deleted
	case provider.IsUnsupported(err):
		return l.unchecked("its type can't be read")
	case subject.BaselineRefused():
		return l.unchecked("its import could not tell where it has secrets")
	case err != nil:
		l.failed = true
		return l.unchecked(err.Error())
	default:
		// An old baseline may have in clear what the live model has masked.
		veiled := *subject.Resource
		veiled.ObservedProperties = st.Veil(ctx, subject.Resource).Properties(veiled.ObservedProperties)
		l.subject.Resource, l.live = &veiled, found.Properties
		if l.Differences = l.subject.Compare(l.live); slices.ContainsFunc(l.Differences, drift.MayBeAttached) {
			others, err := c.attachments.to(ctx, c.Session, st.Account, subject.PhysicalID)
			if err != nil {
				l.failed = true
				return l.unchecked(err.Error())
			}
			l.subject.Dependents = slices.Concat(subject.Dependents, others)
			l.Differences = l.subject.Compare(l.live)
		}
		if itemwise {
			l.live = l.subject.Own(l.live) // the secrets of other resources are not masked in it
		}
		if len(l.Differences) > 0 {
			l.Status = tasks.Modified
		}
	}
	return l
}
