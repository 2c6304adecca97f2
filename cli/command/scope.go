package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// scope narrows the deployed stacks that a name can mean. An empty field allows all.
type scope struct {
	account, region string
	// stateAccount is the account assumed for state that does not record one. The default is the bucket's own account.
	stateAccount string
}

// statesOf returns the state of the stacks of all accounts.
func statesOf(plane Plane) stackstate.Bucket { return stackstate.New(plane.States(), plane.Log()) }

// has reports whether a stack is in the scope. State of format version 1 has no region, and matches every region.
func (s scope) has(ref runlog.StackRef) bool {
	return (s.account == "" || ref.Account == "" || ref.Account == s.account) &&
		(s.region == "" || ref.Region == "" || ref.Region == state.Region(s.region))
}

// filter is the filter of the run log for a stack in the scope.
func (s scope) filter(name string) runlog.StackRef {
	return runlog.StackRef{Account: s.account, Region: state.Region(s.region), Name: name}
}

// String returns the scope as the end of a sentence, such as " in eu-west-1", or "".
func (s scope) String() string {
	if s.account == "" {
		return inRegion(s.region)
	}
	return " in account " + s.account + inRegion(s.region)
}

func inRegion(region string) string {
	if region == "" {
		return ""
	}
	return " in " + region
}

// list calls one of the bucket's List methods, and returns the stacks in the scope with the given name. An empty name matches all.
func (s scope) list(ctx context.Context, states stackstate.Bucket, list func(context.Context) ([]runlog.StateAddress, error), name string) ([]runlog.StateAddress, error) {
	all, err := list(ctx)
	if err != nil {
		return nil, err
	}
	var found []runlog.StateAddress
	for _, at := range all {
		if name != "" && at.Name != name {
			continue
		}
		if s.stateAccount != "" && !at.AccountPrefix && at.Account == states.Account() {
			claimed := runlog.StackRef{Account: s.stateAccount, Region: at.Region, Name: at.Name}
			there, err := states.Locate(ctx, claimed, s.stateAccount)
			if err != nil {
				return nil, err
			}
			if !there.AccountPrefix {
				at = there
			}
		}
		if s.has(at.StackRef) {
			found = append(found, at)
		}
	}
	return found, nil
}

// deployed returns the stacks in the scope that have state and the given name. An empty name matches all.
func (s scope) deployed(ctx context.Context, states stackstate.Bucket, name string) ([]runlog.StateAddress, error) {
	return s.list(ctx, states, func(ctx context.Context) ([]runlog.StateAddress, error) { return states.Search(ctx, s.account, name) }, name)
}

// locks returns the locked stacks of a name. They may have no state yet.
func (s scope) locks(ctx context.Context, states stackstate.Bucket, name string) ([]runlog.StateAddress, error) {
	return s.list(ctx, states, func(ctx context.Context) ([]runlog.StateAddress, error) { return states.ListLocks(ctx, name) }, name)
}

// oneAccount returns an error if the found stacks and the deployed stacks with this name span several accounts.
func (s scope) oneAccount(ctx context.Context, states stackstate.Bucket, name string, found []runlog.StateAddress) error {
	deployed, err := s.deployed(ctx, states, name)
	if all := identities(slices.Concat(found, deployed)); err != nil || addrs.Of(all...).SeveralAccounts() {
		return cmp.Or(err, unambiguous(name, all))
	}
	return nil
}

// errNoState is in the chain of the error for a name that has no state in the scope.
var errNoState = errors.New("no state")

// find returns the state of the stack with a name. It is an error if the scope has none, or several.
func (s scope) find(ctx context.Context, states stackstate.Bucket, name string) (stackstate.Files, error) {
	found, err := s.deployed(ctx, states, name)
	if err != nil {
		return stackstate.Files{}, err
	}
	if len(found) == 0 || name == "" {
		return stackstate.Files{}, s.noState(ctx, states, name)
	}
	return states.Of(found[0]), unambiguous(name, identities(found))
}

// noState returns the error for a name without state in the scope. It names the other accounts that have such a stack.
func (s scope) noState(ctx context.Context, states stackstate.Bucket, name string) error {
	d := diag.Diagnostic{
		Severity: diag.Error, Summary: fmt.Sprintf("stack %q has no state", name), Detail: "it has not been deployed here" + s.String(),
		Next: "`slipway state list` shows the stacks that have been deployed.",
	}
	if s.account != "" && name != "" {
		elsewhere, err := scope{region: s.region}.deployed(ctx, states, name)
		if err != nil {
			return err
		}
		for _, at := range elsewhere {
			d.Detail += "; it is deployed in account " + at.Account + inRegion(at.Region)
		}
	}
	return fmt.Errorf("%w: %w", errNoState, diag.Diagnostics{d})
}

// guess returns the stack that a name means for a control plane, whose callers can't list state. The stack is in the control plane's
// account unless the scope names another. If the run log shows that the name is in use in another account, the user has to choose. The log
// does not decide by itself, because it forgets old runs.
func (s scope) guess(ctx context.Context, plane Plane, name string) (runlog.StackRef, error) {
	own, region, err := plane.Identity(ctx)
	ref := runlog.StackRef{Account: cmp.Or(s.account, own), Region: cmp.Or(s.region, region), Name: name}
	if err != nil || s.account != "" {
		return ref, err
	}
	runs, err := plane.Log().ListRuns(ctx, runlog.Filter{Stack: runlog.StackRef{Name: name, Region: state.Region(ref.Region)}, Limit: listedRuns})
	if err != nil {
		return ref, fmt.Errorf("listing the runs of stack %s: %w", name, err)
	}
	known := deployedStacks(runs)
	if !slices.ContainsFunc(known, func(other runlog.StackRef) bool { return other.Account != own }) {
		return ref, nil
	}
	if len(known) > 1 {
		return ref, unambiguous(name, known)
	}
	return ref, diag.Diagnostics{{
		Severity: diag.Error, Summary: fmt.Sprintf("stack %q was deployed in account %s", name, known[0].Account),
		Detail: "without --account the command would work in the control plane's account, " + own, Next: "Say which account with --account.",
	}}
}

// deployedStacks returns the stacks that runs have worked on and not destroyed. The runs are newest first.
func deployedStacks(runs []runlog.Header) (deployed []runlog.StackRef) {
	seen := map[runlog.StackRef]bool{}
	for _, h := range runs {
		if !slices.Contains(deploying, h.Command) || seen[h.Stack] {
			continue
		}
		seen[h.Stack] = true
		if h.Command != runlog.CommandDestroy || h.Result != runlog.ResultSucceeded {
			deployed = append(deployed, h.Stack)
		}
	}
	return deployed
}

func identities(list []runlog.StateAddress) []runlog.StackRef {
	refs := make([]runlog.StackRef, len(list))
	for i, at := range list {
		refs[i] = at.StackRef
	}
	return refs
}

// unambiguous returns an error that lists the candidates if a name means more than one stack. A candidate may be given repeatedly.
func unambiguous(name string, candidates []runlog.StackRef) error {
	var regions, places []string
	for _, ref := range candidates {
		regions = append(regions, ref.Region)
		places = append(places, "account "+ref.Account+" in "+ref.Region)
	}
	slices.Sort(regions)
	slices.Sort(places)
	regions, places = slices.Compact(regions), slices.Compact(places)
	d := diag.Diagnostic{Severity: diag.Error, Summary: fmt.Sprintf("stack %q is in several accounts", name), Detail: strings.Join(places, ", ")}
	switch accounts := addrs.Of(candidates...).SeveralAccounts(); {
	case accounts && len(regions) > 1:
		d.Next = "Say which with --account, and with --region if that account has several."
	case accounts:
		d.Next = "Say which with --account."
	case len(regions) > 1:
		d.Summary, d.Detail, d.Next = fmt.Sprintf("stack %q is in several regions", name), strings.Join(regions, ", "), "Say which with --region."
	default:
		return nil
	}
	return diag.Diagnostics{d}
}

// stackAt describes a deployed stack to a run that needs no app.
func stackAt(ref runlog.StackRef) *assembly.Stack {
	return &assembly.Stack{ID: ref.Name, Name: ref.Name, DisplayName: ref.Name, Account: ref.Account, Region: ref.Region}
}
