package locate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// AccountVariable is the environment variable that limits a command to one account, as --account does.
const AccountVariable = "SLIPWAY_ACCOUNT"

// Scope limits the lookup of deployed stacks to an account and region. An empty field matches everything.
type Scope struct {
	Account, Region string
	// StateAccount says which account an old state file belongs to, if the file itself records no account. The default is the state
	// bucket's own account.
	StateAccount string
}

// StatesOf returns the state of the stacks of all accounts.
func StatesOf(plane Plane) stackstate.Bucket { return stackstate.New(plane.States(), plane.Log()) }

// Has reports whether a stack is in the scope. State of format version 1 has no region, and matches every region.
func (s Scope) Has(ref addrs.StackRef) bool {
	return (s.Account == "" || ref.Account == "" || ref.Account == s.Account) &&
		(s.Region == "" || ref.Region == "" || ref.Region == partition.Region(s.Region))
}

// filter returns the run log filter that matches the named stack within the scope.
func (s Scope) filter(name string) addrs.StackRef {
	return addrs.StackRef{Account: s.Account, Region: partition.Region(s.Region), Name: name}
}

// String describes the scope in a form that can be appended to a message, such as " in eu-west-1". It returns "" for an unlimited scope.
func (s Scope) String() string {
	if s.Account == "" {
		return InRegion(s.Region)
	}
	return " in account " + s.Account + InRegion(s.Region)
}

// InRegion returns a text such as " in eu-west-1" to append to a message, or "" if the region is empty.
func InRegion(region string) string {
	if region == "" {
		return ""
	}
	return " in " + region
}

// List returns the stacks that have the given name and are in the account and region of s. An empty name matches all stacks. The candidates
// come from the list argument, which is one of the List methods of states.
func (s Scope) List(ctx context.Context, states stackstate.Bucket, list func(context.Context) ([]addrs.StateAddress, error), name string) ([]addrs.StateAddress, error) {
	all, err := list(ctx)
	if err != nil {
		return nil, err
	}
	var found []addrs.StateAddress
	for _, at := range all {
		if name != "" && at.Name != name {
			continue
		}
		if s.StateAccount != "" && !at.AccountPrefix && at.Account == states.Account() {
			claimed := addrs.StackRef{Account: s.StateAccount, Region: at.Region, Name: at.Name}
			there, err := states.Locate(ctx, claimed, s.StateAccount)
			if err != nil {
				return nil, err
			}
			if !there.AccountPrefix {
				at = there
			}
		}
		if s.Has(at.StackRef) {
			found = append(found, at)
		}
	}
	return found, nil
}

// Deployed returns the stacks in the scope that have state and the given name. An empty name matches all.
func (s Scope) Deployed(ctx context.Context, states stackstate.Bucket, name string) ([]addrs.StateAddress, error) {
	return s.List(ctx, states, func(ctx context.Context) ([]addrs.StateAddress, error) { return states.Search(ctx, s.Account, name) }, name)
}

// Locks returns the locked stacks that have the given name. These stacks may have no state yet.
func (s Scope) Locks(ctx context.Context, states stackstate.Bucket, name string) ([]addrs.StateAddress, error) {
	return s.List(ctx, states, func(ctx context.Context) ([]addrs.StateAddress, error) { return states.ListLocks(ctx, name) }, name)
}

// OneAccount returns an error if stacks with the given name exist in more than one account. It considers the deployed stacks, and also the
// stacks in found.
func (s Scope) OneAccount(ctx context.Context, states stackstate.Bucket, name string, found []addrs.StateAddress) error {
	deployed, err := s.Deployed(ctx, states, name)
	if all := Identities(slices.Concat(found, deployed)); err != nil || addrs.Of(all...).SeveralAccounts() {
		return cmp.Or(err, Unambiguous(name, all))
	}
	return nil
}

// errNoState is wrapped by the error for a stack name that has no state in the scope.
var errNoState = errors.New("no state")

// Find returns the state of the named stack. It returns an error unless exactly one stack in the scope has that name.
func (s Scope) Find(ctx context.Context, states stackstate.Bucket, name string) (stackstate.Files, error) {
	found, err := s.Deployed(ctx, states, name)
	if err != nil {
		return stackstate.Files{}, err
	}
	if len(found) == 0 || name == "" {
		return stackstate.Files{}, s.noState(ctx, states, name)
	}
	return states.Of(found[0]), Unambiguous(name, Identities(found))
}

// noState returns the error for a stack name that has no state in the scope. The message lists any other accounts that have a stack of
// that name.
func (s Scope) noState(ctx context.Context, states stackstate.Bucket, name string) error {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: codes.StackNotDeployed, Summary: fmt.Sprintf("stack %q has no state", name), Detail: "it has not been deployed here" + s.String(),
	}.WithNext(diag.Slipway("state list"), " shows the stacks that have been deployed.")
	if runID := s.lockingRun(ctx, states, name); runID != "" {
		d.Detail = "its first run has not saved any yet; that run is in progress or was interrupted, and may have created resources"
		d = d.WithNext(diag.Slipway("runs show", runID), " shows what it has done. If it was interrupted, deploy again to recover it.")
	}
	if s.Account != "" && name != "" {
		elsewhere, err := Scope{Region: s.Region}.Deployed(ctx, states, name)
		if err != nil {
			return err
		}
		for _, at := range elsewhere {
			d.Detail += "; it is deployed in account " + at.Account + InRegion(at.Region)
		}
	}
	return fmt.Errorf("%w: %w", errNoState, diag.Diagnostics{d})
}

// lockingRun returns the run that has the lock of the named stack, or "" if there is none or the lock can't be read.
func (s Scope) lockingRun(ctx context.Context, states stackstate.Bucket, name string) string {
	if name == "" {
		return ""
	}
	locked, err := s.Locks(ctx, states, name)
	if err != nil || len(locked) == 0 {
		return ""
	}
	lock, err := states.Of(locked[0]).ReadLock(ctx)
	if runID, ours := layout.RunOfOwner(lock.Owner); err == nil && ours {
		return runID
	}
	return ""
}

// Guess chooses the account and region of a named stack if the command uses a control plane, where the CLI can't list state files. It
// assumes the control plane's account, unless the scope specifies one. If recent runs show a stack of that name in another account, guess
// fails and the user must specify the account. It can't simply take the account from those runs, because older runs in yet another account
// may have expired.
func (s Scope) Guess(ctx context.Context, plane Plane, name string) (addrs.StackRef, error) {
	own, region, err := plane.Identity(ctx)
	ref := addrs.StackRef{Account: cmp.Or(s.Account, own), Region: cmp.Or(s.Region, region), Name: name}
	if err != nil || s.Account != "" {
		return ref, err
	}
	runs, err := plane.Log().ListRuns(ctx, runlog.Filter{Stack: addrs.StackRef{Name: name, Region: partition.Region(ref.Region)}, Limit: ListedRuns})
	if err != nil {
		return ref, fmt.Errorf("listing the runs of stack %s: %w", name, err)
	}
	known := deployedStacks(runs)
	if !slices.ContainsFunc(known, func(other addrs.StackRef) bool { return other.Account != own }) {
		return ref, nil
	}
	if len(known) > 1 {
		return ref, withAddresses(Unambiguous(name, known), known)
	}
	return ref, diag.Diagnostics{{
		Severity: diag.Error, Code: "ambiguous_stack", Summary: fmt.Sprintf("stack %q was deployed in account %s", name, known[0].Account),
		Detail: "without --account the command would work in the control plane's account, " + own, Next: addressAdvice(known),
	}}
}

// deployedStacks returns the stacks that appear in the runs and have not been destroyed. The runs must be sorted newest first.
func deployedStacks(runs []runlog.Header) (deployed []addrs.StackRef) {
	seen := map[addrs.StackRef]bool{}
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

// Identities returns the stacks that the state files belong to.
func Identities(list []addrs.StateAddress) []addrs.StackRef {
	refs := make([]addrs.StackRef, len(list))
	for i, at := range list {
		refs[i] = at.StackRef
	}
	return refs
}

// Unambiguous returns an error that lists the candidates if a name matches more than one stack. Duplicate candidates count once.
func Unambiguous(name string, candidates []addrs.StackRef) error {
	var regions, places []string
	for _, ref := range candidates {
		regions = append(regions, ref.Region)
		places = append(places, "account "+ref.Account+" in "+ref.Region)
	}
	slices.Sort(regions)
	slices.Sort(places)
	regions, places = slices.Compact(regions), slices.Compact(places)
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "ambiguous_stack", Summary: fmt.Sprintf("stack %q is in several accounts", name),
		Detail: strings.Join(places, ", "),
	}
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

// StackAt returns an assembly.Stack that identifies a deployed stack, for a run that needs no app.
func StackAt(ref addrs.StackRef) *assembly.Stack {
	return &assembly.Stack{ID: ref.Name, Name: ref.Name, DisplayName: ref.Name, Account: ref.Account, Region: ref.Region}
}

// Narrowed returns a copy of the scope that is limited to the account and region of the addressed stack. The stack's region overrides
// --region, just as the region in a CDK stack's env property does.
func (s Scope) Narrowed(address string, ref addrs.StackRef) (Scope, error) {
	if s.Account != "" && ref.Account != "" && ref.Account != s.Account {
		return s, refusal("wrong_environment", fmt.Sprintf("stack %s is in account %s, and this command is limited to account %s", address, ref.Account, s.Account),
			"Leave out --account and "+AccountVariable+".")
	}
	s.Account, s.Region = cmp.Or(ref.Account, s.Account), cmp.Or(ref.Region, s.Region)
	return s, nil
}

// DeployedRootStacks finds deployed stacks by name, without running the app. For a nested stack it returns the root stack, because admission
// policies and locks apply to root stacks.
func (s Scope) DeployedRootStacks(ctx context.Context, plane Plane, wanted []string) ([]*assembly.Stack, error) {
	var stacks []*assembly.Stack
	for _, name := range wanted {
		outermost := state.OutermostStack(name)
		if slices.ContainsFunc(stacks, func(s *assembly.Stack) bool { return s.Name == outermost }) {
			continue
		}
		ref, err := s.deployedByName(ctx, plane, name)
		if err != nil {
			return nil, err
		}
		ref.Name = outermost
		stacks = append(stacks, StackAt(ref))
	}
	return stacks, nil
}

// deployedByName returns the deployed stack with the given name. With a control plane, it does not check that the stack exists; the run checks
// that later.
func (s Scope) deployedByName(ctx context.Context, plane Plane, name string) (addrs.StackRef, error) {
	if plane.Capabilities().Reports != nil {
		return s.Guess(ctx, plane, state.OutermostStack(name))
	}
	files, err := s.Find(ctx, StatesOf(plane), name)
	return addrs.StackRef{Account: files.Account, Region: cmp.Or(files.Region, s.Region), Name: name}, err
}

// DeployedOrNew finds one stack by name, as DeployedRootStacks does. It also accepts a stack that has no state, and assumes that such a
// stack is in the account and region of s.
func (s Scope) DeployedOrNew(ctx context.Context, plane Plane, name string) ([]*assembly.Stack, error) {
	stacks, err := s.DeployedRootStacks(ctx, plane, []string{name})
	if errors.Is(err, errNoState) {
		return []*assembly.Stack{StackAt(addrs.StackRef{Account: s.Account, Region: s.Region, Name: state.OutermostStack(name)})}, nil
	}
	return stacks, err
}
