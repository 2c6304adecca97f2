package stackstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Locate returns the address of a stack's state. The address says whether the stack's keys have an account prefix. A nested stack is stored
// under the same prefix as its top-level parent.
//
// For a stack in the bucket's own account, Locate reads nothing. The caller must therefore use Files.Occupant to check that the state at
// the address really belongs to the stack.
//
// Some states don't record their account. The argument assumed is the account that the user has specified for such states. If assumed is
// empty, Locate still returns the address of such a state, but Occupant returns an error that asks the user for the account.
func (b Bucket) Locate(ctx context.Context, ref addrs.StackRef, assumed string) (addrs.StateAddress, error) {
	at := addrs.StateAddress{StackRef: ref}
	if folder, _, _ := strings.Cut(ref.Name, "/"); folder == layout.AccountsFolder || strings.Contains(ref.Account+ref.Region, "/") {
		return at, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_stack_name", Summary: fmt.Sprintf("%q does not name a stack", state.Printable(ref.String())),
			Next: "Check the stack's name, account and region.",
		}}
	}
	if b.isOwn(ref.Account) {
		return at, nil
	}
	outermost := state.OutermostStack(ref.Name)
	// Read the keys without an account prefix first. If the stack is moved between the two reads, the second read finds it under its
	// account's prefix.
	account, used, err := b.sharedAccount(ctx, outermost, ref.Region)
	if err != nil {
		return at, err
	}
	if !used || cmp.Or(account, assumed, ref.Account) != ref.Account {
		at.AccountPrefix = true
		return at, nil
	}
	etag, err := b.shared.OfAccount(ref.Account).ETag(ctx, outermost, ref.Region)
	at.AccountPrefix = etag != ""
	return at, err
}

// Find returns the files of a stack for read-only use. It never returns the files of another account's stack that has the same name and
// region. In that case, the result points to an address that has no files. A state that records no account is assumed to belong to the
// bucket's own account.
func (b Bucket) Find(ctx context.Context, ref addrs.StackRef) (Files, error) {
	at, err := b.Locate(ctx, ref, b.Account())
	if err != nil || !b.isOwn(ref.Account) {
		return b.Of(at), err
	}
	at.AccountPrefix, err = b.belongsToOtherAccount(ctx, ref.Account, state.Ref{Stack: ref.Name, Region: ref.Region})
	return b.Of(at), err
}

// belongsToOtherAccount reports whether the state at a stack's shared (unprefixed) keys belongs to a different account than the given one.
func (b Bucket) belongsToOtherAccount(ctx context.Context, account string, ref state.Ref) (bool, error) {
	owner, _, err := b.sharedAccount(ctx, ref.Stack, ref.Region)
	return cmp.Or(owner, b.Account(), account) != account, err
}

// Occupant returns the account of the stack that is stored at this address, if that account is not f.Account. The caller passes the state
// and the sidecar (its metadata file) that it loaded from the address. If neither reveals an account, assumed is used, as in Locate.
func (f Files) Occupant(ctx context.Context, rec *state.Record, sidecar *state.Sidecar, assumed string) (string, error) {
	if f.AccountPrefix {
		return "", nil
	}
	account, err := f.bucket.accountOf(ctx, rec, sidecar)
	if account == "" && rec == nil && err == nil && f.bucket.Account() != "" {
		account, err = f.bucket.nestedAccount(ctx, f.Name, f.Region)
	}
	if err != nil {
		return "", err
	}
	if account == "" && rec != nil {
		if account = assumed; account == "" && !f.bucket.isOwn(f.Account) {
			return "", f.unknownAccount()
		}
	}
	if account == f.Account {
		return "", nil
	}
	return account, nil
}

func (f Files) unknownAccount() error {
	listed := addrs.StackRef{Account: f.bucket.Account(), Region: f.Region, Name: f.Name}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "state_account_unknown", Stack: f.Name, Account: f.Account,
		Summary: fmt.Sprintf("the state of stack %s in %s does not say which account it belongs to", f.Name, f.Region),
		Detail:  "an earlier release or cdkd wrote it, and its resources have no ARNs that name one account",
	}}.WithNext("Find the resources that ", diag.Slipway("state show").On(listed), " lists. ",
		"Then repeat the command with --state-account and their account: ",
		f.Account, " to use this state, or ", listed.Account, " to keep it for the bucket's own account.")
}

// Confirm checks that Locate would still return this address. While a run waits for a stack's lock, the stack can be moved or deployed.
// Without this check, the run could then create a second copy of the stack. The caller must hold the lock. The argument exists says whether
// the address has state or a sidecar (the state's metadata file).
func (f Files) Confirm(ctx context.Context, exists bool) error {
	nested := f.Name != state.OutermostStack(f.Name)
	if f.bucket.isOwn(f.Account) || f.AccountPrefix && (exists || nested) {
		return nil
	}
	// A state may record no account. For such a state, assume the account that makes Locate return the address that f already has.
	assumed := f.Account
	if f.AccountPrefix {
		assumed = f.bucket.Account()
	}
	now, err := f.bucket.Locate(ctx, f.StackRef, assumed)
	switch {
	case err != nil:
		return err
	case now.AccountPrefix != f.AccountPrefix:
		return f.moved()
	case exists || f.AccountPrefix || nested:
		return nil
	}
	// The stack has no state, so Locate may have taken the account from the run that holds the lock. This run holds the lock, so that
	// result proves nothing. Check the account of the nested stacks instead.
	account, err := f.bucket.nestedAccount(ctx, f.Name, f.Region)
	if err == nil && account != f.Account {
		err = f.moved()
	}
	return err
}

func (f Files) moved() diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "state_moved", Stack: f.Name, Account: f.Account,
		Summary: fmt.Sprintf("the state of stack %s in %s has moved since the run was submitted", f.Name, f.Region),
		Next:    "Nothing was changed. Run the command again.",
	}}
}

// Occupied returns the error for a run that finds another account's stack stored under this stack's keys, and can't move it away. The
// argument occupant is that other account.
func (f Files) Occupied(occupant string) diag.Diagnostics {
	if f.Name != state.OutermostStack(f.Name) && f.bucket.Account() == f.Account {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "state_key_occupied", Stack: f.Name, Account: f.Account,
			Summary: fmt.Sprintf("the state of nested stack %s in %s belongs to account %s", f.Name, f.Region, occupant),
			Detail:  "an earlier release left it under this key when it removed the parent stack in that account",
			Next: fmt.Sprintf("It lists the resources that were retained there. Download %s and %s, remove both from the bucket, then run the command again.",
				f.StateKey(), f.store.SidecarKey(f.Name, f.Region)),
		}}
	}
	if f.bucket.Account() != "" {
		return f.moved()
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "state_key_occupied", Stack: f.Name,
		Summary: "stack " + f.Name + " is deployed in account " + occupant + ", not in " + f.Account,
		Detail:  "the state bucket's own account is unknown, so the bucket can hold only one stack for each name and region",
		Next:    "Pass --account " + occupant + ".",
	}}
}

// sharedAccount returns the account of the stack that is stored under the shared keys (the keys without an account prefix). The account is
// "" if it is not recorded anywhere. The result used is false if no stack uses those keys. The state itself is read only if its sidecar
// (metadata file) records no account.
func (b Bucket) sharedAccount(ctx context.Context, name, region string) (account string, used bool, err error) {
	sidecar, _, err := b.shared.LoadSidecar(ctx, name, region)
	if err != nil && !unreadable(err) && !state.IsNotFound(err) {
		return "", false, err
	}
	if sidecar != nil && sidecar.Next.Account != "" {
		return sidecar.Next.Account, true, nil
	}
	rec, _, _, err := b.shared.LoadLenient(ctx, name, region)
	switch {
	case state.IsNotFound(err):
		// The state is gone, but its sidecar (metadata file) may still record the account. A move or a destroy deletes the state first.
		if account, err = b.accountOf(ctx, nil, sidecar); account == "" && err == nil {
			account, err = b.nestedAccount(ctx, name, region)
		}
		if account == "" && err == nil {
			account, err = b.lockAccount(ctx, name, region)
		}
		return account, account != "", err
	case err != nil && !unreadable(err):
		return "", false, err
	}
	if sidecar == nil {
		// Read the sidecar again, because a first deploy may have saved both files since the last read. A deploy saves the sidecar before the
		// state.
		if sidecar, _, err = b.shared.LoadSidecar(ctx, name, region); err != nil && !unreadable(err) && !state.IsNotFound(err) {
			return "", false, err
		}
	}
	account, err = b.accountOf(ctx, rec, sidecar)
	return account, true, err
}

// nestedAccount finds the account of a stack that has no state, by looking for its nested stacks under the keys without an account prefix.
// Such a nested stack can remain if it has retained resources. It then keeps its state when the parent is destroyed, or when the parent's
// first deploy is rolled back.
func (b Bucket) nestedAccount(ctx context.Context, name, region string) (string, error) {
	base := keyBase(b.shared, (*state.Store).SidecarKey)
	infos, err := b.shared.Objects.List(ctx, base+name+"~", objectstore.Bounds{})
	if err != nil {
		return "", fmt.Errorf("listing the nested stacks of stack %s: %w", name, err)
	}
	for _, info := range infos {
		nested, _, _ := strings.Cut(strings.TrimPrefix(info.Key, base), "/")
		if info.Key != b.shared.SidecarKey(nested, region) {
			continue
		}
		sidecar, _, err := b.shared.LoadSidecar(ctx, nested, region)
		if err != nil && !unreadable(err) && !state.IsNotFound(err) {
			return "", err
		}
		if account, err := b.accountOf(ctx, nil, sidecar); account != "" || err != nil {
			return account, err
		}
	}
	return "", nil
}

// lockAccount returns the account of the run that holds a stack's lock under the keys without an account prefix. During a first deploy, the
// lock may be the only evidence of the account, because resources are created before any state is saved.
func (b Bucket) lockAccount(ctx context.Context, name, region string) (string, error) {
	held, err := b.shared.ReadLock(ctx, name, region)
	if state.IsNotFound(err) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	runID, _ := layout.RunOfOwner(held.Owner)
	return b.runAccount(ctx, runID)
}

// accountOf determines the account of a state whose key has no account prefix. It tries the sidecar (the state's metadata file), then the
// run that saved the state, and then the ARNs of the resources. It returns "" if none of these gives an account.
func (b Bucket) accountOf(ctx context.Context, rec *state.Record, sidecar *state.Sidecar) (string, error) {
	if sidecar != nil {
		if sidecar.Next.Account != "" {
			return sidecar.Next.Account, nil
		}
		runID := sidecar.Next.RunID
		if runID == "" && len(sidecar.Cleanup) > 0 {
			// A failed first deploy may have saved no state, but left a resource to clean up. Use the run ID from that resource's entry.
			runID = sidecar.Cleanup[0].RunID
		}
		if account, err := b.runAccount(ctx, runID); account != "" || err != nil {
			return account, err
		}
	}
	if rec == nil {
		return "", nil
	}
	return arnAccount(rec, b.Account()), nil
}

func (b Bucket) runAccount(ctx context.Context, runID string) (string, error) {
	if runID == "" || b.runs == nil {
		return "", nil
	}
	h, err := b.runs.Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) || format.IsRefused(err) {
		return "", nil
	}
	return h.Stack.Account, err
}

// arnAccount infers a stack's account from the ARNs of its resources. If any ARN has the account own, it returns own. Otherwise, if the
// ARNs contain exactly one account, it returns that account. In all other cases it returns "".
func arnAccount(rec *state.Record, own string) string {
	found := ""
	several := false
	for _, r := range rec.Resources {
		id, _ := r.Attributes["Arn"].(string)
		parsed, err := arn.Parse(cmp.Or(id, r.PhysicalID))
		// A custom resource may return any ARN, and the ARN of a subscription has the topic's account.
		if err != nil || len(parsed.AccountID) != len("123456789012") || provider.IsCustom(r.ResourceType) || resourcetype.Of(r.ResourceType).ARNInOtherAccount {
			continue
		}
		if parsed.AccountID == own {
			return own
		}
		found, several = parsed.AccountID, several || found != "" && found != parsed.AccountID
	}
	if several {
		return ""
	}
	return found
}

// unreadable reports whether err means that a file is damaged or was written in a newer format.
func unreadable(err error) bool {
	_, newer := errors.AsType[*state.VersionError](err)
	return newer || state.IsDamaged(err)
}
