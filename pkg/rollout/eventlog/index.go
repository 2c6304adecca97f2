package eventlog

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// The index of rollouts is read as a whole, so these constants keep an entry small. A stack that does not fit is found by its version.
const (
	maxIndexedStacks = 200
	// maxStackName is CloudFormation's limit.
	maxStackName = 128
)

// Environment is an environment of a rollout, with its stacks.
type Environment struct {
	Name   string           `json:"name"`
	Stacks []addrs.StackRef `json:"stacks"`
}

// Environments returns the environments in which a rollout has stacks, in the order in which it first reaches them.
func Environments(o *spec.Order) []Environment {
	var names []string
	for _, s := range o.Steps() {
		names = append(names, s.Environments...)
	}
	if o.Revert != nil {
		names = o.Revert.Environments
	}

	stacks := map[string][]addrs.StackRef{}
	for _, t := range o.Targets() {
		stack := addrs.StackRef{
			Account: texts.Fit(t.Place.Account, maxNameLength), Region: texts.Fit(t.Place.Region, maxNameLength), Name: texts.Fit(t.Place.Name, maxStackName),
		}
		stacks[t.Environment] = append(stacks[t.Environment], stack)
	}

	var list []Environment
	for _, name := range names {
		if len(stacks[name]) > 0 && len(list) < maxSteps {
			list = append(list, Environment{Name: texts.Fit(name, maxNameLength), Stacks: stacks[name]})
			delete(stacks, name)
		}
	}
	for i, e := range list {
		list[i].Stacks = e.Stacks[:min(len(e.Stacks), maxIndexedStacks/len(list))]
	}
	return list
}

// Entry is a rollout's entry in the index of rollouts. It has the rollout's first event, without the steps.
type Entry struct {
	ID string
	Event
}

// Index returns the entries of all rollouts, newest first.
func (l Log) Index(ctx context.Context) ([]Entry, error) {
	stored, err := l.Store.Events(ctx, index, "")
	if err != nil {
		return nil, err
	}

	entries := make([]Entry, 0, len(stored))
	for _, s := range slices.Backward(stored) {
		entry := Entry{ID: s.ChildRun}
		if err := spec.Documents.Decode("the start of rollout "+entry.ID, []byte(s.Message), &entry.Event); err != nil {
			return nil, err
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// Principal returns the aws:userid of the caller who has started the rollout on a control plane.
func (e Entry) Principal() string {
	_, principal := spec.SplitCaller(e.By)
	return principal
}

// Listed is a rollout in a list of rollouts.
type Listed struct {
	Summary
	// Standing is the status that people see.
	Standing standing.Standing `json:"standing"`
	// Pending is the approval that the rollout or one of its runs waits for.
	Pending *standing.Pending `json:"pending,omitempty"`
	// Stacks are the sorted names of the rollout's stacks. Release 0.10.0 did not record them.
	Stacks []string `json:"stacks,omitempty"`
	// Requester names the role and the session that have started the rollout. It is set only if the admission policy names that role.
	Requester string `json:"requester,omitempty"`
}

// ListedOf returns a rollout as lists show it. s must be as complete as StandingOf needs it.
func ListedOf(s Summary, events []Event) Listed {
	listed := Listed{Summary: s, Standing: StandingOf(s), Pending: PendingOf(s)}
	if len(events) == 0 {
		return listed
	}

	started := Entry{Event: events[0]}
	for _, e := range started.Environments {
		listed.Stacks = append(listed.Stacks, collections.Map(e.Stacks, func(s addrs.StackRef) string { return s.Name })...)
	}
	listed.Stacks = collections.SortUnique(listed.Stacks)
	if started.ByARN != "" {
		listed.Requester = audit.NameOf(started.Principal(), started.ByARN)
	}
	return listed
}
