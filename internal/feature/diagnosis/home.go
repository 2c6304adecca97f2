package diagnosis

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Home is the default account and region of the user's commands. A suggested command gets extra flags if its stack is in another account
// or region. With the zero Home, no flags are added.
type Home struct {
	Account, Region string
	// PlaneRegion is the region of the control plane, or "" without one.
	PlaneRegion string
}

// AppFlags returns the flags that select a stack's account and region in a suggested command that reads the CDK app, such as deploy. The
// parameter "among" holds all stacks of the run that is being diagnosed.
//
// If all those stacks are in the same non-default region, the user may have passed --region, so the result has that flag. If the run had
// only this one stack, --exclusively is added to --region. Without it, --region could also move the stack's dependencies to that region.
func (h Home) AppFlags(stack runlog.StackRef, among *addrs.Set) []string {
	flags := h.accountFlags(stack, among)
	all := addrs.All(among)
	otherRegion := func(other runlog.StackRef) bool { return other.Region != stack.Region }
	if h.Region == "" || stack.Region == "" || stack.Region == h.Region || slices.ContainsFunc(all, otherRegion) {
		return flags
	}
	flags = append(flags, "--region="+stack.Region)
	if h.PlaneRegion != "" {
		flags = append(flags, "--plane-region="+h.PlaneRegion)
	}
	otherStack := func(other runlog.StackRef) bool {
		return state.OutermostStack(other.Name) != state.OutermostStack(stack.Name)
	}
	if !slices.ContainsFunc(all, otherStack) {
		flags = append(flags, "--exclusively")
	}
	return flags
}

func (h Home) accountFlags(stack runlog.StackRef, among *addrs.Set) []string {
	if h.Account == "" || stack.Account == "" || stack.Account == h.Account && !among.SeveralAccounts() {
		return nil
	}
	return []string{"--account=" + stack.Account}
}

// StateFlags returns the flags that select a stack's account and region in a suggested command that needs no CDK app, such as rollback.
// With a control plane, the result has --region for every non-default region. That is because the user can't search the state bucket to
// find the stack's region.
func (h Home) StateFlags(stack runlog.StackRef, among *addrs.Set) []string {
	flags := h.accountFlags(stack, among)
	otherRegion := func(other runlog.StackRef) bool {
		return other.Account == stack.Account && other.Region != stack.Region
	}
	switch {
	case h.Account == "" || stack.Region == "":
	case h.PlaneRegion != "" && stack.Region != h.Region:
		flags = append(flags, "--region="+stack.Region, "--plane-region="+h.PlaneRegion)
	case h.PlaneRegion == "" && slices.ContainsFunc(among.Named(stack.Name), otherRegion):
		flags = append(flags, "--region="+stack.Region)
	}
	return flags
}
