package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// retryInUsableAccounts repeats the dry run of `refactor --write` without each account for which it has no credentials. An entry applies to
// all Stages, so a developer can record a rename without access to production. Only a run can tell which accounts those are, because a
// control plane has credentials of its own.
//
// first is the outcome for all stacks of the call. It is the result if no stack is left, or if the user has named a move in such an account.
func retryInUsableAccounts(
	ctx context.Context, b *backend, call taskCall, named []tasks.Move, first taskOutcome[tasks.EditReport],
) (out taskOutcome[tasks.EditReport], err error) {
	home, _, err := b.plane.Identity(ctx)
	if err != nil {
		return first, err
	}

	var leftOut []string
	for out = first; !out.interrupted; {
		account := unusableAccount(headerDiagnostics(out.Header), call.stacks, home)
		if account == "" {
			break
		}

		call.stacks = slices.DeleteFunc(slices.Clone(call.stacks), func(s *assembly.Stack) bool { return cmp.Or(s.Account, home) == account })
		inApp := func(s *assembly.Stack) bool { return slices.Contains(call.asm.Stacks, s) }
		if !slices.ContainsFunc(call.stacks, inApp) || slices.ContainsFunc(named, func(m tasks.Move) bool { return m.Account == account }) {
			return first, nil
		}

		leftOut = append(leftOut, account)
		if out, err = runTask[tasks.EditReport](ctx, b, call); err != nil {
			return out, err
		}
	}

	if len(leftOut) > 0 {
		b.Streams.Notice("Leaving out the stacks of the accounts without credentials: %s.", strings.Join(leftOut, ", "))
	}
	return out, nil
}

// unusableAccount returns the account of a stack whose role or profile a run could not use, or "".
func unusableAccount(found diag.Diagnostics, stacks []*assembly.Stack, home string) string {
	for _, d := range found {
		if d.Code != "role_unusable" {
			continue
		}

		for _, s := range stacks {
			account := cmp.Or(s.Account, home)
			if s.Name == state.OutermostStack(d.Stack) && cmp.Or(d.Account, account) == account {
				return account
			}
		}
	}
	return ""
}
