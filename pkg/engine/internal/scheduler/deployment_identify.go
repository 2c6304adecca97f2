package scheduler

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// concurrentLookups limits how many stacks are located at once.
const concurrentLookups = 16

// Identify completes a request before it is stored. It finds the address of each stack's state, labels the stacks that share a name, and
// rewrites dependencies to those labels.
func Identify(ctx context.Context, states stackstate.Bucket, req request.Request) (request.Request, error) {
	req.Stacks = slices.Clone(req.Stacks)
	byName := map[string][]*request.Stack{}
	for i := range req.Stacks {
		s := &req.Stacks[i]
		for _, other := range byName[s.Name] {
			if other.Account == s.Account && partition.Region(other.Region) == partition.Region(s.Region) {
				return req, duplicate(*other, *s)
			}
			other.Label, s.Label = other.String(), s.String()
		}
		byName[s.Name] = append(byName[s.Name], s)
	}
	for i := range req.Stacks {
		s := &req.Stacks[i]
		var ids []string
		for _, dependency := range s.DependsOn {
			ids = append(ids, nearest(dependency, byName[dependency], s.StackRef)...)
		}
		s.DependsOn = ids
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentLookups)
	for i := range req.Stacks {
		s := &req.Stacks[i]
		group.Go(func() error {
			at, err := states.Locate(ctx, s.StackRef, req.Options.StateAccount)
			s.AccountPrefix = at.AccountPrefix
			return err
		})
	}
	err := group.Wait()
	return req.Versioned(), err
}

// nearest returns the IDs of the stacks that a dependency's name refers to. It prefers the stack in the same account and region as from,
// then those in the same account, and then takes all with that name. A name that matches no stack is returned unchanged.
func nearest(name string, named []*request.Stack, from addrs.StackRef) []string {
	for _, near := range []func(*request.Stack) bool{
		func(s *request.Stack) bool { return s.Account == from.Account && s.Region == from.Region },
		func(s *request.Stack) bool { return s.Account == from.Account },
		func(*request.Stack) bool { return true },
	} {
		var ids []string
		for _, s := range named {
			if near(s) && s.StackRef != from {
				ids = append(ids, s.ID())
			}
		}
		if len(ids) > 0 {
			return ids
		}
	}
	return []string{name}
}

// ShareKeys prepares the stacks whose state key is in use by a stack of another account, the occupant. occupants has that account for each
// stack, or "". A deploy moves the occupant's state to its account's prefix. If the occupant is deployed too, one of the two stacks waits
// for the other, because both start with the same lock.
func ShareKeys(stacks []request.Stack, command runlog.Command, occupants []string) []request.Stack {
	stacks = slices.Clone(stacks)
	for i, account := range occupants {
		s := &stacks[i]
		if account == "" {
			continue
		}
		if command != runlog.CommandDeploy {
			s.AccountPrefix = true // the stack does not exist, so its run gets an empty address
			continue
		}
		s.Displaces = account
		at := slices.IndexFunc(stacks, func(other request.Stack) bool {
			return other.Account == account && other.Name == s.Name && partition.Region(other.Region) == partition.Region(s.Region)
		})
		switch {
		case at < 0:
		case resolver.DependsOn(stacks, stacks[at].ID(), s.ID()):
			stacks[at].AccountPrefix = true // its state has been moved by the time it runs
		default:
			s.DependsOn = append(slices.Clone(s.DependsOn), stacks[at].ID())
		}
	}
	return stacks
}

// Displacer returns the ID of the stack whose run moves the state of s to its account's prefix, or "" if there is none.
func Displacer(stacks []request.Stack, s request.Stack) string {
	for _, other := range stacks {
		if other.Displaces != "" && other.Displaces == s.Account && other.Name == s.Name && partition.Region(other.Region) == partition.Region(s.Region) {
			return other.ID()
		}
	}
	return ""
}

func duplicate(first, second request.Stack) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "duplicate_stack", Stack: first.Name,
		Summary: fmt.Sprintf("two stacks are both %s in account %s and region %s", first.Name, first.Account, first.Region),
		Detail:  "they are " + first.DisplayName + " and " + second.DisplayName,
		Next:    "Give one of them another stackName or env, or select only one.",
	}}
}
